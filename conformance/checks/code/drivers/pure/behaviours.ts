/**
 * Replays one behaviour on pure code (functions from state to state), step by step. The behaviour
 * is a path through a graph, or a random walk by TLC. The code's state is carried from step to step
 * rather than decoded from the model's. Its view, which is that state expressed as the spec's
 * variables, must equal the model's state after every step. The events that clients see along the
 * way form the history.
 *
 * If several results of a step have the same view, replay continues with the one that the trace's
 * `choices` select, or else with the first.
 */
import { asStart } from '../../../../base/codeCoverage/starts.ts';
import type { EdgeLabel } from '../../../../tla/graph/graph.ts';
import type { Trace } from '../../../../tla/graph/traces/simulation.ts';
import type { ValueTable } from '../../../../tla/value/table.ts';
import { type Binding, BindingError } from '../../../../project/binding/binding.ts';
import { checkBinding, checkView, rejectPromise } from '../../../../project/binding/contract.ts';
import { ActionInvoker, callBinding, BindingCallError } from '../actionInvoker.ts';
import {
  forbiddenStep,
  missingStep,
  RejectionError,
  type RejectedStep,
  failureOf,
} from '../compare.ts';
import type { DriverOptions, PathResult } from '../driver.ts';
import { type Probe, traceToGraph } from '../../../../tla/graph/traces/tracePaths.ts';
import { errorOf } from '../../../../results/errorOf.ts';
import type { ReplayFailure } from '../../../../results/replay/failure.ts';
import { FailureLocator } from '../failureLocator.ts';
import { ViewError } from '../rows.ts';
import { seal, thrownKind } from './seal.ts';
import { StateReader } from './stateReader.ts';
import type { ClientStep } from '../../../targets/takenSteps.ts';
import { resultSelector } from './resultSelector.ts';

export type BehaviourOptions = Pick<
  DriverOptions,
  'constants' | 'parameterNames' | 'labels' | 'histories'
>;

export type BehaviourResult = PathResult & { readonly verdict: 'ok' | 'violation' };

interface Step<S> {
  readonly labelIndex: number;
  readonly state: S;
  readonly choice: unknown;
}

/** Replays traces of one model against a pure binding, reusing its setup between traces. */
export class BehaviourRunner<S> {
  readonly #invoker: ActionInvoker<S>;
  readonly #values: ValueTable;
  readonly #variables: readonly string[];
  readonly #reader: StateReader<S>;
  readonly #row: Int32Array;
  readonly #binding: Binding<S>;
  readonly #options: BehaviourOptions;

  /** Every trace must have the same variables and value table as `template`. */
  constructor(
    template: { readonly variables: readonly string[]; readonly values: ValueTable },
    binding: Binding<S>,
    options: BehaviourOptions,
  ) {
    this.#binding = binding;
    this.#options = options;
    const actions = new Set(Object.keys(options.parameterNames));
    checkBinding(binding, { actions, variables: template.variables });
    this.#values = template.values;
    this.#variables = template.variables;
    this.#invoker = new ActionInvoker(binding, options);
    this.#reader = new StateReader(template.values, template.variables, binding);
    this.#row = new Int32Array(template.variables.length).fill(-1);
  }

  /**
   * Replays `trace`. If `probe` is given, then makes that one extra call in the final state, which
   * the code must refuse or answer with an allowed state.
   */
  run(trace: Trace, probe?: Probe): BehaviourResult {
    if (trace.values !== this.#values || trace.variables.join() !== this.#variables.join())
      throw new TypeError('the trace and the runner have different variables or value tables');
    const steps: ClientStep[] = [];
    let at = -1;
    try {
      for (let state of this.#starts(trace)) {
        steps.length = 0;
        this.#matchesTrace(state, trace, 0);
        this.#reader.useLastAsBase(state, this.#row);
        for (at = 0; at < trace.length - 1; at += 1) {
          const { labelIndex, state: after, choice } = this.#takeStep(trace, at, state);
          const events = this.#invoker.eventsOf(labelIndex, state, after, choice);
          steps.push({ edge: at, choice, events });
          state = after;
        }
        if (probe !== undefined) this.#runProbe(state, probe);
        const judged = this.#options.histories?.judge(this.#locatorFor(trace), steps);
        if (judged === undefined) continue;
        const { node: _, failing: __, ...failure } = judged;
        return { verdict: 'violation', steps: failure.step! - 1, failure };
      }
      return { verdict: 'ok', steps: at };
    } catch (error) {
      const label = at === trace.length - 1 ? probe?.label : trace.labels[at];
      const failure = this.#buildFailure(trace, at, { label, ...rejectionOf(error) });
      return { verdict: 'violation', steps: Math.max(at, 0), failure };
    }
  }

  /** The code's first matching initial state, or all of them if their histories may differ. */
  #starts(trace: Trace): S[] {
    const binding = this.#binding;
    if (trace.length === 0)
      throw new RejectionError({ kind: 'empty', summary: 'the behaviour has no states' });
    const initial = callBinding('init', () => asStart(() => binding.init(this.#options.constants)));
    rejectPromise('init', initial);
    const matching: S[] = [];
    for (const state of Array.isArray(initial) ? (initial as readonly S[]) : [initial as S]) {
      checkView(
        binding,
        this.#variables,
        callBinding('view', () => binding.view(state)),
      );
      if (this.#matchesTrace(state, trace, 0)) matching.push(state);
      if (matching.length > 0 && this.#options.histories === undefined) break;
    }
    if (matching.length > 0) return matching;
    const summary = "the code never starts in the behaviour's first state";
    throw new RejectionError({ kind: 'init', summary });
  }

  /** Makes the code take the step from state `at` of the trace to the next state. */
  #takeStep(trace: Trace, at: number, state: S): Step<S> {
    seal(state);
    const traceLabel = trace.labels[at];
    const selector = trace.choices?.[at] ?? null;
    const matches: Step<S>[] = [];
    const mismatchedRows: Int32Array[] = [];
    for (const label of this.#candidateLabels(traceLabel)) {
      const labelIndex = this.#invoker.labelIndexOf(label);
      this.#invoker.visitResults(state, labelIndex, (result, choice) => {
        if (this.#matchesTrace(result, trace, at + 1)) {
          matches.push({ labelIndex, state: result, choice });
          return resultSelector(matches.length - 1) === selector;
        }
        mismatchedRows.push(this.#row.slice());
        return false;
      });
      if (matches.length > 0) break;
    }
    const matchingStep = matches.at(-1) ?? this.#stutter(trace, at, state);
    if (matchingStep === undefined)
      throw new RejectionError({
        ...missingStep(trace, traceLabel, mismatchedRows),
        expectedNode: at + 1,
      });
    // A selector that no result has met leaves another result as the last one read.
    if (selector !== null) this.#matchesTrace(matchingStep.state, trace, at + 1);
    this.#reader.useLastAsBase(matchingStep.state, this.#row);
    return matchingStep;
  }

  /**
   * If the step changes only a program counter (`pc`) that the code does not expose, the code
   * matches it by keeping its state.
   */
  #stutter(trace: Trace, at: number, state: S): Step<S> | undefined {
    const width = this.#variables.length;
    const [label] = this.#candidateLabels(trace.labels[at]);
    const changesOnlyProgramCounter = this.#reader.isControlOnly(
      trace.states,
      at * width,
      (at + 1) * width,
    );
    if (
      label === undefined ||
      !changesOnlyProgramCounter ||
      !this.#matchesTrace(state, trace, at + 1)
    )
      return undefined;
    return { labelIndex: this.#invoker.labelIndexOf(label), state, choice: undefined };
  }

  #runProbe(state: S, { label, allowed }: Probe): void {
    const reader = this.#reader;
    const row = this.#row;
    const values = this.#values;
    seal(state);
    this.#invoker.visitResults(state, this.#invoker.labelIndexOf(label), (result, choice) => {
      reader.readState(result, row);
      if (allowed.some((each) => reader.equal(row, each, 0))) return;
      const step = { choice, row, isEnabled: allowed.length > 0 };
      throw new RejectionError({ ...forbiddenStep({ values }, label, step), allowed });
    });
  }

  /** The labels that a step may have. There is only one if the trace specifies it in full. */
  #candidateLabels(traceLabel: EdgeLabel | undefined): readonly EdgeLabel[] {
    const { parameterNames, labels } = this.#options;
    if (
      traceLabel !== undefined &&
      (parameterNames[traceLabel.action]?.length ?? 0) === traceLabel.args.length
    )
      return [traceLabel];
    if (labels === undefined) {
      throw new BindingError(
        'unlabelled-step',
        `the trace does not specify ${traceLabel === undefined ? 'the action' : `the arguments of ${traceLabel.action}`} of a step`,
        'pass all labels of the model, or include actions and their arguments in the trace',
      );
    }
    return traceLabel === undefined
      ? labels
      : labels.filter(({ action }) => action === traceLabel.action);
  }

  /** Whether the view of `state` equals state `at` of the trace. */
  #matchesTrace(state: S, trace: Trace, at: number): boolean {
    this.#reader.readState(state, this.#row);
    return this.#reader.equal(this.#row, trace.states, at * this.#variables.length);
  }

  #locatorFor(trace: Trace): FailureLocator {
    const { parameterNames } = this.#options;
    return new FailureLocator(traceToGraph(trace), parameterNames, this.#reader.columns);
  }

  /** `at` is the state before the failed step, or -1 if the first state does not match. */
  #buildFailure(trace: Trace, at: number, rejection: RejectedStep): ReplayFailure {
    const locator = this.#locatorFor(trace);
    const node = Math.max(at, 0);
    const {
      enabled: _,
      node: __,
      failing: ___,
      ...path
    } = trace.length === 0 ? {} : locator.describeNode(node);
    const position = { location: { step: at + 1, ...path }, nodes: [], row: locator.row(node) };
    return failureOf(locator, position, rejection);
  }
}

/** Converts an error thrown by the code under test to a rejection. Rethrows any other error. */
function rejectionOf(error: unknown): RejectedStep {
  if (error instanceof RejectionError) return error.rejection;
  if (error instanceof ViewError) return { kind: 'view', summary: error.summary };
  if (!(error instanceof BindingCallError)) throw error;
  const { cause, choice, during } = error;
  if (cause instanceof BindingError) throw cause;
  const kind = thrownKind(cause);
  return { kind, summary: error.summary(kind), choice, error: { ...errorOf(cause), during } };
}
