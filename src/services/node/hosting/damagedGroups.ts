/**
 * Tracks the groups whose log records or items are damaged on this node.
 *
 * Invariant: every group that keeps the node in quarantine is reported to the control plane, which
 * alone knows whether the group still needs that data.
 */
import type { Replica } from '../../replica/replica.ts';
import type { ChildReplicas } from './childReplicas.ts';
import type { DoubtTracker } from './doubtTracker.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

export interface DamagedGroupsOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly doubts: DoubtTracker;
  readonly childReplicas: ChildReplicas;
  /** Called once for each group whose items are damaged. */
  readonly onDamaged: ((group: number, error: Error) => void) | undefined;
}

export class DamagedGroups {
  readonly #options: DamagedGroupsOptions;
  /** The groups whose items are damaged. */
  readonly #damagedItems = new Set<number>();

  constructor(options: DamagedGroupsOptions) {
    this.#options = options;
  }

  add(group: number, error: Error): void {
    if (!this.#damagedItems.has(group)) this.#options.onDamaged?.(group, error);
    this.#damagedItems.add(group);
  }

  /** Whether the group's items are damaged. */
  has(group: number): boolean {
    return this.#damagedItems.has(group);
  }

  delete(group: number): void {
    this.#damagedItems.delete(group);
  }

  /**
   * The groups with damaged items, and those of `groups` with a damaged log, that have not been
   * rebuilt yet.
   */
  listDamaged(groups: Iterable<number>): readonly number[] {
    const { storage, doubts } = this.#options;
    // This runs several times a second, so a healthy log skips the scan of all groups.
    if (storage.mode !== 'quarantined') return [...this.#damagedItems];
    return [...groups].filter((group) => {
      const isLost = storage.modeOf(group) === 'quarantined' && !doubts.isWaiting(group);
      return isLost || this.#damagedItems.has(group);
    });
  }

  get stopped(): readonly number[] {
    return [...this.#damagedItems].filter((group) => this.#options.replicas.has(group));
  }

  /**
   * The groups that have damaged data here but no replica. This excludes groups whose replica is in
   * doubt (recovering from a torn write), and groups that a split is about to create.
   */
  get orphaned(): readonly number[] {
    const { storage, replicas, doubts, childReplicas } = this.#options;
    const withoutReplica = [...new Set([...storage.quarantined, ...this.#damagedItems])].filter(
      (group) => {
        return !replicas.has(group) && doubts.replicaOf(group) === undefined;
      },
    );
    if (withoutReplica.length === 0) return withoutReplica;
    const expected = childReplicas.expectedChildren([
      ...replicas.values(),
      ...doubts.waiting,
      ...doubts.overdue,
    ]);
    return withoutReplica.filter((group) => !expected.has(group));
  }
}
