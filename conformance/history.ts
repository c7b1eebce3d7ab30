/**
 * The package entry `bisim/history`, which checks client histories for consistency and explains the
 * verdicts.
 */
export { HistoryError } from './base/errors/historyError.ts';
export { historyOf } from './project/binding/operation.ts';
export type { HistoryEvent, Operation, ProcessName, Status } from './project/binding/operation.ts';
export {
  checkCausal,
  checkLinearizable,
  checkSequential,
  checkSessions,
  checkStaleness,
  checkTransactions,
} from './ui/library/checkHistories.ts';
export type { GapOptions } from './checks/linearize/readings/reviewInMemory.ts';
export type {
  CheckedHistory,
  CheckOptions,
  HistoryResult,
  HistoryVerdict,
  Undecided,
} from './checks/linearize/linearizability.ts';
export type { HistoryFindings } from './checks/linearize/evidence.ts';
export type { Machine, Model, ResultUse } from './checks/linearize/model.ts';
export { kv, register } from './checks/linearize/models/kv.ts';
export { initByKey } from './checks/linearize/models/initByKey.ts';
export type { InitByKey } from './checks/linearize/models/initByKey.ts';
export type { HistoryForm } from './checks/linearize/file/form.ts';
export type { Switches } from './checks/linearize/search/switches.ts';
export { operationText } from './results/history/operationText.ts';
export type { LongestPrefix, Refused } from './results/history/evidence.ts';
export type { Columns } from './checks/linearize/columns.ts';
export { readHistory, readHistoryFile } from './checks/linearize/file/historyFile.ts';
export type { ReadOptions } from './checks/linearize/file/lineReader.ts';
export { bank } from './checks/linearize/models/bankModel.ts';
export { counter, numbers, queue, set, stack } from './checks/linearize/models/models.ts';
export { modelNamed } from './checks/linearize/models/models.ts';
export { createHistoryRecorder } from './checks/linearize/file/recorder.ts';
export type {
  HistoryRecorder,
  RecordedCall,
  RecorderOptions,
} from './checks/linearize/file/recorder.ts';
export { linearizeFiles } from './ui/library/linearizeFiles.ts';
export type {
  FileResult,
  LinearizeOptions,
  LinearizeResult,
} from './checks/linearize/linearizeFiles.ts';
export type { StalenessBounds, StalenessReport } from './checks/linearize/weaker/staleness.ts';
export { timelineHtml } from './report/timeline/timelineHtml.tsx';
export type { TimelineOptions } from './checks/linearize/timelineData.ts';
export type { Band } from './results/history/timeline.ts';
export type {
  FoundAnomaly,
  TransactionResult,
} from './checks/linearize/transactions/transactions.ts';
export type {
  CausalLevel,
  IsolationLevel,
  SessionGuarantee,
} from './checks/linearize/consistency.ts';
