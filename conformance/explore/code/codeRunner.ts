// Runs any kind of code along the explorer's paths, through its `Driver`. The code's state is
// carried along a path: at each step, the first result that matches the model is used. "Running"
// code is an instance that cannot be copied: it stays open between requests, and going back
// restarts it and replays the calls. A row is a state as one value id per variable. This file also
// runs in a browser, so it imports no driver.

import type { EdgeLabel } from '../../graph/graph.ts';
import { getOwn } from '../../replay/actionInvoker.ts';
import type { CodeBinding, CodeCalls, Driver, Observation } from '../../replay/driver.ts';
import type { driverFor } from '../../replay/driver.ts';
import type { PickedLabels } from '../../replay/exec/pickedLabels.ts';
import { missingInitialState } from '../../replay/failure.ts';
import { FailureLocator } from '../../replay/failureLocator.ts';
import { traceToGraph } from '../../replay/pure/behaviours.ts';
import { RowReader } from '../../replay/rows.ts';
import type { Awaitable } from '../../replay/running/callTimeLimit.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { messageOf, type StateText } from '../api.ts';
import type {
  Call,
  CodeResult,
  CodeUnderTest,
  CodeStep,
  OfferedCall,
} from '../model/codeUnderTest.ts';
import { type ModelSignature, type PathNode, stepsAfter } from '../model/codeUnderTest.ts';

export const divergedEarlier: CodeResult = { note: 'the code left this path at an earlier step' };
const unboundNote = 'the binding does not run';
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
  readonly onOffer?: (call: Call) => void;
  /** Called before each call, to let timers and signals through on a long path. */
  readonly pause?: () => Promise<void>;
}

/** A state of the code, and how to reach it. */
type Position = (Observation & { readonly start: Int32Array }) | Move;

interface Move extends Observation {
  readonly parent: Position;
  readonly call: Parameters<CodeCalls['results']>[1];
  readonly outcome: string;
}

interface NodeResult {
  readonly result: CodeResult;
  /** Present while the code agrees with the path. */
  readonly position?: Position;
}

interface OpenExecution {
  readonly calls: CodeCalls;
  /** Stops the instance. Rejects with the driver's diagnosis of `error`, or of a failure to stop. */
  end(error?: unknown): Promise<void>;
}

function throwIfPresent(error: unknown): void {
  if (error) throw error as Error;
}

/** Starts an instance at node 0, and keeps `execute` from returning until `end` is called. */
function openExecution(driver: Driver): Promise<OpenExecution> {
  return new Promise((resolve, reject) => {
    const holdOpen = (calls: CodeCalls): Promise<void> =>
      new Promise<unknown>((release) =>
        resolve({ calls, end: (error) => (release(error), completion) }),
      ).then(throwIfPresent);
    const completion: Promise<void> = driver.execute(0, holdOpen).then(({ failure }) => {
      if (failure === undefined) return;
      const { summary, error: { message = '' } = {} } = failure;
      throw new Error(summary.includes(message) ? summary : `${summary}\n${message}`);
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

  /** Throws a BindingError if the binding does not fit the spec. */
  constructor(
    private readonly binding: CodeBinding,
    private readonly signature: ModelSignature,
    private readonly options: CodeRunnerOptions,
  ) {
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

  async at(node: PathNode): Promise<CodeResult> {
    for (const step of stepsAfter((at) => this.#nodeResults.has(at), node)) {
      const nodeResult = await (step.parent ? this.#step(step) : this.#start(step)).catch(
        (error: unknown) => ({ result: { error: messageOf(error) } }),
      );
      this.#nodeResults.set(step, nodeResult);
    }
    return this.#nodeResults.get(node)!.result;
  }

  async steps(node: PathNode, calls: readonly OfferedCall[]): Promise<CodeStep[]> {
    await this.at(node);
    const { position } = this.#nodeResults.get(node)!;
    if (position === undefined) return [];
    const steps: CodeStep[] = [];
    for (const label of this.#callsToOffer(node, calls)) {
      const call = this.#locator.label(label);
      this.options.onOffer?.(call);
      try {
        for await (const { outcome, row } of this.#moves(position, [label]))
          steps.push({ ...call, action: outcome, state: this.#locator.view(row) });
      } catch (error) {
        steps.push({ ...call, state: this.#locator.view(position.row), error: messageOf(error) });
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

  async #start(node: PathNode): Promise<NodeResult> {
    const states = await this.#restart(this.#row(node));
    if (states.length === 0) return { result: { error: missingInitialState } };
    const { result, position } = this.#nearest(node, states);
    const initial = states.map(({ row }) => this.#locator.view(row));
    if (position === undefined) return { result: { ...result, initial, actualAction: 'Init' } };
    return { result: { ...result, initial }, position };
  }

  async #step(node: PathNode): Promise<NodeResult> {
    const before = this.#nodeResults.get(node.parent!)!;
    const { position, result } = before;
    if (position === undefined)
      return result.note?.startsWith(unboundNote) ? before : { result: divergedEarlier };
    const unchanged = { position, result: { state: result.state! } };
    const [from, expected] = [this.#row(node.parent!), this.#row(node)];
    const isAction = Object.hasOwn(this.signature.parameterNames, node.action ?? '');
    if (!isAction && this.#equal(from, expected)) return unchanged;
    const label = this.#label(node);
    if (label === undefined) return this.#skip(node);
    const all = this.#completions(label, from);
    const matchingCall = all.find(({ rows }) =>
      rows?.some((row) => row.join() === expected.join()),
    );
    // If no value picked by `\E` leads to the expected state, the spec does not allow the step, so
    // all values are tried.
    const labels = (matchingCall ? [matchingCall] : all).map((each) => each.label);
    const others: Move[] = [];
    for await (const move of this.#moves(position, labels, expected)) {
      if (move.outcome === label.action && this.#equal(move.row, expected))
        return { result: { state: this.#locator.view(move.row) }, position: move };
      others.push(move);
    }
    const isControlOnly =
      from.join() !== expected.join() &&
      this.#reader.isControlOnly(Int32Array.of(...from, ...expected), 0, from.length);
    // Running code cannot undo a different step that it has taken.
    if (isControlOnly && !(this.running && others.length > 0)) return unchanged;
    if (others.length === 0) return { result: { ...unchanged.result, actualAction: false } };
    const { result: shown, nearest } = this.#nearest(node, others);
    const { outcome: actualAction } = nearest;
    const note =
      actualAction !== label.action && `the outcome of this call in the code is ${actualAction}`;
    return { result: { ...shown, actualAction, ...(note && { note }) } };
  }

  /**
   * Skips an action that the binding ignores. As in replay, the state after it is built with
   * `decode`.
   */
  async #skip(node: PathNode): Promise<NodeResult> {
    const decode = (calls: CodeCalls): Observation | undefined =>
      calls.decode?.(this.parseValues(node.state));
    const state = this.running ? undefined : await this.#call(decode);
    if (state !== undefined) return this.#nearest(node, [{ ...state, start: this.#row(node) }]);
    return { result: { note: `${unboundNote} ${node.action ?? 'this step'}` } };
  }

  #nearest<P extends Position>(node: PathNode, states: readonly P[]): NodeResult & { nearest: P } {
    const expected = this.#row(node);
    const position = states.find(({ row }) => this.#equal(row, expected));
    const rows = states.map(({ row }) => row);
    const nearest = position ?? states[rows.indexOf(this.#locator.nearest(expected, rows)!)]!;
    const result = { state: this.#locator.view(nearest.row) };
    return { result, nearest, ...(position && { position }) };
  }

  /**
   * Selects the calls to try on the code: those that it must refuse, as in replay, and the enabled
   * ones. An enabled call costs running code a restart, so it is tried only if one of its choices
   * could be forbidden.
   */
  #callsToOffer(node: PathNode, calls: readonly OfferedCall[]): EdgeLabel[] {
    const { actions, choices = {} } = this.binding;
    const from = this.#row(node);
    const offers = calls.flatMap((call) => {
      const base = this.#label(call);
      return (base ? this.#completions(base, from) : []).map(({ label, rows }) => ({
        label,
        isEnabled: rows ? rows.length > 0 : call.isEnabled,
      }));
    });
    if (!this.running) return offers.map(({ label }) => label);
    // Actions that share a function are outcomes of one call.
    const functions: unknown[] = Object.values(actions);
    const keyOf = ({ action, args }: EdgeLabel): string =>
      `${functions.indexOf(actions[action])} ${this.#values.intern(args)}`;
    const enabled = new Set(offers.flatMap((each) => (each.isEnabled ? keyOf(each.label) : [])));
    return offers
      .filter(({ label, isEnabled }) =>
        isEnabled ? getOwn<unknown>(choices, label.action) : !enabled.has(keyOf(label)),
      )
      .map(({ label }) => label);
  }

  /**
   * Returns the calls that the code receives for a label. With picked arguments, also returns the
   * states to which each call leads.
   */
  #completions(label: EdgeLabel, from: Int32Array): { label: EdgeLabel; rows?: Int32Array[] }[] {
    const { picked } = this.options;
    return picked?.isPicking(label) ? picked.completions(label, from) : [{ label }];
  }

  /**
   * Yields the results of each choice that the code accepts. The instance stays in the state that
   * was yielded last.
   */
  async *#moves(
    from: Position,
    labels: readonly EdgeLabel[],
    expected?: Int32Array,
  ): AsyncGenerator<Move> {
    for (const label of labels) {
      await this.#goTo(from);
      for (const choiceKey of await this.#call((calls) => calls.choiceKeys(label))) {
        await this.#goTo(from);
        yield* await this.#perform(from, { label, choiceKey }, expected);
      }
    }
  }

  async #perform(parent: Position, call: Move['call'], expected?: Int32Array): Promise<Move[]> {
    await this.options.pause?.();
    const results = await this.#call((calls) => calls.results(parent, call, expected));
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
    const isAt = (states: readonly Position[], { row }: Position): boolean =>
      states.some((each) => this.#equal(each.row, row));
    let isOnPath = isAt(await this.#restart(first.start), first);
    for (const move of moves.reverse())
      isOnPath &&= isAt(await this.#perform(move.parent, move.call), move);
    this.#position = isOnPath ? target : undefined;
  }

  async #restart(start: Int32Array): Promise<Position[]> {
    await this.#stop();
    this.#driver.graph.states.set(start);
    const states = await this.#call((calls) => calls.initialStates());
    const positions = states.map((state) => ({ ...state, start }));
    this.#position = positions[0];
    return positions;
  }

  /**
   * Runs `work` on the instance. A failure stops the instance, and is rethrown with the driver's
   * diagnosis.
   */
  async #call<T>(work: (calls: CodeCalls) => Awaitable<T>): Promise<T> {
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
  #label({ action = '', args }: Call | PathNode): EdgeLabel | undefined {
    const names = getOwn(this.signature.parameterNames, action);
    if (names === undefined || this.binding.ignored?.includes(action) === true) return undefined;
    const texts = names.flatMap((name) => args.find((arg) => arg.name === name)?.value ?? []);
    if (texts.length < names.length) return undefined;
    const key = JSON.stringify([action, texts]);
    if (!this.#labels.has(key))
      this.#labels.set(key, { action, args: texts.map((text) => this.#parse(text)) });
    return this.#labels.get(key);
  }

  #row({ state }: PathNode): Int32Array {
    return Int32Array.from(this.signature.variables, (name) => this.#values.parse(state[name]!));
  }

  /** Compares two states, ignoring hidden variables. */
  #equal(a: Int32Array, b: Int32Array): boolean {
    return this.#reader.equal(a, b, 0);
  }

  #parse(text: string): TlaValue {
    return this.#values.value(this.#values.parse(text));
  }
}
