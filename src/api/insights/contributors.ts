/**
 * Contributor Insights: counts the keys that this endpoint accesses and throttles most often.
 *
 * Invariants:
 * - Only tables and indexes with Contributor Insights enabled are counted.
 * - A count covers the current minute and the previous one.
 */
import { partitionKeysOf, sortKeysOf } from '../../item/indexes.ts';
import { jsonOf } from '../../item/json.ts';
import type { Attributes } from '../../item/value.ts';
import type { Index, KeyAttribute, Table } from '../table/table.ts';
import { highest, TopKeys } from './topKeys.ts';
import type { Contributor } from './topKeys.ts';

export const windowMs = 60_000;
export const contributorsMax = 25;
/**
 * Each key attribute is truncated to this length, so keys with a longer common prefix count as one.
 */
const shownLengthMax = 128;

/**
 * AWS's rule names. `PK` counts by partition key, and `SK` by partition and sort key. `C` counts
 * consumed capacity, and `T` throttled requests.
 */
export const rules = ['PKC', 'SKC', 'PKT', 'SKT'] as const;
export type Rule = (typeof rules)[number];

export function rulesOf({ insights, sort }: Table | Index): readonly Rule[] {
  if (insights?.mode === undefined) return [];
  const isOfAll = insights.mode === 'ACCESSED_AND_THROTTLED_KEYS';
  return rules.filter((rule) => (sort || rule[0] === 'P') && (isOfAll || rule[2] === 'T'));
}

export interface Ranking {
  readonly table: string;
  readonly index?: string;
  readonly rule: Rule;
  readonly top: readonly Contributor[];
}

export interface Touched {
  readonly table: Table;
  readonly index?: Index | undefined;
  /** An item or its key. For a query, only the partition key. */
  readonly key?: Attributes | undefined;
}

/** Returns undefined if `key` lacks one of the attributes. */
function shown(key: Attributes, attributes: readonly KeyAttribute[]): string | undefined {
  if (!attributes.every(({ name }) => key.has(name))) return undefined;
  const texts = attributes.map(({ name, type }) => {
    const text = String(jsonOf(key.get(name)!)[type])
      .slice(0, shownLengthMax)
      .toWellFormed();
    return `${name}=${type === 'N' ? text : JSON.stringify(text)}`;
  });
  return texts.join(' ');
}

interface Counting extends Omit<Ranking, 'top'> {
  /** By minute since the Unix epoch. */
  readonly minutes: Map<number, TopKeys>;
}

export class Contributors {
  readonly #nowMs: () => number;
  readonly #countings = new Map<string, Counting>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** As in AWS, one write unit weighs as much as three read units. */
  consumed(touched: Touched, kind: 'read' | 'write', units: number): void {
    if (units > 0) this.#count(touched, 'C', kind === 'write' ? 3 * units : units);
  }

  throttled(touched: Touched): void {
    this.#count(touched, 'T', 1);
  }

  #minute(): number {
    return Math.floor(this.#nowMs() / windowMs);
  }

  #count(touched: Touched, what: 'C' | 'T', amount: number): void {
    const { table, index = table, key } = touched;
    if (key === undefined) return;
    for (const rule of rulesOf(index).filter((each) => each[2] === what)) {
      const sorts = rule[0] === 'S' ? sortKeysOf(index) : [];
      const text = shown(key, [...partitionKeysOf(index), ...sorts]);
      if (text !== undefined) this.#topOf(touched, rule).add(text, amount);
    }
  }

  #topOf({ table, index }: Touched, rule: Rule): TopKeys {
    const [name, minute] = [`${(index ?? table).id} ${rule}`, this.#minute()];
    if (!this.#countings.has(name)) {
      const of = { table: table.name, ...(index && { index: index.name }), rule };
      this.#countings.set(name, { ...of, minutes: new Map() });
    }
    const { minutes } = this.#countings.get(name)!;
    if (!minutes.has(minute)) minutes.set(minute, new TopKeys());
    return minutes.get(minute)!;
  }

  /** Returns the current rankings, and discards counts older than the previous minute. */
  rankings(): readonly Ranking[] {
    const now = this.#minute();
    for (const [name, { minutes }] of this.#countings) {
      for (const minute of minutes.keys())
        if (minute !== now && minute !== now - 1) minutes.delete(minute);
      if (minutes.size === 0) this.#countings.delete(name);
    }
    return [...this.#countings.values()].map(({ minutes, ...of }) => {
      const counts = [...minutes.values()].flatMap((top) => top.counts());
      return { ...of, top: highest(counts, contributorsMax) };
    });
  }
}
