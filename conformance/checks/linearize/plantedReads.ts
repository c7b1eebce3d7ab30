/**
 * Measures what a linearizable history of registers could have caught. One read at a time is given
 * the value that its key had before, and the key is checked again.
 *
 * After `put(1)` and `put(2)`, `get() = 2` becomes `get() = 1`. That is exposed unless the read
 * overlaps the second put, so a recorder that takes its call times too early exposes none.
 *
 * The reads are chosen evenly from the first operations of the first keys that return a value. The
 * count is a lower bound for those reads, and says nothing about the rest of a long history.
 */
import { FAIL, OK, operationAt, toColumns, type Columns } from './columns.ts';
import type { Coroutine } from './coroutine.ts';
import type { CompiledModel } from './model.ts';
import { registerMachine } from './models/kvMachine.ts';
import { decideHistory } from './search/decideHistory.ts';
import { allOn } from './search/switches.ts';
import { initialValue } from './models/initByKey.ts';

/** How many stale reads were planted in a passing history, and how many of them the checker rejected. */
export interface PlantedReads {
  readonly planted: number;
  readonly exposed: number;
  /** Those whose check reached its limit of steps. */
  readonly undecided: number;
}

/** These bound the work by counts, so that the result does not depend on the machine. */
const plantedMax = 20;
const operationsPerKeyMax = 200;
const maxSteps = 2_000;

const isRead = ({ names, op }: Columns, row: number): boolean =>
  names[op[row]!] === 'get' || names[op[row]!] === 'read';

/** Returns undefined if the model has no registers, or no read has an earlier value to return. */
export function* plantStaleReads(
  history: Columns,
  model: CompiledModel,
): Coroutine<PlantedReads | undefined> {
  const { registers } = model.shortcuts;
  if (registers === undefined) return undefined;
  const sites = keyPrefixes(history).flatMap((each) => staleReadsOf(each, registers.init));
  const counts = { planted: Math.min(plantedMax, sites.length), exposed: 0, undecided: 0 };
  for (let i = 0; i < counts.planted; i += 1) {
    const { columns, row, stale } = sites[Math.floor((i * sites.length) / counts.planted)]!;
    const altered = { ...columns, result: columns.result.with(row, stale) };
    const { outcome } = yield* decideHistory(altered, model, {
      maxSteps,
      switches: allOn,
      rowPartitions: columns.key,
      machineOf: (all, partition) => registerMachine(all, partition, registers),
    });
    if (outcome.verdict === 'violation') counts.exposed += 1;
    if (outcome.verdict === 'unknown') counts.undecided += 1;
  }
  return counts.planted > 0 ? counts : undefined;
}

/**
 * The beginning of the history of each of the first keys that are read. It ends before the first
 * write that is left out, so a violation in it is one of the whole history.
 */
function keyPrefixes(history: Columns): Columns[] {
  const { count, key, status, result, eventual, invoke, end } = history;
  const rowsByKey = new Map<number, number[]>();
  for (let row = 0; row < count && rowsByKey.size < plantedMax; row += 1)
    if (isRead(history, row) && result[row] !== 0) rowsByKey.set(key[row]!, []);
  for (let row = 0; row < count; row += 1)
    if (status[row] !== FAIL && eventual[row] !== 1) rowsByKey.get(key[row]!)?.push(row);
  // Lines may be in any order, and a read's call may be timed too early.
  const timeOf = (row: number): number => (isRead(history, row) ? end : invoke)[row]!;
  const pending = { status: 'info', return: null, result: null } as const;
  return [...rowsByKey.values()].map((rest) => {
    const rows = rest.sort((a, b) => timeOf(a) - timeOf(b)).splice(0, operationsPerKeyMax);
    const until = invoke[rest.find((row) => !isRead(history, row)) ?? -1] ?? Infinity;
    return toColumns(
      rows.map((row) => ({ ...operationAt(history, row), ...(end[row]! >= until && pending) })),
    );
  });
}

/** Each read of one key, with the value that its result replaced, in the order of the responses. */
function staleReadsOf(
  columns: Columns,
  init: unknown,
): { columns: Columns; row: number; stale: number }[] {
  const { names, op, status, value, result, end, table } = columns;
  const rows = [...op.keys()].filter((row) => status[row] === OK).sort((a, b) => end[a]! - end[b]!);
  let current = table.intern(initialValue(init, table.value(columns.key[0]!)));
  const replaced = new Map<number, number | undefined>([[current, undefined]]);
  return rows.flatMap((row) => {
    // The effect of any other operation shows in the next read.
    const isPut = ['put', 'write'].includes(names[op[row]!]!);
    if (!isPut && !isRead(columns, row)) return [];
    const seen = isPut ? value[row]! : result[row]!;
    if (seen !== current && (isPut || !replaced.has(seen))) {
      replaced.set(seen, current);
      current = seen;
    }
    const stale = replaced.get(seen);
    return isPut || stale === undefined ? [] : { columns, row, stale };
  });
}
