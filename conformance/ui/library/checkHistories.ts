/**
 * The library's function for each consistency model. Each gives the verdict of `bisim linearize`: it
 * reviews the search's answer, and concludes from the findings.
 */
import { HistoryError } from '../../base/errors/historyError.ts';
import { operationsOf, toColumns } from '../../checks/linearize/columns.ts';
import {
  dependsOnProcesses,
  type CausalLevel,
  type Consistency,
  type IsolationLevel,
  type SessionGuarantee,
} from '../../checks/linearize/consistency.ts';
import {
  concluded,
  readingGaps,
  withGaps,
  type HistoryFindings,
} from '../../checks/linearize/evidence.ts';
import {
  searchLinearizable,
  type CheckedHistory,
  type CheckOptions,
} from '../../checks/linearize/linearizability.ts';
import type { Model } from '../../checks/linearize/model.ts';
import { compileModel } from '../../checks/linearize/models/compileModel.ts';
import { kvModel } from '../../checks/linearize/models/kv.ts';
import { multiRegister } from '../../checks/linearize/models/multiRegister.ts';
import { transactionModel } from '../../checks/linearize/models/transactionModel.ts';
import { checkKeysConsistent, checkRequiredData } from '../../checks/linearize/prepareCheck.ts';
import type { Searched, SearchRequest } from '../../checks/linearize/readings/reading.ts';
import {
  modelFindings,
  reviewed,
  type GapOptions,
  type History,
  type ReviewOptions,
} from '../../checks/linearize/readings/reviewInMemory.ts';
import {
  needsWholeStore,
  wholeStoreLimitMs,
} from '../../checks/linearize/transactions/repeatedWrites.ts';
import {
  searchTransactions,
  type TransactionOptions,
  type TransactionResult,
} from '../../checks/linearize/transactions/transactions.ts';
import { searchCausal, type CausalOptions } from '../../checks/linearize/weaker/causal.ts';
import { searchSessions } from '../../checks/linearize/weaker/sessions.ts';
import {
  searchStaleness,
  type StalenessBounds,
  type StalenessReport,
} from '../../checks/linearize/weaker/staleness.ts';
import type { Operation } from '../../project/binding/operation.ts';

/**
 * Checks synchronously whether `history` is linearizable under `model`. The verdict is `unknown` if
 * a limit is reached, if no result was compared, or if a gap blocks the pass.
 * @throws {@link HistoryError} if the history is malformed.
 */
export function checkLinearizable(
  history: History,
  model: Model,
  options: CheckOptions & GapOptions = {},
): CheckedHistory {
  return checkWithModel('linearizable', history, model, options);
}

/** Like {@link checkLinearizable}, but the order need only respect that of each process. */
export function checkSequential(
  history: History,
  model: Model,
  options: CheckOptions & GapOptions = {},
): CheckedHistory {
  return checkWithModel('sequential', history, model, options);
}

function checkWithModel(
  kind: 'linearizable' | 'sequential',
  history: History,
  model: Model,
  options: CheckOptions & GapOptions,
): CheckedHistory {
  if ('table' in history) {
    const name = history.files?.[0]?.file ?? 'history';
    checkKeysConsistent(history, model, name);
    checkRequiredData(history, { kind }, name);
  } else {
    checkProcessOrder(history, { kind });
  }
  return concluded(modelFindings(kind, history, model, options), options.gaps ?? {});
}

/** Checks a history of registers, whose values are unique per key, for causal consistency. */
export function checkCausal(
  history: readonly Operation[],
  level: CausalLevel = 'causal',
  options: CausalOptions & GapOptions = {},
): CheckedHistory {
  const standard = {
    model: kvModel(options.init),
    consistency: { kind: 'causal', level },
  } as const;
  return checkOperations(history, standard, options, (operations, limits) =>
    searchCausal(operations, level, { ...options, ...limits }),
  );
}

/** Checks that each of the session guarantees holds on each key, whose initial value is `init`. */
export function checkSessions(
  history: readonly Operation[],
  guarantees: readonly SessionGuarantee[],
  init: unknown = null,
  options: GapOptions & { readonly limitMs?: number } = {},
): CheckedHistory {
  const standard = { model: kvModel(init), consistency: { kind: 'session', guarantees } } as const;
  return checkOperations(history, standard, options, (operations, limits) =>
    searchSessions(operations, guarantees, init, { ...options, ...limits }),
  );
}

/** Measures the staleness of the reads that are marked `eventual`, and checks it against `bounds`. */
export function checkStaleness(
  history: readonly Operation[],
  bounds: StalenessBounds & GapOptions = {},
): StalenessReport & HistoryFindings {
  const consistency = { kind: 'staleness', bound: bounds.staleness ?? Infinity } as const;
  const standard = { model: kvModel(bounds.init), consistency };
  return checkOperations(history, standard, bounds, (operations) =>
    searchStaleness(operations, bounds),
  );
}

/**
 * Checks a history of `txn` operations against an isolation level.
 * @throws {@link HistoryError} if a non-null value is written twice to one key, unless the level is
 * `strict-serializable` and no read is eventual. A violation then names no anomaly.
 */
export function checkTransactions(
  history: readonly Operation[],
  level: IsolationLevel = 'strict-serializable',
  options: TransactionOptions & GapOptions = {},
): TransactionResult & HistoryFindings {
  const standard = {
    model: transactionModel,
    consistency: { kind: 'transactions', level },
  } as const;
  return checkOperations(history, standard, options, (operations, limits) =>
    searchIsolation(operations, level, { ...options, ...limits }),
  );
}

function searchIsolation(
  history: readonly Operation[],
  level: IsolationLevel,
  options: TransactionOptions,
): TransactionResult & HistoryFindings {
  try {
    return searchTransactions(history, level, options);
  } catch (error) {
    if (!needsWholeStore(error, toColumns(history), level)) throw error;
    const { init = null, limitMs = wholeStoreLimitMs } = options;
    const found = searchLinearizable(history, multiRegister(init), { limitMs, order: true });
    return { ...found, level, anomalies: [] };
  }
}

/** For the levels whose search takes a list. The caller's own operations appear in its result. */
function checkOperations<Result extends Searched>(
  history: readonly Operation[],
  { model, consistency }: { readonly model: Model; readonly consistency: Consistency },
  options: ReviewOptions,
  search: (operations: readonly Operation[], limits: SearchRequest['limits']) => Result,
): Result {
  const columns = toColumns(history);
  checkProcessOrder(history, consistency);
  const first = { columns, model: compileModel(model), consistency };
  const found = reviewed(first, options, ({ check, limits }) =>
    check.columns === columns
      ? search(history, limits)
      : withGaps(search(operationsOf(check.columns), limits), readingGaps(columns)),
  );
  return concluded(found, options.gaps ?? {});
}

/** The reader of a file checks this too. The retries of a call may overlap other calls. */
function checkProcessOrder(history: readonly Operation[], consistency: Consistency): void {
  if (!dependsOnProcesses(consistency)) return;
  const calls = history.filter(({ token }) => token === undefined);
  const busyUntil = new Map<Operation['process'], number>();
  for (const { process, invoke, return: end, status } of calls.sort(byTimes)) {
    if (invoke < (busyUntil.get(process) ?? -Infinity)) {
      throw new HistoryError(
        `the call of process ${process} at ${invoke} overlaps another, but the level needs their order: ` +
          'give concurrent clients different names',
      );
    }
    busyUntil.set(process, status === 'info' ? invoke : (end ?? invoke));
  }
}

const byTimes = (a: Operation, b: Operation): number =>
  a.invoke - b.invoke || (a.return ?? a.invoke) - (b.return ?? b.invoke);
