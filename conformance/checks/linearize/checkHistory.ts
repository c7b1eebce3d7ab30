/**
 * Checks one history against any supported consistency model. Only the requested checker is loaded,
 * so checking an easy history takes little longer than starting Node.
 */
import { FAIL, operationsOf, type Columns } from './columns.ts';
import type { Consistency, IsolationLevel } from './consistency.ts';
import { modelAccounting, readingGaps, withFindings, withGaps } from './evidence.ts';
import type { CheckedHistory, CheckOptions, HistoryResult } from './linearizability.ts';
import type { CompiledModel, Machine, Model, Partition, ValueSteps } from './model.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { settledRows } from './search/timeOrder.ts';
import { runYielding, type Coroutine } from './coroutine.ts';
import { valueStepsOf } from './models/kv.ts';
import { compileModel } from './models/compileModel.ts';

interface HistoryCheckOptions extends CheckOptions {
  readonly signal?: AbortSignal;
}

/** Checks a history against any supported consistency model, loading its checker on demand. */
export async function checkHistory(
  columns: Columns,
  model: Model,
  consistency: Consistency,
  options: HistoryCheckOptions = {},
): Promise<CheckedHistory> {
  // Some checkers take a list of operations, which cannot say what the reader left out.
  const { unread: _fields, torn: _torn, unclosedAt: _end, skippedLines: _lines, ...rows } = columns;
  const compiled = compileModel(model);
  const unreported = { ...rows, formatGaps: [] };
  const found = await runChecker(unreported, compiled, consistency, options);
  return withGaps(found, readingGaps(columns));
}

async function runChecker(
  columns: Columns,
  model: CompiledModel,
  consistency: Consistency,
  options: HistoryCheckOptions,
): Promise<CheckedHistory> {
  const { init } = model;
  switch (consistency.kind) {
    case 'linearizable':
      return checkLinearizability(columns, model, options);
    case 'sequential': {
      const { searchSequentialAsync } = await import('./weaker/sequential.ts');
      return searchSequentialAsync(columns, model, options);
    }
    case 'causal': {
      const { searchCausalYielding } = await import('./weaker/causal.ts');
      const work = searchCausalYielding(operationsOf(columns), consistency.level, {
        ...options,
        init,
      });
      return runYielding(work, options.signal);
    }
    case 'session': {
      const { searchSessions } = await import('./weaker/sessions.ts');
      return searchSessions(operationsOf(columns), consistency.guarantees, init, options);
    }
    case 'staleness':
      return checkBoundedStaleness(columns, consistency.bound, init);
    case 'transactions':
      return checkIsolation(columns, consistency.level, init, options);
  }
}

async function checkIsolation(
  columns: Columns,
  level: IsolationLevel,
  init: unknown,
  options: HistoryCheckOptions,
): Promise<CheckedHistory> {
  try {
    return await checkByDependencies(columns, level, init, options);
  } catch (error) {
    const { needsWholeStore, wholeStoreLimitMs } = await import('./transactions/repeatedWrites.ts');
    if (!needsWholeStore(error, columns, level)) throw error;
    const { multiRegister } = await import('./models/multiRegister.ts');
    return checkLinearizability(columns, compileModel(multiRegister(init)), {
      limitMs: wholeStoreLimitMs,
      ...options,
    });
  }
}

async function checkByDependencies(
  columns: Columns,
  level: IsolationLevel,
  init: unknown,
  options: HistoryCheckOptions,
): Promise<CheckedHistory> {
  const { searchTransactions } = await import('./transactions/transactions.ts');
  const { verdict, operations, reason, operationsInvolved, anomalies, order, claims, gaps } =
    searchTransactions(operationsOf(columns), level, { ...options, init });
  const reasonField = reason === undefined ? {} : { reason };
  const involvedField = operationsInvolved === undefined ? {} : { operationsInvolved };
  const [first] = anomalies;
  const anomalyField = first === undefined ? {} : { anomaly: first.anomaly };
  const notes = furtherAnomalyNotes(anomalies);
  const orderField = options.order === true && order !== undefined ? { order } : {};
  return {
    verdict,
    operations,
    steps: 0,
    ...reasonField,
    ...involvedField,
    ...anomalyField,
    ...orderField,
    notes,
    claims,
    gaps,
  };
}

/** Shows one anomaly of each kind and counts the rest, so that a common kind hides no rare one. */
function furtherAnomalyNotes(anomalies: readonly { anomaly: string; reason: string }[]): string[] {
  const counts = new Map<string, number>();
  const examples = anomalies.filter(({ anomaly }) => {
    counts.set(anomaly, (counts.get(anomaly) ?? 0) + 1);
    return counts.get(anomaly) === 1;
  });
  const totals = [...counts].map(([anomaly, count]) => `${count} ${anomaly}`).join(', ');
  return [
    ...examples.slice(1).map(({ reason }) => `also ${reason}`),
    ...(examples.length < anomalies.length ? [`anomalies found: ${totals}`] : []),
  ];
}

async function checkBoundedStaleness(
  columns: Columns,
  bound: number,
  init: unknown,
): Promise<CheckedHistory> {
  if (!columns.eventual.includes(1)) {
    throw new HistoryError('no read is marked "eventual": true, so there is no staleness to check');
  }
  const { searchStaleness } = await import('./weaker/staleness.ts');
  const history = operationsOf(columns);
  const {
    verdict,
    reads,
    staleReads,
    worst: stalestRead,
    broken: guaranteeViolations,
    reason,
    unwrittenRead,
    claims,
    gaps,
  } = searchStaleness(history, { staleness: bound, init });
  const counts = { verdict, operations: history.length, steps: 0 };
  const worstText =
    stalestRead === undefined
      ? ''
      : `, at most by ${stalestRead.staleness} in the history's unit of time`;
  const notes = [
    `${reads} eventual reads, ${staleReads} of them stale${worstText}`,
    ...guaranteeViolations.map((each) => each.reason),
  ];
  const violatingRead = verdict === 'violation' ? (unwrittenRead ?? stalestRead?.read) : undefined;
  return {
    ...counts,
    claims,
    gaps,
    ...(unwrittenRead === undefined && { notes }),
    ...(reason === undefined ? {} : { reason }),
    ...(violatingRead && { key: violatingRead.key, operationsInvolved: [violatingRead] }),
  };
}

/**
 * A history with up to this many operations is first checked in the order of its returns. If that
 * order is illegal, the full check repeats the work, which is cheap at this size.
 */
const fastPathOperationsMax = 5000;

/**
 * Checks linearizability, with a fast path for the common case of a key-value store. Modules are
 * imported only when needed, because loading them costs more than checking a short history.
 */
async function checkLinearizability(
  history: Columns,
  model: CompiledModel,
  options: HistoryCheckOptions,
): Promise<CheckedHistory> {
  const { registers } = model.shortcuts;
  if (registers === undefined || history.eventual.includes(1)) {
    const { searchLinearizableAsync } = await import('./linearizability.ts');
    return searchLinearizableAsync(history, model, options);
  }
  const columns = { ...history };
  const account = (result: HistoryResult): Promise<CheckedHistory> =>
    runYielding(
      withFindings(result, columns, modelAccounting('linearizable', model)),
      options.signal,
    );
  const rowPartitions = columns.key;
  const operations = columns.count;
  const areOperationsKnown = columns.names.every((name) => model.operations.includes(name));
  if (areOperationsKnown && operations <= fastPathOperationsMax && options.order !== true) {
    const isLegal = await runYielding(
      isLegalInReturnOrder(columns, rowPartitions, valueStepsOf(columns, registers)),
      options.signal,
    );
    if (isLegal) return account({ verdict: 'ok', operations, steps: 0 });
  }
  const { allOn } = await import('./search/switches.ts');
  const { decideHistory } = await import('./search/decideHistory.ts');
  const { registerMachine } = await import('./models/kvMachine.ts');
  const machineOf = (allColumns: Columns, partition: Partition): Coroutine<Machine> =>
    registerMachine(allColumns, partition, registers);
  const decideOptions = { ...options, switches: allOn, rowPartitions, machineOf };
  const decision = await runYielding(decideHistory(columns, model, decideOptions), options.signal);
  const { verdict, steps } = decision.outcome;
  if (verdict === 'ok' && options.order !== true) return account({ verdict, operations, steps });
  const { buildResult } = await import('./linearizability.ts');
  return account(await runYielding(buildResult(columns, model, decision, options), options.signal));
}

/** Returns true if the operations of every key are legal in the order of their returns. */
function* isLegalInReturnOrder(
  columns: Columns,
  rowPartitions: Int32Array,
  steps: ValueSteps,
): Coroutine<boolean> {
  // A row is settled if the operations on its key are legal in this order.
  const isRowSettled = yield* settledRows(columns, rowPartitions, steps);
  return isRowSettled.every((isSettled, at) => isSettled === 1 || columns.status[at] === FAIL);
}
