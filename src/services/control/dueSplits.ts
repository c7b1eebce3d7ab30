/**
 * Decides which groups of a table should split, and at which key hash.
 *
 * Invariant: a group never splits because of traffic that it served before its last split.
 */
import { heatMs } from '../admission/consumption.ts';
import type { Loaded } from './splitter.ts';

export interface DueSplit {
  readonly range: Loaded['range'];
  readonly at: string;
  readonly why: 'size' | 'consumption';
}

const nameOf = ({ range }: Loaded): string => `${range.group} ${range.generation}`;

export class DueSplits {
  readonly #enough: number;
  /** For each table, when each group was first seen with its current key range. */
  #sinceMs = new Map<string, ReadonlyMap<string, number> | undefined>();

  /** `enough` is the size in bytes at which a group splits. */
  constructor(enough: number) {
    this.#enough = enough;
  }

  of(table: string, loads: readonly Loaded[], nowMs: number): DueSplit[] {
    const known = this.#sinceMs.get(table);
    const sinceMs = (load: Loaded): number => known?.get(nameOf(load)) ?? nowMs;
    this.#sinceMs.set(table, new Map(loads.map((load) => [nameOf(load), sinceMs(load)])));
    return loads.flatMap((load): DueSplit[] => {
      const { range, bytes, middle, hot } = load;
      if (bytes >= this.#enough && middle !== undefined)
        return [{ range, at: middle, why: 'size' }];
      const isOwn = nowMs - sinceMs(load) >= heatMs;
      return hot !== undefined && isOwn ? [{ range, at: hot, why: 'consumption' }] : [];
    });
  }

  /** Forgets all tables except these, because the others have been deleted. */
  keep(tables: readonly string[]): void {
    this.#sinceMs = new Map(tables.map((table) => [table, this.#sinceMs.get(table)]));
  }
}
