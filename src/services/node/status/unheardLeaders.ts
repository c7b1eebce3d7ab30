/**
 * The groups that go on without this node, as where it is cut off from their leaders alone. What must
 * hold: nobody is asked, and neither a failover nor a hand-over counts, also while a node is gone for good.
 */
import type { RegionConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import type { Replica } from '../../replica/replica.ts';

/** A failover takes one. */
const leasesMax = 2;

export class UnheardLeaders {
  readonly #region: RegionConfig;
  readonly #replicas: ReadonlyMap<number, Replica>;
  /** Since when each look has found the group's leader to be nobody, or out of reach. */
  #sinceMs = new Map<number, number>();

  constructor(region: RegionConfig, replicas: ReadonlyMap<number, Replica>) {
    this.#region = region;
    this.#replicas = replicas;
  }

  /** Those of which that has lasted. `reached`: this node, and those that answer it. */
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
