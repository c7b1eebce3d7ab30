/**
 * Decides which groups of a table should split, and at which key hash.
 *
 * Invariant: a group never splits because of traffic that it served before its last split.
 */
import { loadWindowMs } from '../../admission/consumption.ts';
import type { MeasuredGroup } from './splitter.ts';

export interface DueSplit {
  readonly range: MeasuredGroup['range'];
  /** The key hash at which to split. */
  readonly at: string;
  readonly why: 'size' | 'consumption';
}

const rangeId = ({ range }: MeasuredGroup): string => `${range.group} ${range.generation}`;

export class DueSplits {
  readonly #splitBytes: number;
  /** For each table, when each group was first seen with its current key range. */
  #rangeFirstSeenMs = new Map<string, ReadonlyMap<string, number> | undefined>();

  /** `splitBytes` is the size in bytes at which a group splits. */
  constructor(splitBytes: number) {
    this.#splitBytes = splitBytes;
  }

  find(table: string, loads: readonly MeasuredGroup[], nowMs: number): DueSplit[] {
    const firstSeenMs = this.#rangeFirstSeenMs.get(table);
    const sinceMs = (load: MeasuredGroup): number => firstSeenMs?.get(rangeId(load)) ?? nowMs;
    this.#rangeFirstSeenMs.set(table, new Map(loads.map((load) => [rangeId(load), sinceMs(load)])));
    return loads.flatMap((load): DueSplit[] => {
      // Both split points are key hashes. The first halves the data. The second halves the load,
      // and is set only if the load is high.
      const { range, bytes, middle: sizeSplitPoint, hot: loadSplitPoint } = load;
      if (bytes >= this.#splitBytes && sizeSplitPoint !== undefined)
        return [{ range, at: sizeSplitPoint, why: 'size' }];
      const isLoadFromCurrentRange = nowMs - sinceMs(load) >= loadWindowMs;
      return loadSplitPoint !== undefined && isLoadFromCurrentRange
        ? [{ range, at: loadSplitPoint, why: 'consumption' }]
        : [];
    });
  }

  /** Forgets all tables except these, because the others have been deleted. */
  retainOnly(tables: readonly string[]): void {
    this.#rangeFirstSeenMs = new Map(
      tables.map((table) => [table, this.#rangeFirstSeenMs.get(table)]),
    );
  }
}
