/**
 * Records a program's steps for `bisim validate`, one line per action. It is light enough for
 * production: it has no dependencies, and throws nothing into the program unless `onError` does.
 *
 * Invariants:
 * - Each line is written by a single write, so a crash can truncate only the last line.
 * - An event's clock is greater than the clock of every event that caused it.
 * - After an error, no further event is written, because a gap in a recording would cause a false
 *   violation.
 */
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { markStopped, readTail } from '../../base/io/recorderFile.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { Change, encodeChange } from './change.ts';
import { encodeValue, type JsonValue } from './encodeValue.ts';

class SizeLimitReached extends Error {}

/** A logical (Lamport) clock, which several recorders in one program may share. */
export interface Clock {
  time: number;
}

/**
 * The causal predecessors of the next event on a clock, apart from its recorder's previous event.
 */
interface Predecessors {
  /**
   * The clock values of the messages received from unknown senders. `heard` and `heardFrom` are
   * also the names of these fields in the file.
   */
  readonly heard: Set<number>;
  /** The latest clock value received from each other process. */
  readonly heardFrom: Map<string, number>;
  /** The latest event on this clock, from any of the recorders that share it. */
  last?: { readonly process: string; readonly time: number };
}

/** Keyed by clock, so that recorders that share a clock also order each other's events. */
const predecessorsByClock = new WeakMap<Clock, Predecessors>();
/**
 * The limit on clock values from unknown senders per event. Beyond it the oldest are dropped, and
 * the event is ordered only after the remaining ones.
 */
const receivedClocksMax = 64;

/** TLA+ values keyed by parameter, variable or constant name. */
export type RecordedValues = Readonly<Record<string, TlaValue>>;
/** The new value or partial update of each variable that a step changed. */
export type RecordedChanges = Readonly<Record<string, TlaValue | Change>>;

/** Options for {@link createRecorder}. */
export interface RecorderOptions {
  /** The file to append to. It is created if necessary. */
  readonly file: string;
  /** The name of this process. Recordings of one run are merged by clock, then by this name. */
  readonly process: string;
  /** Recordings with the same run name are validated as one trace, and those with different names apart. */
  readonly run?: string;
  readonly clock?: Clock;
  /**
   * Maximum file size in bytes. At the limit, recording stops and writes a marker. Default: none.
   */
  readonly maxBytes?: number;
  /** Write buffer size in bytes; 0 writes each line immediately. The buffer is flushed at exit. */
  readonly batchBytes?: number;
  /** The initial values of the variables. Default: any initial state of the spec. */
  readonly state?: RecordedValues;
  /** The constants of this run, such as its set of participants. A limit of the cfg still holds. */
  readonly constants?: RecordedValues;
  /** Called once if recording stops early, and may throw into the program. Default: prints to stderr. */
  readonly onError?: (error: Error) => void;
}

/** Options for recording one step. */
export interface RecordOptions {
  /** Allows variables that `changed` omits to have changed too. Default: false. */
  readonly partial?: boolean;
}

/** Records a program's steps for trace validation with `bisim validate`. */
export interface Recorder {
  /**
   * Records one step: its spec action (or a sequence of actions), its arguments by parameter name,
   * and the variables it changed. Omitted arguments may have any value. Without `changed`, the
   * variables are unconstrained.
   */
  record(
    action: string | readonly string[],
    args?: RecordedValues,
    changed?: RecordedChanges,
    options?: RecordOptions,
  ): void;
  /** Returns a clock value to attach to an outgoing message, for the recipient's `receive`. */
  send(): number;
  /**
   * Merges the clock value of an incoming message, given as a number or a decimal string; other
   * values are ignored. With more than two processes, pass the sender's name as `from` so that
   * validation knows whose events precede the next one.
   */
  receive(token: number | string, from?: string): void;
  /** Writes buffered events to the file. */
  flush(): void;
  /** Flushes and closes the file. */
  close(): void;
  /** The reason why recording stopped early, if it did. */
  readonly error: Error | undefined;
}

const version = 1;
/**
 * How far a restarted process advances its clock beyond the last line of its file. Before it
 * exited, it may have received and passed on higher clock values than it recorded. Its new events
 * must exceed them all, or they would seem to precede those messages. The gap is kept small because
 * programs may also record clock values as 32-bit integers.
 */
const restartClockGap = 2 ** 20;

function lastClock(tail: Buffer): number {
  for (const line of tail.toString('utf8').split('\n').reverse()) {
    try {
      const { clock } = JSON.parse(line) as { clock?: unknown };
      if (typeof clock === 'number') return clock;
    } catch {
      continue;
    }
  }
  return 0;
}

/**
 * Recorders with buffered lines. They are flushed at exit, because otherwise a run that ends
 * without `close()` would be validated only up to its last flush.
 */
const unflushedRecorders = new Set<Recorder>();
let hasExitHandler = false;

function flushAtExit(recorder: Recorder): void {
  unflushedRecorders.add(recorder);
  if (hasExitHandler) return;
  hasExitHandler = true;
  process.once('exit', () => unflushedRecorders.forEach((each) => each.flush()));
}

class FileRecorder implements Recorder {
  readonly #options: RecorderOptions;
  readonly #clock: Clock;
  readonly #predecessors: Predecessors;
  #fd: number | undefined;
  #bytes = 0;
  #buffer: string[] = [];
  #bufferedBytes = 0;
  #error: Error | undefined;

  constructor(options: RecorderOptions) {
    this.#options = options;
    this.#clock = options.clock ?? { time: 0 };
    this.#predecessors = predecessorsByClock.get(this.#clock) ?? {
      heard: new Set(),
      heardFrom: new Map(),
    };
    predecessorsByClock.set(this.#clock, this.#predecessors);
    this.#stopOnError(() => {
      this.#fd = openSync(options.file, 'a+');
      const { tail, size, isTorn } = readTail(this.#fd);
      this.#bytes = size;
      if (size > 0)
        this.#clock.time = Math.max(this.#clock.time, lastClock(tail) + restartClockGap);
      const header = { bisim: 'trace', version, process: options.process, run: options.run };
      const state = options.state === undefined ? {} : { state: encodeValues(options.state) };
      const constants =
        options.constants === undefined ? {} : { constants: encodeValues(options.constants) };
      const line = JSON.stringify({ ...header, clock: this.#clock.time, ...state, ...constants });
      // Terminates an incomplete last line from a crashed run, so that the header starts on its own
      // line.
      this.#write(`${isTorn ? '\n' : ''}${line}\n`);
    });
  }

  get error(): Error | undefined {
    return this.#error;
  }

  record(
    action: string | readonly string[],
    args?: RecordedValues,
    changed?: RecordedChanges,
    options: RecordOptions = {},
  ): void {
    if (this.#fd === undefined) return;
    this.#clock.time += 1;
    const predecessors = this.#takePredecessors();
    this.#stopOnError(() => {
      const line = JSON.stringify({
        clock: this.#clock.time,
        ...predecessors,
        process: this.#options.process,
        action,
        ...(args !== undefined && { args: encodeValues(args) }),
        ...(changed !== undefined && { changed: encodeValues(changed) }),
        ...(options.partial === true && { partial: true }),
      });
      this.#add(`${line}\n`);
    });
  }

  send(): number {
    return this.#clock.time;
  }

  receive(received: number | string, from?: string): void {
    const clockValue = ['string', 'bigint'].includes(typeof received)
      ? Number(received)
      : (received as number);
    if (!Number.isSafeInteger(clockValue) || clockValue <= 0) return;
    this.#clock.time = Math.max(this.#clock.time, clockValue);
    const { heard, heardFrom } = this.#predecessors;
    if (from !== undefined) {
      heardFrom.set(from, Math.max(clockValue, heardFrom.get(from) ?? 0));
      return;
    }
    heard.add(clockValue);
    const [oldest] = heard;
    if (heard.size > receivedClocksMax) heard.delete(oldest!);
  }

  flush(): void {
    unflushedRecorders.delete(this);
    if (this.#buffer.length === 0) return;
    const text = this.#buffer.join('');
    this.#buffer = [];
    this.#bufferedBytes = 0;
    this.#stopOnError(() => this.#write(text));
  }

  close(): void {
    this.flush();
    const fd = this.#fd;
    this.#fd = undefined;
    if (fd !== undefined) this.#stopOnError(() => closeSync(fd));
  }

  /**
   * Returns and clears the next event's predecessors: received messages, and the last event of
   * another recorder that shares this clock.
   */
  #takePredecessors(): { heard?: number[]; heardFrom?: Record<string, number> } {
    const { heard, heardFrom, last } = this.#predecessors;
    const { process } = this.#options;
    if (last !== undefined && last.process !== process) heardFrom.set(last.process, last.time);
    const [clocks, byProcess] = [[...heard], Object.fromEntries(heardFrom)];
    this.#predecessors.last = { process, time: this.#clock.time };
    heard.clear();
    heardFrom.clear();
    return {
      ...(clocks.length > 0 && { heard: clocks }),
      ...(Object.keys(byProcess).length > 0 && { heardFrom: byProcess }),
    };
  }

  #add(line: string): void {
    const bytes = Buffer.byteLength(line);
    const { maxBytes = Infinity, batchBytes = 0 } = this.#options;
    if (this.#bytes + this.#bufferedBytes + bytes > maxBytes) {
      throw new SizeLimitReached(`the recording reached its limit of ${maxBytes} bytes`);
    }
    this.#buffer.push(line);
    this.#bufferedBytes += bytes;
    if (this.#bufferedBytes >= batchBytes) this.flush();
    else flushAtExit(this);
  }

  #write(text: string): void {
    if (this.#fd === undefined) return;
    writeFileSync(this.#fd, text);
    this.#bytes += Buffer.byteLength(text);
  }

  /** Runs `step`. An exception stops the recording instead of reaching the program. */
  #stopOnError(step: () => void): void {
    try {
      step();
    } catch (thrown) {
      // If the earlier events cannot be written either, that failure is the one to report.
      this.flush();
      if (this.#error !== undefined) return;
      const error = (this.#error = thrown instanceof Error ? thrown : new Error(String(thrown)));
      const { file } = this.#options;
      const isFull = error instanceof SizeLimitReached;
      this.#stopOnError(
        () => this.#fd !== undefined && markStopped(this.#fd, file, error.message, isFull),
      );
      this.close();
      if (this.#options.onError) this.#options.onError(error);
      // oxlint-disable-next-line no-console -- Unlike a stream, it survives a full disk too.
      else console.error(`bisim: the recording ${file} is incomplete: ${error.message}`);
    }
  }
}

function encodeValues(values: RecordedChanges): Record<string, JsonValue> {
  const encoded: Record<string, JsonValue> = {};
  for (const [name, value] of Object.entries(values)) {
    encoded[name] = value instanceof Change ? encodeChange(value, name) : encodeValue(value, name);
  }
  return encoded;
}

/** Creates a {@link Recorder} that appends to a file. */
export function createRecorder(options: RecorderOptions): Recorder {
  return new FileRecorder(options);
}
