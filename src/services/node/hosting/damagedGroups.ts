/**
 * Tracks the groups whose log records or items are damaged on this node. A group with damaged log
 * records is quarantined, which means that its replica may not run. If the damage is only a torn
 * write, the replica may instead run "in doubt" while it recovers (see doubtTracker.ts).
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
  readonly #groupsWithDamagedItems = new Set<number>();
  /** The groups whose replica started without its items. Some may have rebuilt them since. */
  readonly #startedWithoutItems = new Set<number>();

  constructor(options: DamagedGroupsOptions) {
    this.#options = options;
  }

  add(group: number, error: Error): void {
    if (!this.#groupsWithDamagedItems.has(group)) this.#options.onDamaged?.(group, error);
    this.#groupsWithDamagedItems.add(group);
  }

  /** Reports a replica that can never be up to date again, and stops it from serving. */
  stop(replica: Replica, error: Error): void {
    this.add(replica.group, error);
    replica.stopServing();
  }

  /** Reports a replica that has started without its items, until it has rebuilt them or ends. */
  addRebuilding(group: number): void {
    this.#startedWithoutItems.add(group);
  }

  /** Excludes a replica that has stopped, since it rebuilds nothing and must be replaced. */
  get rebuildingReplicas(): readonly Replica[] {
    const { replicas, doubts } = this.#options;
    return [...this.#startedWithoutItems].flatMap((group) => {
      const replica = replicas.get(group) ?? doubts.replicaOf(group);
      if (replica?.itemRebuild !== undefined && !this.has(group)) return [replica];
      this.#startedWithoutItems.delete(group);
      return [];
    });
  }

  /** Whether the group's items are damaged. */
  has(group: number): boolean {
    return this.#groupsWithDamagedItems.has(group);
  }

  delete(group: number): void {
    this.#groupsWithDamagedItems.delete(group);
  }

  /**
   * Lists the damaged groups that have not been rebuilt yet. `groups` must list all groups that the
   * node may host.
   */
  listDamaged(groups: Iterable<number>): readonly number[] {
    const { storage, doubts } = this.#options;
    const rebuilding = this.rebuildingReplicas.map(({ group }) => group);
    const withoutIntactItems = new Set([...this.#groupsWithDamagedItems, ...rebuilding]);
    // This runs several times a second, so a healthy log skips the scan of all groups.
    if (storage.mode !== 'quarantined') return [...withoutIntactItems];
    return [...groups].filter((group) => {
      const isLogLost = storage.modeOf(group) === 'quarantined' && !doubts.isWaiting(group);
      return isLogLost || withoutIntactItems.has(group);
    });
  }

  /** The groups with damaged items that still have a replica here. */
  get stoppedGroups(): readonly number[] {
    return [...this.#groupsWithDamagedItems].filter((group) => this.#options.replicas.has(group));
  }

  /**
   * The groups that have damaged data here but no replica. This excludes groups whose replica is in
   * doubt, and groups that a split is about to create.
   */
  get orphanedGroups(): readonly number[] {
    const { storage, replicas, doubts, childReplicas } = this.#options;
    const groupsWithoutReplica = [
      ...new Set([...storage.quarantinedGroups, ...this.#groupsWithDamagedItems]),
    ].filter((group) => {
      return !replicas.has(group) && doubts.replicaOf(group) === undefined;
    });
    if (groupsWithoutReplica.length === 0) return groupsWithoutReplica;
    const expectedChildren = childReplicas.expectedChildren([
      ...replicas.values(),
      ...doubts.waitingReplicas,
      ...doubts.overdue,
    ]);
    return groupsWithoutReplica.filter((group) => !expectedChildren.has(group));
  }
}
