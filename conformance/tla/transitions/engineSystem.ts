// A spec as a transition system, evaluated by the engine, which compiles TLA+ to a JavaScript
// `Program`. Actions are compiled on demand, because a log that is still being written may name a
// new action at any time. The caller sets the time and memory limits.

import { cached } from '../../base/collections/cached.ts';
import { footprintsOf, type Footprints } from '../engine/entry/footprints.ts';
import {
  diagnoseEvaluation,
  locateError,
  withErrorPosition,
  type Action,
  type ArgumentFilter,
  type Evaluation,
  type ModelSource,
  type Program,
} from '../engine/entry/programs.ts';
import {
  anyValue,
  AssertFailed,
  EvaluationError,
  exactly,
  ifEvaluable,
  isEvaluationFailure,
  isSame,
  LimitReached,
  NotComputable,
  UnsupportedError,
  valueIfAny,
  type Value,
} from '../engine/entry/values.ts';
import { orderRules, readProgram, type ProgramWithSource } from '../engine/entry/terms.ts';
import { formatCfg, parseCfg, withoutChecks, withoutSearchSections } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { ModelContext } from '../spec/mistakes/modelContext.ts';
import { SpecTexts } from '../spec/mistakes/specTexts.ts';
import type { RecordableAction, RecordableActions } from '../spec/recordableActions.ts';
import { readSources, type TextAt } from '../spec/sourceText.ts';
import { ActionProbe, conjunctAt } from './explainStep.ts';
import {
  ActionError,
  FailedAssertion,
  type Call,
  type Conjunct,
  type Explanation,
  type PartialState,
  type State,
  type Transition,
  type TransitionSystem,
} from './transitionSystem.ts';

/** Defines how a system splits Next into actions. */
export interface ActionTable {
  /** Undefined if Next has no such action. */
  resolve(call: Call): Action | undefined;
  /** The actions that `transitions` reports. */
  listActions(): readonly Action[];
  /** The actions that are known in advance to be called. They are compiled together. */
  readonly expected: Iterable<Action>;
}

/** A fixed set of actions with distinct names. */
export function fixedTable(expected: readonly Action[], listedActions = expected): ActionTable {
  const byName = new Map(expected.map((action) => [action.name, action]));
  return {
    expected,
    listActions: () => listedActions,
    resolve: ({ action }) => byName.get(action),
  };
}

/** A call with a value for each parameter. */
export const exactCall = ({ name, params }: Action, args: readonly Value[]): Call => ({
  action: name,
  args: new Map(params.map((param, i) => [param, exactly(args[i]!)])),
});

/**
 * A table of the actions that recorded events may name, which include groups of actions and nested
 * actions. If a call has arguments for names that the action binds with `\E`, those names become
 * parameters too.
 */
export function recordableTable(
  actions: RecordableActions,
  expected: ReadonlySet<RecordableAction> = new Set(),
): ActionTable {
  // The list depends on the expected actions, which are only ever added to.
  const listFor = cached((_size: number) =>
    actions.listForDisplay(new Set([...expected].map(({ name }) => name))),
  );
  return {
    expected,
    listActions: () => listFor(expected.size),
    resolve: ({ action: name, args }) => {
      const action = actions.named(name);
      if (action === undefined) return undefined;
      const extraParams = [...args.keys()].filter((param) => !action.params.includes(param));
      const extended = extraParams.length === 0 ? action : actions.withBoundNames(action);
      return extraParams.some((param) => extended.params.includes(param)) ? extended : action;
    },
  };
}

/** The maximum number of steps that `transitions` reports per action. */
const transitionsMax = 10_000;
const stepFoundSignal = new Error('a step was found');

/**
 * Calls `found` for each step from the state `current`. During the call, `program.next` holds the next
 * state.
 */
export type StepSearch = (program: Program, current: State, onStep: () => void) => void;

const indexesOf = (actions: readonly Action[]): ReadonlyMap<Action, number> =>
  new Map(actions.map((action, i) => [action, i]));

export class EngineSystem implements TransitionSystem {
  readonly variables: readonly string[];
  /**
   * Contains Next, the assumptions, the source's `requirements` and, after `load`, the expected
   * actions.
   */
  readonly program: Program;
  /** `LimitReached` is thrown if one call yields more states than this. */
  statesMax = Infinity;
  #compiled: { readonly program: Program; readonly indexes: ReadonlyMap<Action, number> };
  #footprints: Footprints | undefined;
  readonly #probes = new Map<Action, ActionProbe>();
  readonly #loadedProgram: ProgramWithSource;
  readonly #table: ActionTable;
  readonly #text: TextAt;
  /** If it is given, an evaluation error has a `diagnostic`. */
  readonly #context: ModelContext | undefined;

  constructor(
    loadedProgram: ProgramWithSource,
    table: ActionTable,
    text: TextAt,
    context?: ModelContext,
  ) {
    this.#loadedProgram = loadedProgram;
    this.#table = table;
    this.#text = text;
    this.#context = context;
    this.program = loadedProgram.program;
    this.variables = loadedProgram.program.variables;
    this.#compiled = { program: loadedProgram.program, indexes: indexesOf(loadedProgram.actions) };
    this.#compile([...table.expected]);
  }

  /**
   * Throws `UnsupportedError` if the engine does not support the spec. With `withChecks`, `program`
   * also contains the cfg's properties and constraints, which the system itself never applies.
   */
  static async load(
    source: ModelSource,
    table: ActionTable,
    { withChecks = false } = {},
  ): Promise<EngineSystem> {
    const syntax = await loadSyntax(source);
    const { alias: _alias, ...cfg } = withoutSearchSections(parseCfg(source.cfgText));
    const cfgText = formatCfg(withChecks ? cfg : withoutChecks(cfg));
    const stringOrder = (await orderRules(source)).words;
    const actions = [...table.expected];
    const loadedProgram = await readProgram({ ...source, cfgText, stringOrder, actions }, syntax);
    return new EngineSystem(
      loadedProgram,
      table,
      await readSources({ ...source, names: syntax.modules }),
      { syntax, cfg, texts: new SpecTexts(source) },
    );
  }

  initial(knownValues: PartialState = []): readonly State[] {
    return this.#collect(this.program, 'Init', [], (program, _, onStep) =>
      program.init(onStep, knownValues),
    );
  }

  successors(state: State, call?: Call): readonly State[] {
    if (call === undefined)
      return this.#collect(this.program, 'Next', state, (each, current, onStep) =>
        each.step(current, onStep),
      );
    const search = this.search(call);
    return search ? this.#collect(this.#compiled.program, call.action, state, search) : [];
  }

  /**
   * Whether the call has a step. It stops at the first one, so an unspecified argument may range
   * over a large set.
   */
  isEnabled(state: State, call: Call): boolean {
    const search = this.search(call);
    try {
      search?.(this.#compiled.program, state, () => {
        throw stepFoundSignal;
      });
      return false;
    } catch (error) {
      if (error === stepFoundSignal) return true;
      throw error;
    }
  }

  /** True only if no step of the action can change the state. */
  isReadOnly(call: Call): boolean {
    const index = this.#indexOf(this.#table.resolve(call)!);
    return this.#compiled.program.readOnly[index]!;
  }

  /** True only if no step of the action can change the variable. */
  leavesUnchanged(call: Call, variable: string): boolean {
    const index = this.#indexOf(this.#table.resolve(call)!);
    const mask = this.#compiled.program.unchanged[index]!;
    return (mask & (2 ** this.variables.indexOf(variable))) !== 0;
  }

  /**
   * Lists steps for display. The steps of an action are truncated at an evaluation error or after
   * `transitionsMax` steps, and its name is then passed to `onTruncated`. The action of
   * `exampleCall` is reported with the parameters that the call uses.
   */
  transitions(
    state: State,
    exampleCall?: Call,
    onTruncated?: (action: string) => void,
  ): readonly Transition[] {
    const preferred = exampleCall && this.#table.resolve(exampleCall);
    const actions = this.#table
      .listActions()
      .map((each) => (each.name === preferred?.name ? preferred : each));
    this.#compile(actions);
    const { program, indexes } = this.#compiled;
    return actions.flatMap((action) => {
      const values: (Value | undefined)[] = [];
      const filters = action.params.map((_, i): ArgumentFilter => ({
        ...anyValue,
        accepts: (operand) => {
          values[i] = valueIfAny(operand);
          return true;
        },
      }));
      const steps: Transition[] = [];
      const add = (): void => {
        const args = new Map<string, Value>();
        for (const [i, value] of values.entries())
          if (value !== undefined) args.set(action.params[i]!, value);
        steps.push({ action: action.name, args, state: [...program.next] });
        if (steps.length === transitionsMax) throw new UnsupportedError('more steps');
      };
      const isComplete = ifEvaluable(() => {
        program.runAction(indexes.get(action)!, state, filters, add);
        return true;
      });
      if (!isComplete) onTruncated?.(action.name);
      return steps;
    });
  }

  /** Analyses what the actions read and write. The system must come from `load`. */
  footprints(): Footprints {
    const { syntax, cfg } = this.#context!;
    return (this.#footprints ??= footprintsOf(syntax, cfg, this.#loadedProgram.order));
  }

  /** With `next`, explains why the call does not lead to a state with those values. */
  explain(states: readonly State[], call: Call, next: PartialState = []): Explanation | undefined {
    return this.#probe(call)?.explain(states, call, next);
  }

  /** For each variable, the conjunct that assigns it in a step of the call. */
  assignments(current: State, call: Call, next: State): readonly (Conjunct | undefined)[] {
    const isNext = (candidate: State): boolean =>
      candidate.every((value, i) => isSame(value, next[i]!));
    return this.#probe(call)?.assignments(current, call, isNext) ?? [];
  }

  /**
   * Resolves a call once, for use in many states. Errors get a source location only within
   * `evaluate`.
   */
  search(call: Call): StepSearch | undefined {
    const action = this.#table.resolve(call);
    if (action === undefined) return undefined;
    const index = this.#indexOf(action);
    const filters = action.params.map((param) => call.args.get(param) ?? anyValue);
    return (program, current, onStep) => program.runAction(index, current, filters, onStep);
  }

  /**
   * Evaluates with `program`, and adds a source location to an evaluation error or an exceeded
   * limit.
   */
  evaluate<T>(work: Evaluation<T>): T {
    try {
      return work(this.program);
    } catch (error) {
      const located = withErrorPosition(error, this.program, work);
      throw located instanceof EvaluationError
        ? this.#diagnosed(located, this.program, work)
        : located;
    }
  }

  /** The diagnostic is computed on demand, because most callers recover from the error. */
  #diagnosed(error: EvaluationError, program: Program, work: Evaluation): EvaluationError {
    const context = this.#context;
    error.diagnose = () => context && diagnoseEvaluation(program, work, context);
    return error;
  }

  #probe(call: Call): ActionProbe | undefined {
    const action = this.#table.resolve(call);
    if (action !== undefined && !this.#probes.has(action))
      this.#probes.set(action, new ActionProbe(this.#loadedProgram, action, this.#text));
    return action && this.#probes.get(action);
  }

  #indexOf(action: Action): number {
    if (!this.#compiled.indexes.has(action)) this.#compile([action]);
    return this.#compiled.indexes.get(action)!;
  }

  #compile(neededActions: readonly Action[]): void {
    const { indexes } = this.#compiled;
    if (neededActions.every((action) => indexes.has(action))) return;
    const actions = [...new Set([...indexes.keys(), ...this.#table.expected, ...neededActions])];
    this.#compiled = {
      program: this.#loadedProgram.withActions({ actions }),
      indexes: indexesOf(actions),
    };
  }

  #collect(program: Program, action: string, current: State, search: StepSearch): State[] {
    const states: State[] = [];
    try {
      search(program, current, () => {
        if (states.push([...program.next]) > this.statesMax)
          throw new LimitReached(`${action} leads to more than ${this.statesMax} states`);
      });
      return states;
    } catch (error) {
      if (!isEvaluationFailure(error)) throw error;
      const rerun: Evaluation = (trackingProgram) =>
        search(trackingProgram, current, () => undefined);
      const { span, message } = locateError(error, program, rerun);
      // The failure may be a stack overflow. TLC has a deeper stack, so that does not prove that
      // the spec is wrong.
      if (!(error instanceof EvaluationError)) throw new NotComputable(message);
      if (action === 'Init') throw this.#diagnosed(new EvaluationError(message), program, rerun);
      if (!(error instanceof AssertFailed) || span === undefined)
        throw this.#diagnosed(new ActionError(message), program, rerun);
      throw new FailedAssertion(message, { action, ...conjunctAt(this.#text, span) }, current);
    }
  }
}
