// Runs code along the explorer's paths, and compares its views with the model's states.

import { checkBinding, checkView, type CodeView, type Constants } from '../../binding/binding.ts';
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { callText } from '../../replay/coverage.ts';
import { own } from '../../replay/actionInvoker.ts';
import { RowReader } from '../../replay/rows.ts';
import { nearest } from '../../value/rowDifference.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import type { StateText } from '../api.ts';
import type {
  Call,
  CodeResult,
  CodeSide,
  CodeStep,
  ModelSignature,
  PathNode,
} from '../model/codeSide.ts';

export const leftEarlier: CodeResult = { note: 'the code left this path at an earlier step' };

const unboundNote = 'the binding does not run';

/** The steps up to `node` that come after the last known one, in order. */
export function stepsAfter(isKnown: (node: PathNode) => boolean, node: PathNode): PathNode[] {
  const steps: PathNode[] = [];
  for (let at: PathNode | undefined = node; at && !isKnown(at); at = at.parent) steps.push(at);
  return steps.reverse();
}

export class Comparison {
  readonly values = new ValueTable();
  readonly constants: Constants;
  readonly #reader: RowReader;
  readonly #labels = new Map<string, EdgeLabel>();

  /** Throws a BindingError if the binding does not fit the spec. */
  constructor(
    private readonly binding: AnyBinding | AnyRunningBinding,
    readonly signature: ModelSignature,
  ) {
    const { variables, parameterNames, constants } = signature;
    checkBinding(binding, { actions: new Set(Object.keys(parameterNames)), variables });
    this.constants = this.parsed(constants);
    this.#reader = new RowReader(this.values, variables, binding.hidden);
  }

  parsed(texts: StateText): Record<string, TlaValue> {
    const entries = Object.entries(texts).map(([name, text]) => [name, this.#parse(text)] as const);
    return Object.fromEntries(entries);
  }

  modelRow({ state }: PathNode): Int32Array {
    return Int32Array.from(this.signature.variables, (name) => this.values.parse(state[name]!));
  }

  codeRow(view: CodeView): Int32Array {
    const row = new Int32Array(this.signature.variables.length).fill(-1);
    this.#reader.read(view, row);
    return row;
  }

  checkView(view: CodeView): void {
    checkView(this.binding, this.signature.variables, view);
  }

  /** Ignores hidden variables. */
  equal(a: Int32Array, b: Int32Array): boolean {
    return this.#reader.equal(a, b, 0);
  }

  nearest<T extends { readonly row: Int32Array }>(
    row: Int32Array,
    all: readonly T[],
  ): T | undefined {
    const { variables, columns } = this.#reader;
    const rows = all.map((each) => each.row);
    return all[nearest({ values: this.values, variables, columns }, row, rows)];
  }

  text(row: Int32Array): StateText {
    const { variables, columns } = this.#reader;
    return Object.fromEntries(
      Array.from(columns, (i) => [variables[i]!, this.values.format(row[i]!)] as const),
    );
  }

  /** Whether the step is not an action of the spec, and changes nothing. */
  isStuttering(node: PathNode): boolean {
    if (Object.hasOwn(this.signature.parameterNames, node.action ?? '')) return false;
    return this.equal(this.modelRow(node.parent!), this.modelRow(node));
  }

  /** Whether the step moves only a hidden `pc`, so that the code has nothing to do. */
  isControlOnly(node: PathNode): boolean {
    const [before, after] = [this.modelRow(node.parent!), this.modelRow(node)];
    if (before.every((id, i) => id === after[i])) return false;
    return this.#reader.isControlOnly(Int32Array.of(...before, ...after), 0, before.length);
  }

  /** Undefined if the binding does not implement the action, or an argument is unknown. */
  label({ action = '', args }: Call | PathNode): EdgeLabel | undefined {
    const names = own(this.signature.parameterNames, action);
    if (names === undefined || this.binding.ignored?.includes(action) === true) return undefined;
    const texts = names.flatMap((name) => args.find((arg) => arg.name === name)?.value ?? []);
    if (texts.length < names.length) return undefined;
    const key = JSON.stringify([action, texts]);
    if (!this.#labels.has(key))
      this.#labels.set(key, { action, args: texts.map((text) => this.#parse(text)) });
    return this.#labels.get(key);
  }

  #parse(text: string): TlaValue {
    return this.values.value(this.values.parse(text));
  }
}

/** A state of the code, and the action that led to it. */
export interface Position {
  readonly row: Int32Array;
  readonly action?: string;
}

export interface Reached<P> {
  readonly result: CodeResult;
  /** Present while the code agrees with the path. */
  readonly position?: P;
}

/** The code's state is carried along a path, and the first result that matches continues it. */
export abstract class PathFollower<P extends Position> implements CodeSide {
  readonly running: CodeSide['running'];
  readonly #reached = new WeakMap<PathNode, Reached<P>>();

  constructor(protected readonly comparison: Comparison) {}

  abstract steps(node: PathNode, calls: readonly Call[]): Promise<readonly CodeStep[]>;
  protected abstract start(node: PathNode): Reached<P> | Promise<Reached<P>>;
  /** The results of the calls that may be the step to `node`. */
  protected abstract moves(
    from: P,
    label: EdgeLabel,
    node: PathNode,
  ): Iterable<P> | AsyncIterable<P>;
  protected abstract summaryOf(error: unknown): string;

  /** For a step whose action the binding does not implement. */
  protected skip({ action = 'this step' }: PathNode): Reached<P> {
    return { result: { note: `${unboundNote} ${action}` } };
  }

  async at(node: PathNode): Promise<CodeResult> {
    return (await this.reach(node)).result;
  }

  protected async reach(node: PathNode): Promise<Reached<P>> {
    for (const step of stepsAfter((at) => this.#reached.has(at), node)) {
      try {
        this.#reached.set(step, await (step.parent ? this.#step(step) : this.start(step)));
      } catch (error) {
        this.#reached.set(step, { result: { error: this.summaryOf(error) } });
      }
    }
    return this.#reached.get(node)!;
  }

  async #step(node: PathNode): Promise<Reached<P>> {
    const { comparison, running } = this;
    const before = this.#reached.get(node.parent!)!;
    if (before.position === undefined)
      return before.result.note?.startsWith(unboundNote) ? before : { result: leftEarlier };
    if (comparison.isStuttering(node)) return before;
    const label = comparison.label(node);
    if (label === undefined) return this.skip(node);
    const wanted = comparison.modelRow(node);
    const others: P[] = [];
    for await (const move of this.moves(before.position, label, node)) {
      if (move.action === label.action && comparison.equal(move.row, wanted))
        return { result: { state: comparison.text(move.row) }, position: move };
      others.push(move);
    }
    const nearest = comparison.nearest(wanted, others);
    // Running code cannot take back a step that it has made instead.
    if (!(nearest && running) && comparison.isControlOnly(node)) return before;
    const call = callText(comparison, label);
    if (nearest === undefined) {
      const error = `${call} is not enabled in the code`;
      return { result: { ...before.result, error, instead: false } };
    }
    const { row, action = '' } = nearest;
    const error = action !== label.action && {
      error: `the outcome of ${call} in the code is ${action}`,
    };
    return {
      result: { state: comparison.text(row), ...error, ...(running && { instead: action }) },
    };
  }
}
