// The initial predicate and the named actions of a spec, as branches that assign every variable.

import type { Behaviour } from '../engine/behaviour.ts';
import { Brancher, emptyBranch, skolemWitnesses, type Branch } from './evaluate/branches.ts';
import type { Condition } from './evaluate/definedness.ts';
import { located, type Environment } from './evaluate/evaluator.ts';
import { builtinOf, operandsOf, type Closure } from './evaluate/scope.ts';
import type { Value } from './symbolic/value.ts';
import { Untranslatable, type Named } from './translation.ts';

export interface Step extends Branch {
  /** Evaluated only to show a counterexample. */
  readonly args: () => readonly Value[];
}

export interface Action extends Named {
  readonly steps: Step[];
  readonly conditions: Condition[];
}

interface Call extends Named {
  readonly args: readonly Closure[];
}

function requireComplete(action: Action, variables: readonly string[]): Action {
  for (const { assigned } of action.steps) {
    const missing = variables.filter((name) => !assigned.has(name));
    if (missing.length > 0)
      throw new Untranslatable(
        `${action.name} does not always assign ${missing.join(', ')}`,
        'assign every variable in every branch, or list it in UNCHANGED',
        action.span,
      );
  }
  return action;
}

export function readInit(
  environment: Environment,
  { initial }: Behaviour,
  variables: readonly string[],
  cfgName = 'Init',
): Action {
  const { names, definedness, atoms } = environment;
  const first = initial[0]?.term;
  if (first === undefined) throw new Untranslatable('the specification has no initial predicate');
  const { name, span } = first.kind === 'call' ? first.operator : { ...first, name: cfgName };
  const brancher = new Brancher(environment, undefined, skolemWitnesses(atoms.maxSize));
  const formulas = initial.map((part) => names.closureOf(part));
  const { result, conditions } = definedness.collect(() =>
    brancher.conjunction(formulas, emptyBranch),
  );
  const steps = result.map((branch) => ({ ...branch, args: () => [] }));
  return requireComplete({ name, span, steps, conditions: [...conditions] }, variables);
}

/** As in TLC, an action is the last definition reached through disjunctions and `\E`. */
export function readActions(
  environment: Environment,
  { next }: Behaviour,
  state: ReadonlyMap<string, Value>,
  cfgName = 'Next',
): readonly Action[] {
  if (next === undefined) throw new Untranslatable('the specification has no next-state action');
  const { names, definedness, atoms } = environment;
  const witnesses = skolemWitnesses(atoms.maxSize);
  const brancher = new Brancher(environment, (name) => state.get(name)!, witnesses);
  const actions = new Map<string, Action>();

  /** Without a branch, `visit` only finds the names of actions that are never enabled. */
  const visit = (formula: Closure, call: Call, from: Branch | undefined): void => {
    const { term } = formula;
    const definition = names.unfold(formula);
    const operands = operandsOf(formula);
    if (definition !== undefined) {
      if (term.kind !== 'call') return visit(definition, call, from);
      const { name, span } = term.operator;
      return visit(definition, { name, span, args: operands }, from);
    }
    if (builtinOf(formula) === '\\lor') return operands.forEach((each) => visit(each, call, from));
    if (builtinOf(formula) !== '$BoundedExists') return addAction(formula, call, from);
    const instances = from ? check(formula, () => brancher.instances(formula, from)) : [];
    if (instances.length === 0) visit(operands[0]!, call, undefined);
    for (const { body, branch } of instances) visit(body, call, branch);
  };

  // The conditions of a quantifier's set go to the first action within it.
  const pending: Condition[] = [];
  const check = <T>({ term }: Closure, evaluate: () => T): T => {
    const { result, conditions } = definedness.collect(() => located(term.span, evaluate));
    pending.push(...conditions);
    return result;
  };

  const addAction = (formula: Closure, call: Call, from: Branch | undefined): void => {
    const { name, span } = call;
    const action = actions.get(name) ?? { name, span, steps: [], conditions: [] };
    actions.set(name, action);
    for (const branch of from ? check(formula, () => brancher.branches(formula, from)) : []) {
      const args = (): Value[] => brancher.within(branch, (e) => call.args.map((a) => e.value(a)));
      action.steps.push({ ...branch, args });
    }
    action.conditions.push(...pending.splice(0));
  };

  visit(names.closureOf(next), { name: cfgName, span: next.term.span, args: [] }, emptyBranch);
  return [...actions.values()].map((action) => requireComplete(action, [...state.keys()]));
}
