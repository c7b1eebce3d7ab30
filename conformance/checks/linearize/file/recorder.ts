/**
 * Records client operations as they happen, as events: one line before a request is sent, and one
 * when it returns. Each line is written immediately and in full, so if the process dies, the file
 * contains every operation that was started. At worst the last line is truncated, which readers
 * accept under `recover`. An operation without a return has an unknown outcome.
 *
 * Several processes on one machine may append to the same file, because they share the machine's
 * clock and each line is a single write.
 *
 * Invariants:
 * - A value is recorded only if it reads back unchanged.
 * - After a write fails, only a marker is written, so that the file does not pass as a whole run.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, writeFileSync } from 'node:fs';
import { isPlainObject } from '../../../base/collections/isObject.ts';
import { markStopped, readTail } from '../../../base/io/recorderFile.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import type { ProcessName, Status } from '../../../project/binding/operation.ts';

/** Options for {@link createHistoryRecorder}. */
export interface RecorderOptions {
  /**
   * A file to append to, or a function that receives each line. An incomplete last line in an
   * existing file is dropped.
   */
  readonly to: string | ((line: string) => void);
  /**
   * Returns non-decreasing integer timestamps. All writers of a file must share one clock. Default:
   * the machine's monotonic clock in microseconds.
   */
  readonly clock?: () => number;
}

/** The invocation of a client operation. */
export interface RecordedCall {
  /**
   * The client's name. Use a new name after a restart, since the client's last call may still be
   * pending.
   */
  readonly process: ProcessName;
  readonly op: string;
  readonly key?: unknown;
  readonly value?: unknown;
  /** Marks an eventually consistent read, which need not be linearizable. */
  readonly eventual?: boolean;
  /** Idempotency token: calls that share it are retries of one operation, applied at most once. */
  readonly token?: string;
}

/** Records client calls and responses as a JSON Lines history. */
export interface HistoryRecorder {
  /** Call before sending a request. Each process may have only one pending operation. */
  invoke(call: RecordedCall): void;
  /**
   * Call when the response arrives, or with status `info` if the outcome is unknown. `position` is
   * the operation's index in the server's log, if known.
   */
  return(
    process: ProcessName,
    status: Status,
    result?: unknown,
    extra?: { readonly position?: number },
  ): void;
  /** Stops recording. Pending operations have an unknown outcome. */
  close(): void;
}

/**
 * Creates a history recorder. It throws {@link HistoryError} for invalid events and passes file
 * system errors through.
 */
export function createHistoryRecorder(options: RecorderOptions): HistoryRecorder {
  const { to, clock = microseconds } = options;
  let file = typeof to === 'string' ? openForAppend(to, clock) : undefined;
  const pendingProcesses = new Set<ProcessName>();
  let closedReason: string | undefined;
  const write = (record: object): void => {
    if (closedReason !== undefined) throw new HistoryError(closedReason);
    const time = clock();
    if (!Number.isSafeInteger(time)) throw new HistoryError(`the clock returned ${time}`);
    const line = `${JSON.stringify({ ...record, time })}\n`;
    try {
      if (typeof to === 'function') to(line);
      else writeFileSync(file as number, line);
    } catch (cause) {
      // The file may now end in the middle of a line, and another line would be joined to it.
      closedReason = 'the recorder stopped when a line could not be written';
      if (typeof to === 'string') markStopped(file as number, to, (cause as Error).message);
      throw cause;
    }
  };
  return {
    invoke: (call) => {
      if (pendingProcesses.has(call.process)) {
        throw new HistoryError(`process ${call.process} already has a pending operation`);
      }
      checkSerializable(call.key, 'the key');
      checkSerializable(call.value, 'the value');
      write({ type: 'invoke', ...call });
      pendingProcesses.add(call.process);
    },
    return: (process, status, result = null, extra = {}) => {
      if (!pendingProcesses.has(process)) {
        throw new HistoryError(`process ${process} returns, but has no pending operation`);
      }
      checkSerializable(result, 'the result');
      write({ type: 'return', process, status, result, ...extra });
      pendingProcesses.delete(process);
    },
    close: () => {
      if (file !== undefined) closeSync(file);
      file = undefined;
      closedReason = 'the recorder is closed';
    },
  };
}

/** Reads the monotonic clock, which counts from the start of the machine and not of the process. */
function microseconds(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/**
 * Opens a file for appending. Removes an incomplete last line, unless another process is still
 * writing it.
 */
function openForAppend(path: string, clock: () => number): number {
  const file = openSync(path, 'a+');
  try {
    const { tail, size, isTorn } = readTail(file);
    const end = tail.lastIndexOf(10) + 1;
    if (end === 0 && size > tail.length)
      throw new HistoryError(`${path} does not end with a history event`);
    const lastEventTime = parseLastEventTime(tail.subarray(0, end).toString('utf8'));
    if (lastEventTime !== -Infinity && lastEventTime > clock()) {
      throw new HistoryError(
        `${path} ends at ${lastEventTime}, later than the clock: start a new file`,
      );
    }
    if (!isTorn) return file;
    if (isGrowing(file, size)) {
      const reopened = openForAppend(path, clock);
      closeSync(file);
      return reopened;
    }
    ftruncateSync(file, size - tail.length + end);
    return file;
  } catch (cause) {
    closeSync(file);
    throw cause;
  }
}

/** How long to wait for another process to finish a line that it is writing. */
const writeGraceMs = 50;

function isGrowing(file: number, size: number): boolean {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, writeGraceMs);
  return fstatSync(file).size !== size;
}

function parseLastEventTime(text: string): number {
  const line = text.trimEnd().split('\n').at(-1) ?? '';
  const time = /"time":(\d+)\}$/.exec(line)?.[1];
  return time === undefined ? -Infinity : Number(time);
}

/** Throws if JSON would drop or change any part of the value. */
function checkSerializable(value: unknown, description: string): void {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return;
  if (value === undefined || Number.isSafeInteger(value)) return;
  if (typeof value === 'number' && Number.isFinite(value) && !Number.isInteger(value)) return;
  if (Array.isArray(value) || isPlainObject(value)) {
    for (const part of Object.values(value)) checkSerializable(part, description);
    return;
  }
  const kind = typeof value === 'object' ? `a ${value.constructor.name}` : String(value);
  throw new HistoryError(
    `${description} contains ${kind}, which JSON cannot represent: record strings or plain data`,
  );
}
