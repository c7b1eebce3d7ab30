/**
 * Makes a nondeterministic spec deterministic by the subset construction: the model's state is the
 * set of spec states that the operations so far may have led to, closed under the silent actions
 * (internal steps that no operation records).
 */

import {
  apply,
  exactly,
  fromPairs,
  LimitReached,
  model,
  parseValue,
  SetLike,
  setOf,
  spend,
  string,
  textOf,
  tuple,
  ValueIds,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { sameValue } from '../interner.ts';
import { showValue } from '../../../base/text/showValue.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { type Operation } from '../../../project/binding/operation.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import { spanLocation } from '../../../tla/spec/syntax.ts';
import type { Call as SystemCall, State } from '../../../tla/transitions/transitionSystem.ts';
import { modelValuesIn } from '../../../tla/spec/cfgValues.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import { ValueError } from '../../../tla/value/valueError.ts';
import type { CompiledSpec } from './compiledSpec.ts';
import type { Mapping } from './mapping.ts';
import { argumentText, isField, selectField, type Call, type Rule } from './rules.ts';

const nullName = /^(?:nil|null|none|no_?val(?:ue)?|missing|empty)$/i;
const nullHint = `--null takes a constant of the cfg or a TLA+ value, such as Nil, 0 or '"none"'`;

/** Converts the JSON values of a history to TLA+ values. */
export class SpecValues {
  readonly #modelValues: ReadonlySet<string>;
  readonly #null: Value | undefined;

  /**
   * `nullText` is the constant or TLA+ value that JSON's null stands for. Without it, null stands
   * for the cfg's only constant with a name such as `Nil`.
   */
  constructor(cfg: Cfg, nullText: string | undefined) {
    this.#modelValues = modelValuesIn(cfg);
    const constants = cfg.constants.filter(
      ({ kind, name }) =>
        kind === '=' && (nullText === undefined ? nullName.test(name) : name === nullText),
    );
    const text = constants.length === 1 ? constants[0]!.value : nullText;
    this.#null = text === undefined ? undefined : this.#parseNull(text);
  }

  #parseNull(text: string): Value {
    try {
      // Any other name would become a new model value, which equals nothing in the spec.
      if (!/^(?!TRUE$|FALSE$)[A-Za-z_]\w*$/.test(text) || this.#modelValues.has(text))
        return parseValue(text);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
    }
    throw new UsageError(
      'bad-null',
      `${text} is not a value or a constant of the cfg`,
      `${nullHint}.`,
    );
  }

  /**
   * Converts a JSON value. With `isSet`, an array becomes a set instead of a sequence.
   * @throws {@link HistoryError} if TLA+ has no such value.
   */
  fromJson(json: unknown, isSet = false): Value {
    if (typeof json === 'boolean') return json;
    if (typeof json === 'string') return this.#modelValues.has(json) ? model(json) : string(json);
    if (typeof json === 'number' && json === (json | 0)) return json | 0;
    if (json === null) {
      if (this.#null !== undefined) return this.#null;
      throw new HistoryError(`cannot determine the spec's value for null: ${nullHint}`);
    }
    if (typeof json !== 'object')
      throw new HistoryError(`${String(json)} is not a 32-bit integer; record it as a string`);
    if (Array.isArray(json))
      return (isSet ? setOf : tuple)(json.map((each) => this.fromJson(each)));
    if ('#set' in json && Object.keys(json).length === 1) return this.fromJson(json['#set'], true);
    return fromPairs(
      Object.entries(json).map(([name, each]) => [this.fromJson(name), this.fromJson(each)]),
    );
  }
}

/** The arguments of an action. An undefined argument ranges over its quantifier in Next. */
export type Arguments = readonly (Value | undefined)[];

/** The most states that one order of operations may lead to. */
const statesMax = 100_000;

export class StateSet {
  readonly #variables: readonly string[];

  constructor(
    /** A canonical key: two sets have the same key iff they are equal. */
    readonly key: string,
    readonly states: readonly State[],
    variables: readonly string[],
  ) {
    this.#variables = variables;
  }

  toString(): string {
    const texts = this.states
      .slice(0, shownMax)
      .map((state) =>
        state
          .map((value, index) => `${this.#variables[index]} = ${shortText(value)}`)
          .join(' /\\ '),
      );
    const omittedCount = this.states.length - texts.length;
    return texts.join(' or ') + (omittedCount > 0 ? ` or one of ${omittedCount} more` : '');
  }
}

const shownMax = 3;
const shorten = (text: string): string => (text.length > 160 ? `${text.slice(0, 160)}…` : text);
const shortText = (value: Value): string => shorten(textOf(value));

export const callText = (action: string, args: Arguments): string =>
  args.length === 0
    ? action
    : `${action}(${args.map((each) => (each === undefined ? '_' : shortText(each))).join(', ')})`;

export function callOf({ actions }: CompiledSpec, action: string, args: Arguments): SystemCall {
  const params = actions.get(action)!;
  const filters = args.flatMap((arg, i) =>
    arg === undefined ? [] : [[params[i]!, exactly(arg)] as const],
  );
  return { action, args: new Map(filters) };
}

export function argumentsOf({ args }: Call, operation: Operation, values: SpecValues): Arguments {
  return args.map((argument) => {
    if (argument.kind === 'literal') return values.fromJson(argument.value);
    if (argument.kind === 'any' || (argument.field === 'result' && operation.status === 'info'))
      return undefined;
    const json = selectField(argument, operation);
    if (json === undefined) throw new HistoryError(`it has no ${argumentText(argument)}`);
    return values.fromJson(json, argument.isSet);
  });
}

/** @throws {@link SpecError} if an assumption is false, or if there is no initial state. */
export function initialStatesOf({ system }: CompiledSpec): readonly State[] {
  system.statesMax = statesMax;
  const falseAssumption = system.program.assumptions.find(({ holds }) => !holds());
  if (falseAssumption !== undefined) {
    const next = 'Correct the constants in the cfg.';
    const location = spanLocation(falseAssumption.span);
    throw new SpecError('config', 'this assumption is false', next, location);
  }
  const states = system.initial();
  if (states.length > 0) return states;
  const next = 'Correct Init or the constants in the cfg.';
  throw new SpecError('config', 'the spec has no initial state', next);
}

interface MachineOptions {
  readonly initialStates: readonly State[];
  readonly spec: CompiledSpec;
  readonly rules: Mapping['rules'];
  readonly values: SpecValues;
  readonly silent: readonly string[];
}

export class SpecMachine {
  readonly initial: StateSet;
  readonly #options: MachineOptions;
  readonly #ids = new ValueIds(new ValueTable());

  constructor(options: MachineOptions) {
    this.#options = options;
    this.initial = this.#closeUnderSilentActions(options.initialStates);
  }

  step({ states }: StateSet, operation: Operation): StateSet | undefined {
    const nextStates = this.#rulesFor(operation).flatMap((rule) => {
      let currentStates = states;
      for (const [index, call] of rule.calls.entries()) {
        currentStates = this.#applyCall(
          index === 0 ? currentStates : this.#closeUnderSilentActions(currentStates).states,
          call,
          operation,
        );
      }
      return currentStates.filter((state) => this.#matchesResult(state, rule, operation));
    });
    return nextStates.length === 0 ? undefined : this.#closeUnderSilentActions(nextStates);
  }

  isReadOnly(operation: Operation): boolean {
    const { system } = this.#options.spec;
    // Consider all rules, whatever the result. The explanation of a violation drops a read-only
    // operation to test whether its result is at fault, so the operation must be read-only for any
    // result.
    return (this.#options.rules.get(operation.op) ?? []).every(({ calls }) =>
      calls.every(({ action }) => system.isReadOnly(callOf(this.#options.spec, action, []))),
    );
  }

  /** Explains why `step` returns undefined. */
  whyNot({ states }: StateSet, operation: Operation): string {
    const reasons = this.#rulesFor(operation).map((rule) =>
      this.#explainRuleFailure(rule, states, operation),
    );
    return reasons.join('; ') || `no action returns ${showValue(operation.result)}`;
  }

  #explainRuleFailure(rule: Rule, from: readonly State[], operation: Operation): string {
    let states = from;
    for (const call of rule.calls) {
      if (lacksResultPart(call, operation))
        return `the result lacks a part that ${call.action} takes`;
      const statesBefore = this.#closeUnderSilentActions(states).states;
      states = this.#applyCall(statesBefore, call, operation);
      if (states.length > 0) continue;
      const args = argumentsOf(call, operation, this.#options.values);
      const explanation = this.#options.spec.system.explain(
        statesBefore,
        callOf(this.#options.spec, call.action, args),
      );
      const callDescription = callText(call.action, args);
      if (explanation === undefined || explanation.argument !== undefined)
        return `Next offers no step ${callDescription}`;
      const texts = explanation.conjuncts.map((each) => {
        const { text, file, line } = each.cause ?? each;
        return `${shorten(text)} (${file}:${line})`;
      });
      return `${callDescription} requires ${[...new Set(texts)].slice(0, shownMax).join(' or ')}`;
    }
    const results = [
      ...new Set(states.map((state) => shortText(this.#resultIn(state, rule, operation)!))),
    ];
    return `the spec returns ${shorten(results.join(' or '))}`;
  }

  #rulesFor({ op, status, result }: Operation): readonly Rule[] {
    return (this.#options.rules.get(op) ?? []).filter(
      ({ returns }) =>
        status === 'info' || returns?.kind !== 'literal' || sameValue(returns.value, result),
    );
  }

  #applyCall(states: readonly State[], call: Call, operation: Operation): readonly State[] {
    if (lacksResultPart(call, operation)) return [];
    const systemCall = callOf(
      this.#options.spec,
      call.action,
      argumentsOf(call, operation, this.#options.values),
    );
    const nextStates = new Map<string, State>();
    for (const state of states)
      this.#addAll(nextStates, this.#options.spec.system.successors(state, systemCall));
    return [...nextStates.values()];
  }

  #resultIn(state: State, { returns }: Rule, operation: Operation): Value | undefined {
    if (returns?.kind !== 'variable') return undefined;
    const { spec, values } = this.#options;
    const value = state[spec.variables.indexOf(returns.name)]!;
    return returns.index
      ? apply(value, values.fromJson(selectField(returns.index, operation)))
      : value;
  }

  #matchesResult(state: State, rule: Rule, operation: Operation): boolean {
    const expected =
      operation.status === 'info' ? undefined : this.#resultIn(state, rule, operation);
    if (expected === undefined) return true;
    const actual = this.#options.values.fromJson(
      operation.result ?? null,
      expected instanceof SetLike,
    );
    // Unlike `equal`, IDs can compare values of different types.
    return this.#ids.idOf(actual) === this.#ids.idOf(expected);
  }

  #closeUnderSilentActions(states: readonly State[]): StateSet {
    const { spec, silent: silentActions } = this.#options;
    const statesByKey = new Map<string, State>();
    this.#addAll(statesByKey, states);
    const calls = silentActions.map((action) => callOf(this.#options.spec, action, []));
    for (const state of statesByKey.values()) {
      for (const call of calls) this.#addAll(statesByKey, spec.system.successors(state, call));
    }
    return new StateSet(
      [...statesByKey.keys()].sort().join(' '),
      [...statesByKey.values()],
      spec.variables,
    );
  }

  #addAll(set: Map<string, State>, states: readonly State[]): void {
    // Lets the engine check its time and memory budget about once per thousand states.
    spend(100 * states.length);
    for (const state of states) set.set(state.map((value) => this.#ids.idOf(value)).join(), state);
    if (set.size > statesMax)
      throw new LimitReached(
        `more than ${statesMax} states are possible at once; bound its nondeterminism and silent actions`,
      );
  }
}

function lacksResultPart({ args }: Call, operation: Operation): boolean {
  return (
    operation.status === 'ok' &&
    args.some((each) => isField(each, 'result') && selectField(each, operation) === undefined)
  );
}
