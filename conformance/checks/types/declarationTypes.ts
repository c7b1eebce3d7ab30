// Infers the types of a spec's constants, variables and action arguments. Constants are typed by
// the cfg's values and overrides, and action arguments by the enclosing quantifiers. Variables are
// typed by the type invariant, or else by the values that Init and the actions assign.
//
// Invariant: An unknown type always carries the reason why it is unknown.

import { attempt } from '../../base/errors/attempt.ts';
import { UnsupportedError } from '../../tla/engine/entry/values.ts';
import {
  byPrecedence,
  overriddenDefinitions,
  type Operator,
  type Term,
  type TermReader,
} from '../../tla/engine/entry/terms.ts';
import { readNext, type NextOptions } from '../../tla/spec/actions.ts';
import type { Cfg, CfgConstant } from '../../tla/spec/cfg.ts';
import { nextLeaves, type Leaf } from '../../tla/spec/nextLeaves.ts';
import { callOf } from '../../tla/spec/rewritten.ts';
import type { Definition, SpecSyntax } from '../../tla/spec/syntax.ts';
import { isTerminating } from '../../tla/spec/terminating.ts';
import type { XmlElement } from '../../tla/spec/xml.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import {
  constrainedType,
  inferFromAssignments,
  variableOf,
  type BehaviourFormulas,
} from './assignments.ts';
import { TypeScope, type Closure, type ExpressionTypes, type Overrides } from './expressionType.ts';
import {
  booleanType,
  integerType,
  join,
  joinAll,
  modelType,
  stringType,
  unknownType,
  whyUnknown,
  type SetType,
  type TlaType,
} from './tlaType.ts';

/** Returns what `analyze` returns, or `fallback` if it meets a construct that has no term. */
export function orElse<T>(analyze: () => T, fallback: (reason: string) => T): T {
  try {
    return analyze();
  } catch (error) {
    if (error instanceof UnsupportedError) return fallback(error.message);
    throw error;
  }
}

export function cfgOverrides(reader: TermReader, cfg: Cfg): Overrides {
  const table = new ValueTable();
  const substituteOf = (entry: CfgConstant): TlaType | Operator => {
    if (entry.at !== undefined)
      return unknownType(`the cfg overrides ${entry.name} for particular arguments`);
    if (entry.kind === '=') return typeOfCfgValue(table, entry);
    return reader.named(entry.value) ?? unknownType(`the cfg substitutes ${entry.value}`);
  };
  return new Map(
    byPrecedence(cfg.constants).flatMap((entry) =>
      orElse(
        () => overriddenDefinitions(reader.syntax, entry),
        () => [...reader.syntax.definitions].filter(({ name }) => name === entry.name),
      ).map(({ id }) => [id, substituteOf(entry)] as const),
    ),
  );
}

export function constantType(types: ExpressionTypes, constant: Definition): TlaType {
  const { id, name, span } = constant;
  return types.typeOf({ kind: 'constant', id, name, args: [], span }, new TypeScope());
}

function typeOfCfgValue(table: ValueTable, { name, value }: CfgConstant): TlaType {
  return (
    attempt(() => valueType(table.value(table.parse(value)))) ??
    unknownType(`the cfg gives ${name} a value that cannot be read: ${value}`)
  );
}

/**
 * Returns the type of a constant's value in the cfg. Strings and numbers are widened, because
 * another cfg may assign different values.
 */
function valueType(value: TlaValue): TlaType {
  if (typeof value === 'boolean') return booleanType;
  if (typeof value === 'string') return stringType;
  if (typeof value === 'number' || typeof value === 'bigint') return integerType;
  if (isModelValue(value)) return modelType;
  if (value instanceof Set) return setType([...(value as ReadonlySet<TlaValue>)]);
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<TlaValue, TlaValue>)];
    const domain = setType(entries.map(([key]) => key));
    return { kind: 'function', domain, range: joinAll(entries.map(([, v]) => valueType(v))) };
  }
  if (Array.isArray(value)) {
    return { kind: 'tuple', parts: (value as readonly TlaValue[]).map(valueType) };
  }
  const fields = Object.entries(value as Readonly<Record<string, TlaValue>>);
  const fieldTypes = fields.map(([name, each]) => [name, valueType(each)] as const);
  return { kind: 'record', fields: Object.fromEntries(fieldTypes) };
}

function setType(elements: readonly TlaValue[]): SetType {
  const elementType = joinAll(elements.map(valueType));
  if (elementType.kind !== 'integer') return { kind: 'set', of: elementType };
  const oneTo = elements.every(
    (each) => typeof each === 'number' && each >= 1 && each <= elements.length,
  );
  return { kind: 'set', of: elementType, oneTo };
}

export interface TypedName {
  readonly name: string;
  readonly type: TlaType;
  /** The source of the type: the invariant's name, how else it was inferred, or why it is unknown. */
  readonly from: string;
  /** Set for a variable that no type invariant constrains. */
  readonly isFromAssignments?: boolean;
}

const typeInvariantNames = /^Type(s?OK|Ok|Inv|Invariant|Correct|Correctness)$/;
const conjunctsMax = 10_000;

/**
 * Lists candidate type invariants in order of preference: checked invariants with "type" in their
 * name, operators with a conventional name such as TypeOK, and then the cfg's other invariants.
 */
export function typeInvariants(syntax: SpecSyntax, invariants: readonly string[]): Definition[] {
  const conventionallyNamed = syntax.visible.filter(
    ({ kind, name, arity }) => kind === 'operator' && arity === 0 && typeInvariantNames.test(name),
  );
  const checkedInvariants = invariants.flatMap((name) => syntax.named(name) ?? []);
  const checkedTypeInvariants = checkedInvariants.filter(({ name }) => /type/i.test(name));
  return [...new Set([...checkedTypeInvariants, ...conventionallyNamed, ...checkedInvariants])];
}

/**
 * Adds to `declaredTypes` the variable types that conjuncts of the form `v \in S` or `v \subseteq
 * S` declare.
 */
function collectDeclaredTypes(
  types: ExpressionTypes,
  formula: Closure,
  declaredTypes: Map<string, TlaType>,
): void {
  // The limit ends the search of a recursive invariant.
  const pending = [formula];
  for (let count = 0; count < conjunctsMax && pending.length > 0; count += 1) {
    const { term, scope } = types.unfold(pending.pop()!);
    if (term.kind !== 'builtin') continue;
    if (term.name === '\\land') {
      pending.push(...term.args.map((each) => ({ term: each, scope })).reverse());
    } else if (term.name === '\\in' || term.name === '\\subseteq') {
      const name = variableOf(types, { term: term.args[0]!, scope }, false);
      if (name !== undefined && !declaredTypes.has(name))
        declaredTypes.set(name, constrainedType(types, term, scope));
    }
  }
}

type Behaviour = BehaviourFormulas & {
  readonly invariants: readonly string[];
};

/** A variable that already has a type in `types` keeps it. */
export function variableTypes(
  types: ExpressionTypes,
  reader: TermReader,
  variables: readonly string[],
  behaviour: Behaviour,
  invariants: readonly Definition[] = typeInvariants(reader.syntax, behaviour.invariants),
): TypedName[] {
  const typeSources = new Map<string, string>();
  for (const invariant of invariants) {
    const declaredTypes = new Map<string, TlaType>();
    const formula = { term: reader.term(callOf(invariant)), scope: new TypeScope() };
    orElse(
      () => collectDeclaredTypes(types, formula, declaredTypes),
      () => undefined,
    );
    for (const [name, type] of declaredTypes) {
      if (types.variables.has(name) || whyUnknown(type) !== undefined) continue;
      types.variables.set(name, type);
      typeSources.set(name, invariant.name);
    }
  }
  const untypedVariables = variables.filter((name) => !types.variables.has(name));
  if (untypedVariables.length > 0) inferFromAssignments(types, untypedVariables, behaviour);
  return variables.map((name) => {
    const type = types.variables.get(name)!;
    const finalType = type.kind === 'none' ? unknownType(`nothing assigns ${name}`) : type;
    const from = typeSources.get(name);
    if (from !== undefined) return { name, type: finalType, from };
    return { name, type: finalType, from: 'Init and the actions', isFromAssignments: true };
  });
}

export interface ActionType {
  readonly name: string;
  readonly args: Readonly<Record<string, TlaType>>;
  /** Whether a binding may omit this action. */
  readonly isOptional: boolean;
}

export function actionTypes(
  types: ExpressionTypes,
  reader: TermReader,
  next: Definition,
  options: NextOptions,
): ActionType[] {
  const { syntax } = reader;
  const argsByAction = new Map<string, Record<string, TlaType>>();
  const leaves = nextLeaves(syntax, next, options);
  for (const [index, { action, params }] of readNext(syntax, next, options).entries()) {
    const leaf = leaves[index]!;
    const args = argsByAction.get(action) ?? {};
    argsByAction.set(action, args);
    const operands = syntax.operands(leaf.expression);
    const operatorParams = leaf.operator ? syntax.parameters(leaf.operator) : [];
    for (const name of params) {
      const type = argumentType(types, reader, leaf, operands[operatorParams.indexOf(name)]!);
      args[name] = name in args ? join(args[name]!, type) : type;
    }
  }
  return [...argsByAction].map(([name, args]) => ({
    name,
    args,
    isOptional: isTerminating(syntax, name),
  }));
}

export function argumentType(
  types: ExpressionTypes,
  reader: TermReader,
  { path }: Leaf,
  argument: XmlElement,
): TlaType {
  const enter = (scope: TypeScope, context: Leaf['path'][number]): TypeScope => {
    const term: Term | false = context.kind !== 'siblings' && reader.term(context.expression);
    if (term && term.kind === 'binding') return types.bind(term.binders, scope);
    return term && term.kind === 'call'
      ? types.bindParameters(term.operator, term.args, scope)
      : scope;
  };
  return orElse(
    () => types.typeOf(reader.term(argument), path.reduce(enter, new TypeScope())),
    unknownType,
  );
}
