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

export class UnheardLeaders {
  readonly #region: RegionConfig;
  readonly #replicas: ReadonlyMap<number, Replica>;
  /** For each group, since when its leader has been continuously unknown or unreachable. */
  #sinceMs = new Map<number, number>();

  constructor(region: RegionConfig, replicas: ReadonlyMap<number, Replica>) {
    this.#region = region;
    this.#replicas = replicas;
  }

  /**
   * The groups whose leader has been unreachable for too long. `reached` lists this node and its
   * responsive peers.
   */
  look(reached: readonly string[], nowMs: number): ReadonlySet<number> {
    const since = (group: number): number => this.#sinceMs.get(group) ?? nowMs;
    const unheard = this.#unheard(reached);
    this.#sinceMs = new Map(unheard.map((group) => [group, since(group)]));
    const longMs = leasesMax * this.#region.leaseMs;
    return new Set(unheard.filter((group) => nowMs - since(group) >= longMs));
  }

  #unheard(reached: readonly string[]): readonly number[] {
    const { nodes, groups } = this.#region;
    if (nodes.every(({ id }) => reached.includes(id))) return [];
    const configs = new Map(groups.map((group) => [group.number, group]));
    const unheard: number[] = [];
    for (const [number, { leader, lasting }] of this.#replicas) {
      const isHeard = leader !== '' && reached.includes(nodeOf(configs.get(number), leader));
      if (lasting.epoch > 0 && !isHeard) unheard.push(number);
    }
    return unheard;
  }
}
