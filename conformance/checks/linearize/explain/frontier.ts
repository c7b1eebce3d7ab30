/**
 * Finds the frontier of a non-linearizable key: the latest point in time up to which its operations
 * have a legal order. The first operation that returns after that point demonstrates the violation.
 * The operations that returned before it are linearizable together.
 */
import { FAIL, INFO, type Columns } from '../columns.ts';
import type { PartitionDecision } from '../search/decidePartition.ts';
import { buildPartition, sortByTimeYielding } from '../search/partition.ts';
import { LinearizationSearch, type SearchVerdict } from '../search/search.ts';
import { registerMachine } from '../models/kvMachine.ts';
import { compileMachine } from '../models/stepMachine.ts';
import { allOn } from '../search/switches.ts';
import type { CompiledModel, Machine, Partition } from '../model.ts';
import type { Coroutine } from '../coroutine.ts';

export interface Frontier {
  readonly partition: Partition;
  readonly machine: Machine;
  /** The legal order that got furthest, as indexes into the partition's operations. */
  readonly order: Int32Array;
  /**
   * The first operation that no legal order can include: it must be linearized before any later
   * call, but cannot be.
   */
  readonly blocked: number;
}

/**
 * The step budget in addition to four steps per operation, and the number of steps between yields.
 */
const stepsMax = 20_000;
const stepsPerYield = 1000;

export function* findFrontier(
  columns: Columns,
  decision: Pick<PartitionDecision, 'partition' | 'machine'> & Partial<PartitionDecision>,
  model: CompiledModel,
): Coroutine<Frontier> {
  const { partition, exhaustedSearch } = decision;
  if (exhaustedSearch !== undefined) return frontierOf(decision, exhaustedSearch);
  const { registers } = model.shortcuts;
  // `plain` lets each append run in any state, not only in the one that later reads imply.
  const unrestrictedMachine =
    registers && (yield* registerMachine(columns, partition, registers, { plain: true }));
  const machine = unrestrictedMachine ?? decision.machine;
  // Turn off `lastMaker`, the rule that prunes orders that cannot be completed, because one of
  // those orders may get furthest. The number is an arbitrary hash seed.
  const search = yield* LinearizationSearch.create(
    partition,
    machine,
    { ...allOn, lastMaker: false },
    11,
  );
  const isExhausted = (yield* runWithinBudget(search, partition)) !== 'paused';
  const frontier = frontierOf({ partition, machine }, search);
  if (isExhausted) return frontier;
  return yield* bisectFrontier(columns, frontier, model, decision.staleRead?.read);
}

/** The furthest point that a search has reached. */
export function frontierOf(
  { partition, machine }: Pick<Frontier, 'partition' | 'machine'>,
  search: LinearizationSearch,
): Frontier {
  const order = search.best.slice();
  const [blocked = 0] = nextCandidates(partition, order);
  return { partition, machine, order, blocked };
}

function* runWithinBudget(
  search: LinearizationSearch,
  { rows }: Partition,
): Coroutine<SearchVerdict> {
  const stepLimit = stepsMax + 4 * rows.length;
  let verdict: SearchVerdict = 'paused';
  for (let steps = 0; steps < stepLimit && verdict === 'paused'; steps += stepsPerYield) {
    verdict = search.run(stepsPerYield);
    yield;
  }
  return verdict;
}

/**
 * Finds the frontier of a key that is too hard to search exhaustively, by bisection over time. Each
 * prefix only needs a verdict, so all pruning rules apply. `guess` is an operation that is known to
 * be wrong, and is probed first.
 */
function* bisectFrontier(
  columns: Columns,
  searchedFrontier: Frontier,
  model: CompiledModel,
  guess: number | undefined,
): Coroutine<Frontier> {
  const { partition } = searchedFrontier;
  const { definite, returnEntry } = partition;
  const byReturn = Int32Array.from({ length: definite }, (_, op) => op);
  byReturn.sort((a, b) => (returnEntry[a] as number) - (returnEntry[b] as number));
  let best = searchedFrontier;
  // The first `low` returns have a legal order, and the first `high` have none.
  let [low, high] = [byReturn.indexOf(searchedFrontier.blocked), definite];
  let probeCount = guess === undefined ? (low + high) >> 1 : byReturn.indexOf(guess);
  while (high - low > 1) {
    const order = yield* findOrderUpTo(columns, partition, model, byReturn.subarray(0, probeCount));
    if (order === undefined) high = probeCount;
    else {
      low = probeCount;
      best = { ...searchedFrontier, order, blocked: byReturn[probeCount] as number };
    }
    const hasReachedGuess =
      guess !== undefined && probeCount === byReturn.indexOf(guess) && low === probeCount;
    probeCount = hasReachedGuess ? probeCount + 1 : (low + high) >> 1;
  }
  return best;
}

/**
 * Finds a legal order of the `returnedOps` operations. The order may also include operations that were
 * still pending at the last of those returns.
 *
 * A partition lists its `definite` operations, whose outcome is known, before those of unknown
 * outcome. `callEntry`, `returnEntry` and `infoAt` are positions in its time-ordered list of calls
 * and returns.
 */
function* findOrderUpTo(
  columns: Columns,
  partition: Partition,
  model: CompiledModel,
  returnedOps: Int32Array,
): Coroutine<Int32Array | undefined> {
  const { rows, definite, callEntry, returnEntry, infoAt, key } = partition;
  const lastReturnEntry = returnEntry[returnedOps.at(-1) as number] as number;
  const status = columns.status.slice();
  const opOfRow = new Map<number, number>();
  for (let op = 0; op < rows.length; op += 1) {
    const row = rows[op] as number;
    const call = (op < definite ? callEntry[op] : infoAt[op - definite]) as number;
    if (call > lastReturnEntry) status[row] = FAIL;
    else if (op < definite && (returnEntry[op] as number) > lastReturnEntry) status[row] = INFO;
    if (status[row] !== FAIL) opOfRow.set(row, op);
  }
  const prefixColumns = { ...columns, status };
  const rowsByCall = yield* sortByTimeYielding(
    Int32Array.from(opOfRow.keys()).sort(),
    columns.invoke,
  );
  const prefixPartition = yield* buildPartition(prefixColumns, key, rowsByCall);
  const machine = yield* compileMachine(prefixColumns, prefixPartition, model);
  const search = yield* LinearizationSearch.create(prefixPartition, machine, allOn, 13);
  if ((yield* runWithinBudget(search, prefixPartition)) !== 'ok') return undefined;
  return search.best.map((op) => opOfRow.get(prefixPartition.rows[op] as number) as number);
}

/**
 * Returns the operations that real time allows next, starting with the one that must precede any
 * later call.
 */
export function nextCandidates(partition: Partition, order: Int32Array): number[] {
  const isTaken = new Uint8Array(partition.rows.length);
  for (const op of order) isTaken[op] = 1;
  const pending: number[] = [];
  for (const entry of partition.entryOp) {
    const op = entry < 0 ? ~entry : entry;
    if (isTaken[op] === 1) continue;
    if (entry < 0) return [op, ...pending.filter((other) => other !== op)];
    pending.push(op);
  }
  return pending;
}
