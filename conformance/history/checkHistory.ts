/**
 * Checks one history against any supported consistency model. Only the requested checker is loaded,
 * so checking an easy history takes little longer than starting Node.
 */
import { FAIL, operationsOf, type Columns } from './columns.ts';
import type { Consistency, IsolationLevel } from './consistency.ts';
import type { CheckOptions, HistoryResult } from './linearizability.ts';
import type { Machine, Model, Partition, ValueSteps } from './model.ts';
import { HistoryError } from './operation.ts';
import { settledRows } from './search/timeOrder.ts';
import { inTurns, type Turns } from './turns.ts';

interface HistoryCheckOptions extends CheckOptions {
  readonly signal?: AbortSignal;
}

/** Checks a history against any supported consistency model, loading its checker on demand. */
export async function checkHistory(
  columns: Columns,
  model: Model,
  consistency: Consistency,
  options: HistoryCheckOptions = {},
): Promise<HistoryResult> {
  const { init } = model;
  switch (consistency.kind) {
    case 'linearizable':
      return checkStore(columns, model, options);
    case 'sequential': {
      const { checkSequentialAsync } = await import('./weaker/sequential.ts');
      return checkSequentialAsync(columns, model, options);
    }
    case 'causal': {
      const { causalTurns: checkCausalYielding } = await import('./weaker/causal.ts');
      const work = checkCausalYielding(operationsOf(columns), consistency.level, {
        ...options,
        init,
      });
      return inTurns(work, options.signal);
    }
    case 'session': {
      const { checkSessions } = await import('./weaker/sessions.ts');
      return checkSessions(operationsOf(columns), consistency.guarantees, init, options);
    }
    case 'staleness':
      return staleness(columns, consistency.bound, init);
    case 'transactions':
      return transactions(
        columns,
        consistency.level,
        model.name === 'transactions' ? init : null,
        options,
      );
  }
}

async function transactions(
  columns: Columns,
  level: IsolationLevel,
  init: unknown,
  options: HistoryCheckOptions,
): Promise<HistoryResult> {
  try {
    return await byDependencies(columns, level, init, options);
  } catch (error) {
    const { RepeatedWrite } = await import('./transactions/transactionEdges.ts');
    const canSearch = level === 'strict-serializable' && !columns.eventual.includes(1);
    if (!(error instanceof RepeatedWrite && canSearch)) throw error;
    const { multiRegister } = await import('./models/multiRegister.ts');
    return checkStore(columns, multiRegister(init), { limitMs: 10_000, ...options });
  }
}

async function byDependencies(
  columns: Columns,
  level: IsolationLevel,
  init: unknown,
  options: HistoryCheckOptions,
): Promise<HistoryResult> {
  const { checkTransactions } = await import('./transactions/transactions.ts');
  const { verdict, operations, reason, operationsInvolved, anomalies, order } = checkTransactions(
    operationsOf(columns),
    level,
    { ...options, init },
  );
  const told = reason === undefined ? {} : { reason };
  const involved = operationsInvolved === undefined ? {} : { operationsInvolved };
  const [first, ...others] = anomalies;
  const named = first === undefined ? {} : { anomaly: first.anomaly };
  const notes = others.map((each) => `also ${each.reason}`);
  const found = options.order === true && order !== undefined ? { order } : {};
  return { verdict, operations, steps: 0, ...told, ...involved, ...named, ...found, notes };
}

async function staleness(columns: Columns, bound: number, init: unknown): Promise<HistoryResult> {
  if (!columns.eventual.includes(1)) {
    throw new HistoryError('no read is marked "eventual": true, so there is no staleness to check');
  }
  const { eventualReads: findInvalidEventualRead } = await import('./weaker/eventualReads.ts');
  const strange = findInvalidEventualRead(columns, init);
  if (strange !== undefined) return { ...strange, operations: columns.count, steps: 0 };
  const { checkStaleness } = await import('./weaker/staleness.ts');
  const history = operationsOf(columns);
  const { verdict, reads, staleReads, worst, broken, reason } = checkStaleness(history, {
    staleness: bound,
    init,
  });
  const counts = { verdict, operations: history.length, steps: 0 };
  const most = worst === undefined ? '' : `, at most by ${worst.staleness}`;
  const notes = [
    `${reads} eventual reads, ${staleReads} of them stale${most}`,
    ...broken.map((each) => each.reason),
  ];
  const involved = verdict === 'violation' && worst !== undefined;
  return {
    ...counts,
    notes,
    ...(reason === undefined ? {} : { reason }),
    ...(involved ? { key: worst.read.key, operationsInvolved: [worst.read] } : {}),
  };
}

interface StoreCheckOptions extends CheckOptions {
  readonly signal?: AbortSignal;
}

/**
 * A history with up to this many operations first tries a fast path. If that fails, the second pass
 * is cheap.
 */
const shortMax = 5000;

/**
 * The common case: linearizability of a key-value store. Modules are imported only when needed,
 * because loading them costs more than checking a short history.
 */
async function checkStore(
  given: Columns,
  model: Model,
  options: StoreCheckOptions,
): Promise<HistoryResult> {
  const { registers, partitionColumn, valueSteps } = model;
  if (registers === undefined || partitionColumn === undefined || given.eventual.includes(1)) {
    const { checkLinearizableAsync } = await import('./linearizability.ts');
    return checkLinearizableAsync(given, model, options);
  }
  const columns = { ...given };
  const rowPartitions = partitionColumn(columns);
  const operations = columns.count;
  const isKnown = columns.names.every((name) => model.operations.includes(name));
  if (isKnown && operations <= shortMax && options.order !== true && valueSteps !== undefined) {
    const plain = await inTurns(isPlain(columns, rowPartitions, valueSteps(columns)), options.signal);
    if (plain) return { verdict: 'ok', operations, steps: 0 };
  }
  const { allOn } = await import('./search/switches.ts');
  const { decidedTurns: decideHistory } = await import('./search/decided.ts');
  const { registerMachine } = await import('./models/kvMachine.ts');
  const machineOf = (all: Columns, partition: Partition): Turns<Machine> =>
    registerMachine(all, partition, registers);
  const means = { ...options, switches: allOn, rowPartitions, machineOf };
  const decided = await inTurns(decideHistory(columns, model, means), options.signal);
  const { verdict, steps } = decided.outcome;
  if (verdict === 'ok' && options.order !== true) return { verdict, operations, steps };
  const { toldTurns: buildResult } = await import('./linearizability.ts');
  return inTurns(buildResult(columns, model, decided, options), options.signal);
}

/** Returns true if the operations of every key are legal in the order of their returns. */
function* isPlain(columns: Columns, rowPartitions: Int32Array, steps: ValueSteps): Turns<boolean> {
  const settled = yield* settledRows(columns, rowPartitions, steps);
  return settled.every((row, at) => row === 1 || columns.status[at] === FAIL);
}
