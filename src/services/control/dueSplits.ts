/**
 * Decides which groups of a table should split, and at which key hash.
 *
 * Invariant: a group never splits because of traffic that it served before its last split.
 */
import { loadWindowMs } from '../admission/consumption.ts';
import type { MeasuredGroup } from './splitter.ts';

export interface DueSplit {
  readonly range: MeasuredGroup['range'];
  readonly at: string;
  readonly why: 'size' | 'consumption';
}

const rangeId = ({ range }: MeasuredGroup): string => `${range.group} ${range.generation}`;

export class DueSplits {
  readonly #splitBytes: number;
  /** For each table, when each group was first seen with its current key range. */
  #sinceMs = new Map<string, ReadonlyMap<string, number> | undefined>();

  /** `splitBytes` is the size in bytes at which a group splits. */
  constructor(splitBytes: number) {
    this.#splitBytes = splitBytes;
  }

  find(table: string, loads: readonly MeasuredGroup[], nowMs: number): DueSplit[] {
    const firstSeenMs = this.#sinceMs.get(table);
    const sinceMs = (load: MeasuredGroup): number => firstSeenMs?.get(rangeId(load)) ?? nowMs;
    this.#sinceMs.set(table, new Map(loads.map((load) => [rangeId(load), sinceMs(load)])));
    return loads.flatMap((load): DueSplit[] => {
      // `middle` is the key hash that halves the data. `hot` halves the load, and is set only if
      // the load is high.
      const { range, bytes, middle, hot } = load;
      if (bytes >= this.#splitBytes && middle !== undefined)
        return [{ range, at: middle, why: 'size' }];
      const isLoadFromCurrentRange = nowMs - sinceMs(load) >= loadWindowMs;
      return hot !== undefined && isLoadFromCurrentRange
        ? [{ range, at: hot, why: 'consumption' }]
        : [];
    });
  }

  /** Forgets all tables except these, because the others have been deleted. */
  retainOnly(tables: readonly string[]): void {
    this.#sinceMs = new Map(tables.map((table) => [table, this.#sinceMs.get(table)]));
  }
}
