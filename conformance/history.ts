/**
 * The package entry `bisim/history`, which checks client histories for consistency and explains the
 * verdicts.
 */
export { HistoryError } from './base/errors/historyError.ts';
export { historyOf } from './project/binding/operation.ts';
export type { HistoryEvent, Operation, ProcessName, Status } from './project/binding/operation.ts';
export { checkLinearizable, checkLinearizableAsync } from './checks/linearize/linearizability.ts';
export type {
  CheckedHistory,
  CheckOptions,
  HistoryResult,
  HistoryVerdict,
  Undecided,
} from './checks/linearize/linearizability.ts';
export type { GapOptions, HistoryFindings } from './checks/linearize/evidence.ts';
export type { Machine, Model, ResultUse } from './checks/linearize/model.ts';
export { kv, kvModel, register, registerModel } from './checks/linearize/models/kv.ts';
export { initByKey } from './checks/linearize/models/initByKey.ts';
export type { InitByKey } from './checks/linearize/models/initByKey.ts';
export type { HistoryForm } from './checks/linearize/file/form.ts';
export { allOn } from './checks/linearize/search/switches.ts';
export type { Switches } from './checks/linearize/search/switches.ts';
export { operationText } from './results/history/operationText.ts';
export type { LongestPrefix, Refused } from './results/history/evidence.ts';
export { toColumns, operationAt } from './checks/linearize/columns.ts';
export type { Columns } from './checks/linearize/columns.ts';
export { readHistory, readHistoryFile } from './checks/linearize/file/historyFile.ts';
export { HistoryFileError } from './checks/linearize/file/lineReader.ts';
export type { ReadOptions } from './checks/linearize/file/lineReader.ts';
export { bank, bankModel } from './checks/linearize/models/bankModel.ts';
export { counter, numbers, queue, set, stack } from './checks/linearize/models/models.ts';
export { modelNamed, modelNames } from './checks/linearize/models/models.ts';
export { createHistoryRecorder, historyLines } from './checks/linearize/file/recorder.ts';
export type {
  HistoryRecorder,
  RecordedCall,
  RecorderOptions,
} from './checks/linearize/file/recorder.ts';
export { exitCodeOf } from './checks/linearize/linearizeFiles.ts';
export { linearizeFiles } from './ui/library/linearizeFiles.ts';
export { linearizeText } from './report/text/historyText.ts';
export type {
  FileResult,
  LinearizeOptions,
  LinearizeResult,
} from './checks/linearize/linearizeFiles.ts';
export { checkStaleness } from './checks/linearize/weaker/staleness.ts';
export type { StalenessBounds, StalenessReport } from './checks/linearize/weaker/staleness.ts';
export { timelineHtml } from './report/timeline/timelineHtml.tsx';
export type { TimelineOptions } from './checks/linearize/timelineData.ts';
export type { Band } from './results/history/timeline.ts';
export { checkTransactions } from './checks/linearize/transactions/transactions.ts';
export type {
  FoundAnomaly,
  TransactionResult,
} from './checks/linearize/transactions/transactions.ts';
export { consistencyNamed, consistencyNames } from './checks/linearize/consistency.ts';
export type {
  CausalLevel,
  Consistency,
  IsolationLevel,
  SessionGuarantee,
} from './checks/linearize/consistency.ts';
export { checkHistory } from './checks/linearize/checkHistory.ts';
export { checkSequential, checkSequentialAsync } from './checks/linearize/weaker/sequential.ts';
export { checkCausal } from './checks/linearize/weaker/causal.ts';
export { checkSessions } from './checks/linearize/weaker/sessions.ts';
