/**
 * Sends transaction steps to the groups that own their keys. Steps are batched in rounds: while one
 * round is in flight, the next accumulates. The more transactions run, the more of them share a log
 * entry, a frame and an fsync.
 *
 * Invariants:
 * - The caller never sees a `moved` answer, because the step is resent to the key's new owner.
 * - A `begin` that may have been executed is never sent again.
 */
import { Refused } from '../../item/refused.ts';
import { readRange } from '../../storage/rangeText.ts';
import type { Clock } from '../../world/clock.ts';
import { DiskFull, OutcomeUnknown, Unavailable } from '../requests/client.ts';
import { diskFullReason } from '../requests/diskFullText.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { changeBytesMax } from '../requests/texts.ts';
import { stepsKey, stepsMax, stepsText } from './steps.ts';
import type { Answer, Answers, ItemStep, Step } from './steps.ts';

/** The size limit of a batch, in characters. A larger step is sent alone. */
const lengthMax = 1 << 19;
/** The limit on attempts for one step, which covers redirects and lost answers. */
const triesMax = 64;

/** A round ends after this time, so that a slow group does not delay the others. */
const roundMsMax = 20;

/** How long a background step, for which no client is waiting, may wait to join a batch. */
const idleMsMax = 100;

interface Waiting {
  readonly text: string;
  /** Whether this is a background step, which does not yet trigger a batch by itself. */
  isIdle: boolean;
  /** Receives undefined if the step was executed but its answer was lost. */
  readonly done: (answer: Answer | undefined) => void;
  readonly failed: (error: unknown) => void;
}

function takeBatch(queue: Waiting[]): readonly Waiting[] {
  let length = 0;
  const end = queue.findIndex(
    ({ text }, i) => (length += text.length) > lengthMax || i >= stepsMax,
  );
  return queue.splice(0, end < 0 ? queue.length : Math.max(1, end));
}

function failureOf({ is }: Step, why: string): Error {
  const reason = diskFullReason(why);
  return reason === undefined ? new Error(`a ${is} has failed: ${why}`) : new DiskFull(reason);
}

type Items = Pick<ItemClient, 'change' | 'route' | 'learn'>;

export class StepClient {
  readonly #items: Items;
  readonly #clock: Clock;
  readonly #queues = new Map<number, Waiting[]>();
  /** The groups that have a batch in flight. */
  readonly #asked = new Set<number>();
  #isInRound = false;
  #hasIdle = false;

  constructor(items: Items, clock: Clock) {
    this.#items = items;
    this.#clock = clock;
  }

  ofItem<S extends ItemStep>(step: S): Promise<Answers[S['is']]> {
    return this.ask(step, () => this.#items.route(step.key));
  }

  async ask<S extends Step>(
    step: S,
    groupOf: () => number,
    { isIdle = false } = {},
  ): Promise<Answers[S['is']]> {
    let text = JSON.stringify(step);
    if (text.length > lengthMax && Buffer.byteLength(stepsText([text])) > changeBytesMax)
      throw new Refused('Transaction request cannot be larger than 4 MB');
    for (let tries = 0; tries < triesMax; tries += 1) {
      const answer = await this.#queue(groupOf(), text, isIdle);
      if (answer === undefined) {
        if (step.is === 'begin') text = JSON.stringify({ is: 'look', token: step.token });
      } else if (answer.is === 'moved') this.#items.learn(readRange(answer.range));
      else if (answer.is === 'broken') throw failureOf(step, answer.why);
      else return answer as Answers[S['is']];
    }
    throw new OutcomeUnknown(`no group has answered a ${step.is} in ${triesMax} tries`);
  }

  #queue(group: number, text: string, isIdle: boolean): Promise<Answer | undefined> {
    return new Promise((done, failed) => {
      const queue = this.#queues.get(group) ?? [];
      queue.push({ text, isIdle, done, failed });
      this.#queues.set(group, queue);
      if (isIdle) this.#sendIdleLater();
      else this.#sendSoon();
    });
  }

  #sendIdleLater(): void {
    if (this.#hasIdle) return;
    this.#hasIdle = true;
    this.#clock.after(idleMsMax, () => {
      this.#hasIdle = false;
      for (const queue of this.#queues.values()) for (const each of queue) each.isIdle = false;
      this.#sendSoon();
    });
  }

  get #due(): readonly (readonly [group: number, queue: Waiting[]])[] {
    return [...this.#queues].filter(
      ([group, queue]) => !this.#asked.has(group) && queue.some(({ isIdle }) => !isIdle),
    );
  }

  /**
   * Starts a round after the current turn of the event loop, so that steps triggered by the same
   * answers join it.
   */
  #sendSoon(): void {
    if (this.#isInRound || this.#due.length === 0) return;
    this.#isInRound = true;
    this.#clock.soon(() => this.#round());
  }

  #round(): void {
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#isInRound = false;
      this.#sendSoon();
    };
    const timer = this.#clock.after(roundMsMax, end);
    Promise.all(this.#due.map(([group, queue]) => this.#sendFrom(group, queue))).then(end, end);
  }

  async #sendFrom(group: number, queue: Waiting[]): Promise<void> {
    const batch = takeBatch(queue);
    this.#asked.add(group);
    try {
      const left = await this.#send(group, batch);
      // A background step's timer may have expired while the step was in flight.
      queue.unshift(...left.map((each) => ({ ...each, isIdle: false })));
    } catch (error) {
      // The queued steps have been waiting for the same group, so they fail too instead of waiting
      // again.
      for (const { failed } of [...batch, ...queue.splice(0)]) failed(error);
    }
    this.#asked.delete(group);
    if (queue.length === 0) this.#queues.delete(group);
    this.#sendSoon();
  }

  /** Sends a batch and returns the steps that did not fit into the log entry. */
  async #send(group: number, batch: readonly Waiting[]): Promise<readonly Waiting[]> {
    const change = stepsText(batch.map(({ text }) => text));
    const { seen } = await this.#items.change(stepsKey, change, group);
    if (seen === null)
      throw new Unavailable(
        `the leader of group ${group} does not support transactions: upgrade it to this version`,
      );
    const answers = JSON.parse(seen ?? '[]') as readonly Answer[];
    for (const [i, { done }] of batch.entries()) if (answers[i]?.is !== 'again') done(answers[i]);
    return batch.filter((_, i) => answers[i]?.is === 'again');
  }
}
