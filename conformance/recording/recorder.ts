/**
 * Records what a program does, one line an action, for `bisim validate`. Light enough for
 * production: it needs no package, and nothing it meets is thrown into the program, unless asked.
 *
 * What must hold: a line is written whole by one write, so a crash tears at most the last one; the
 * clock of an event is greater than that of each event that caused it; after an error nothing more
 * is written, because a recording with a hole would accuse the program of what it did not do.
 */
import { closeSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import type { TlaValue } from '../value/value.ts';
import { Change, encodeChange } from './change.ts';
import { encodeValue, type JsonValue } from './encodeValue.ts';

/** A logical (Lamport) clock, which several recorders in one program may share. */
export interface Clock {
  time: number;
}

/** What came before the next event of a clock, beside the last one of who records it. */
interface Before {
  /** Clocks of messages whose sender is not known. */
  readonly heard: Set<number>;
  /** The latest clock of each other process. */
  readonly heardFrom: Map<string, number>;
  last?: { readonly process: string; readonly time: number };
}

/** Recorders that share a clock know of each other's events. */
const beforeNext = new WeakMap<Clock, Before>();
/** Beyond, the oldest are forgotten: an event that so many messages led to waits for the later ones. */
const heardMax = 64;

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
  /** Recordings with the same run name are validated as one trace. */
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
  /** Constants that differ from the cfg in this run, such as the set of participants. */
  readonly constants?: RecordedValues;
  /** Called once if recording stops early. Exceptions that it throws propagate to the program. */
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
const tailBytes = 1 << 20;
const newline = 10;
/**
 * A process that ended may have sent later clocks than that of its last line: those of messages it
 * had. One that goes on in its file begins beyond them all, or its events would pass for what those
 * messages told of. Not further than need be: clocks may be recorded too, as integers of 32 bits.
 */
const beyondSent = 2 ** 20;

/** What the end of an existing file tells: is its last line whole, and how late was it? */
function readTail(fd: number): { torn: boolean; time: number; size: number } {
  const { size } = fstatSync(fd);
  const bytes = Buffer.alloc(Math.min(size, tailBytes));
  const read = readSync(fd, bytes, 0, bytes.length, size - bytes.length);
  const torn = read > 0 && bytes[read - 1] !== newline;
  const lines = bytes.subarray(0, read).toString('utf8').split('\n').reverse();
  for (const line of lines) {
    try {
      const { clock } = JSON.parse(line) as { clock?: unknown };
      if (typeof clock === 'number') return { torn, time: clock, size };
    } catch {
      continue;
    }
  }
  return { torn, time: 0, size };
}

/** Those with gathered lines: a run that ends without `close()` would pass by its beginning alone. */
const unwritten = new Set<Recorder>();
let isListening = false;

function flushAtExit(recorder: Recorder): void {
  unwritten.add(recorder);
  if (isListening) return;
  isListening = true;
  process.once('exit', () => unwritten.forEach((each) => each.flush()));
}

class FileRecorder implements Recorder {
  readonly #o: RecorderOptions;
  readonly #clock: Clock;
  readonly #before: Before;
  #fd: number | undefined;
  #bytes = 0;
  #gathered: string[] = [];
  #gatheredBytes = 0;
  #error: Error | undefined;

  constructor(o: RecorderOptions) {
    this.#o = o;
    this.#clock = o.clock ?? { time: 0 };
    this.#before = beforeNext.get(this.#clock) ?? {
      heard: new Set(),
      heardFrom: new Map(),
    };
    beforeNext.set(this.#clock, this.#before);
    this.#guarded(() => {
      this.#fd = openSync(o.file, 'a+');
      const { torn, time, size } = readTail(this.#fd);
      this.#bytes = size;
      this.#clock.time = Math.max(this.#clock.time, size > 0 ? time + beyondSent : 0);
      const header = { bisim: 'trace', version, process: o.process };
      const run = o.run === undefined ? {} : { run: o.run };
      const state = o.state === undefined ? {} : { state: encoded(o.state) };
      const constants = o.constants === undefined ? {} : { constants: encoded(o.constants) };
      const facts = { ...header, ...run, clock: this.#clock.time, ...state, ...constants };
      const line = JSON.stringify(facts);
      // A torn last line of a crashed run ends here, and does not swallow the header.
      this.#write(`${torn ? '\n' : ''}${line}\n`);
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
    const heard = this.#takeHeard();
    this.#guarded(() => {
      const line = JSON.stringify({
        clock: this.#clock.time,
        ...heard,
        process: this.#o.process,
        action,
        ...(args !== undefined && { args: encoded(args) }),
        ...(changed !== undefined && { changed: encoded(changed) }),
        ...(options.partial === true && { partial: true }),
      });
      this.#add(`${line}\n`);
    });
  }

  send(): number {
    return this.#clock.time;
  }

  receive(given: number | string, from?: string): void {
    const token = ['string', 'bigint'].includes(typeof given) ? Number(given) : (given as number);
    if (!Number.isSafeInteger(token) || token <= 0) return;
    this.#clock.time = Math.max(this.#clock.time, token);
    const { heard, heardFrom } = this.#before;
    if (from !== undefined) {
      heardFrom.set(from, Math.max(token, heardFrom.get(from) ?? 0));
      return;
    }
    heard.add(token);
    const [oldest] = heard;
    if (heard.size > heardMax) heard.delete(oldest!);
  }

  flush(): void {
    unwritten.delete(this);
    if (this.#gathered.length === 0) return;
    const text = this.#gathered.join('');
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#guarded(() => this.#write(text));
  }

  close(): void {
    this.flush();
    this.#closeFile();
  }

  /** What led to the next event: messages, and what another recorder of this clock wrote. */
  #takeHeard(): { heard?: number[]; heardFrom?: Record<string, number> } {
    const { heard, heardFrom, last } = this.#before;
    const { process } = this.#o;
    if (last !== undefined && last.process !== process) heardFrom.set(last.process, last.time);
    const [clocks, byProcess] = [[...heard], Object.fromEntries(heardFrom)];
    this.#before.last = { process, time: this.#clock.time };
    heard.clear();
    heardFrom.clear();
    return {
      ...(clocks.length > 0 && { heard: clocks }),
      ...(Object.keys(byProcess).length > 0 && { heardFrom: byProcess }),
    };
  }

  #add(line: string): void {
    const bytes = Buffer.byteLength(line);
    const { maxBytes = Infinity, batchBytes = 0 } = this.#o;
    if (this.#bytes + this.#gatheredBytes + bytes > maxBytes) {
      throw new Error(`the recording reached its limit of ${maxBytes} bytes`);
    }
    this.#gathered.push(line);
    this.#gatheredBytes += bytes;
    if (this.#gatheredBytes >= batchBytes) this.flush();
    else flushAtExit(this);
  }

  #write(text: string): void {
    if (this.#fd === undefined) return;
    const bytes = Buffer.from(text, 'utf8');
    for (let at = 0; at < bytes.length;) at += writeSync(this.#fd, bytes, at);
    this.#bytes += bytes.length;
  }

  /** Whatever goes wrong in `step` ends the recording, and leaves the program alone. */
  #guarded(step: () => void): void {
    try {
      step();
    } catch (thrown) {
      if (this.#error !== undefined) return;
      this.#error = thrown instanceof Error ? thrown : new Error(String(thrown));
      this.#stop(this.#error.message);
      this.#o.onError?.(this.#error);
    }
  }

  /** Says in the file, where it still can, that the recording is not all that happened. */
  #stop(reason: string): void {
    const fd = this.#fd;
    if (fd === undefined) return;
    const text = this.#gathered.join('');
    this.#gathered = [];
    try {
      writeSync(fd, `${text}${JSON.stringify({ bisim: 'stopped', reason })}\n`);
    } catch {
      // The disk is full or gone: the end of the file will look torn, which is true.
    }
    this.#closeFile();
  }

  #closeFile(): void {
    const fd = this.#fd;
    this.#fd = undefined;
    try {
      if (fd !== undefined) closeSync(fd);
    } catch (thrown) {
      this.#error ??= thrown as Error;
    }
  }
}

function encoded(values: RecordedChanges): Record<string, JsonValue> {
  const all: Record<string, JsonValue> = {};
  for (const [name, value] of Object.entries(values)) {
    all[name] = value instanceof Change ? encodeChange(value, name) : encodeValue(value, name);
  }
  return all;
}

/** Creates a {@link Recorder} that appends to a file. */
export function createRecorder(options: RecorderOptions): Recorder {
  return new FileRecorder(options);
}
