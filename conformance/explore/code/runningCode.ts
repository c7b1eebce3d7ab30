// A running binding beside the model, under replay's time limits and runtime. An instance cannot be
// copied or undone, so going back restarts it and repeats the calls.

import { setImmediate } from 'node:timers/promises';
import type { ModelState } from '../../binding/binding.ts';
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { Thrown } from '../../replay/actionInvoker.ts';
import { argumentTexts } from '../../replay/coverage.ts';
import { NoAnswer } from '../../replay/running/answerLimit.ts';
import { choiceKey, closing, Instances } from '../../replay/running/instance.ts';
import type { Call as BoundCall, Instance } from '../../replay/running/instance.ts';
import { rejectionOf } from '../../replay/running/session.ts';
import type { ParameterNames } from '../../spec/parameterNames.ts';
import type { Call, CodeStep, OfferedCall, RunningTraits, PathNode } from '../model/codeSide.ts';
import { type Comparison, PathFollower, type Position, type Reached } from './comparison.ts';

export interface Offer {
  readonly label: EdgeLabel;
  readonly isEnabled: boolean;
}

/** Adds the arguments that an action picks with `\E`, which an adapter receives too. */
export interface Picker {
  readonly parameterNames: ParameterNames;
  /** The calls that may be the step to `node`. */
  labels(label: EdgeLabel, node: PathNode): readonly EdgeLabel[];
  offers(offer: Offer, node: PathNode): readonly Offer[];
}

/** A state of the code, and how to reach it. */
type Place = (Position & { readonly initial: ModelState }) | Move;

interface Move extends Required<Position> {
  readonly from: Place;
  readonly call: BoundCall<unknown>;
  /** The key of the choice. */
  readonly choice: string;
}

/** Nondeterministic code may need several attempts to take the same path again. */
const restartsMax = 10;

interface RunningCodeOptions {
  readonly seed?: number;
  readonly picker?: Picker;
  /** Called before each offer, so that a crash can be attributed to it. */
  readonly onOffer?: (call: Call) => void;
}

export class RunningCode extends PathFollower<Place> {
  override readonly running: RunningTraits;
  readonly #instances: Instances<unknown>;
  #instance: Instance<unknown> | undefined;
  /** Undefined after a call has failed. */
  #place: Place | undefined;
  #isClosed = false;

  constructor(
    private readonly binding: AnyRunningBinding,
    comparison: Comparison,
    private readonly options: RunningCodeOptions,
  ) {
    super(comparison);
    const { constants, signature } = comparison;
    const { parameterNames } = options.picker ?? signature;
    const { hidden = [], refines = false } = binding;
    this.running = { hidden, refines, parameterNames };
    this.#instances = new Instances(binding, {
      constants,
      parameterNames,
      seed: options.seed ?? 1,
    });
  }

  async steps(node: PathNode, calls: readonly OfferedCall[]): Promise<CodeStep[]> {
    const { position } = await this.reach(node);
    if (position === undefined) return [];
    const steps: CodeStep[] = [];
    for (const label of this.#offered(node, calls)) {
      const call = this.#named(label);
      this.options.onOffer?.(call);
      try {
        for await (const { action, row } of this.#moves(position, this.#instances.call(label)))
          steps.push({ ...call, action, state: this.comparison.text(row) });
      } catch (error) {
        // Each further offer might take as long to time out.
        const state = this.comparison.text(position.row);
        return [...steps, { ...call, state, error: this.summaryOf(error) }];
      }
    }
    return steps;
  }

  /** Also ends a path that is under way. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#instances.limit.end();
    return closing(this.binding, () => this.#stop());
  }

  /**
   * As in replay, these are the calls that the code must refuse. An enabled call costs a restart, so
   * it is offered only if one of its choices could be a forbidden one.
   */
  #offered(node: PathNode, calls: readonly OfferedCall[]): EdgeLabel[] {
    const offers = calls.flatMap((call) => {
      const label = this.comparison.label(call);
      if (label === undefined) return [];
      const offer = { label, isEnabled: call.isEnabled === true };
      return this.options.picker?.offers(offer, node) ?? [offer];
    });
    // Actions that share a function are outcomes of one call.
    const functions: unknown[] = Object.values(this.binding.actions);
    const keyOf = ({ action, args }: EdgeLabel): string =>
      `${functions.indexOf(this.binding.actions[action])} ${this.comparison.values.intern(args)}`;
    const enabled = new Set(
      offers.flatMap(({ label, isEnabled }) => (isEnabled ? keyOf(label) : [])),
    );
    const hasChoices = (label: EdgeLabel): boolean =>
      this.#instances.call(label).choices !== undefined;
    return offers
      .filter(({ label, isEnabled }) =>
        isEnabled ? hasChoices(label) : !enabled.has(keyOf(label)),
      )
      .map(({ label }) => label);
  }

  #named(label: EdgeLabel): Call {
    const { action } = label;
    const texts = argumentTexts(this.comparison, label);
    return {
      action,
      args: this.running.parameterNames[action]!.map((name, i) => ({ name, value: texts[i]! })),
    };
  }

  protected async start(node: PathNode): Promise<Reached<Place>> {
    const { comparison } = this;
    const position = await this.#restart(comparison.parsed(node.state));
    const agrees = comparison.equal(position.row, comparison.modelRow(node));
    const state = comparison.text(position.row);
    return agrees ? { result: { state }, position } : { result: { state, instead: 'Init' } };
  }

  protected async *moves(from: Place, label: EdgeLabel, node: PathNode): AsyncGenerator<Move> {
    for (const each of this.options.picker?.labels(label, node) ?? [label])
      yield* this.#moves(from, this.#instances.call(each));
  }

  protected summaryOf(thrown: unknown): string {
    if (!(thrown instanceof Thrown || thrown instanceof NoAnswer)) return (thrown as Error).message;
    const { summary, error } = rejectionOf(thrown);
    return error && !summary.includes(error.message) ? `${summary}\n${error.message}` : summary;
  }

  async #restart(initial: ModelState): Promise<Place> {
    await this.#stop();
    this.#requireOpen();
    this.#instance = await this.#instances.start(initial);
    const view = await this.#instance.observe();
    this.comparison.checkView(view);
    return (this.#place = { initial, row: this.comparison.codeRow(view) });
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new Error('the code was stopped');
  }

  async #stop(): Promise<void> {
    const [instance, hasFailed] = [this.#instance, this.#place === undefined];
    this.#instance = this.#place = undefined;
    try {
      await instance?.stop();
    } catch (error) {
      // The failure has been reported at its own step, and must not affect the next path.
      if (!hasFailed) throw error;
    }
  }

  /** The result of each choice that the code accepts. The instance stays at the last one read. */
  async *#moves(from: Place, call: BoundCall<unknown>): AsyncGenerator<Move> {
    await this.#goTo(from);
    for (const choice of (await this.#choices(call)).keys()) {
      await this.#goTo(from);
      const move = await this.#perform(from, call, choice);
      if (move !== undefined) yield move;
    }
  }

  async #goTo(target: Place): Promise<void> {
    for (let restarts = 0; this.#place !== target; restarts += 1) {
      if (restarts === restartsMax)
        throw new Error('the code reached another state when the same steps were repeated');
      await this.#repeat(target);
    }
  }

  async #repeat(target: Place): Promise<void> {
    const moves: Move[] = [];
    let first = target;
    for (; 'from' in first; first = first.from) moves.push(first);
    if (!this.comparison.equal((await this.#restart(first.initial)).row, first.row)) return;
    for (const { from, call, choice, row } of moves.reverse()) {
      const move = await this.#perform(from, call, choice);
      if (move === undefined || !this.comparison.equal(move.row, row)) return;
    }
    this.#place = target;
  }

  /** Undefined if the code refuses. */
  async #perform(from: Place, call: BoundCall<unknown>, choice: string): Promise<Move | undefined> {
    const instance = this.#instance!;
    // Lets timers and signals through on a long path.
    await setImmediate();
    this.#requireOpen();
    const choices = await this.#choices(call);
    if (!choices.has(choice)) return undefined;
    this.#place = undefined;
    const answer = await instance.perform(call, choices.get(choice));
    const row = this.comparison.codeRow(await instance.observe());
    if (answer !== false) {
      const action = answer === true ? call.label.action : answer;
      return (this.#place = { row, from, call, choice, action });
    }
    if (!this.comparison.equal(row, from.row))
      throw new Error(`the code refused ${call.label.action}, but its state changed`);
    this.#place = from;
    return undefined;
  }

  async #choices(call: BoundCall<unknown>): Promise<Map<string, unknown>> {
    const choices = await this.#instance!.choices(call);
    return new Map(choices.map((each, i) => [choiceKey(this.comparison.values, each, i), each]));
  }
}
