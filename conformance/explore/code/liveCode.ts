// One instance of running code that can be moved to any position it has been at. An instance cannot
// be copied or undone, so going back restarts it and repeats the calls.

import { setImmediate } from 'node:timers/promises';
import type { ModelState } from '../../binding/binding.ts';
import type { Call } from '../../replay/running/calls.ts';
import { type InstanceConfig, LiveSubject } from '../../replay/running/liveSubject.ts';
import type { TlaValue } from '../../value/value.ts';
import type { Comparison } from './comparison.ts';

/** A state of the code, and how to reach it. */
export type Position = Start | Move;

interface Start {
  readonly row: Int32Array;
  readonly initial: ModelState;
}

export interface Move {
  readonly row: Int32Array;
  readonly from: Position;
  readonly call: Call<unknown>;
  /** The key of the choice. */
  readonly choice: string;
  /** The action that the call turned out to be. */
  readonly action: string;
}

/** Nondeterministic code may need several attempts to take the same path again. */
const restartsMax = 10;

export class LiveCode {
  #live: LiveSubject<unknown> | undefined;
  /** Undefined after a call has failed. */
  #position: Position | undefined;
  #isClosed = false;

  constructor(
    private readonly instances: InstanceConfig<unknown>,
    private readonly comparison: Comparison,
  ) {}

  async start(initial: ModelState): Promise<Position> {
    await this.#stop();
    this.#requireOpen();
    this.#live = await LiveSubject.start(this.instances, initial);
    const view = await this.#live.observe();
    this.comparison.checkView(view);
    return (this.#position = { initial, row: this.comparison.codeRow(view) });
  }

  /** Also ends a path that is under way. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.instances.limit.end();
    return this.#stop();
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new Error('the code was stopped');
  }

  async #stop(): Promise<void> {
    const [live, hasFailed] = [this.#live, this.#position === undefined];
    this.#live = this.#position = undefined;
    try {
      await live?.stop();
    } catch (error) {
      // The failure has been reported at its own step, and must not spoil the next path.
      if (!hasFailed) throw error;
    }
  }

  /** The result of each choice that the code accepts. The instance stays at the last one read. */
  async *moves(from: Position, call: Call<unknown>): AsyncGenerator<Move> {
    await this.#goTo(from);
    for (const choice of (await this.#choices(call)).keys()) {
      await this.#goTo(from);
      const move = await this.#perform(from, call, choice);
      if (move !== undefined) yield move;
    }
  }

  async #goTo(target: Position): Promise<void> {
    for (let restarts = 0; this.#position !== target; restarts += 1) {
      if (restarts === restartsMax)
        throw new Error('the code reached another state when the same steps were repeated');
      await this.#repeat(target);
    }
  }

  async #repeat(target: Position): Promise<void> {
    const moves: Move[] = [];
    let first = target;
    for (; 'from' in first; first = first.from) moves.push(first);
    if (!this.comparison.equal((await this.start(first.initial)).row, first.row)) return;
    for (const { from, call, choice, row } of moves.reverse()) {
      const move = await this.#perform(from, call, choice);
      if (move === undefined || !this.comparison.equal(move.row, row)) return;
    }
    this.#position = target;
  }

  /** Undefined if the code refuses. */
  async #perform(from: Position, call: Call<unknown>, choice: string): Promise<Move | undefined> {
    const live = this.#live!;
    // Lets timers and signals through on a long path.
    await setImmediate();
    this.#requireOpen();
    const choices = await this.#choices(call);
    if (!choices.has(choice)) return undefined;
    this.#position = undefined;
    const answer = await live.perform(call, choices.get(choice));
    const row = this.comparison.codeRow(await live.observe());
    if (answer !== false) {
      const action = answer === true ? call.label.action : answer;
      return (this.#position = { row, from, call, choice, action });
    }
    if (!this.comparison.equal(row, from.row))
      throw new Error(`the code refused ${call.label.action}, but its state changed`);
    this.#position = from;
    return undefined;
  }

  /** Keyed by value, or else by index, so that another instance has the same keys. */
  async #choices(call: Call<unknown>): Promise<Map<string, unknown>> {
    const keyOf = (choice: unknown, index: number): string => {
      try {
        return choice === undefined
          ? ''
          : String(this.comparison.values.intern(choice as TlaValue));
      } catch {
        return `#${index}`;
      }
    };
    const choices = await this.#live!.choices(call);
    return new Map(choices.map((choice, index) => [keyOf(choice, index), choice]));
  }
}
