/**
 * What all runs of one binding on one graph share. A trace is a graph of one line, of which nobody
 * knows what else the model allows: there, nothing is offered that the trace does not do.
 */
import type { EdgeLabel, StateGraph } from '../../graph/graph.ts';
import type { Trace } from '../../graph/traces/simulation.ts';
import { stateOf } from '../../graph/graph.ts';
import {
  BindingError,
  checkBinding,
  type Constants,
  type ModelState,
} from '../../binding/binding.ts';
import { checkSubjects } from '../../binding/fields.ts';
import type { TlaValue } from '../../value/value.ts';
import { lineOf } from '../pure/behaviours.ts';
import { EdgeCoverage } from '../coverage.ts';
import type { ParameterNames } from '../../spec/parameterNames.ts';
import { RowReader } from '../rows.ts';
import type { RunningBinding } from '../../binding/runningBinding.ts';
import { FailureLocator } from '../failureLocator.ts';
import { AnswerLimit } from './answerLimit.ts';
import { type Call, Calls } from './calls.ts';
import type { InstanceConfig } from './liveSubject.ts';

export interface RunningOptions {
  readonly constants: Constants;
  /** Keys: all actions of the spec. Values: the names of their parameters, in order. */
  readonly parameterNames: ParameterNames;
  /** The cfg has an ACTION_CONSTRAINT: nodes without out-edges lie on the bound. */
  readonly boundedLeaves?: boolean;
  /** All labels there are: needed where a trace does not tell the action, or not its arguments. */
  readonly labels?: readonly EdgeLabel[];
  /** Also ask for what the model does not allow. Default true; never on a trace alone. */
  readonly offers?: boolean;
  /** Seeds the runtime of a deterministic binding. Default: 1. */
  readonly seed?: number;
  /** Ends the run; subjects are stopped first. */
  readonly signal?: AbortSignal;
}

export class RunningContext<S> {
  readonly graph: StateGraph;
  readonly binding: RunningBinding<S>;
  readonly options: RunningOptions;
  readonly instances: InstanceConfig<S>;
  readonly calls: Calls<S>;
  readonly coverage: EdgeCoverage;
  readonly reader: RowReader;
  readonly width: number;
  /** The graph is all the model allows; false for a trace. */
  readonly whole: boolean;
  /** By node: whether what is not allowed there was asked for. */
  readonly offered: Uint8Array;
  /** By edge: the choice that it was taken by before. */
  readonly choices = new Map<number, string>();
  private places: FailureLocator | undefined;

  constructor(
    graph: StateGraph,
    binding: RunningBinding<S>,
    options: RunningOptions,
    like?: {
      readonly instances: InstanceConfig<S>;
      readonly calls: Calls<S>;
      readonly whole: boolean;
    },
  ) {
    const { constants, parameterNames } = options;
    const actions = new Set(Object.keys(parameterNames));
    checkBinding(binding, { actions, variables: graph.variables });
    checkSubjects(binding);
    this.graph = graph;
    this.binding = binding;
    this.options = options;
    this.width = graph.variables.length;
    this.whole = like?.whole ?? true;
    this.instances = like?.instances ?? {
      binding,
      constants,
      limit: new AnswerLimit(binding.stepMs),
      seed: options.seed,
    };
    this.calls = like?.calls ?? new Calls({ binding, parameterNames, constants });
    this.coverage = new EdgeCoverage(graph, binding.ignored);
    this.reader = new RowReader(graph.values, graph.variables, binding.hidden);
    this.offered = new Uint8Array(graph.nodeCount);
  }

  /** The same subjects on one trace, as a graph of one line. */
  onTrace(trace: Trace): RunningContext<S> {
    const { instances, calls } = this;
    return new RunningContext(lineOf(trace), this.binding, this.options, {
      instances,
      calls,
      whole: false,
    });
  }

  get where(): FailureLocator {
    const { graph, options, reader } = this;
    this.places ??= new FailureLocator(graph, options.parameterNames, reader.columns);
    return this.places;
  }

  get offers(): boolean {
    return this.whole && this.options.offers !== false;
  }

  get ended(): boolean {
    return this.options.signal?.aborted === true;
  }

  state(node: number): ModelState {
    return stateOf(this.graph, node);
  }

  call(label: number): Call<S> {
    return this.calls.of(this.graph.labels[label]!);
  }

  /** The call with the same arguments that this one turned out to be. */
  outcome(call: Call<S>, action: string): Call<S> {
    const { labels } = this.graph;
    const label = labels.find(
      (each) => each.action === action && this.sameArguments(each, call.label),
    );
    if (label !== undefined) return this.calls.of(label);
    if (!this.whole) return this.calls.of({ action, args: call.label.args });
    throw new BindingError(
      'outcome',
      `${call.label.action} of binding ${this.binding.name} returned the outcome ${action}, which the spec does not have with these arguments`,
      'an outcome must name a spec action with the same parameters',
    );
  }

  /** Whether asking for it asks for something that is allowed: another outcome of the same function. */
  isOneCall(call: Call<S>, allowed: ReadonlySet<number | undefined>): boolean {
    const { labels } = this.graph;
    return [...allowed].some((number) => {
      const other = labels[number!]!;
      const isSame = this.calls.of(other).action === call.action;
      return isSame && other.action !== call.label.action && this.sameArguments(other, call.label);
    });
  }

  private sameArguments({ args }: EdgeLabel, other: EdgeLabel): boolean {
    const { values } = this.graph;
    const isSame = (arg: TlaValue, i: number): boolean =>
      other.args[i] !== undefined && values.intern(arg) === values.intern(other.args[i]);
    return args.length === other.args.length && args.every(isSame);
  }

  /** The calls that may be the step of an edge: one, where its label tells all. */
  candidates(edge: number): readonly Call<S>[] {
    const told = this.graph.labels[this.graph.edgeLabel[edge]!]!;
    const { parameterNames, labels = [] } = this.options;
    const names = parameterNames[told.action];
    if (names !== undefined && names.length === told.args.length) return [this.calls.of(told)];
    const some = names === undefined ? labels : labels.filter((l) => l.action === told.action);
    return some.map((label) => this.calls.of(label));
  }

  shows(row: Int32Array, node: number): boolean {
    return this.reader.equal(row, this.graph.states, node * this.width);
  }

  sameView(a: number, b: number): boolean {
    const { states } = this.graph;
    const { columns } = this.reader;
    for (let i = 0; i < columns.length; i += 1) {
      const column = columns[i]!;
      if (states[a * this.width + column] !== states[b * this.width + column]) return false;
    }
    return true;
  }

  isLeaf(node: number): boolean {
    const { edgeOffset } = this.graph;
    return this.options.boundedLeaves === true && edgeOffset[node] === edgeOffset[node + 1];
  }
}
