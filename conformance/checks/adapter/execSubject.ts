/**
 * Runs one path of a replay in an adapter. To replay, this is a "subject" like any other: one
 * instance of that code.
 *
 * Replay announces the calls that it is about to make. They are sent as one batch, and their
 * results are handed to replay one at a time. A batch does not show which step crashed or hung, so
 * the path is then repeated step by step in a new process. A fault that does not recur there is
 * still reported.
 */
import { performance } from 'node:perf_hooks';
import type { CodeView } from '../../project/binding/binding.ts';
import { outcome } from '../../project/binding/outcome.ts';
import { AdapterError } from './adapterError.ts';
import type { AdapterPool, AdapterProcess } from './adapterProcess.ts';
import { stepsRequest } from './protocol.ts';
import type { ReplyDecoder, DecodedReply } from './replyDecoder.ts';

/** One call of an action, as it is sent. */
export interface ExecStep {
  /** The actions that the adapter may report as the outcome of this call. */
  readonly outcomes: readonly string[];
  readonly text: string;
  /** A variant of `text` that allows a refusal to omit the state. */
  readonly briefText: string;
}

interface QueuedCall {
  readonly step: ExecStep;
  /**
   * Set for a disabled action that is followed by another one. Its refusal may omit the state,
   * because the later reply shows whether anything changed.
   */
  readonly isBrief: boolean;
}

/** A failed batch that is being repeated step by step. */
interface FailedBatch {
  readonly error: AdapterError;
  /** The number of calls up to the end of the batch. */
  readonly calls: number;
  /** Time that the repeated steps have taken. */
  elapsedMs: number;
}

export class ExecSubject {
  /** What clients saw in the last call that replay has made. */
  events: DecodedReply['events'];
  #process: AdapterProcess | undefined;
  /**
   * The calls performed or announced. `results[0]` is the reply to the start request, and
   * `results[i + 1]` is the reply to call `i`.
   */
  readonly #calls: QueuedCall[] = [];
  readonly #results: DecodedReply[] = [];
  #performedCount = 0;
  /** The state that the adapter reported after the last call that replay has made. */
  #view: CodeView | undefined;
  /** Set if the process has run calls that replay did not make, or has been discarded. */
  #mustRewind = false;
  #failedBatch: FailedBatch | undefined;
  #isStopped = false;
  readonly #pool: AdapterPool;
  readonly #replyDecoder: ReplyDecoder;
  readonly #startRequest: string;

  constructor(pool: AdapterPool, replyDecoder: ReplyDecoder, startRequest: string) {
    this.#pool = pool;
    this.#replyDecoder = replyDecoder;
    this.#startRequest = startRequest;
  }

  /** Queues a call that replay is about to make. */
  announce(step: ExecStep, isBrief: boolean): void {
    this.#calls.push({ step, isBrief });
  }

  observe(): CodeView | Promise<CodeView> {
    if (this.#view !== undefined) return this.#view;
    return this.#fetch(0).then(() => this.#consumeResult(0).view!);
  }

  perform(step: ExecStep): unknown {
    if (this.#calls[this.#performedCount]?.step !== step) {
      this.#dropUnconsumedResults();
      this.#calls.length = this.#performedCount;
      this.announce(step, false);
    }
    const index = this.#performedCount + 1;
    if (this.#isUsable(index)) return this.#completeCall(index);
    return this.#fetch(index).then(() => this.#completeCall(index));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#process !== undefined) await this.#pool.release(this.#process);
    if (this.#failedBatch === undefined) return;
    const { error, calls, elapsedMs } = this.#failedBatch;
    if (error.isTimeout && elapsedMs > this.#pool.stepMs / 2) this.#pool.isSlow = true;
    // The batch's timeout is not a fault if the adapter is merely slow. Nor does an unfinished
    // repetition prove anything about it, because the run failed or was interrupted.
    if (error.isTimeout && (this.#pool.isSlow || this.#performedCount < calls)) return;
    this.#pool.isBroken = true;
    const message = `${error.message} on this path, but not when it was repeated step by step: it depends on timing or on earlier paths`;
    throw new AdapterError(message, error.details, error.isTimeout);
  }

  get #isStepByStep(): boolean {
    return this.#failedBatch !== undefined || this.#pool.isBroken || this.#pool.isSlow;
  }

  #completeCall(index: number): unknown {
    const result = this.#consumeResult(index);
    this.#performedCount = index;
    this.events = result.events;
    if (result.refused === true) return false;
    // The request names the first outcome, because the adapter must not learn which one replay
    // expects.
    const { outcomes } = this.#calls[index - 1]!.step;
    return outcomes.length === 1 ? true : outcome(result.outcome ?? outcomes[0]!);
  }

  #consumeResult(index: number): DecodedReply {
    const result = this.#results[index]!;
    if (result.error !== undefined) throw new AdapterError(`the adapter failed: ${result.error}`);
    this.#view = result.view ?? this.#view;
    return result;
  }

  #isUsable(index: number): boolean {
    return (
      index < this.#results.length &&
      !this.#protocolViolation(index) &&
      !this.#mayHideStateChange(index)
    );
  }

  /** Fetches the result at `index`, and as many later ones as possible. */
  async #fetch(index: number): Promise<void> {
    while (!this.#isUsable(index)) {
      if (index >= this.#results.length) await this.#send(index);
      else if (this.#protocolViolation(index) !== undefined)
        await this.#failProtocol(this.#protocolViolation(index)!);
      else this.#retryStepByStep(new AdapterError('a refused step changed the state'));
    }
  }

  /** Describes how the result violates the protocol, if it does. */
  #protocolViolation(index: number): string | undefined {
    const { invalid, error, view, refused, outcome: outcomeName } = this.#results[index]!;
    if (invalid !== undefined || error !== undefined) return invalid;
    const call = this.#calls[index - 1];
    if (view === undefined && !(refused === true && call?.isBrief === true))
      return 'the adapter\'s reply has no "state", which only a refusal of a "brief" step may omit';
    if (outcomeName === undefined || call?.step.outcomes.includes(outcomeName) === true)
      return undefined;
    return `the adapter's reply names the outcome ${JSON.stringify(outcomeName)}, which its greeting does not list for this call`;
  }

  /**
   * Whether this result is a refusal without a state, while a later refusal in the same series
   * reports a changed state. One of those refused calls must then have changed the state.
   */
  #mayHideStateChange(index: number): boolean {
    const results = this.#results;
    if (results[index]!.view !== undefined || results[index]!.error !== undefined) return false;
    // The check of the first refusal in a series already covered the rest.
    if (results[index - 1]!.view === undefined) return false;
    let next = index;
    while (results[next]?.refused === true && results[next]!.view === undefined) next += 1;
    const view = results[next]?.view;
    return results[next]?.refused === true && view !== this.#view;
  }

  async #failProtocol(fault: string): Promise<never> {
    const process = this.#process!;
    this.#discardProcess();
    this.#pool.isBroken = true;
    throw await process.fail(() => fault);
  }

  #retryStepByStep(error: AdapterError): void {
    this.#failedBatch = { error, calls: this.#calls.length, elapsedMs: 0 };
    this.#dropUnconsumedResults();
  }

  #dropUnconsumedResults(): void {
    const retainedCount = this.#view === undefined ? 0 : this.#performedCount + 1;
    this.#mustRewind ||= this.#results.length > retainedCount;
    this.#results.length = Math.min(retainedCount, this.#results.length);
  }

  #discardProcess(): void {
    if (this.#process !== undefined) this.#pool.remove(this.#process);
    this.#process = undefined;
    this.#mustRewind = true;
  }

  async #send(index: number): Promise<void> {
    const from = this.#results.length;
    const to = this.#isStepByStep ? index + 1 : this.#calls.length + 1;
    try {
      if (this.#mustRewind && from > 0) await this.#rewind();
      this.#mustRewind = false;
      const startedMs = performance.now();
      for (const line of await this.#exchange(from, to))
        this.#results.push(this.#replyDecoder.read(line));
      if (this.#failedBatch !== undefined)
        this.#failedBatch.elapsedMs += performance.now() - startedMs;
    } catch (error) {
      if (!(error instanceof AdapterError) || this.#isStopped) throw error;
      this.#discardProcess();
      if (to - from > 1) return this.#retryStepByStep(error);
      this.#pool.isBroken = true;
      throw error;
    }
  }

  /** Brings a process to the state after the calls that replay has made. */
  async #rewind(): Promise<void> {
    let view: CodeView | undefined;
    for (let index = 0; index < this.#results.length; index += 1) {
      const [line] = await this.#exchange(index, index + 1);
      view = this.#replyDecoder.read(line!).view;
    }
    if (view === this.#view) return;
    const message = 'the adapter reached another state when the same steps were repeated';
    throw this.#failedBatch?.error ?? new AdapterError(message);
  }

  /** Requests the results from index `from` up to `to`. */
  async #exchange(from: number, to: number): Promise<string[]> {
    const pool = this.#pool;
    const isStepByStep = this.#isStepByStep;
    const process = (this.#process ??= pool.takeIdle() ?? (await pool.start()));
    const steps = this.#calls
      .slice(Math.max(0, from - 1), to - 1)
      .map(({ step, isBrief }) => (isBrief && !isStepByStep ? step.briefText : step.text));
    const text = (from === 0 ? this.#startRequest : '') + (steps[0] ? stepsRequest(steps) : '');
    return process.sendRequest(text, to - from, pool.stepMs);
  }
}
