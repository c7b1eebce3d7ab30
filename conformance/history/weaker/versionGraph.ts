/**
 * What is known of the order of versions, as a graph. Every fact has one form: all versions that were
 * met so far come no later than this one. A chain of links says that in as many arcs as there are
 * operations, where the pairs would be their square. A way from a version through links back to itself
 * means nothing; the facts contradict each other iff a cycle has two versions.
 */
import type { SessionGuarantee } from '../consistency.ts';
import type { Operation } from '../operation.ts';
import { pathBetween } from '../transactions/transactionCycles.ts';
import { adjacency, components, type Arc } from '../../value/components.ts';

export type Because = SessionGuarantee | 'position' | 'real time' | 'initial';

/** Version `from` comes before version `to`, as the two operations tell. */
export interface VersionArc extends Arc {
  readonly because: Because;
  /** The operations that tell it. */
  readonly told: readonly [Operation, Operation] | readonly [Operation];
}

interface ChainArc extends Arc {
  readonly because: Because;
  /** What wrote or read the version at one end; absent between links, and for the initial version. */
  readonly by: Operation | undefined;
}

export interface Chain {
  /** The version comes no later than all that `follow` from now on. */
  lead(version: number, by: Operation | undefined): void;
  follow(version: number, by: Operation): void;
}

export class VersionGraph {
  readonly #versions: number;
  readonly #arcs: ChainArc[] = [];
  #size: number;

  /** Nodes below `versions` are versions, the others links. */
  constructor(versions: number) {
    this.#versions = versions;
    this.#size = versions;
  }

  get size(): number {
    return this.#size;
  }

  arcs(reasons: readonly Because[]): ChainArc[] {
    return this.#arcs.filter(({ because }) => reasons.includes(because));
  }

  chain(because: Because): Chain {
    let link: number | undefined;
    return {
      lead: (version, by) => {
        const to = this.#size;
        this.#size += 1;
        if (link !== undefined) this.#arcs.push({ from: link, to, because, by: undefined });
        this.#arcs.push({ from: version, to, because, by });
        link = to;
      },
      follow: (version, by) => {
        if (link !== undefined) this.#arcs.push({ from: link, to: version, because, by });
      },
    };
  }

  /** Versions of which each must come before the next, and the last before the first. */
  cycle(reasons: readonly Because[]): VersionArc[] | undefined {
    const arcs = this.arcs(reasons);
    for (const members of components(this.#size, arcs)) {
      const versions = new Set(members.filter((node) => node < this.#versions));
      if (versions.size < 2) continue;
      const out = adjacency(this.#size, arcs);
      const [start] = versions;
      const isOther = (node: number): boolean => node !== start && versions.has(node);
      const there = pathBetween(start as number, isOther, out) as ChainArc[];
      const back = pathBetween((there.at(-1) as ChainArc).to, (node) => node === start, out);
      return this.#withoutLinks([...there, ...(back as ChainArc[])]);
    }
    return undefined;
  }

  #withoutLinks(path: readonly ChainArc[]): VersionArc[] {
    const leads = path.filter(({ from }) => from < this.#versions);
    const follows = path.filter(({ to }) => to < this.#versions);
    return leads.map(({ from, because, by: earlier }, at) => {
      const { to, by } = follows[at] as ChainArc;
      const later = by as Operation;
      return { from, to, because, told: earlier === undefined ? [later] : [earlier, later] };
    });
  }
}
