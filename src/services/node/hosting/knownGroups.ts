/**
 * The groups of which a node may hold a replica: those in the config, and those created at run
 * time.
 *
 * Invariant: a disk creates an initial member of each group at most once (`Bear` and `Drop` in
 * specs/placement/Placement.tla).
 */
import { bear, drop } from '../../../protocol/placement.ts';
import type { Disk } from '../../../protocol/placement.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { GroupConfig } from '../../region/regionConfig.ts';
import { groupFromMembers } from '../../region/replicaNames.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

interface CreateRequest {
  readonly number: number;
  /** The ID of the replica to create. */
  readonly id: string;
  readonly members: readonly string[];
  /**
   * Whether the replica may start in doubt, that is, as one that may have lost durable state, if
   * the log has lost records.
   */
  readonly mayStartInDoubt: boolean;
}

export class KnownGroups {
  readonly #storage: NodeStorage;
  readonly #groups: Map<number, GroupConfig>;
  /**
   * The run-time groups that this disk has hosted or been told to delete. The node never creates
   * any of them on this disk again.
   */
  #known: ReadonlySet<number> = new Set();
  /**
   * The groups that this process was told to drop. The log cannot distinguish them from replicas
   * that moved away.
   */
  readonly #dropped = new Set<number>();

  constructor(configured: readonly GroupConfig[], storage: NodeStorage) {
    this.#storage = storage;
    this.#groups = new Map(configured.map((group) => [group.number, group]));
  }

  get all(): ReadonlyMap<number, GroupConfig> {
    return this.#groups;
  }

  /**
   * The number of run-time groups known to this disk. The log retains a record of each of them for
   * ever.
   */
  get knownCount(): number {
    return this.#known.size;
  }

  get #disk(): Pick<Disk, 'known' | 'held'> {
    return { known: this.#known, held: new Set(this.#groups.keys()) };
  }

  /** Loads the groups that were created at run time, which only the log lists. */
  loadRuntimeGroups(): void {
    this.#known = new Set(this.#storage.groups.filter((number) => number > configuredGroupsMax));
    // A parent has a lower number than its children, and must start before them.
    for (const number of [...this.#known].sort((a, b) => a - b)) {
      // The initial members are not needed: the group's records list the current ones, and a
      // replica that waits to join has none.
      if (this.#storage.replicaOf(number) !== '')
        this.#groups.set(number, groupFromMembers(number, []));
    }
  }

  /**
   * Returns a group's config. An unknown run-time group is registered, since its replicas can move
   * to this node.
   */
  getOrRegister(number: number): GroupConfig | undefined {
    const group = this.#groups.get(number);
    if (group !== undefined || number <= configuredGroupsMax) return group;
    const placed = groupFromMembers(number, []);
    this.#groups.set(number, placed);
    this.#dropped.delete(number);
    this.#known = new Set([...this.#known, number]);
    return placed;
  }

  /**
   * Registers the creation of an initial member. Returns undefined if this disk must never create
   * it.
   */
  registerInitialMember({
    number,
    id,
    members,
    mayStartInDoubt: inDoubt,
  }: CreateRequest): GroupConfig | undefined {
    const storage = this.#storage;
    const diskAfter = bear({ id, ...this.#disk }, { number, members });
    if (diskAfter === undefined || number <= configuredGroupsMax) return undefined;
    // If the log has lost records, they may have been about this group.
    if (storage.modeOf(number) !== 'up' && !(inDoubt && storage.createInDoubt(number)))
      return undefined;
    const group = groupFromMembers(number, members);
    this.#known = diskAfter.known;
    this.#groups.set(number, group);
    return group;
  }

  /** Records that this disk must never create the group. Returns whether that changed anything. */
  drop(number: number): boolean {
    const dropped = drop({ id: '', ...this.#disk }, { number });
    if (dropped !== undefined) this.#known = dropped.known;
    return dropped !== undefined;
  }

  /** Call this once all data of a dropped group has been deleted. */
  forget(number: number): void {
    this.#groups.delete(number);
    this.#dropped.add(number);
  }

  hasDropped(number: number): boolean {
    return this.#dropped.has(number);
  }
}
