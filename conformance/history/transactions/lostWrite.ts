/**
 * A read of null that real time forbids on its own key: a value had been written there, and no delete
 * can have come between. Such a read names no version, so it makes no dependency and lies on no cycle;
 * and a search would have to try all orders of a long history to find that none explains it.
 */
import { showValue } from '../interner.ts';
import type { Operation } from '../operation.ts';
import { operationText } from '../why/operationText.ts';
import type { KeyWriters } from './keyWriters.ts';

interface LostWrite {
  readonly reason: string;
  readonly operations: readonly Operation[];
}

type Moment = (operation: Operation) => number;

const begins: Moment = ({ invoke }) => invoke;
const ends: Moment = ({ return: end }) => end ?? Infinity;

/** Only for levels that keep real time on each key. */
export function lostWrite(
  transactions: readonly Operation[],
  keys: readonly KeyWriters[],
): LostWrite | undefined {
  const named = (all: readonly number[]): Operation[] =>
    all.map((at) => transactions[at] as Operation);
  for (const { key, writers, emptied, sawNothing } of keys) {
    if (sawNothing.length === 0) continue;
    const deleters = new Set(emptied);
    const puts = named(writers.filter((writer) => !deleters.has(writer)));
    const lastPut = latestAmong(puts, { sortedBy: ends, latestBy: begins });
    const lastDelete = latestAmong(named(emptied), { sortedBy: begins, latestBy: ends });
    for (const reader of named(sawNothing)) {
      const put = lastPut((each) => ends(each) < begins(reader));
      const deleted = lastDelete((each) => begins(each) <= ends(reader));
      if (put === undefined || (deleted !== undefined && ends(deleted) >= begins(put))) continue;
      const reason =
        `${operationText(reader)} read the initial value of ${showValue(key)} after ${operationText(put)} ` +
        'had ended, and no delete can be ordered between them';
      return { reason, operations: [put, reader] };
    }
  }
  return undefined;
}

/** Gives the latest of those that are early enough; these must be a beginning of the sorted ones. */
function latestAmong(
  all: readonly Operation[],
  { sortedBy, latestBy }: { readonly sortedBy: Moment; readonly latestBy: Moment },
): (isEarly: (operation: Operation) => boolean) => Operation | undefined {
  const sorted = all.toSorted((a, b) => sortedBy(a) - sortedBy(b) || 0);
  const latest: Operation[] = [];
  for (const each of sorted) {
    const before = latest.at(-1) ?? each;
    latest.push(latestBy(each) > latestBy(before) ? each : before);
  }
  return (isEarly) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (isEarly(sorted[middle] as Operation)) low = middle + 1;
      else high = middle;
    }
    return latest[low - 1];
  };
}
