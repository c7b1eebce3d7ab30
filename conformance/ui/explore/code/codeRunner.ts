// Runs the code under test along the paths that a user takes in the explorer. At each step, the
// first result of the code that matches the model becomes its new state. This file also runs in a
// browser, so the caller supplies the `Driver` that calls the code.
//
// Terms:
// - Running code is a live instance whose state cannot be copied. It stays open between requests,
//   and going back restarts it and replays the calls.
// - A label is an action's name with its arguments.

import type { EdgeLabel } from '../../../tla/graph/graph.ts';
import { getOwn } from '../../../base/collections/getOwn.ts';
import type { CodeBinding } from '../../../project/binding/capabilities.ts';
import type { CodeCalls, Driver, Observation } from '../../../checks/code/drivers/driver.ts';
import type { driverFor } from '../../../checks/code/drivers/driverFor.ts';
import type { PickedLabels } from '../../../checks/adapter/pickedLabels.ts';
import { missingInitialState, errorIn } from '../../../results/replay/failure.ts';
import { FailureLocator } from '../../../checks/code/drivers/failureLocator.ts';
import { traceToGraph } from '../../../tla/graph/traces/tracePaths.ts';
import { RowReader } from '../../../checks/code/drivers/rows.ts';
import type { Awaitable } from '../../../base/userCode/callTimeLimit.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { messageOf, type StateText } from '../api.ts';
import {
  type Call,
  type CodeResult,
  type CodeUnderTest,
  type CodeStep,
  type CandidateCall,
  type ModelSignature,
  type PathNode,
  stepsAfter,
} from '../model/codeUnderTest.ts';

export const divergedEarlier: CodeResult = { note: 'the code left this path at an earlier step' };
const stoppedMessage = 'the code was stopped';
/** Nondeterministic code may need several attempts to take the same path again. */
const restartsMax = 10;

interface CodeRunnerOptions {
  readonly driverFor: typeof driverFor;
  readonly values?: ValueTable;
  readonly seed?: number;
  /** Adds the arguments that an action picks with `\E`, which `parameterNames` must then include. */
  readonly picked?: PickedLabels | undefined;
  readonly parameterNames?: ModelSignature['parameterNames'];
  /**
   * Called before each call is tried on the code, so that a crash can be attributed to that call.
   */
  readonly onBeforeCall?: (call: Call) => void;
  /** Called before each call, to let timers and signals through on a long path. */
  readonly pause?: () => Promise<void>;
}

/** A state of the code, and how to reach it. */
type Position = (Observation & { readonly start: Int32Array }) | Move;

/** A state that the code reached by one call from `parent`. */
interface Move extends Observation {
  readonly parent: Position;
  readonly call: Parameters<CodeCalls['results']>[1];
  /** The action that the code took, which may differ from the one that was called. */
  readonly outcome: string;
}

interface NodeResult {
  readonly result: CodeResult;
  /** Present while the code agrees with the path. */
  readonly position?: Position;
  /** The code could not follow, because the binding ignores the action. */
  readonly isIgnored?: true;
}

interface OpenExecution {
  readonly calls: CodeCalls;
  /** Stops the instance. Rejects with the driver's diagnosis of `error`, or of a failure to stop. */
  end(error?: unknown): Promise<void>;
}

function throwIfPresent(error: unknown): void {
  if (error) throw error as Error;
}

/**
 * Starts an instance of the code. `execute` normally stops the instance when its callback returns,
 * so the callback waits until `end` is called.
 */
function openExecution(driver: Driver): Promise<OpenExecution> {
  return new Promise((resolve, reject) => {
    const holdOpen = (calls: CodeCalls): Promise<void> =>
      new Promise<unknown>((release) =>
        resolve({ calls, end: (error) => (release(error), completion) }),
      ).then(throwIfPresent);
    const completion: Promise<void> = driver.execute(0, holdOpen).then(({ failure }) => {
      if (failure === undefined) return;
      const { summary } = failure;
      const details = errorIn(failure)?.details;
      throw new Error(details === undefined ? summary : `${summary}\n${details}`);
    });
    completion.then(() => reject(new Error(stoppedMessage)), reject);
  });
}

export class CodeRunner implements CodeUnderTest {
  readonly running: CodeUnderTest['running'];
  readonly #values: ValueTable;
  /** The driver's graph has one node: the model state in which the next instance starts. */
  readonly #driver: Driver;
  readonly #reader: RowReader;
  readonly #locator: FailureLocator;
  readonly #labels = new Map<string, EdgeLabel>();
  readonly #nodeResults = new WeakMap<PathNode, NodeResult>();
  #execution: Promise<OpenExecution> | undefined;
  /** The state of the open instance. */
  #position: Position | undefined;
  #isClosed = false;
  readonly #binding: CodeBinding;
  readonly #signature: ModelSignature;
  readonly #options: CodeRunnerOptions;

  /** Throws a BindingError if the binding does not fit the spec. */
  constructor(binding: CodeBinding, signature: ModelSignature, options: CodeRunnerOptions) {
    this.#binding = binding;
    this.#signature = signature;
    this.#options = options;
    const { values = new ValueTable(), parameterNames = signature.parameterNames } = options;
    const { variables } = signature;
    const { hidden = [] } = binding;
    this.#values = values;
    const states = new Int32Array(variables.length);
    const graph = traceToGraph({ variables, values, length: 1, states, labels: [] });
    const constants = this.parseValues(signature.constants);
    const seed = options.seed ?? 1;
    this.#driver = options.driverFor(graph, binding, { constants, parameterNames, seed });
    this.#reader = new RowReader(values, variables, hidden);
    this.#locator = new FailureLocator(graph, parameterNames, this.#reader.columns);
    const refines = 'refines' in binding && binding.refines === true;
    if (!this.#driver.hasImmutableStates) this.running = { hidden, refines, parameterNames };
  }

  async runTo(node: PathNode): Promise<CodeResult> {
    for (const step of stepsAfter((at) => this.#nodeResults.has(at), node)) {
      const nodeResult = await (
        step.parent ? this.#runStep(step) : this.#runInitialState(step)
      ).catch((error: unknown) => ({ result: { error: messageOf(error) } }));
      this.#nodeResults.set(step, nodeResult);
    }
    return this.#nodeResults.get(node)!.result;
  }

  async tryCalls(node: PathNode, calls: readonly CandidateCall[]): Promise<CodeStep[]> {
    await this.runTo(node);
    const { position } = this.#nodeResults.get(node)!;
    if (position === undefined) return [];
    const steps: CodeStep[] = [];
    for (const label of this.#selectCallsToTry(node, calls)) {
      const call = this.#locator.label(label);
      this.#options.onBeforeCall?.(call);
      try {
        for await (const { outcome, row } of this.#tryMoves(position, [label]))
          steps.push({ ...call, action: outcome, state: this.#locator.formatView(row) });
      } catch (error) {
        steps.push({
          ...call,
          state: this.#locator.formatView(position.row),
          error: messageOf(error),
        });
        // Stop here, because each further call might also run until its timeout.
        if (this.running) break;
      }
    }
    return steps;
  }

  /** Also aborts a path that is in progress. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#driver.release();
    return this.#stop();
  }

  parseValues(texts: StateText): Record<string, TlaValue> {
    const entries = Object.entries(texts).map(([name, text]) => [name, this.#parse(text)] as const);
    return Object.fromEntries(entries);
  }

  async #runInitialState(node: PathNode): Promise<NodeResult> {
    const states = await this.#restart(this.#rowOf(node));
    if (states.length === 0) return { result: { error: missingInitialState } };
    const { result, position } = this.#nearestState(node, states);
    const initial = states.map(({ row }) => this.#locator.formatView(row));
    if (position === undefined) return { result: { ...result, initial, actualAction: 'Init' } };
    return { result: { ...result, initial }, position };
  }

  async #runStep(node: PathNode): Promise<NodeResult> {
    const parentResult = this.#nodeResults.get(node.parent!)!;
    const { position, result } = parentResult;
    if (position === undefined)
      return parentResult.isIgnored ? parentResult : { result: divergedEarlier };
    const unchanged = { position, result: { state: result.state! } };
    const [from, expected] = [this.#rowOf(node.parent!), this.#rowOf(node)];
    const isAction = Object.hasOwn(this.#signature.parameterNames, node.action ?? '');
    if (!isAction && this.#equal(from, expected)) return unchanged;
    const label = this.#labelOf(node);
    if (label === undefined) return this.#skip(node);
    const completedCalls = this.#completeLabel(label, from);
    const matchingCall = completedCalls.find(({ rows }) =>
      rows?.some((row) => row.join() === expected.join()),
    );
    // If no value picked by `\E` leads to the expected state, the spec does not allow the step. The
    // code is then tried with all values.
    const labels = (matchingCall ? [matchingCall] : completedCalls).map((each) => each.label);
    const mismatchedMoves: Move[] = [];
    for await (const move of this.#tryMoves(position, labels, expected)) {
      if (move.outcome === label.action && this.#equal(move.row, expected))
        return { result: { state: this.#locator.formatView(move.row) }, position: move };
      mismatchedMoves.push(move);
    }
    const isControlOnly =
      from.join() !== expected.join() &&
      this.#reader.isControlOnly(Int32Array.of(...from, ...expected), 0, from.length);
    // A step that changes only hidden control variables needs no step of the code. But running code
    // cannot undo a different step that it has already taken.
    if (isControlOnly && !(this.running && mismatchedMoves.length > 0)) return unchanged;
    if (mismatchedMoves.length === 0)
      return { result: { ...unchanged.result, actualAction: false } };
    const { result: nearestResult, nearest } = this.#nearestState(node, mismatchedMoves);
    const { outcome: actualAction } = nearest;
    const note =
      actualAction !== label.action && `the outcome of this call in the code is ${actualAction}`;
    return { result: { ...nearestResult, actualAction, ...(note && { note }) } };
  }

  /**
   * Skips an action that the binding ignores. As in replay, the code's state after it is built from
   * the model's state with the binding's `decode`.
   */
  async #skip(node: PathNode): Promise<NodeResult> {
    const decode = (calls: CodeCalls): Observation | undefined =>
      calls.decode?.(this.parseValues(node.state));
    const state = this.running ? undefined : await this.#withInstance(decode);
    if (state !== undefined)
      return this.#nearestState(node, [{ ...state, start: this.#rowOf(node) }]);
    return {
      isIgnored: true,
      result: { note: `the binding does not run ${node.action ?? 'this step'}` },
    };
  }

  #nearestState<P extends Position>(
    node: PathNode,
    states: readonly P[],
  ): NodeResult & { nearest: P } {
    const expected = this.#rowOf(node);
    const position = states.find(({ row }) => this.#equal(row, expected));
    const rows = states.map(({ row }) => row);
    const nearest = position ?? states[rows.indexOf(this.#locator.nearest(expected, rows)!)]!;
    const result = { state: this.#locator.formatView(nearest.row) };
    return { result, nearest, ...(position && { position }) };
  }

  /**
   * Selects the calls to try on the code: those that the spec disables, which the code must refuse,
   * and the enabled ones. An enabled call costs running code a restart, so there it is tried only
   * if the binding lists nondeterministic choices for it, one of which could be forbidden.
   */
  #selectCallsToTry(node: PathNode, calls: readonly CandidateCall[]): EdgeLabel[] {
    const { actions, choices = {} } = this.#binding;
    const from = this.#rowOf(node);
    const candidates = calls.flatMap((call) => {
      const base = this.#labelOf(call);
      return (base ? this.#completeLabel(base, from) : []).map(({ label, rows }) => ({
        label,
        isEnabled: rows ? rows.length > 0 : call.isEnabled,
      }));
    });
    if (!this.running) return candidates.map(({ label }) => label);
    // Actions that share a function are outcomes of one call.
    const functions: unknown[] = Object.values(actions);
    const keyOf = ({ action, args }: EdgeLabel): string =>
      `${functions.indexOf(actions[action])} ${this.#values.intern(args)}`;
    const enabled = new Set(
      candidates.flatMap((each) => (each.isEnabled ? keyOf(each.label) : [])),
    );
    return candidates
      .filter(({ label, isEnabled }) =>
        isEnabled ? getOwn<unknown>(choices, label.action) : !enabled.has(keyOf(label)),
      )
      .map(({ label }) => label);
  }

  /**
   * Completes a label with each list of values that the action may pick with `\E`, and returns the
   * model states (`rows`) to which each completed call leads. A label without such values is
   * returned as it is.
   */
  #completeLabel(label: EdgeLabel, from: Int32Array): { label: EdgeLabel; rows?: Int32Array[] }[] {
    const { picked } = this.#options;
    return picked?.hasPicks(label) ? picked.completions(label, from) : [{ label }];
  }

  /**
   * Performs each call with each of its nondeterministic choices, and yields the results. The
   * instance stays in the state that was yielded last.
   */
  async *#tryMoves(
    from: Position,
    labels: readonly EdgeLabel[],
    expected?: Int32Array,
  ): AsyncGenerator<Move> {
    for (const label of labels) {
      await this.#goTo(from);
      for (const choiceKey of await this.#withInstance((calls) => calls.choiceKeys(label))) {
        await this.#goTo(from);
        yield* await this.#perform(from, { label, choiceKey }, expected);
      }
    }
  }

  async #perform(parent: Position, call: Move['call'], expected?: Int32Array): Promise<Move[]> {
    await this.#options.pause?.();
    const results = await this.#withInstance((calls) => calls.results(parent, call, expected));
    const moves = results.map((each) => ({ outcome: call.label.action, ...each, parent, call }));
    this.#position = moves[0] ?? parent;
    return moves;
  }

  async #goTo(target: Position): Promise<void> {
    for (let restarts = 0; this.running && this.#position !== target; restarts += 1) {
      if (restarts === restartsMax)
        throw new Error('the code reached another state when the same steps were repeated');
      await this.#replayTo(target);
    }
  }

  async #replayTo(target: Position): Promise<void> {
    const moves: Move[] = [];
    let first = target;
    for (; 'parent' in first; first = first.parent) moves.push(first);
    const includesState = (states: readonly Position[], { row }: Position): boolean =>
      states.some((each) => this.#equal(each.row, row));
    let isOnPath = includesState(await this.#restart(first.start), first);
    for (const move of moves.reverse())
      isOnPath &&= includesState(await this.#perform(move.parent, move.call), move);
    this.#position = isOnPath ? target : undefined;
  }

  async #restart(start: Int32Array): Promise<Position[]> {
    await this.#stop();
    this.#driver.graph.states.set(start);
    const states = await this.#withInstance((calls) => calls.initialStates());
    const positions = states.map((state) => ({ ...state, start }));
    this.#position = positions[0];
    return positions;
  }

  /**
   * Runs `work` on the instance. A failure stops the instance, and is rethrown with the driver's
   * diagnosis.
   */
  async #withInstance<T>(work: (calls: CodeCalls) => Awaitable<T>): Promise<T> {
    if (this.#isClosed) throw new Error(stoppedMessage);
    try {
      return await work((await (this.#execution ??= openExecution(this.#driver))).calls);
    } catch (error) {
      await this.#stop(error);
      throw error;
    }
  }

  async #stop(error?: unknown): Promise<void> {
    const execution = this.#execution;
    this.#execution = this.#position = undefined;
    await (await execution)?.end(error);
  }

  /** Returns undefined if the binding does not implement the action, or an argument is unknown. */
  #labelOf({ action = '', args }: Call | PathNode): EdgeLabel | undefined {
    const names = getOwn(this.#signature.parameterNames, action);
    if (names === undefined || this.#binding.ignored?.includes(action) === true) return undefined;
    const texts = names.flatMap((name) => args.find((arg) => arg.name === name)?.value ?? []);
    if (texts.length < names.length) return undefined;
    const key = JSON.stringify([action, texts]);
    if (!this.#labels.has(key))
      this.#labels.set(key, { action, args: texts.map((text) => this.#parse(text)) });
    return this.#labels.get(key);
  }

  #rowOf({ state }: PathNode): Int32Array {
    return Int32Array.from(this.#signature.variables, (name) => this.#values.parse(state[name]!));
  }

  /** Compares two states, ignoring hidden variables. */
  #equal(a: Int32Array, b: Int32Array): boolean {
    return this.#reader.equal(a, b, 0);
  }

  #parse(text: string): TlaValue {
    return this.#values.value(this.#values.parse(text));
  }
}
