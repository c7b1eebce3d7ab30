/**
 * The groups that a node may hold a replica of: those of the config, and those that were made while the
 * region ran. What must hold: a disk bears a number once at most (specs/placement, `Bear` and `Drop`).
 */
import { bear, drop } from '../../../protocol/placement.ts';
import type { Disk } from '../../../protocol/placement.ts';
import { placedAfter } from '../../../storage/placement.ts';
import type { GroupConfig } from '../../region/regionConfig.ts';
import { placedGroup } from '../../region/replicaNames.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

interface Bearing {
  readonly number: number;
  /** The replica that would begin here. */
  readonly id: string;
  readonly members: readonly string[];
  /** It may begin in doubt, on a log that has lost records. */
  readonly inDoubt: boolean;
}

export class KnownGroups {
  readonly #storage: NodeStorage;
  readonly #groups: Map<number, GroupConfig>;
  /** Numbers beyond the config that this disk has borne or dropped: it bears none of them again. */
  #known: ReadonlySet<number> = new Set();
  /** Of them, those that this process was told to drop; the log has the same of a replica that moved away. */
  readonly #dropped = new Set<number>();

  constructor(configured: readonly GroupConfig[], storage: NodeStorage) {
    this.#storage = storage;
    this.#groups = new Map(configured.map((group) => [group.number, group]));
  }

  get all(): ReadonlyMap<number, GroupConfig> {
    return this.#groups;
  }

  /** Of each of them the log keeps a record for good. */
  get knownCount(): number {
    return this.#known.size;
  }

  get #disk(): Pick<Disk, 'known' | 'held'> {
    return { known: this.#known, held: new Set(this.#groups.keys()) };
  }

  /** Groups that were made while the region ran stand in the log alone. */
  findPlaced(): void {
    this.#known = new Set(this.#storage.groups.filter((number) => number > placedAfter));
    // Whoever splits has the smaller number, and is to be there first.
    for (const number of [...this.#known].sort((a, b) => a - b)) {
      // Later members are in its records, and who waits to be one is in no epoch.
      if (this.#storage.replicaOf(number) !== '') this.#groups.set(number, placedGroup(number, []));
    }
  }

  /** One that was made while the region runs may come here later. */
  join(number: number): GroupConfig | undefined {
    const group = this.#groups.get(number);
    if (group !== undefined || number <= placedAfter) return group;
    const placed = placedGroup(number, []);
    this.#groups.set(number, placed);
    this.#dropped.delete(number);
    this.#known = new Set([...this.#known, number]);
    return placed;
  }

  /** Undefined: not here, now and for ever. */
  bear({ number, id, members, inDoubt }: Bearing): GroupConfig | undefined {
    const storage = this.#storage;
    const borne = bear({ id, ...this.#disk }, { number, members });
    if (borne === undefined || number <= placedAfter) return undefined;
    // Of a log that has lost records nobody knows which numbers they were about.
    if (storage.modeOf(number) !== 'up' && !(inDoubt && storage.doubtNew(number))) return undefined;
    const group = placedGroup(number, members);
    this.#known = borne.known;
    this.#groups.set(number, group);
    return group;
  }

  /** The number is never borne here from now on. Tells whether that is news. */
  drop(number: number): boolean {
    const dropped = drop({ id: '', ...this.#disk }, { number });
    if (dropped !== undefined) this.#known = dropped.known;
    return dropped !== undefined;
  }

  /** Once nothing of a dropped group is left on the disk. */
  forget(number: number): void {
    this.#groups.delete(number);
    this.#dropped.add(number);
  }

  hasDropped(number: number): boolean {
    return this.#dropped.has(number);
  }
}
