import { UsageError } from '../../base/errors/usageError.ts';
import type { Recording } from './recording.ts';

/**
 * A file has nothing to check. That is bad input if the file is alone. Among other files, it counts as
 * `recording`, which has no events, so that they keep their verdicts.
 */
export class NoEventsError extends UsageError {
  readonly recording: Recording;

  constructor(code: string, message: string, next: string, recording: Recording) {
    super(code, message, next);
    this.recording = recording;
  }
}

export const emptyRecording = (file: string): Recording => ({
  file,
  process: file,
  run: undefined,
  constants: new Map(),
  start: undefined,
  events: [],
  notes: [],
});
