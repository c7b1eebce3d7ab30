/**
 * Runs adapter processes and exchanges lines with them.
 *
 * Invariants:
 * - Every request ends with its replies or with an AdapterError.
 * - An adapter's process group never outlives Bisim.
 */

import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { channel } from 'node:diagnostics_channel';
import { performance } from 'node:perf_hooks';
import { stripVTControlCharacters } from 'node:util';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { BadValueError } from '../../project/recording/decodeValue.ts';
import { registerForCleanup, killGroup } from '../../tla/tlc/children.ts';
import { watch } from '../../tla/tlc/watchdog.ts';
import { AdapterError } from './adapterError.ts';
import {
  greetingRequest,
  invalidText,
  isBareGreeting,
  parseGreeting,
  replyPrefix,
  type Greeting,
} from './protocol.ts';

interface AdapterCommand {
  readonly words: readonly string[];
  readonly cwd: string;
  /** Receives everything that the adapter prints other than replies. */
  readonly onOutput?: ((text: string) => void) | undefined;
}

interface Request {
  readonly count: number;
  readonly replies: string[];
  readonly resolve: (replies: string[]) => void;
  readonly reject: (error: AdapterError) => void;
  /** Timer ticks since the last reply. Ticks, unlike a clock, stop while Bisim itself is busy. */
  silentTicks: number;
}

const ticksPerTimeout = 10;
const lineLengthMax = 64 << 20;
const outputCharsMax = 4_000;
const outputLinesMax = 20;
const summaryCharsMax = 200;
/** How long a process that failed may take to exit by itself. */
const graceMs = 500;

export class AdapterProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<void>;
  #request: Request | undefined;
  /** Consecutive requests share this timer to save the cost of starting one for each. */
  #ticker: { readonly timer: NodeJS.Timeout; readonly limitMs: number } | undefined;
  #failure: Promise<AdapterError> | undefined;
  #startError: Error | undefined;
  #isKilled = false;
  #partialLine = '';
  #output = '';
  #stderr = '';
  /** The number of replies that arrived without a pending request, such as during shutdown. */
  #unexpectedReplyCount = 0;
  readonly #command: AdapterCommand;

  constructor(command: AdapterCommand) {
    this.#command = command;
    const [program = '', ...args] = command.words;
    // A watcher cannot see what the process reads.
    channel('bisim:adapter').publish({ kind: 'adapter', words: command.words, cwd: command.cwd });
    // Uses a separate process group, so that its children (`go run`, `cargo run`) are killed with
    // it.
    const detached = process.platform !== 'win32';
    const child = spawn(program, args, { cwd: command.cwd, detached, windowsHide: true });
    this.#child = child;
    const { pid } = child;
    const cleanupCallbacks = [registerForCleanup({ pid }), watch(pid)];
    child.on('error', (error) => (this.#startError = error));
    // A write to a dead process fails. Its exit is reported instead.
    child.stdin.on('error', () => undefined);
    child.stdout.setEncoding('utf8').on('data', (text: string) => this.#onStdout(text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-outputCharsMax);
      this.#log(text);
    });
    child.on('exit', () => {
      killGroup(pid);
      // A descendant that left the group may still hold the pipes open.
      const destroyPipes = (): void =>
        [child.stdout, child.stderr].forEach((pipe) => pipe.destroy());
      setTimeout(destroyPipes, graceMs).unref();
    });
    this.#closed = new Promise((resolve) => {
      child.on('close', () => {
        for (const release of cleanupCallbacks) release();
        this.#stopTicker();
        if (this.#partialLine !== '') this.#log(this.#partialLine);
        resolve();
        if (this.#request !== undefined) void this.fail(() => this.#exitText(), 'exit');
      });
    });
  }

  /** Also the ID of its process group. Undefined if it could not be started. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Whether the process can take another request. */
  get isIdle(): boolean {
    return this.#request === undefined && this.#child.stdin.writable && !this.#failure;
  }

  /** Sends `text` and waits for `count` replies, each at most `limitMs` after the previous one. */
  async sendRequest(text: string, count: number, limitMs: number): Promise<string[]> {
    if (this.#hasFailed()) throw await this.#failure!;
    if (this.#hasExited) throw await this.fail(() => this.#exitText(), 'exit');
    const replies = await new Promise<string[]>((resolve, reject) => {
      if (this.#ticker?.limitMs !== limitMs) this.#startTicker(limitMs);
      this.#request = { count, replies: [], resolve, reject, silentTicks: 0 };
      this.#child.stdin.write(text);
    });
    // If the adapter has meanwhile sent too many replies, these ones may belong to other steps.
    if (this.#hasFailed()) throw await this.#failure!;
    return replies;
  }

  closeInput(): void {
    this.#child.stdin.end();
  }

  /** Shuts the process down gracefully. Throws if it failed after its last reply. */
  async shutDown(limitMs: number): Promise<void> {
    if (this.#request !== undefined) return void (await this.fail(() => 'the run has ended'));
    await this.#stop(limitMs);
    if (this.#failure !== undefined) throw await this.#failure;
    if (this.#child.exitCode === 0 || this.#isKilled) return;
    throw await this.fail(() => `${this.#exitText()} after its last reply`);
  }

  /**
   * Stops the process because of a fault. `describeFault` builds the message once the process has exited.
   */
  fail(describeFault: () => string, cause?: 'timeout' | 'exit'): Promise<AdapterError> {
    const request = this.#request;
    this.#request = undefined;
    this.#failure ??= this.#stop(graceMs).then(() => {
      const [isTimeout, isExit] = [cause === 'timeout', cause === 'exit'];
      const lastLine = isExit ? this.#lastStderrLine() : '';
      return new AdapterError(describeFault(), this.#details(), isTimeout, isExit, lastLine);
    });
    if (request !== undefined) void this.#failure.then(request.reject);
    return this.#failure;
  }

  /** This is a method so that TypeScript does not keep its narrowing across an `await`. */
  #hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  get #hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  async #stop(limitMs: number): Promise<void> {
    this.closeInput();
    const timer = setTimeout(() => {
      if (this.#hasExited) return;
      this.#isKilled = true;
      killGroup(this.#child.pid);
    }, limitMs);
    await this.#closed;
    clearTimeout(timer);
  }

  #startTicker(limitMs: number): void {
    this.#stopTicker();
    const timer = setInterval(() => this.#tick(limitMs), limitMs / ticksPerTimeout);
    this.#ticker = { timer, limitMs };
  }

  #stopTicker(): void {
    clearInterval(this.#ticker?.timer);
    this.#ticker = undefined;
  }

  #tick(limitMs: number): void {
    const request = this.#request;
    if (request === undefined) return this.#stopTicker();
    // The first tick may come just after the request, so the limit needs one more.
    request.silentTicks += 1;
    if (request.silentTicks <= ticksPerTimeout) return;
    const describeFault = (): string =>
      this.#unexpectedReplyCount > 0
        ? 'the adapter replied only after its input was closed: flush stdout after each request'
        : `the adapter did not reply within ${Math.round(limitMs)} ms`;
    void this.fail(describeFault, 'timeout');
  }

  #onStdout(text: string): void {
    const lines = text.split('\n');
    lines[0] = this.#partialLine + lines[0];
    this.#partialLine = lines.pop()!;
    for (const line of lines) {
      // A log message without a newline may precede the prefix.
      const prefixIndex = line.indexOf(replyPrefix);
      if (prefixIndex !== 0) this.#log(`${prefixIndex < 0 ? line : line.slice(0, prefixIndex)}\n`);
      if (prefixIndex >= 0) this.#onReply(line.slice(prefixIndex + replyPrefix.length));
      else if (isBareGreeting(line))
        void this.fail(() => `the adapter's greeting does not start with "${replyPrefix}"`);
    }
    if (this.#partialLine.length <= lineLengthMax) return;
    this.#partialLine = '';
    void this.fail(() => `the adapter printed a line of more than ${lineLengthMax >> 20} MB`);
  }

  #onReply(line: string): void {
    const request = this.#request;
    if (request === undefined) {
      this.#unexpectedReplyCount += 1;
      void this.fail(() => 'the adapter sent more replies than were requested');
      return;
    }
    request.silentTicks = 0;
    if (request.replies.push(line) < request.count) return;
    this.#request = undefined;
    request.resolve(request.replies);
  }

  #log(text: string): void {
    this.#command.onOutput?.(text);
    this.#output = (this.#output + text).slice(-outputCharsMax);
  }

  #exitText(): string {
    const { exitCode, signalCode } = this.#child;
    if (this.#startError !== undefined)
      return `the adapter could not be started (${this.#startError.message})`;
    if (this.#isKilled) return 'the adapter was still running and was killed';
    return exitCode === null
      ? `the adapter was ended by ${signalCode}`
      : `the adapter exited with code ${exitCode}`;
  }

  #lastStderrLine(): string {
    const lines = stripVTControlCharacters(this.#stderr)
      .trim()
      .split(/[\r\n]/);
    return lines.at(-1)!.trim().slice(0, summaryCharsMax);
  }

  #details(): string {
    if (this.#startError !== undefined) return '';
    const status = this.#isKilled
      ? 'none, it was still running and was killed'
      : (this.#child.exitCode ?? `none, it was ended by ${this.#child.signalCode}`);
    const output = stripVTControlCharacters(this.#output).trimEnd();
    const lines = output === '' ? [] : output.split(/\r?\n/).slice(-outputLinesMax);
    return [
      `exit code of the adapter: ${status}`,
      lines.length === 0 ? 'it printed no other output' : 'its last output:',
      ...lines.map((line) => `  | ${line}`),
    ].join('\n');
  }
}

/** The startup timeout, which is long enough for `go run` or `cargo run` to compile first. */
const startupTimeoutMs = 60_000;
const stepMsDefault = 5_000;
/**
 * If the first process sends no greeting for this long, its input is closed, which makes it flush.
 */
const flushAfterMs = 1_000;

/** The processes of one adapter command. Each serves one path at a time and is then reused. */
export class AdapterPool {
  /** An adapter has crashed, hung or broken the protocol. */
  isBroken = false;
  /**
   * Set if the adapter is too slow for batches of steps. Its replies to a batch may stay in its
   * output buffer until the time limit for one step has passed.
   */
  isSlow = false;
  stepMs = stepMsDefault;
  readonly #processes = new Set<AdapterProcess>();
  readonly #idle: AdapterProcess[] = [];
  readonly #command: AdapterCommand;
  readonly #spec: string;

  constructor(command: AdapterCommand, spec: string) {
    this.#command = command;
    this.#spec = spec;
  }

  /**
   * Starts the first process. A slow build and a missing flush look alike at first, so the input of
   * a silent process is closed. If it then replies, a second process must reply with its input
   * open.
   */
  async open(signal: AbortSignal): Promise<Greeting> {
    if (signal.aborted) throw new ModelUndecided('interrupted');
    const interrupt = (): void => void this.close().catch(() => undefined);
    signal.addEventListener('abort', interrupt);
    const startedMs = performance.now();
    let process = this.#spawn();
    const timer = setTimeout(() => process.closeInput(), flushAfterMs);
    try {
      const greeting = await this.#greet(process, startupTimeoutMs).finally(() =>
        clearTimeout(timer),
      );
      this.stepMs = greeting.stepMs ?? stepMsDefault;
      if (!process.isIdle) {
        await process.shutDown(this.stepMs);
        signal.throwIfAborted();
        process = this.#spawn();
        await this.#greet(process, this.stepMs + 2 * (performance.now() - startedMs));
      }
      this.#idle.push(process);
      return greeting;
    } catch (error) {
      throw signal.aborted ? new ModelUndecided('interrupted') : error;
    } finally {
      signal.removeEventListener('abort', interrupt);
    }
  }

  takeIdle(): AdapterProcess | undefined {
    return this.#idle.pop();
  }

  async start(): Promise<AdapterProcess> {
    const process = this.#spawn();
    await this.#greet(process, startupTimeoutMs);
    return process;
  }

  /** Returns a process to the pool, or stops it if it is still busy. */
  async release(process: AdapterProcess): Promise<void> {
    if (process.isIdle) return void this.#idle.push(process);
    this.#processes.delete(process);
    await process.shutDown(this.stepMs);
  }

  /** Removes a process whose failure has already been handled. */
  remove(process: AdapterProcess): void {
    this.#processes.delete(process);
  }

  /** Stops all processes; later paths start new ones. Throws if one of them exits with an error. */
  async close(): Promise<void> {
    const shutdowns = [...this.#processes].map((process) => process.shutDown(this.stepMs));
    this.#processes.clear();
    this.#idle.length = 0;
    for (const result of await Promise.allSettled(shutdowns))
      if (result.status === 'rejected') throw result.reason;
  }

  #spawn(): AdapterProcess {
    const process = new AdapterProcess(this.#command);
    this.#processes.add(process);
    return process;
  }

  async #greet(process: AdapterProcess, limitMs: number): Promise<Greeting> {
    let line = '';
    try {
      [line = ''] = await process.sendRequest(greetingRequest(this.#spec), 1, limitMs);
      return parseGreeting(line);
    } catch (error) {
      this.remove(process);
      if (!(error instanceof BadValueError)) throw error;
      throw await process.fail(() => invalidText('greeting', error.message, line));
    }
  }
}
