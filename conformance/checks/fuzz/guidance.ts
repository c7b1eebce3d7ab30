/**
 * Steers runs towards rare abstract states, as a coverage-guided fuzzer does with rare branches. The
 * shortest schedule to each state is retained, and later runs vary the end of those that few runs reach.
 *
 * An abstract state describes the node that has just changed: its role and other words, and which of
 * its numbers and lists rose or fell, but not by how much, and not which node it is. A rare one, such
 * as a log that becomes shorter, is often a bug that narrowly missed doing harm. The abstraction is
 * coarse on purpose: if it also compares the nodes, most states are rare, and rarity means little.
 */
import type { Random } from '../../base/runtime/random.ts';
import type { Decision } from '../../base/runtime/scheduler.ts';
import type { View } from './rules.ts';

/** The start of a run: the seed of the nodes, the mix of events, and the events themselves. */
export interface Prefix {
  readonly seed: number;
  readonly mixSeed: number;
  readonly decisions: readonly Decision[];
}

interface Entry {
  /** The number of runs that have reached the state or were derived from its prefix. */
  runs: number;
  prefix: Prefix;
}

/** Bounds the memory. Further states are ignored. */
const statesMax = 4_096;
/** A variation changes only this many of a prefix's last events. */
const variedEventsMax = 40;

export class Guidance {
  readonly #entries = new Map<number, Entry>();
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  get stateCount(): number {
    return this.#entries.size;
  }

  /** `lengths` gives, for each abstract state of the run, the number of events that first led to it. */
  record(run: Prefix, lengths: ReadonlyMap<number, number>): void {
    for (const [state, length] of lengths) {
      const entry = this.#entries.get(state);
      if (entry !== undefined) entry.runs += 1;
      if (entry ? length >= entry.prefix.decisions.length : this.#entries.size >= statesMax)
        continue;
      const prefix = { ...run, decisions: run.decisions.slice(0, length) };
      this.#entries.set(state, { runs: entry?.runs ?? 1, prefix });
    }
  }

  /** Returns a variation of the schedule to a rare state. */
  pick(): Prefix | undefined {
    if (this.#entries.size === 0) return undefined;
    const entry = this.#random.weighted([...this.#entries.values()], ({ runs }) => runs ** -2);
    entry.runs += 1;
    return { ...entry.prefix, decisions: this.#vary(entry.prefix.decisions) };
  }

  /** Either ends the schedule early, or omits one event from some point on, which stalls a link or a timer. */
  #vary(decisions: readonly Decision[]): Decision[] {
    const random = this.#random;
    const from = decisions.length - 1 - random.below(Math.min(decisions.length, variedEventsMax));
    if (random.below(2) === 0) return decisions.slice(0, from + 1);
    return decisions.filter(({ take }, i) => i < from || take !== decisions[from]!.take);
  }
}

const mix = (hash: number, value: number): number => {
  const mixed = Math.imul(hash ^ value, 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
};

const magnitudeOf = (value: unknown): number | undefined =>
  typeof value === 'number' ? value : Array.isArray(value) ? value.length : undefined;

/** Returns the hash of the abstract state of `node`, whose view was `before` and is now in `views`. */
export function abstractState(
  node: string,
  before: View,
  views: ReadonlyMap<string, View>,
): number {
  const view = views.get(node)!;
  let hash = 1;
  for (const field in view) {
    const value = view[field];
    const magnitude = magnitudeOf(value);
    if (magnitude !== undefined) {
      hash = mix(hash, 2 + Math.sign(magnitude - (magnitudeOf(before[field]) ?? 0)));
    } else if (typeof value === 'string') {
      const word = value === node ? 'self' : views.has(value) ? 'peer' : value;
      for (let i = 0; i < word.length; i += 1) hash = mix(hash, word.charCodeAt(i));
    } else hash = mix(hash, value === true ? -2 : -3);
  }
  return hash;
}
