/**
 * The package entry `bisim/recorder`, with which a program records its steps. It imports only
 * Node's file system module, so that production code can include it.
 */
export { change, type Change } from './project/recording/change.ts';
export { createRecorder } from './project/recording/recorder.ts';
export type {
  Clock,
  RecordedChanges,
  RecordedValues,
  Recorder,
  RecorderOptions,
  RecordOptions,
} from './project/recording/recorder.ts';
export { modelValue } from './tla/value/value.ts';
export type { TlaValue } from './tla/value/value.ts';
