/**
 * Tracks the groups of which a node may hold a replica: those in the config, and those created at
 * run time.
 *
 * Invariant: a disk creates an initial member of each group at most once. The rules are `bear`,
 * which creates a member, and `drop` in src/protocol/placement.ts.
 */
import { bear, drop } from '../../../protocol/placement.ts';
import type { Disk } from '../../../protocol/placement.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { GroupConfig } from '../../region/regionConfig.ts';
import { groupFromMembers } from '../../region/replicaNames.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

export interface CreateRequest {
  readonly number: number;
  /** The ID of the replica to create. */
  readonly id: string;
  readonly members: readonly string[];
  /**
   * Whether the replica may be created even if the log has lost records. It then starts "in doubt",
   * as a replica that may have lost durable state.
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
  #everHostedOrDropped: ReadonlySet<number> = new Set();
  /**
   * The groups that this process was told to drop. The log cannot distinguish them from replicas
   * that moved away.
   */
  readonly #droppedGroups = new Set<number>();

  constructor(configuredGroups: readonly GroupConfig[], storage: NodeStorage) {
    this.#storage = storage;
    this.#groups = new Map(configuredGroups.map((group) => [group.number, group]));
  }

  get all(): ReadonlyMap<number, GroupConfig> {
    return this.#groups;
  }

  /**
   * The number of run-time groups known to this disk. The log retains a record of each of them for
   * ever.
   */
  get knownCount(): number {
    return this.#everHostedOrDropped.size;
  }

  /**
   * The disk as the placement rules see it: the groups that it ever had, and those it holds now.
   */
  get #disk(): Pick<Disk, 'known' | 'held'> {
    return { known: this.#everHostedOrDropped, held: new Set(this.#groups.keys()) };
  }

  /** Loads the groups that were created at run time, which only the log lists. */
  loadRuntimeGroups(): void {
    this.#everHostedOrDropped = new Set(
      this.#storage.groups.filter((groupNumber) => groupNumber > configuredGroupsMax),
    );
    // Register the groups in order: the parent of a split has a lower number than its children, and
    // must start before them.
    for (const groupNumber of [...this.#everHostedOrDropped].sort((a, b) => a - b)) {
      // The initial members are not needed: the group's records list the current ones, and a
      // replica that waits to join has none.
      if (this.#storage.replicaIdOf(groupNumber) !== '')
        this.#groups.set(groupNumber, groupFromMembers(groupNumber, []));
    }
  }

  /**
   * Returns a group's config. An unknown run-time group is registered, since its replicas can move
   * to this node.
   */
  getOrRegister(groupNumber: number): GroupConfig | undefined {
    const group = this.#groups.get(groupNumber);
    if (group !== undefined || groupNumber <= configuredGroupsMax) return group;
    const newGroup = groupFromMembers(groupNumber, []);
    this.#groups.set(groupNumber, newGroup);
    this.#droppedGroups.delete(groupNumber);
    this.#everHostedOrDropped = new Set([...this.#everHostedOrDropped, groupNumber]);
    return newGroup;
  }

  /**
   * Registers the creation of an initial member. Returns undefined if this disk must never create
   * it.
   */
  registerInitialMember({
    number: groupNumber,
    id,
    members,
    mayStartInDoubt,
  }: CreateRequest): GroupConfig | undefined {
    const storage = this.#storage;
    const diskAfter = bear({ id, ...this.#disk }, { number: groupNumber, members });
    if (diskAfter === undefined || groupNumber <= configuredGroupsMax) return undefined;
    // If the log has lost records, they may have said that this member was already created.
    if (
      storage.modeOf(groupNumber) !== 'up' &&
      !(mayStartInDoubt && storage.createInDoubt(groupNumber))
    )
      return undefined;
    const group = groupFromMembers(groupNumber, members);
    this.#everHostedOrDropped = diskAfter.known;
    this.#groups.set(groupNumber, group);
    return group;
  }

  /** Lets the initial member be created after all. No replica may have voted on this disk. */
  unregister(groupNumber: number): void {
    const known = new Set(this.#everHostedOrDropped);
    known.delete(groupNumber);
    this.#everHostedOrDropped = known;
    this.#groups.delete(groupNumber);
  }

  /** Records that this disk must never create the group. Returns whether that changed anything. */
  drop(groupNumber: number): boolean {
    const diskAfter = drop({ id: '', ...this.#disk }, { number: groupNumber });
    if (diskAfter !== undefined) this.#everHostedOrDropped = diskAfter.known;
    return diskAfter !== undefined;
  }

  /** Call this once all data of a dropped group has been deleted. */
  forget(groupNumber: number): void {
    this.#groups.delete(groupNumber);
    this.#droppedGroups.add(groupNumber);
  }

  isKnown(groupNumber: number): boolean {
    return this.#everHostedOrDropped.has(groupNumber);
  }

  hasDropped(groupNumber: number): boolean {
    return this.#droppedGroups.has(groupNumber);
  }
}
