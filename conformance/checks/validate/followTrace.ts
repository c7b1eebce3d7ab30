/**
 * `bisim validate --follow`: checks one log as it is written, keeping no history of events. The
 * verdict is ok only if the input ended and every event was accepted.
 *
 * If silent steps exceed --max-steps, checking continues from some of the states, and a later
 * mismatch is inconclusive. So is a log that is truncated, or whose times contradict the order of
 * its lines.
 */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { requireFile } from '../../project/config/specFiles.ts';
import type { EventReader } from '../../project/recording/eventReader.ts';
import {
  followFile,
  followStream,
  openPipe,
  type LogChunk,
} from '../../project/recording/followLog.ts';
import { LineOrder } from '../../project/recording/lineOrder.ts';
import { PrecisionAudit } from '../../project/recording/precisionAudit.ts';
import { createReader, LineSplitter } from '../../project/recording/readRecording.ts';
import { unreadArguments } from '../../project/recording/mergeRecordings.ts';
import type { RecordedEvent } from '../../project/recording/recording.ts';
import { joinRemarks } from '../../project/recording/remarks.ts';
import { holdsStates, traceFormat } from '../../project/recording/traceFormat.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { isGzip } from '../../base/io/gzip.ts';
import { previewText } from '../../base/io/utf8.ts';
import { createIncrementalValidator, type IncrementalValidator } from './incrementalValidator.ts';
import { mappingPath } from './readTraces.ts';
import type { ValidationTarget, ValidateOptions, ValidateOutcome } from './validateTraces.ts';

export interface FollowOptions extends ValidateOptions {
  /** Called after each batch of lines, with the number of events accepted so far. */
  readonly onAccepted?: (events: number) => void;
  /** Receives notes as they arise, since the report may be a long time away. */
  readonly onNote?: (text: string) => void;
}

/**
 * After a rejection, how long to keep reading for overlapping events. One of them may have taken
 * effect first, in which case the verdict is unknown instead.
 */
const graceMs = 1000;
/**
 * Checking yields to the event loop at least this often, so that signals and timers are handled.
 */
const sliceMs = 50;
const shownNotesMax = 100;

const cannotFollow = (reason: string): UsageError =>
  new UsageError('follow', reason, 'Validate the finished file without --follow.');

/**
 * Validates a log while it is being written. `path` is `-` for standard input. Aborting the signal
 * returns the result so far.
 */
export async function followTrace(
  target: ValidationTarget,
  path: string,
  options: FollowOptions = {},
): Promise<ValidateOutcome> {
  // `lower` converts a program's own log files into recordings.
  if (target.binding?.lower !== undefined)
    throw cannotFollow('a binding with `lower` needs complete files');
  const { from = process.cwd() } = options;
  const name = path === '-' ? 'stdin' : path;
  const openLog = createLogSource(path, from);
  const map = mappingPath(options.map, from);
  const validator = await createIncrementalValidator(target, options);
  const reader = await createReader({ ...options, name, map, ...validator.specNames });
  return new Follower(name, reader, validator, options).follow(openLog);
}

type LogSource = (signal: AbortSignal) => AsyncIterable<LogChunk>;

function createLogSource(path: string, from: string): LogSource {
  if (path === '-') return (signal) => followStream(process.stdin, signal);
  const file = resolve(from, path);
  if (statSync(file, { throwIfNoEntry: false })?.isFIFO())
    return (signal) => followStream(openPipe(file), signal);
  requireFile(file, 'log', 'Create the file first, or give - to read standard input.');
  return (signal) => followFile(file, signal);
}

class Follower {
  readonly #name: string;
  readonly #reader: EventReader;
  readonly #validator: IncrementalValidator;
  readonly #options: FollowOptions;
  readonly #order = new LineOrder();
  readonly #precisionAudit = new PrecisionAudit();
  readonly #readController = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #shownNotes = new Set<string>();
  #unreadArguments: Gap | undefined;
  #phase: 'waiting' | 'checking' | 'decided' = 'waiting';
  #acceptedCount = 0;
  /** Why reading stopped before the end of the input, unless the validator stopped it. */
  #unfinishedReason: string | undefined;
  #mayHaveOtherOrder = false;

  constructor(
    name: string,
    reader: EventReader,
    validator: IncrementalValidator,
    options: FollowOptions,
  ) {
    this.#name = name;
    this.#reader = reader;
    this.#validator = validator;
    this.#options = options;
  }

  async follow(openLog: LogSource): Promise<ValidateOutcome> {
    const { signal, timeoutMs } = this.#options;
    const interrupt = (): void => this.#stop(`${this.#name}: interrupted before the log ended`);
    signal?.throwIfAborted();
    signal?.addEventListener('abort', interrupt);
    if (timeoutMs !== undefined)
      this.#stopAfter(timeoutMs, `${this.#name}: the time limit passed before the log ended`);
    try {
      this.#options.onAccepted?.(0);
      await this.#read(openLog(this.#readController.signal));
      if (this.#phase === 'waiting')
        await this.#validator.start({ name: this.#name, constants: new Map(), starts: [] });
      return this.#outcome();
    } finally {
      signal?.removeEventListener('abort', interrupt);
      for (const timer of this.#timers) clearTimeout(timer);
    }
  }

  get #isStopped(): boolean {
    return this.#readController.signal.aborted;
  }

  #stop(reason?: string): void {
    if (this.#phase !== 'decided') this.#unfinishedReason ??= reason;
    this.#readController.abort();
  }

  #stopAfter(ms: number, reason?: string): void {
    this.#timers.push(setTimeout(() => this.#stop(reason), Math.min(ms, 2 ** 31 - 1)));
  }

  async #read(chunks: AsyncIterable<LogChunk>): Promise<void> {
    const name = this.#name;
    let splitter: LineSplitter | undefined;
    for await (const chunk of chunks) {
      if (chunk === 'truncated') {
        this.#stop(
          `${name} was truncated or overwritten, so events may be missing. Rotate logs by renaming them.`,
        );
      } else if (chunk === 'rotated') {
        await this.#checkLines([splitter?.rest ?? '']);
        if (this.#isStopped) return;
        splitter = undefined;
        this.#reader.restartLineNumbers(1);
        this.#reader.addNote(
          `${name}: rotated after event ${this.#reader.count}; line numbers restart`,
        );
      } else {
        if (splitter === undefined) requirePlainLines(chunk, name, this.#options);
        splitter ??= new LineSplitter(name, this.#options);
        await this.#checkLines(splitter.lines(chunk));
      }
      if (this.#isStopped) return;
      this.#showProgress();
    }
    if (this.#isStopped) return;
    const rest = splitter?.rest;
    if (rest !== undefined) this.#reader.readLastLine(rest);
    this.#reader.end();
    await this.#checkEvents();
  }

  async #checkLines(lines: Iterable<string>): Promise<void> {
    try {
      this.#reader.lines(lines);
    } catch (error) {
      // A rejection takes precedence over a later line that cannot be read.
      await this.#checkEvents();
      if (!this.#isStopped) throw error;
    }
    await this.#checkEvents();
  }

  async #checkEvents(): Promise<void> {
    let sliceEnd = performance.now() + sliceMs;
    for (const event of this.#reader.drain()) {
      if (performance.now() > sliceEnd) {
        await setImmediate();
        sliceEnd = performance.now() + sliceMs;
      }
      if (this.#phase === 'waiting') await this.#start();
      if (this.#isStopped) return;
      if (this.#phase === 'checking') this.#check(event);
      else if (this.#order.mayPrecede(event, this.#reader.isSequential)) {
        this.#mayHaveOtherOrder = true;
        this.#stop();
      }
    }
  }

  /**
   * Starts the validator. This waits for the first event, because a user's log mapping can add
   * header fields until then.
   */
  async #start(): Promise<void> {
    const { constants, start } = this.#reader.recording();
    const hasInitialState = await this.#validator.start({
      name: this.#name,
      constants,
      starts: start ? [start] : [],
    });
    this.#phase = hasInitialState ? 'checking' : 'decided';
    if (!hasInitialState) this.#stop();
  }

  #check(event: RecordedEvent): void {
    const { file, line } = event;
    if (this.#order.mustPrecede(event))
      return this.#stop(`${file}:${line}: this event ended before an earlier line began`);
    this.#order.add(event, this.#reader.isSequential);
    this.#unreadArguments ??= unreadArguments([event])[0];
    if (this.#validator.push(event)) {
      this.#acceptedCount += 1;
      this.#precisionAudit.add(event);
      return;
    }
    this.#phase = 'decided';
    this.#mayHaveOtherOrder = !this.#order.isOnlyOrder;
    if (event.span === undefined || this.#mayHaveOtherOrder) this.#stop();
    else this.#stopAfter(graceMs);
  }

  #showProgress(): void {
    for (const note of this.#reader.remarks.notes) {
      if (this.#shownNotes.has(note) || this.#shownNotes.size >= shownNotesMax) continue;
      this.#shownNotes.add(note);
      this.#options.onNote?.(note);
    }
    this.#options.onAccepted?.(this.#acceptedCount);
  }

  #outcome(): ValidateOutcome {
    const recording = this.#phase === 'waiting' ? undefined : this.#reader.recording();
    const unread = this.#unreadArguments === undefined ? [] : [this.#unreadArguments];
    const unfinished = this.#mayHaveOtherOrder
      ? `${this.#name}: events overlap in time, and only the order of the lines was tried`
      : this.#unfinishedReason;
    return this.#validator.outcome({
      ...joinRemarks([recording ?? this.#reader.remarks, ...unread, ...this.#precisionAudit.gaps]),
      doubts: recording?.doubts ?? [],
      unfinished,
      isInterrupted: this.#options.signal?.aborted === true && unfinished !== undefined,
    });
  }
}

function requirePlainLines(head: Buffer, name: string, options: FollowOptions): void {
  if (isGzip(head)) {
    const next = 'Pipe it through zcat, or validate the file without --follow.';
    throw new UsageError('follow', `${name} is compressed`, next);
  }
  const format = traceFormat(previewText(head.subarray(0, 4096)), {
    ...options,
    name,
    isFollowed: true,
  });
  if (format === 'otlp' && options.map === undefined)
    throw cannotFollow(`${name} is OTLP, which can be followed only with --map`);
  if (holdsStates(format)) throw cannotFollow(`${name} is a trace of states, not a log`);
}
