/** Writes a translated run, with its constants, as the recording of a single process. */
import { createRecorder } from 'bisim/recorder';
import type { LoweredRun } from './lower.ts';

export function writeRun(
  file: string,
  { constants, steps }: Pick<LoweredRun, 'constants' | 'steps'>,
): void {
  const recorder = createRecorder({ file, process: 'region', constants });
  for (const { action, args, changed, partial = false } of steps) {
    recorder.record(action, args, changed, { partial });
  }
  recorder.close();
  if (recorder.error !== undefined) throw recorder.error;
}
