/** What a failure of its disk means for a log: it is full, or it has stopped. */
import { LogFull, LogStopped } from './log.ts';

const isFull = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && ['ENOSPC', 'EDQUOT'].includes(String(error.code));

/** What the log says from now on to whoever asks it to write. */
export function failureOf(error: unknown, isWritten: boolean): Error {
  if (error instanceof LogStopped) return error;
  const cause = { cause: error };
  if (!isWritten && isFull(error)) return new LogFull('the disk of the log is full', cause);
  const reason = error instanceof Error ? error.message : String(error);
  return new LogStopped(`the disk of the log failed, and nothing is tried again: ${reason}`, cause);
}
