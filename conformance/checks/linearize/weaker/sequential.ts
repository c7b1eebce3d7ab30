/**
 * Checks sequential consistency (Lamport, 1979): some order of all operations is legal and
 * preserves each process's order, regardless of real time. Linearizability implies it and is fast
 * to check, so it is tried first. Next, each key is searched alone, because a key without a valid
 * order refutes the whole history. Only then are all keys searched together (sequentialSearch.ts).
 * A violation is confirmed with a second hash seed, and then minimized.
 */
import { toColumnsYielding, FAIL, INFO, OK, locatedAt, type Columns } from '../columns.ts';
import { modelAccounting, withFindings } from '../evidence.ts';
import { withinMemory } from '../withinMemory.ts';
import { showValue } from '../../../base/text/showValue.ts';
import {
  decideLinearizability,
  explainMsDefault,
  type CheckedHistory,
  type CheckOptions,
  type HistoryResult,
} from '../linearizability.ts';
import type { CompiledModel, Machine, Model } from '../model.ts';
import { restartIfStale } from '../models/fieldTracking.ts';
import { compileMachine } from '../models/stepMachine.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { linearizedRows } from '../search/findLinearization.ts';
import { splitPartitions } from '../search/partition.ts';
import { partitionIds } from '../search/partitionIds.ts';
import { runSync, runYielding, type Coroutine } from '../coroutine.ts';
import { explanationFailureNote } from '../explain/explainViolation.ts';
import type { LongestPrefix } from '../../../results/history/evidence.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { findInvalidEventualRead } from './eventualReads.ts';
import {
  searchOperationsOf,
  SequentialSearch,
  type Guide,
  type SearchOperation,
  type SequentialBudget,
  type SequentialInput,
} from './sequentialSearch.ts';
import { compileModel } from '../models/compileModel.ts';

/**
 * Checks sequential consistency: whether some legal order of all operations preserves the order
 * within each process, regardless of real time.
 */
export function searchSequential(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions = {},
): CheckedHistory {
  return runSync(searchSequentialYielding(history, model, options));
}

/** Like {@link searchSequential}, but yields to the event loop and can be aborted. */
export function searchSequentialAsync(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions & { readonly signal?: AbortSignal } = {},
): Promise<CheckedHistory> {
  return runYielding(searchSequentialYielding(history, model, options), options.signal);
}

function* searchSequentialYielding(
  history: readonly Operation[] | Columns,
  givenModel: Model,
  options: CheckOptions,
): Coroutine<CheckedHistory> {
  const model = compileModel(givenModel);
  const columns = 'table' in history ? { ...history } : yield* toColumnsYielding(history);
  const work = restartIfStale(() => searchSequentialOrder(columns, model, options));
  const result = yield* withinMemory(columns.count, work);
  return yield* withFindings(result, columns, modelAccounting('sequential', model));
}

function* searchSequentialOrder(
  columns: Columns,
  model: CompiledModel,
  options: CheckOptions,
): Coroutine<HistoryResult> {
  const { limitMs = Infinity, maxSteps = Infinity, maxMemoryBytes = Infinity, seed = 1 } = options;
  const deadlineMs = performance.now() + limitMs;
  const tieBrokenHistories = withTiesBroken(columns);
  const quickCheckMs = limitMs / 2 / (tieBrokenHistories.length + 1);
  const quickCheck = {
    maxSteps: Math.min(maxSteps, 1_000_000),
    limitMs: quickCheckMs,
    explainMs: 0,
  };
  const counts = { operations: columns.count, steps: 0 };
  for (const candidate of tieBrokenHistories.length > 0 ? tieBrokenHistories : [columns]) {
    const linearizability = yield* decideLinearizability(candidate, model, quickCheck);
    counts.steps += linearizability.steps;
    if (linearizability.verdict === 'ok') return { verdict: 'ok', ...counts };
  }
  // The search skips eventual reads, but they too must return a value that was written.
  const invalidRead = findInvalidEventualRead(columns, model.init, false);
  if (invalidRead !== undefined) return { ...invalidRead, ...counts };
  const budget = { maxSteps, deadlineMs, maxMemoryBytes };
  const wholeInput = yield* buildSearchInput(columns, model);
  // Breaking ties may have excluded every valid order. If the original history is linearizable, a
  // valid order probably lies close to its linearization, so search there first.
  if (
    tieBrokenHistories.length > 0 &&
    (yield* decideLinearizability(columns, model, quickCheck)).verdict === 'ok'
  ) {
    const guide = yield* linearizationGuide(columns, model, wholeInput, deadlineMs);
    const search = new SequentialSearch(wholeInput, seed, guide);
    const outcome = yield* search.run({
      ...budget,
      maxSteps: Math.min(maxSteps, quickCheck.maxSteps + columns.count),
    });
    counts.steps += search.steps;
    if (outcome === 'ok') return { verdict: 'ok', ...counts };
  }
  for (const input of [...splitByPartition(wholeInput), wholeInput]) {
    const inputBudget = input === wholeInput ? budget : { ...budget, maxSteps: attemptSteps };
    const search = new SequentialSearch(input, seed);
    const outcome = yield* search.run(inputBudget);
    counts.steps += search.steps;
    if (outcome === 'violation') {
      const confirmation = yield* new SequentialSearch(input, seed ^ 0x5bd1e995).run(budget);
      if (confirmation !== 'violation') continue;
      const reason = 'no order that keeps the order of each process is legal';
      const violation = { verdict: 'violation', ...counts, reason } as const;
      options.onViolation?.(violation);
      const { explainMs = explainMsDefault } = options;
      const explainUntilMs = Math.min(deadlineMs, performance.now() + explainMs);
      try {
        return {
          ...violation,
          ...(yield* explainViolation(columns, model, input, explainUntilMs)),
        };
      } catch (cause) {
        return { ...violation, notes: [explanationFailureNote(cause)] };
      }
    }
    if (input !== wholeInput) continue;
    if (outcome === 'ok') return { verdict: 'ok', ...counts };
    const reason =
      `${outcome} limit reached: at most ${search.best.length} of ` +
      `${input.operations.length} operations placed`;
    return { verdict: 'unknown', ...counts, reason, spent: outcome };
  }
  return { verdict: 'unknown', ...counts, reason: 'two searches disagree', spent: 'steps' };
}

/** The step limit of a short search: of one key alone, or of one attempt to shrink a violation. */
const attemptSteps = 20_000;
const seed = 7;

/**
 * Minimizes and describes a violation by relaxing as many operations as possible. A relaxed read is
 * dropped (status `FAIL`), and a relaxed write may take effect at any later time or never (status
 * `INFO`). The remaining operations are also a violation on their own, because removing the relaxed
 * writes only excludes more orders.
 */
function* explainViolation(
  columns: Columns,
  model: CompiledModel,
  input: SequentialInput,
  deadlineMs: number,
): Coroutine<Partial<HistoryResult>> {
  const members = new Set([...input.sessions.flat(), ...input.indeterminate.map(({ op }) => op)]);
  const status = columns.status.slice().fill(FAIL);
  for (const op of members) {
    const { row } = input.operations[op] as SearchOperation;
    status[row] = columns.status[row] as number;
  }
  const limits: SequentialBudget = { maxSteps: attemptSteps, deadlineMs, maxMemoryBytes: Infinity };
  const relaxed = { ...columns, status };
  const isViolation = function* (): Coroutine<boolean> {
    const search = new SequentialSearch(yield* buildSearchInput(relaxed, model), seed);
    return (yield* search.run(limits)) === 'violation';
  };
  const unrelaxedRows = (): number[] => [...status.keys()].filter((row) => status[row] === OK);
  const readOnlyRows = new Set(
    input.operations.filter((each) => each.isReadOnly).map(({ row }) => row),
  );
  let isMinimal = true;
  for (
    let batchSize = Math.ceil(unrelaxedRows().length / 2);
    ;
    batchSize = Math.ceil(batchSize / 2)
  ) {
    const remaining = unrelaxedRows();
    for (let end = remaining.length; end > 0; end -= batchSize) {
      const batch = remaining.slice(Math.max(0, end - batchSize), end);
      for (const row of batch) status[row] = readOnlyRows.has(row) ? FAIL : INFO;
      if (!(yield* isViolation())) for (const row of batch) status[row] = OK;
      if (performance.now() > deadlineMs) isMinimal = false;
      if (!isMinimal) break;
    }
    if (!isMinimal || (batchSize === 1 && unrelaxedRows().length === remaining.length)) break;
  }
  // Drop the relaxed writes from the report, since the violation does not depend on them.
  for (const row of status.keys())
    if (status[row] === INFO && columns.status[row] === OK) status[row] = FAIL;
  const minimalInput = yield* buildSearchInput(relaxed, model);
  const finalSearch = new SequentialSearch(minimalInput, seed);
  yield* finalSearch.run({ ...limits, deadlineMs: Infinity });
  const operationsInvolved = [...status.keys()]
    .filter((row) => status[row] !== FAIL)
    .map((row) => locatedAt(columns, row));
  const longestPrefix = prefixOf(relaxed, minimalInput, finalSearch);
  const reason =
    `no order of these ${operationsInvolved.length} operations preserves program order ` +
    `and is legal${describeDeadEnd(longestPrefix)}`;
  const key = operationsInvolved.at(-1)?.key;
  return { reason, key, operationsInvolved, minimal: isMinimal, longestPrefix };
}

function describeDeadEnd({ placed, refused }: LongestPrefix): string {
  const [first] = refused;
  if (first === undefined) return '';
  return `: at best ${placed} can be placed, and then ${operationText(first.operation)} is ${first.why}`;
}

/**
 * Describes the longest prefix that `search` found: `placed` is its length, and `refused` lists the
 * operations that cannot extend it. `input` must be the one that the search ran on, because a
 * machine numbers states in the order in which it reaches them.
 */
function prefixOf(
  columns: Columns,
  input: SequentialInput,
  search: SequentialSearch,
): LongestPrefix {
  const rowOf = (op: number): number => (input.operations[op] as SearchOperation).row;
  const inPrefix = new Set(search.best);
  const formatState = (partitionIndex: number): string => {
    return (input.machines[partitionIndex] as Machine).show(
      search.bestStates[partitionIndex] as number,
    );
  };
  const refused = input.sessions.flatMap((members) => {
    const op = members.find((each) => !inPrefix.has(each));
    if (op === undefined) return [];
    const operation = locatedAt(columns, rowOf(op));
    const state = formatState((input.operations[op] as SearchOperation).partitionIndex);
    const subject = operation.key === null ? 'the state' : showValue(operation.key);
    return [{ operation, why: `impossible, or a dead end, while ${subject} is ${state}` }];
  });
  const operations = search.best.map((op) => locatedAt(columns, rowOf(op)));
  const placed = operations.length;
  const state = input.machines.map((_, partitionIndex) => formatState(partitionIndex)).join(', ');
  return { operations, placed, state, refused };
}

/**
 * Builds the search's input: a compiled state machine per partition, the operations in call order,
 * and the operations of each process.
 */
function* buildSearchInput(columns: Columns, model: CompiledModel): Coroutine<SequentialInput> {
  const partitions = yield* splitPartitions(
    columns,
    partitionIds(columns, model),
    columns.eventual,
  );
  const machines: Machine[] = [];
  for (const partition of partitions)
    machines.push(yield* compileMachine(columns, partition, model));
  const searchOperations = partitions.flatMap((partition, partitionIndex) =>
    searchOperationsOf(partition, machines[partitionIndex] as Machine, partitionIndex),
  );
  const invoke = (operation: SearchOperation): number => columns.invoke[operation.row] as number;
  searchOperations.sort((a, b) => invoke(a) - invoke(b) || a.row - b.row);
  return groupBySession(columns, machines, searchOperations);
}

function groupBySession(
  columns: Columns,
  machines: SequentialInput['machines'],
  operations: readonly SearchOperation[],
): SequentialInput {
  const sessions: number[][] = [];
  const sessionOfProcess = new Map<number, number>();
  const indeterminate: SequentialInput['indeterminate'][number][] = [];
  operations.forEach(({ row, effect, isReadOnly }, op) => {
    const process = columns.process[row] as number;
    const session = sessionOfProcess.get(process) ?? sessions.push([]) - 1;
    sessionOfProcess.set(process, session);
    const members = sessions[session] as number[];
    if (columns.status[row] === OK) members.push(op);
    else if (columns.status[row] === INFO && effect >= 0 && !isReadOnly) {
      indeterminate.push({ op, session, predecessorCount: members.length });
    }
  });
  return { machines, operations, sessions, indeterminate };
}

/** Yields a separate input for each partition, if there are several. */
function* splitByPartition(wholeInput: SequentialInput): Iterable<SequentialInput> {
  if (wholeInput.machines.length < 2) return;
  const groupsByPartition = new Map<number, { sessions: number[][]; indeterminate: number[] }>();
  const partitionOf = (op: number): number =>
    (wholeInput.operations[op] as SearchOperation).partitionIndex;
  const groupOf = (partitionIndex: number) => {
    const group = groupsByPartition.get(partitionIndex) ?? { sessions: [], indeterminate: [] };
    groupsByPartition.set(partitionIndex, group);
    return group;
  };
  const lastSessionByPartition = new Map<number, { session: number; originalSession: number }>();
  wholeInput.sessions.forEach((members, originalSession) => {
    for (const op of members) {
      const { sessions } = groupOf(partitionOf(op));
      const previous = lastSessionByPartition.get(partitionOf(op));
      const localSession =
        previous?.originalSession === originalSession ? previous.session : sessions.push([]) - 1;
      lastSessionByPartition.set(partitionOf(op), { session: localSession, originalSession });
      (sessions[localSession] as number[]).push(op);
    }
  });
  for (const { op } of wholeInput.indeterminate) groupOf(partitionOf(op)).indeterminate.push(op);
  for (const { sessions, indeterminate } of groupsByPartition.values()) {
    // Let operations of unknown outcome occur at any time. This is sound, as it only allows more
    // orders.
    const unconstrained = indeterminate.map((op) => ({ op, session: 0, predecessorCount: 0 }));
    yield { ...wholeInput, sessions, indeterminate: unconstrained };
  }
}

/**
 * Two rows of one process, where the later was called at the instant at which the earlier returned.
 */
type Tie = readonly [earlier: number, later: number];

/**
 * Returns copies of the history on a finer clock, or none if it has no ties. Linearizability treats
 * operations whose timestamps touch as concurrent, even within one process, so it implies
 * sequential consistency only once such ties are broken in program order. Recorders list operations
 * in the order of either their calls or their returns, so there is one copy for each of those
 * orders, and one of them usually restores the true order.
 */
function withTiesBroken(columns: Columns): Columns[] {
  const { count, invoke, end, process, status } = columns;
  const rows = Array.from({ length: count }, (_, row) => row);
  rows.sort((a, b) => invoke[a]! - invoke[b]!);
  const previous = new Map<number, number>();
  const ties: Tie[] = [];
  for (const row of rows) {
    const earlier = previous.get(process[row]!);
    if (earlier !== undefined && end[earlier] === invoke[row]) ties.push([earlier, row]);
    if (status[row] === OK) previous.set(process[row]!, row);
  }
  if (ties.length === 0) return [];
  return [
    retime(columns, ties, ([, later]) => later),
    retime(columns, ties, ([earlier]) => earlier),
  ];
}

function retime(columns: Columns, ties: readonly Tie[], rankOf: (tie: Tie) => number): Columns {
  const { count, invoke, end } = columns;
  // Each instant becomes a range of ticks that is wide enough for any chain of ties.
  const ticksPerInstant = count + ties.length + 1;
  const instants = Float64Array.from(new Set([...invoke, ...end])).sort();
  const ranks = new Map(Array.from(instants, (time, rank) => [time, rank]));
  const firstTick = (time: number): number =>
    time === Infinity ? time : ranks.get(time)! * ticksPerInstant;
  const calls = invoke.map(firstTick);
  const returns = end.map((time) => firstTick(time) + ticksPerInstant - 1);
  for (const tie of ties) {
    const [earlier, later] = tie;
    const tick = Math.max(firstTick(end[earlier]!) + rankOf(tie), calls[earlier]!);
    // Failed and unanswered calls can give one operation several ties; it must precede them all.
    returns[earlier] = Math.min(returns[earlier]!, tick);
    calls[later] = returns[earlier] + 1;
  }
  return { ...columns, invoke: calls, end: returns };
}

/**
 * Returns a guide, a function that selects and orders the candidates of the search. It steers the
 * search of a linearizable history along a linearization, and keeps it within real time so that a
 * wrong choice fails early.
 */
function* linearizationGuide(
  columns: Columns,
  model: CompiledModel,
  { operations, sessions }: SequentialInput,
  deadlineMs: number,
): Coroutine<Guide> {
  const partitions = yield* splitPartitions(
    columns,
    partitionIds(columns, model),
    columns.eventual,
  );
  const rows = (yield* linearizedRows(columns, model, partitions, deadlineMs)) ?? [];
  const byRow = new Map(operations.map(({ row }, op) => [row, op]));
  const ranks = new Int32Array(operations.length).fill(2 * rows.length);
  // For each write: the previous write to its key, and the reads since then.
  const predecessors = new Map<number, number[]>();
  const latest = partitions.map((): number[] => []);
  for (const [rank, row] of rows.entries()) {
    const op = byRow.get(row)!;
    const { partitionIndex, isReadOnly } = operations[op]!;
    ranks[op] = rank;
    if (!isReadOnly) predecessors.set(op, [...latest[partitionIndex]!]);
    // Nothing waits for an operation of unknown outcome, since the search may skip it.
    if (columns.status[row] !== OK) continue;
    if (!isReadOnly) latest[partitionIndex] = [];
    latest[partitionIndex]!.push(op);
  }
  return (candidates, sessionCursors, isTaken) => {
    const deadline = sessions.reduce((earliest, members, session) => {
      const op = members[sessionCursors[session]!];
      return op === undefined ? earliest : Math.min(earliest, columns.end[operations[op]!.row]!);
    }, Infinity);
    const priority = (op: number): number => {
      const hasUntakenPredecessor =
        predecessors.get(op)?.some((each) => isTaken[each] === 0) ?? false;
      return ranks[op]! + (hasUntakenPredecessor ? rows.length : 0);
    };
    return candidates
      .filter((op) => columns.invoke[operations[op]!.row]! <= deadline)
      .sort((a, b) => priority(a) - priority(b));
  };
}
