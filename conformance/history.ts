/**
 * The package entry `bisim/history`, which checks client histories for consistency and explains the
 * verdicts.
 */
export { HistoryError } from './history/historyError.ts';
export { historyOf } from './history/operation.ts';
export type { HistoryEvent, Operation, ProcessName, Status } from './history/operation.ts';
export { checkLinearizable, checkLinearizableAsync } from './history/linearizability.ts';
export type {
  CheckedHistory,
  CheckOptions,
  HistoryResult,
  HistoryVerdict,
  Undecided,
} from './history/linearizability.ts';
export type { GapOptions, HistoryFindings } from './history/evidence.ts';
export type { Machine, Model, ResultUse } from './history/model.ts';
export { kv, kvModel, register, registerModel } from './history/models/kv.ts';
export { allOn } from './history/search/switches.ts';
export type { Switches } from './history/search/switches.ts';
export { operationText } from './history/why/operationText.ts';
export type { LongestPrefix, Refused } from './history/why/explain.ts';
export { toColumns, operationAt } from './history/columns.ts';
export type { Columns } from './history/columns.ts';
export { readHistory, readHistoryFile } from './history/file/historyFile.ts';
export { HistoryFileError } from './history/file/lineReader.ts';
export type { ReadOptions } from './history/file/lineReader.ts';
export { bank, bankModel } from './history/models/bankModel.ts';
export { counter, numbers, queue, set, stack } from './history/models/models.ts';
export { modelNamed, modelNames } from './history/models/models.ts';
export { createHistoryRecorder, historyLines } from './history/file/recorder.ts';
export type { HistoryRecorder, RecordedCall, RecorderOptions } from './history/file/recorder.ts';
export { exitCodeOf, linearizeFiles } from './history/linearizeFiles.ts';
export { linearizeText } from './history/why/linearizeText.ts';
export type { FileResult, LinearizeOptions, LinearizeResult } from './history/linearizeFiles.ts';
export { checkStaleness } from './history/weaker/staleness.ts';
export type { StalenessBounds, StalenessReport } from './history/weaker/staleness.ts';
export { timelineHtml } from './history/timeline/timelineHtml.tsx';
export type { TimelineOptions } from './history/timeline/timelineHtml.tsx';
export type { Band } from './history/timeline/data.ts';
export { checkTransactions } from './history/transactions/transactions.ts';
export type { FoundAnomaly, TransactionResult } from './history/transactions/transactions.ts';
export { consistencyNamed, consistencyNames } from './history/consistency.ts';
export type {
  CausalLevel,
  Consistency,
  IsolationLevel,
  SessionGuarantee,
} from './history/consistency.ts';
export { checkHistory } from './history/checkHistory.ts';
export { checkSequential, checkSequentialAsync } from './history/weaker/sequential.ts';
export { checkCausal } from './history/weaker/causal.ts';
export { checkSessions } from './history/weaker/sessions.ts';
