/**
 * Records the state graph during the engine's search.
 *
 * Invariant: the graph is the one that TLC dumps for the wrapper module (spec/wrap.ts). Both try
 * the same action instances in the same order, so if the program enumerates sets in TLC's order,
 * nodes, edges and labels get the same numbers too. Since both would miss an instance that is not
 * listed, the steps from each state are also compared with those of the spec's own Next.
 */
import {
  leafRoute,
  type Action,
  type ArgumentFilter,
  type Program,
  type State,
} from '../../tla/engine/entry/programs.ts';
import {
  AssertFailed,
  exactly,
  parseValue,
  ValueIds,
  type Value,
} from '../../tla/engine/entry/values.ts';
import type { EdgeLabel, StateGraph } from '../../tla/graph/graph.ts';
import { GraphBuilder } from '../../tla/graph/graphBuilder.ts';
import { RowIndex } from '../../tla/graph/saved/rowIndex.ts';
import { formatDisjunctCall } from '../../tla/spec/actions.ts';
import { leavesOf, type BehaviourSource } from '../../tla/spec/declarations.ts';
import type { PreparedModel } from '../../tla/spec/graphOf.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { boundMarker } from '../../tla/spec/wrap.ts';
import { ValueTable } from '../../tla/value/table.ts';

/** Returns one action for each disjunct of Next, for the program that `GraphRecorder` runs. */
export async function disjunctActions(
  { spec, cfg }: PreparedModel,
  source: Omit<BehaviourSource, 'cfg'>,
): Promise<Action[]> {
  const syntax = await loadSyntax(source);
  return leavesOf(syntax, { ...source, cfg }).map((leaf, i) => {
    const { action, params } = spec.disjuncts[i]!;
    return { name: action, params, routes: [leafRoute(syntax, leaf, params)] };
  });
}

/** A label, whose index in the graph is assigned when its first edge is found. */
interface PendingLabel {
  readonly label: EdgeLabel;
  index?: number;
}

/** One disjunct of Next with fixed arguments. */
interface DisjunctCall extends PendingLabel {
  readonly disjunct: number;
  readonly filters: readonly ArgumentFilter[];
}

/** Like `exactly`, but narrows a constant set only once. */
function argumentFilter(text: string): ArgumentFilter {
  const filter = exactly(parseValue(text));
  let lastSet: Value | undefined;
  let narrowed: Value;
  return {
    ...filter,
    narrow: (set) => {
      if (set !== lastSet) narrowed = filter.narrow(set);
      lastSet = set;
      return narrowed;
    },
  };
}

function disjunctCalls({ spec, arguments: { instances } }: PreparedModel): DisjunctCall[] {
  const table = new ValueTable();
  return instances.flatMap(({ action, args, calls }) => {
    const label = { action, args: args.map((arg) => table.value(table.parse(arg))) };
    return spec.disjuncts.flatMap((each, disjunct) =>
      each.action === action && calls.includes(formatDisjunctCall(each, args))
        ? [{ label, disjunct, filters: args.map(argumentFilter) }]
        : [],
    );
  });
}

const allHold = (constraints: Program['constraints']): boolean =>
  constraints.every(({ holds }) => holds());

export class GraphRecorder {
  /** The program to search. It finds the same steps as the original, and records them. */
  readonly program: Program;
  readonly #original: Program;
  readonly #crossesBound: boolean;
  readonly #calls: readonly DisjunctCall[];
  readonly #builder: GraphBuilder;
  readonly #ids: ValueIds;
  readonly #nodes: RowIndex;
  readonly #sourceRow: Int32Array;
  readonly #marker: PendingLabel = { label: { action: boundMarker, args: [] } };
  /** An audit expands some states again, which must not be recorded. */
  #isFinished = false;

  /** `crossesBound` has the meaning that it has for `wrap`. */
  constructor(original: Program, model: PreparedModel, crossesBound: boolean) {
    const { variables } = original;
    this.#original = original;
    this.#crossesBound = crossesBound;
    this.#calls = disjunctCalls(model);
    this.#builder = new GraphBuilder(variables, new ValueTable());
    this.#ids = new ValueIds(this.#builder.values);
    this.#nodes = new RowIndex(variables.length);
    this.#sourceRow = new Int32Array(variables.length);
    this.program = {
      ...original,
      init: (onState) =>
        original.init(() => {
          this.#addFoundState([], allHold(original.constraints));
          onState();
        }),
      // These actions are not those of TLC's coverage, so all steps count as one action's.
      nextActions: original.nextActions.slice(0, 1).map((first) => ({ ...first, name: '' })),
      step: (current, onState) => {
        if (this.#isFinished) original.step(current, () => onState(0));
        else this.#expand(current, () => onState(0));
      },
    };
  }

  /** Call this only after a complete search. Throws `GraphError` as `GraphBuilder` does. */
  finish(allowNoEdges: boolean | undefined): StateGraph {
    this.#isFinished = true;
    return this.#builder.finish(allowNoEdges);
  }

  #expand(current: State, onState: () => void): void {
    const program = this.#original;
    for (let i = 0; i < current.length; i++) this.#sourceRow[i] = this.#ids.idOf(current[i]!);
    this.#nodes.row.set(this.#sourceRow);
    const source = this.#nodes.intern();
    // In a model for replay, an ACTION_CONSTRAINT reads only the current state.
    program.setStep(current, current);
    const hasEdges = allHold(program.stepConstraints);
    if (!hasEdges && this.#crossesBound) this.#addEdge(source, this.#marker, source);
    let call: DisjunctCall;
    const targets: number[] = [];
    const onStep = (): void => {
      const target = hasEdges ? this.#addFoundState(current, allHold(program.constraints)) : -1;
      if (target >= 0) this.#addEdge(source, call, target);
      targets.push(target);
      onState();
    };
    for (call of this.#calls) program.runAction(call.disjunct, current, call.filters, onStep);
    if (hasEdges) this.#compareWithNext(current, source, targets);
  }

  /** Throws unless Next leads to the same nodes. Counting its steps is cheaper, and usually enough. */
  #compareWithNext(current: State, source: number, targets: readonly number[]): void {
    const program = this.#original;
    let stepCount = 0;
    program.step(current, () => void stepCount++);
    if (stepCount === targets.length) return;
    // Stuttering steps and steps that the graph omits make no difference.
    const recorded = new Set([source, -1, ...targets]);
    const expected = new Set([source, -1]);
    program.step(current, () => {
      expected.add(this.#addFoundState(current, allHold(program.constraints)));
    });
    if (expected.size !== recorded.size || [...expected].some((node) => !recorded.has(node)))
      throw new AssertFailed('a state in which Next and its listed actions take different steps');
  }

  /**
   * Returns the node of the state that the program has just found, or -1 if the graph omits it.
   * `current` is empty for an initial state.
   */
  #addFoundState(current: State, isWithinBound: boolean): number {
    if (!isWithinBound && !this.#crossesBound) return -1;
    const { next } = this.#original;
    const { row, count } = this.#nodes;
    for (let i = 0; i < row.length; i++)
      row[i] = next[i] === current[i] ? this.#sourceRow[i]! : this.#ids.idOf(next[i]!);
    const node = this.#nodes.intern();
    if (node < count) return node;
    this.#builder.addState(node, row, current.length === 0);
    if (!isWithinBound) this.#addEdge(node, this.#marker, node);
    return node;
  }

  #addEdge(source: number, label: PendingLabel, target: number): void {
    this.#builder.addEdge(source, (label.index ??= this.#builder.label(label.label)), target);
  }
}
