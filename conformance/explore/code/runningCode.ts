// A running binding beside the model, under replay's time limits and runtime.

import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { callText } from '../../replay/coverage.ts';
import { Thrown } from '../../replay/actionInvoker.ts';
import { AnswerLimit, NoAnswer } from '../../replay/running/answerLimit.ts';
import { Calls } from '../../replay/running/calls.ts';
import { closing } from '../../replay/running/closing.ts';
import { rejectionOf } from '../../replay/running/rejected.ts';
import type { ParameterNames } from '../../spec/parameterNames.ts';
import type {
  Call,
  CodeResult,
  CodeSide,
  CodeStep,
  OfferedCall,
  RunningTraits,
  PathNode,
} from '../model/codeSide.ts';
import { type Comparison, resultAfter, stepsAfter } from './comparison.ts';
import { LiveCode, type Move, type Position } from './liveCode.ts';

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

interface Reached {
  readonly result: CodeResult;
  /** Present while the code agrees with the path. */
  readonly position?: Position;
}

interface RunningCodeOptions {
  readonly seed?: number;
  readonly picker?: Picker;
  /** Called before each offer, so that a crash can be attributed to it. */
  readonly onOffer?: (call: Call) => void;
}

export class RunningCode implements CodeSide {
  readonly running: RunningTraits;
  readonly #live: LiveCode;
  readonly #calls: Calls<unknown>;
  readonly #reached = new WeakMap<PathNode, Reached>();

  constructor(
    private readonly binding: AnyRunningBinding,
    private readonly comparison: Comparison,
    private readonly options: RunningCodeOptions,
  ) {
    const { constants, signature } = comparison;
    const limit = new AnswerLimit(binding.stepMs);
    const { parameterNames } = options.picker ?? signature;
    const { hidden = [], refines = false } = binding;
    this.running = { hidden, refines, parameterNames };
    this.#live = new LiveCode({ binding, constants, limit, seed: options.seed }, comparison);
    this.#calls = new Calls({ binding, constants, parameterNames });
  }

  async at(node: PathNode): Promise<CodeResult> {
    return (await this.#reach(node)).result;
  }

  async steps(node: PathNode, calls: readonly OfferedCall[]): Promise<CodeStep[]> {
    const { position } = await this.#reach(node);
    if (position === undefined) return [];
    const steps: CodeStep[] = [];
    for (const label of this.#offered(node, calls)) {
      const call = this.#named(label);
      this.options.onOffer?.(call);
      try {
        for await (const { action, row } of this.#live.moves(position, this.#calls.of(label)))
          steps.push({ ...call, action, state: this.comparison.text(row) });
      } catch (error) {
        // Each further offer might take as long to time out.
        const state = this.comparison.text(position.row);
        return [...steps, { ...call, state, error: summaryOf(error) }];
      }
    }
    return steps;
  }

  close(): Promise<void> {
    return closing(this.binding, () => this.#live.close());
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
    const hasChoices = (label: EdgeLabel): boolean => this.#calls.of(label).choices !== undefined;
    return offers
      .filter(({ label, isEnabled }) =>
        isEnabled ? hasChoices(label) : !enabled.has(keyOf(label)),
      )
      .map(({ label }) => label);
  }

  #named({ action, args }: EdgeLabel): Call {
    const { values } = this.comparison;
    const texts = args.map((arg) => values.format(values.intern(arg)));
    return {
      action,
      args: this.running.parameterNames[action]!.map((name, i) => ({ name, value: texts[i]! })),
    };
  }

  async #reach(node: PathNode): Promise<Reached> {
    for (const step of stepsAfter((at) => this.#reached.has(at), node)) {
      try {
        this.#reached.set(step, await (step.parent ? this.#step(step) : this.#start(step)));
      } catch (error) {
        this.#reached.set(step, { result: { error: summaryOf(error) } });
      }
    }
    return this.#reached.get(node)!;
  }

  async #start(node: PathNode): Promise<Reached> {
    const { comparison } = this;
    const position = await this.#live.start(comparison.parsed(node.state));
    const agrees = comparison.equal(position.row, comparison.modelRow(node));
    const state = comparison.text(position.row);
    return agrees ? { result: { state }, position } : { result: { state, instead: 'Init' } };
  }

  async #step(node: PathNode): Promise<Reached> {
    const { comparison } = this;
    const before = this.#reached.get(node.parent!)!;
    if (before.position === undefined) return { result: resultAfter(before.result) };
    if (comparison.isStuttering(node)) return before;
    const label = comparison.label(node);
    if (label === undefined) return { result: comparison.unbound(node) };
    const wanted = comparison.modelRow(node);
    const others: Move[] = [];
    for (const each of this.options.picker?.labels(label, node) ?? [label]) {
      for await (const move of this.#live.moves(before.position, this.#calls.of(each))) {
        if (move.action === label.action && comparison.equal(move.row, wanted))
          return { result: { state: comparison.text(move.row) }, position: move };
        others.push(move);
      }
    }
    const nearest = comparison.nearest(wanted, others);
    if (nearest === undefined) {
      if (comparison.isControlOnly(node)) return before;
      return { result: { ...before.result, error: comparison.notEnabled(label), instead: false } };
    }
    const state = comparison.text(nearest.row);
    if (nearest.action === label.action) return { result: { state, instead: label.action } };
    const error = `the outcome of ${callText(comparison, label)} in the code is ${nearest.action}`;
    return { result: { state, error, instead: nearest.action } };
  }
}

function summaryOf(thrown: unknown): string {
  if (!(thrown instanceof Thrown || thrown instanceof NoAnswer)) return (thrown as Error).message;
  const { summary, error } = rejectionOf(thrown);
  return error && !summary.includes(error.message) ? `${summary}\n${error.message}` : summary;
}
