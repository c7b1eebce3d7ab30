/**
 * Finds the groups that continue without this node, for example because it is cut off from only
 * their leaders.
 *
 * Invariants:
 * - The check sends no messages.
 * - A failover or leadership transfer is not reported, even while some node is permanently down.
 */
import type { RegionConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import type { Replica } from '../../replica/replica.ts';

/** A group is reported after this many lease periods. A failover takes one. */
const leasesMax = 2;

export class UnreachableLeaders {
  readonly #region: RegionConfig;
  readonly #replicas: ReadonlyMap<number, Replica>;
  /** For each group, since when its leader has been continuously unknown or unreachable. */
  #sinceMs = new Map<number, number>();

  constructor(region: RegionConfig, replicas: ReadonlyMap<number, Replica>) {
    this.#region = region;
    this.#replicas = replicas;
  }

  /**
   * The groups whose leader has been unreachable for too long. `reachable` lists this node and its
   * responsive peers.
   */
  check(reachable: readonly string[], nowMs: number): ReadonlySet<number> {
    const since = (group: number): number => this.#sinceMs.get(group) ?? nowMs;
    const unreachable = this.#currentlyUnreachable(reachable);
    this.#sinceMs = new Map(unreachable.map((group) => [group, since(group)]));
    const thresholdMs = leasesMax * this.#region.leaseMs;
    return new Set(unreachable.filter((group) => nowMs - since(group) >= thresholdMs));
  }

  #currentlyUnreachable(reachable: readonly string[]): readonly number[] {
    const { nodes, groups } = this.#region;
    if (nodes.every(({ id }) => reachable.includes(id))) return [];
    const configs = new Map(groups.map((group) => [group.number, group]));
    const unreachable: number[] = [];
    for (const [number, { leader, stateWithoutLeases }] of this.#replicas) {
      const isReachable = leader !== '' && reachable.includes(nodeOf(configs.get(number), leader));
      if (stateWithoutLeases.epoch > 0 && !isReachable) unreachable.push(number);
    }
    return unreachable;
  }
}
