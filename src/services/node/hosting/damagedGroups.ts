/**
 * Tracks the groups whose log records or items are damaged on this node.
 *
 * Invariant: every group that keeps the node in quarantine is reported to the control plane, which
 * alone knows whether the group still needs that data.
 */
import type { Replica } from '../../replica/replica.ts';
import type { Births } from './births.ts';
import type { Doubts } from './doubts.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

export interface DamagedGroupsOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly doubts: Doubts;
  readonly births: Births;
  /** Called once for each group whose items are damaged. */
  readonly tell: ((group: number, error: Error) => void) | undefined;
}

export class DamagedGroups {
  readonly #o: DamagedGroupsOptions;
  /** The groups whose items are damaged. */
  readonly #found = new Set<number>();

  constructor(o: DamagedGroupsOptions) {
    this.#o = o;
  }

  add(group: number, error: Error): void {
    if (!this.#found.has(group)) this.#o.tell?.(group, error);
    this.#found.add(group);
  }

  /** Whether the group's items are damaged. */
  has(group: number): boolean {
    return this.#found.has(group);
  }

  delete(group: number): void {
    this.#found.delete(group);
  }

  /**
   * The groups with damaged items, and those of `groups` with a damaged log, that have not been
   * rebuilt yet.
   */
  among(groups: Iterable<number>): readonly number[] {
    const { storage, doubts } = this.#o;
    // This runs several times a second, so a healthy log skips the scan of all groups.
    if (storage.mode !== 'quarantined') return [...this.#found];
    return [...groups].filter((group) => {
      const isLost = storage.modeOf(group) === 'quarantined' && !doubts.isWaiting(group);
      return isLost || this.#found.has(group);
    });
  }

  get stopped(): readonly number[] {
    return [...this.#found].filter((group) => this.#o.replicas.has(group));
  }

  /**
   * The groups that have damaged data here but no replica: not one in doubt, nor one that a split
   * will create.
   */
  get remains(): readonly number[] {
    const { storage, replicas, doubts, births } = this.#o;
    const left = [...new Set([...storage.quarantined, ...this.#found])].filter((group) => {
      return !replicas.has(group) && doubts.replicaOf(group) === undefined;
    });
    if (left.length === 0) return left;
    const coming = births.coming([...replicas.values(), ...doubts.waiting, ...doubts.overdue]);
    return left.filter((group) => !coming.has(group));
  }
}
