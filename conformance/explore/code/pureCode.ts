// A pure binding beside the model. This also runs in a browser.

import { refuseArrayState } from '../../binding/binding.ts';
import type { AnyBinding } from '../../binding/loadBinding.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { ActionInvoker, attempt, Thrown } from '../../replay/actionInvoker.ts';
import { seal, thrownKind } from '../../replay/pure/seal.ts';
import { ViewError } from '../../replay/rows.ts';
import type { Call, CodeStep, ModelSignature, PathNode } from '../model/codeSide.ts';
import { Comparison, PathFollower, type Position, type Reached } from './comparison.ts';

interface CodeState extends Position {
  readonly state: unknown;
}

/** Throws a BindingError if the binding does not fit the spec. */
export function pureCode(binding: AnyBinding, signature: ModelSignature): PathFollower<Position> {
  return new PureCode(binding, signature);
}

class PureCode extends PathFollower<CodeState> {
  readonly #invoker: ActionInvoker<unknown>;

  constructor(
    private readonly binding: AnyBinding,
    signature: ModelSignature,
  ) {
    super(new Comparison(binding, signature));
    const { constants } = this.comparison;
    this.#invoker = new ActionInvoker({ ...signature, binding, constants, labels: [] });
  }

  async steps(node: PathNode, calls: readonly Call[]): Promise<readonly CodeStep[]> {
    const { comparison } = this;
    const { position } = await this.reach(node);
    return calls.flatMap(({ action, args }): CodeStep[] => {
      const label = comparison.label({ action, args });
      if (label === undefined || position === undefined) return [];
      const stepTo = ({ row }: Position): CodeStep => ({
        action,
        args,
        state: comparison.text(row),
      });
      try {
        return this.moves(position, label).map(stepTo);
      } catch (error) {
        return [{ ...stepTo(position), error: this.summaryOf(error) }];
      }
    });
  }

  protected start(node: PathNode): Reached<CodeState> {
    const { binding, comparison } = this;
    const made = attempt('init', () => binding.init(comparison.constants));
    refuseArrayState(binding, comparison.signature.variables, made);
    const states: readonly unknown[] = Array.isArray(made) ? made : [made];
    if (states.length === 0) return { result: { error: 'the code has no initial state' } };
    comparison.checkView(attempt('view', () => binding.view(states[0])));
    const viewed = states.map((state) => this.#viewed(state));
    const best = this.#nearest(node, viewed);
    const initial = viewed.map(({ row }) => comparison.text(row));
    return { ...best, result: { ...best.result, initial } };
  }

  /** Replay reaches the states after an ignored action through `decode`. */
  protected override skip(node: PathNode): Reached<CodeState> {
    const { binding, comparison } = this;
    if (binding.decode === undefined) return super.skip(node);
    const model = comparison.parsed(node.state);
    const state = attempt('decode', () => binding.decode!(model, comparison.constants));
    return this.#nearest(node, [this.#viewed(state)]);
  }

  /** All results of a call, or those up to the first that matches `node`. */
  protected moves(from: CodeState, label: EdgeLabel, node?: PathNode): CodeState[] {
    const { comparison } = this;
    const wanted = node && comparison.modelRow(node);
    const results: CodeState[] = [];
    const isSealed = seal(from.state);
    this.#invoker.visit(from.state, this.#invoker.numberOf(label), (state) => {
      results.push({ ...this.#viewed(state), action: label.action });
      return wanted !== undefined && comparison.equal(results.at(-1)!.row, wanted);
    });
    if (!isSealed && !comparison.equal(this.#viewed(from.state).row, from.row))
      throw new Error('an action mutated its input state; each must return a new one');
    return results;
  }

  protected summaryOf(error: unknown): string {
    if (error instanceof ViewError) return `the code's view is not a TLA+ value: ${error.message}`;
    return error instanceof Thrown
      ? error.summary(thrownKind(error.cause))
      : (error as Error).message;
  }

  #nearest(node: PathNode, states: readonly CodeState[]): Reached<CodeState> {
    const { comparison } = this;
    const wanted = comparison.modelRow(node);
    const position = states.find(({ row }) => comparison.equal(row, wanted));
    const { row } = position ?? comparison.nearest(wanted, states)!;
    return { result: { state: comparison.text(row) }, ...(position && { position }) };
  }

  #viewed(state: unknown): CodeState {
    const view = attempt('view', () => this.binding.view(state));
    return { state, row: this.comparison.codeRow(view) };
  }
}
