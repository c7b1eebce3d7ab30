// A pure binding beside the model. As in the replay of a trace, the code's state is carried along the
// path, and the first result that matches continues it. This also runs in a browser.

import { refuseArrayState } from '../../binding/binding.ts';
import type { AnyBinding } from '../../binding/loadBinding.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { ActionInvoker, Thrown } from '../../replay/actionInvoker.ts';
import { isChange } from '../../replay/pure/changed.ts';
import { seal } from '../../replay/pure/seal.ts';
import { ViewError } from '../../replay/rows.ts';
import type {
  Call,
  CodeResult,
  CodeSide,
  CodeStep,
  ModelSignature,
  PathNode,
} from '../model/codeSide.ts';
import { Comparison, resultAfter, stepsAfter } from './comparison.ts';

interface CodeState {
  readonly state: unknown;
  readonly row: Int32Array;
}

interface Position {
  readonly result: CodeResult;
  /** Present while the code agrees with the path. */
  readonly code?: CodeState;
}

/** Throws a BindingError if the binding does not fit the spec. */
export function pureCode(
  binding: AnyBinding,
  signature: ModelSignature,
): CodeSide & Required<Pick<CodeSide, 'steps'>> {
  return new PureCode(binding, signature);
}

class PureCode implements CodeSide {
  readonly #comparison: Comparison;
  readonly #offers: ActionInvoker<unknown>;
  readonly #numbers = new Map<EdgeLabel, number>();
  readonly #positions = new WeakMap<PathNode, Position>();

  constructor(
    private readonly binding: AnyBinding,
    signature: ModelSignature,
  ) {
    this.#comparison = new Comparison(binding, signature);
    const { constants } = this.#comparison;
    this.#offers = new ActionInvoker({ ...signature, binding, constants, labels: [] });
  }

  at(node: PathNode): Promise<CodeResult> {
    return Promise.resolve(this.#position(node).result);
  }

  steps(node: PathNode, calls: readonly Call[]): Promise<readonly CodeStep[]> {
    const { code } = this.#position(node);
    return Promise.resolve(code ? calls.flatMap((call) => this.#stepsOf(code, call)) : []);
  }

  #stepsOf(from: CodeState, { action, args }: Call): CodeStep[] {
    const comparison = this.#comparison;
    const label = comparison.label({ action, args });
    if (label === undefined) return [];
    try {
      const results = this.#results(from, label);
      return results.map(({ row }) => ({ action, args, state: comparison.text(row) }));
    } catch (error) {
      return [{ action, args, state: comparison.text(from.row), error: summaryOf(error) }];
    }
  }

  #position(node: PathNode): Position {
    const positions = this.#positions;
    for (const step of stepsAfter((at) => positions.has(at), node)) {
      try {
        positions.set(step, step.parent === undefined ? this.#start(step) : this.#step(step));
      } catch (error) {
        positions.set(step, { result: { error: summaryOf(error) } });
      }
    }
    return positions.get(node)!;
  }

  #start(node: PathNode): Position {
    const { binding } = this;
    const comparison = this.#comparison;
    const made = attempt('init', () => binding.init(comparison.constants));
    refuseArrayState(binding, comparison.signature.variables, made);
    const states: readonly unknown[] = Array.isArray(made) ? made : [made];
    if (states.length === 0) return { result: { error: 'the code has no initial state' } };
    comparison.checkView(attempt('view', () => binding.view(states[0])));
    const viewed = states.map((state) => this.#viewed(state));
    const best = this.#best(comparison.modelRow(node), viewed);
    const initial = viewed.map(({ row }) => comparison.text(row));
    return { ...best, result: { ...best.result, initial } };
  }

  #step(node: PathNode): Position {
    const comparison = this.#comparison;
    const before = this.#positions.get(node.parent!)!;
    if (before.code === undefined) return { result: resultAfter(before.result) };
    if (comparison.isStuttering(node)) return before;
    const label = comparison.label(node);
    if (label === undefined) return this.#decoded(node);
    const wanted = comparison.modelRow(node);
    const results = this.#results(before.code, label, wanted);
    const best = results.length > 0 ? this.#best(wanted, results) : undefined;
    if (best?.code === undefined && comparison.isControlOnly(node)) return before;
    return (
      best ?? { result: { ...before.result, error: comparison.notEnabled(label), instead: false } }
    );
  }

  /** Replay reaches the states after an ignored action through `decode`. */
  #decoded(node: PathNode): Position {
    const comparison = this.#comparison;
    if (this.binding.decode === undefined) return { result: comparison.unbound(node) };
    const model = comparison.parsed(node.state);
    const state = attempt('decode', () => this.binding.decode!(model, comparison.constants));
    return this.#best(comparison.modelRow(node), [this.#viewed(state)]);
  }

  #best(wanted: Int32Array, results: readonly CodeState[]): Position {
    const comparison = this.#comparison;
    const code = results.find(({ row }) => comparison.equal(row, wanted));
    const { row } = code ?? comparison.nearest(wanted, results)!;
    return { result: { state: comparison.text(row) }, ...(code && { code }) };
  }

  /** All results of a call, or those up to the first that matches `wanted`. */
  #results(from: CodeState, label: EdgeLabel, wanted?: Int32Array): CodeState[] {
    if (!this.#numbers.has(label)) this.#numbers.set(label, this.#offers.add(label));
    const results: CodeState[] = [];
    const isSealed = seal(from.state);
    this.#offers.visit(from.state, this.#numbers.get(label)!, (state) => {
      const result = this.#viewed(state);
      results.push(result);
      return wanted !== undefined && this.#comparison.equal(result.row, wanted);
    });
    if (!isSealed && !this.#comparison.equal(this.#viewed(from.state).row, from.row))
      throw new Error('an action mutated its input state; each must return a new one');
    return results;
  }

  #viewed(state: unknown): CodeState {
    const view = attempt('view', () => this.binding.view(state));
    return { state, row: this.#comparison.codeRow(view) };
  }
}

function attempt<T>(during: Thrown['during'], work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new Thrown(during, error);
  }
}

function summaryOf(error: unknown): string {
  const { message } = error as Error;
  if (error instanceof ViewError) return `the code's view is not a TLA+ value: ${message}`;
  if (!(error instanceof Thrown)) return message;
  const who = error.during === 'action' ? 'the action' : `${error.during} of the binding`;
  return `${who} ${isChange(error.cause) ? 'mutated its input state' : 'threw'}: ${message}`;
}
