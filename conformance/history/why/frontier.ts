/**
 * Finds how far in time a legal order of a non-linearizable key can get. The first operation whose
 * return no legal order reaches demonstrates the violation. The operations that returned before it
 * are linearizable together.
 */
import { FAIL, INFO } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Decision } from '../search/decide.ts';
import { layOut, sortTurns } from '../search/partition.ts';
import { Search } from '../search/search.ts';
import type { SearchVerdict } from '../search/search.ts';
import { registerMachine } from '../models/kvMachine.ts';
import { machineOf } from '../models/stepMachine.ts';
import { allOn } from '../search/switches.ts';
import type { Machine, Model, Partition } from '../model.ts';
import type { Turns } from '../turns.ts';

export interface Frontier {
  readonly partition: Partition;
  readonly machine: Machine;
  /** The legal order that got furthest, as indexes into the partition's operations. */
  readonly order: Int32Array;
  /** The operation that must be linearized before any later call, but cannot be. */
  readonly blocked: number;
}

/**
 * The step budget in addition to four steps per operation, and the number of steps between yields.
 */
const stepsMax = 20_000;
const sliceSteps = 1000;

export function* frontierOf(columns: Columns, failed: Decision, model: Model): Turns<Frontier> {
  const { partition } = failed;
  const { registers } = model;
  const plain =
    registers && (yield* registerMachine(columns, partition, registers, { plain: true }));
  const machine = plain ?? failed.machine;
  // Do not prune orders that cannot be completed, because one of them may get furthest.
  const search = yield* Search.over(partition, machine, { ...allOn, lastMaker: false }, 11);
  const ended = (yield* ran(search, partition)) !== 'paused';
  const met = { partition, machine, order: search.best.slice() };
  const [blocked = 0] = candidates(partition, met.order);
  if (ended) return { ...met, blocked };
  return yield* halved(columns, { ...met, blocked }, model, failed.stale?.read);
}

function* ran(search: Search, { rows }: Partition): Turns<SearchVerdict> {
  const most = stepsMax + 4 * rows.length;
  let verdict: SearchVerdict = 'paused';
  for (let steps = 0; steps < most && verdict === 'paused'; steps += sliceSteps) {
    verdict = search.run(sliceSteps);
    yield;
  }
  return verdict;
}

/**
 * Finds the frontier of a key that is too hard to search exhaustively, by bisection over time. Each
 * prefix only needs a verdict, so all pruning rules apply. `guess` is an operation that is known to
 * be wrong, and is probed first.
 */
function* halved(
  columns: Columns,
  met: Frontier,
  model: Model,
  guess: number | undefined,
): Turns<Frontier> {
  const { partition } = met;
  const { definite, returnEntry } = partition;
  const byReturn = Int32Array.from({ length: definite }, (_, op) => op);
  byReturn.sort((a, b) => (returnEntry[a] as number) - (returnEntry[b] as number));
  let best = met;
  // The first `low` returns have a legal order, and the first `high` have none.
  let [low, high] = [byReturn.indexOf(met.blocked), definite];
  let next = guess === undefined ? (low + high) >> 1 : byReturn.indexOf(guess);
  while (high - low > 1) {
    const order = yield* legalUpTo(columns, partition, model, byReturn.subarray(0, next));
    if (order === undefined) high = next;
    else {
      low = next;
      best = { ...met, order, blocked: byReturn[next] as number };
    }
    const guessed = guess !== undefined && next === byReturn.indexOf(guess) && low === next;
    next = guessed ? next + 1 : (low + high) >> 1;
  }
  return best;
}

/**
 * Finds a legal order of the `returned` operations, which may include operations that were still
 * pending at the last of those returns.
 */
function* legalUpTo(
  columns: Columns,
  partition: Partition,
  model: Model,
  returned: Int32Array,
): Turns<Int32Array | undefined> {
  const { rows, definite, callEntry, returnEntry, infoAt, key } = partition;
  const until = returnEntry[returned.at(-1) as number] as number;
  const status = columns.status.slice();
  const local = new Map<number, number>();
  for (let op = 0; op < rows.length; op += 1) {
    const row = rows[op] as number;
    const call = (op < definite ? callEntry[op] : infoAt[op - definite]) as number;
    if (call > until) status[row] = FAIL;
    else if (op < definite && (returnEntry[op] as number) > until) status[row] = INFO;
    if (status[row] !== FAIL) local.set(row, op);
  }
  const relaxed = { ...columns, status };
  const ordered = yield* sortTurns(Int32Array.from(local.keys()).sort(), columns.invoke);
  const part = yield* layOut(relaxed, key, ordered);
  const machine = yield* machineOf(relaxed, part, model);
  const search = yield* Search.over(part, machine, allOn, 13);
  if ((yield* ran(search, part)) !== 'ok') return undefined;
  return search.best.map((op) => local.get(part.rows[op] as number) as number);
}

/**
 * Returns the operations that real time allows next, starting with the one that must precede any
 * later call.
 */
export function candidates(partition: Partition, taken: Int32Array): number[] {
  const placed = new Uint8Array(partition.rows.length);
  for (const op of taken) placed[op] = 1;
  const open: number[] = [];
  for (const at of partition.entryOp) {
    const op = at < 0 ? ~at : at;
    if (placed[op] === 1) continue;
    if (at < 0) return [op, ...open.filter((other) => other !== op)];
    open.push(op);
  }
  return open;
}
