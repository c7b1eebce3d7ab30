/**
 * A pure binding together with the graph that it is checked against. Both kinds of graph replay
 * share this context: the one that decodes a code state for each node, and the one that explores
 * pairs of a node and a code state. The constructor throws a BindingError if the binding does not
 * fit the graph.
 */
import { asStart } from '../../../../base/codeCoverage/starts.ts';
import { isOnBound } from '../../../../tla/graph/boundedLeaves.ts';
import type { StateGraph } from '../../../../tla/graph/graph.ts';
import type { Binding, CodeView } from '../../../../project/binding/binding.ts';
import {
  checkBinding,
  checkView,
  rejectArrayState,
  rejectPromise,
} from '../../../../project/binding/contract.ts';
import { thrownKind } from './seal.ts';
import { EdgeCoverage, ignoredLabels } from '../../../../tla/graph/coverage.ts';
import { FailureLog, withAttemptedStep } from '../failureLog.ts';
import { errorOf } from '../../../../results/errorOf.ts';
import {
  extraInitialState,
  missingInitialState,
  type FailureLocation,
} from '../../../../results/replay/failure.ts';
import { ActionInvoker, BindingCallError } from '../actionInvoker.ts';
import { ViewError } from '../rows.ts';
import { StateReader } from './stateReader.ts';
import { FailureLocator } from '../failureLocator.ts';
import type { DriverOptions } from '../driver.ts';

export interface PureOptions extends Pick<
  DriverOptions,
  'constants' | 'parameterNames' | 'boundedLeaves' | 'detours'
> {
  /** The number of failures to report in full; the rest are only counted. Default: 1. */
  readonly maxFailures?: number;
  /** Stops after this many failures. One is enough to kill a mutant. */
  readonly stopAfter?: number;
  /** Tries only the model's steps, and ignores what else the code can do. */
  readonly followsModel?: boolean;
}

/** The location of a failure. It is computed only for failures that are reported in full. */
export type LazyLocation = () => FailureLocation;

export class PureReplayContext<S> {
  readonly invoker: ActionInvoker<S>;
  readonly reader: StateReader<S>;
  log: FailureLog;
  readonly locator: FailureLocator;
  readonly width: number;
  /** 1 for each label whose action the binding ignores. */
  readonly ignored: Uint8Array;

  constructor(
    readonly graph: StateGraph,
    readonly binding: Binding<S>,
    readonly options: PureOptions,
    readonly coverage = new EdgeCoverage(graph, binding.ignored),
  ) {
    const { parameterNames } = options;
    const labelActions = graph.labels.map(({ action }) => action);
    const actions = new Set([...Object.keys(parameterNames), ...labelActions]);
    checkBinding(binding, { actions, variables: graph.variables });
    this.width = graph.variables.length;
    this.ignored = ignoredLabels(graph, binding.ignored);
    this.invoker = new ActionInvoker(binding, options, graph.labels);
    this.reader = new StateReader(graph.values, graph.variables, binding);
    this.log = new FailureLog(options.maxFailures ?? 1);
    this.locator = new FailureLocator(graph, parameterNames, this.reader.columns);
  }

  get shouldStop(): boolean {
    return this.log.total >= (this.options.stopAfter ?? Infinity);
  }

  isLeaf(node: number): boolean {
    return isOnBound(this.graph, this.options.boundedLeaves, node);
  }

  matchesNode(row: Int32Array, node: number): boolean {
    return this.reader.equal(row, this.graph.states, node * this.width);
  }

  /**
   * Compares the initial states of code and model in both directions. Returns each of the code's
   * initial states with every node that it matches.
   */
  compareInitial(): { state: S; node: number }[] {
    const matched: { state: S; node: number }[] = [];
    const codeRows: Int32Array[] = [];
    for (const state of this.initialStates()) {
      const row = new Int32Array(this.width).fill(-1);
      if (!this.readRow(state, row, () => ({}))) continue;
      codeRows.push(row);
      const nodes = [...this.graph.initial].filter((node) => this.matchesNode(row, node));
      matched.push(...nodes.map((node) => ({ state, node })));
      if (nodes.length === 0) this.#reportExtraInitial(row);
    }
    const covered = new Set(matched.map(({ node }) => node));
    for (const node of this.graph.initial) {
      if (!covered.has(node)) this.#reportMissingInitial(node, codeRows);
    }
    return matched;
  }

  /**
   * Reads a state's view into `row`, as one value ID per variable. If a base node is given, the
   * reader also remembers the view as that node's, to skip unchanged variables in later reads. If
   * the view throws or is invalid, logs a failure and returns false.
   */
  readRow(state: S, row: Int32Array, location: LazyLocation, baseNode = -1): boolean {
    const { reader, graph, width } = this;
    try {
      if (baseNode >= 0) reader.readBaseState(state, row, graph.states, baseNode * width);
      else reader.readState(state, row);
      return true;
    } catch (error) {
      if (error instanceof BindingCallError) this.reportException(error, undefined, location);
      else if (error instanceof ViewError) this.#reportInvalidView(error, location);
      else throw error;
      return false;
    }
  }

  reportException(
    error: BindingCallError,
    label: number | undefined,
    location: LazyLocation,
  ): void {
    const { cause, choice } = error;
    const labelInfo = label === undefined ? undefined : this.locator.label(label);
    const kind = thrownKind(cause);
    this.log.add(kind, labelInfo?.action, () => ({
      kind,
      summary: error.summary(kind),
      ...labelInfo,
      ...(choice !== undefined && { choice: this.locator.choice(choice) }),
      differences: [],
      ...(label === undefined ? location() : withAttemptedStep(location(), { probe: label })),
      error: { ...errorOf(cause), during: error.during },
    }));
  }

  #reportInvalidView(error: ViewError, location: LazyLocation): void {
    this.log.add('view', undefined, () => ({
      kind: 'view',
      summary: error.summary,
      differences: [],
      ...location(),
    }));
  }

  /**
   * Returns the code's initial states. Throws a BindingError if their view does not fit the spec.
   */
  initialStates(): readonly S[] {
    const { binding, options } = this;
    let states: readonly S[];
    try {
      const initial = asStart(() => binding.init(options.constants));
      states = Array.isArray(initial) ? (initial as readonly S[]) : [initial as S];
    } catch (error) {
      this.reportException(new BindingCallError('init', error), undefined, () => ({}));
      return [];
    }
    rejectPromise('init', states[0]);
    rejectArrayState(binding, this.graph.variables, states);
    if (states.length === 0) return states;
    let view: CodeView;
    try {
      view = binding.view(states[0] as S);
    } catch {
      return states;
    }
    checkView(binding, this.graph.variables, view);
    return states;
  }

  #reportExtraInitial(row: Int32Array): void {
    this.log.add('init', undefined, () => {
      const rows = [...this.graph.initial].map((node) => this.locator.row(node));
      const nearestRow = this.locator.nearest(row, rows);
      return {
        kind: 'init',
        summary: extraInitialState,
        isExtraInitial: true,
        after: this.locator.formatView(row),
        differences: nearestRow === undefined ? [] : this.locator.differences(row, nearestRow),
        comparedWith: 'its nearest initial state',
      };
    });
  }

  #reportMissingInitial(node: number, codeRows: readonly Int32Array[]): void {
    this.log.add('init', undefined, () => {
      const row = this.locator.row(node);
      const nearestRow = this.locator.nearest(row, codeRows);
      return {
        kind: 'init',
        summary: missingInitialState,
        node,
        state: this.locator.state(node),
        differences: nearestRow === undefined ? [] : this.locator.differences(nearestRow, row),
        comparedWith: 'that initial state',
      };
    });
  }
}
