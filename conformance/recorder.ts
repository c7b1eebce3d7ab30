/**
 * The package entry `bisim/recorder`, with which a program records its steps. It imports only
 * Node's file system module, so that production code can include it.
 */
export { change, Change } from './recording/change.ts';
export { createRecorder } from './recording/recorder.ts';
export type {
  Clock,
  RecordedChanges,
  RecordedValues,
  Recorder,
  RecorderOptions,
  RecordOptions,
} from './recording/recorder.ts';
export { NotRecordableError } from './recording/encodeValue.ts';
export { modelValue } from './value/value.ts';
export type { TlaValue } from './value/value.ts';
