/**
 * Sends transaction steps (steps.ts) to the groups that own their keys. Steps are batched in
 * rounds: while one round is in flight, the next accumulates. The more transactions run, the more
 * of them share a log entry, a network frame and an fsync.
 *
 * Invariants:
 * - The caller never sees a `moved` answer, because the step is resent to the key's new owner.
 * - A `begin` step that may have been executed is never sent again. A `look` step, which reads the
 *   ledger entry, is sent instead.
 */
import { ValidationError } from '../../item/validationError.ts';
import { readRange } from '../../storage/rangeText.ts';
import type { Clock } from '../../platform/clock.ts';
import { DiskFull, OutcomeUnknown } from '../requests/client.ts';
import { diskFullReason } from '../requests/diskFullText.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { changeBytesMax } from '../requests/requestLimits.ts';
import { encodeStep, encodeSteps, parseAnswers } from './stepCodec.ts';
import { stepsKey, stepsMax } from './steps.ts';
import type { Answer, Answers, ItemStep, Step } from './steps.ts';

/** The size limit of a batch, in characters. A larger step is sent alone. */
const batchLengthMax = 1 << 19;
/** The limit on attempts for one step, which covers redirects and lost answers. */
const attemptsMax = 64;

/** A round ends after this time, so that a slow group does not delay the others. */
const roundMsMax = 20;

/** How long a background step, for which no client is waiting, may wait to join a batch. */
const backgroundDelayMsMax = 100;

interface QueuedStep {
  readonly text: string;
  /**
   * Whether this is a background step, which waits for other steps or its timer instead of
   * triggering a batch.
   */
  isBackground: boolean;
  /** Receives undefined if the step was executed but its answer was lost. */
  readonly resolve: (answer: Answer | undefined) => void;
  readonly reject: (error: unknown) => void;
}

function takeBatch(queue: QueuedStep[]): readonly QueuedStep[] {
  let length = 0;
  const end = queue.findIndex(
    ({ text }, i) => (length += text.length) > batchLengthMax || i >= stepsMax,
  );
  return queue.splice(0, end < 0 ? queue.length : Math.max(1, end));
}

function stepError({ kind }: Step, message: string): Error {
  const reason = diskFullReason(message);
  return reason === undefined
    ? new Error(`a ${kind} has failed: ${message}`)
    : new DiskFull(reason);
}

type StepTransport = Pick<ItemClient, 'change' | 'route' | 'learn'>;

export class StepClient {
  readonly #items: StepTransport;
  readonly #clock: Clock;
  readonly #queues = new Map<number, QueuedStep[]>();
  /** The groups that have a batch in flight. */
  readonly #inFlight = new Set<number>();
  #isInRound = false;
  #isBackgroundTimerSet = false;

  constructor(items: StepTransport, clock: Clock) {
    this.#items = items;
    this.#clock = clock;
  }

  sendItemStep<S extends ItemStep>(step: S): Promise<Answers[S['kind']]> {
    return this.ask(step, () => this.#items.route(step.key));
  }

  async ask<S extends Step>(
    step: S,
    groupOf: () => number,
    { isBackground = false } = {},
  ): Promise<Answers[S['kind']]> {
    let text = encodeStep(step);
    if (text.length > batchLengthMax && Buffer.byteLength(encodeSteps([text])) > changeBytesMax)
      throw new ValidationError('Transaction request cannot be larger than 4 MB');
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const answer = await this.#enqueue(groupOf(), text, isBackground);
      if (answer === undefined) {
        if (step.kind === 'begin') text = encodeStep({ kind: 'look', token: step.token });
      } else if (answer.kind === 'moved') this.#items.learn(readRange(answer.range));
      else if (answer.kind === 'broken') throw stepError(step, answer.why);
      else return answer as Answers[S['kind']];
    }
    throw new OutcomeUnknown(`no group has answered a ${step.kind} in ${attemptsMax} tries`);
  }

  #enqueue(group: number, text: string, isBackground: boolean): Promise<Answer | undefined> {
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(group) ?? [];
      queue.push({ text, isBackground, resolve, reject });
      this.#queues.set(group, queue);
      if (isBackground) this.#sendBackgroundStepsLater();
      else this.#sendSoon();
    });
  }

  #sendBackgroundStepsLater(): void {
    if (this.#isBackgroundTimerSet) return;
    this.#isBackgroundTimerSet = true;
    this.#clock.after(backgroundDelayMsMax, () => {
      this.#isBackgroundTimerSet = false;
      for (const queue of this.#queues.values())
        for (const queued of queue) queued.isBackground = false;
      this.#sendSoon();
    });
  }

  get #readyQueues(): readonly (readonly [group: number, queue: QueuedStep[]])[] {
    return [...this.#queues].filter(
      ([group, queue]) =>
        !this.#inFlight.has(group) && queue.some(({ isBackground }) => !isBackground),
    );
  }

  /**
   * Starts a round after the current turn of the event loop, so that steps triggered by the same
   * answers join it.
   */
  #sendSoon(): void {
    if (this.#isInRound || this.#readyQueues.length === 0) return;
    this.#isInRound = true;
    this.#clock.soon(() => this.#runRound());
  }

  #runRound(): void {
    let isOver = false;
    const endRound = (): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#isInRound = false;
      this.#sendSoon();
    };
    const timer = this.#clock.after(roundMsMax, endRound);
    Promise.all(this.#readyQueues.map(([group, queue]) => this.#sendNextBatch(group, queue))).then(
      endRound,
      endRound,
    );
  }

  async #sendNextBatch(group: number, queue: QueuedStep[]): Promise<void> {
    const batch = takeBatch(queue);
    this.#inFlight.add(group);
    try {
      const stepsToResend = await this.#send(group, batch);
      // A background step's timer may have expired while the step was in flight.
      queue.unshift(...stepsToResend.map((queued) => ({ ...queued, isBackground: false })));
    } catch (error) {
      // The queued steps have been waiting for the same group, so they fail too instead of waiting
      // out another timeout.
      for (const { reject } of [...batch, ...queue.splice(0)]) reject(error);
    }
    this.#inFlight.delete(group);
    if (queue.length === 0) this.#queues.delete(group);
    this.#sendSoon();
  }

  /**
   * Sends a batch, and returns the steps that must be resent because they did not fit into the log
   * entry.
   */
  async #send(group: number, batch: readonly QueuedStep[]): Promise<readonly QueuedStep[]> {
    const change = encodeSteps(batch.map(({ text }) => text));
    // The answers come back as JSON, in the field in which an ordinary change returns the old item.
    const { seen: answersJson } = await this.#items.change(stepsKey, change, group);
    const answers = parseAnswers(answersJson ?? '[]');
    for (const [i, { resolve }] of batch.entries())
      if (answers[i]?.kind !== 'again') resolve(answers[i]);
    return batch.filter((_, i) => answers[i]?.kind === 'again');
  }
}
