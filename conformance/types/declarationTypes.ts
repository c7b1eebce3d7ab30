// Infers the types of a spec's constants, variables and action arguments. Constants are typed by
// the cfg's values and overrides, and action arguments by the enclosing quantifiers. Variables are
// typed by the type invariant, or else by the values that Init and the actions assign.
//
// Invariant: An unknown type always carries the reason why it is unknown.

import { readNext, type NextOptions } from '../spec/actions.ts';
import type { Cfg, CfgConstant } from '../spec/cfg.ts';
import { nextLeaves, type Leaf } from '../spec/nextLeaves.ts';
import { levelOf, placeOf, spanOf, type Definition, type SpecSyntax } from '../spec/syntax.ts';
import { isTerminating } from '../spec/terminating.ts';
import { child, type XmlElement } from '../spec/xml.ts';
import { ValueTable } from '../value/table.ts';
import { isModelValue, type TlaValue } from '../value/value.ts';
import { emptyScope, ExpressionTypes, type Scope } from './expressionType.ts';
import {
  areEqual,
  booleanType,
  generalised,
  integerType,
  join,
  joinAll,
  modelType,
  noType,
  stringType,
  unknownType,
  whyUnknown,
  type SetType,
  type TlaType,
} from './tlaType.ts';

/**
 * Looks up the type of a constant, or of an operator that the cfg overrides. Returns undefined for
 * other names.
 */
type Given = (name: string) => TlaType | undefined;

export function givenTypes(syntax: SpecSyntax, cfg: Cfg): Given {
  const table = new ValueTable();
  const rows = new Map(cfg.constants.map((each) => [each.name, each]));
  const known = new Map<string, TlaType>();
  const given: Given = (name) => {
    const row = rows.get(name);
    if (row === undefined) return undefined;
    const old = known.get(name);
    if (old) return old;
    known.set(name, unknownType(`the cfg gives ${name} a value that depends on itself`));
    const type = row.kind === '=' ? written(table, row) : replaced(syntax, row, given);
    known.set(name, type);
    return type;
  };
  return given;
}

function written(table: ValueTable, { name, value }: CfgConstant): TlaType {
  try {
    return valueType(table.value(table.parse(value)));
  } catch {
    return unknownType(`the cfg gives ${name} a value that cannot be read: ${value}`);
  }
}

function replaced(syntax: SpecSyntax, { name, value }: CfgConstant, given: Given): TlaType {
  const definition = syntax.named(value);
  if (!definition?.body) return unknownType(`the cfg substitutes ${value} for ${name}`);
  return generalised(new ExpressionTypes(syntax, given).of(definition.body, emptyScope));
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
  const typed = fields.map(([name, each]) => [name, valueType(each)] as const);
  return { kind: 'record', fields: Object.fromEntries(typed) };
}

function setType(elements: readonly TlaValue[]): SetType {
  const of = joinAll(elements.map(valueType));
  if (of.kind !== 'integer') return { kind: 'set', of };
  const oneTo = elements.every(
    (each) => typeof each === 'number' && each >= 1 && each <= elements.length,
  );
  return { kind: 'set', of, oneTo };
}

export interface TypedName {
  readonly name: string;
  readonly type: TlaType;
  /** The source of the type: the invariant's name, how else it was inferred, or why it is unknown. */
  readonly from: string;
}

const typeNames = /^Type(s?OK|Ok|Inv|Invariant|Correct|Correctness)$/;
const conjunctions = new Set(['$ConjList', '\\land']);

/**
 * Lists candidate type invariants in order of preference: checked invariants with "type" in their
 * name, operators with a conventional name such as TypeOK, and then the cfg's other invariants.
 */
function typeInvariants(syntax: SpecSyntax, invariants: readonly string[]): Definition[] {
  const named = syntax.visible.filter(
    ({ kind, name, arity }) => kind === 'operator' && arity === 0 && typeNames.test(name),
  );
  const checked = invariants.flatMap((name) => syntax.named(name) ?? []);
  const own = checked.filter(({ name }) => /type/i.test(name));
  return [...new Set([...own, ...named, ...checked])];
}

/**
 * Adds to `found` the variable types that conjuncts of the form `v \in S` or `v \subseteq S`
 * declare.
 */
function declaredTypes(
  types: ExpressionTypes,
  expression: XmlElement,
  scope: Scope,
  found: Map<string, TlaType>,
): void {
  const { syntax } = types;
  const operator = syntax.operator(expression);
  if (!operator) return;
  if (conjunctions.has(operator.name)) {
    for (const each of syntax.operands(expression)) declaredTypes(types, each, scope, found);
  } else if (operator.kind === 'operator' && operator.level === 1 && operator.body) {
    declaredTypes(types, operator.body, types.inside(expression, operator, scope), found);
  } else if (operator.name === '\\in' || operator.name === '\\subseteq') {
    const variable = syntax.operator(types.first(expression));
    if (variable?.kind !== 'variable' || found.has(variable.name)) return;
    const of = types.set(types.second(expression), scope);
    found.set(variable.name, operator.name === '\\in' ? of.of : { ...of, part: true });
  }
}

const roundsMax = 30;

/** Joins the types of the values assigned to each variable until they reach a fixed point. */
function assignedTypes(
  types: ExpressionTypes,
  names: readonly string[],
  { found, opaque }: Assignments,
): void {
  for (const name of names) types.variables.set(name, noType);
  const mine = found.filter(({ variable }) => names.includes(variable));
  let isSettled = false;
  for (let round = 0; round < roundsMax && !isSettled; round += 1) {
    isSettled = true;
    for (const { variable, expression, isMember, scope } of mine) {
      const old = types.variables.get(variable) ?? noType;
      const inner = scope();
      const type = isMember ? types.elements(expression, inner) : types.of(expression, inner);
      const joined = join(old, type);
      if (areEqual(joined, old)) continue;
      types.variables.set(variable, joined);
      isSettled = false;
    }
  }
  const why = opaque ?? (isSettled ? undefined : 'its assignments nest without bound');
  if (why === undefined) return;
  for (const name of names) types.variables.set(name, unknownType(why));
}

type Behaviour = Assigning & {
  readonly invariants: readonly string[];
};

export function variableTypes(
  types: ExpressionTypes,
  variables: readonly string[],
  { initials, next, invariants }: Behaviour,
): TypedName[] {
  const from = new Map<string, string>();
  for (const invariant of typeInvariants(types.syntax, invariants)) {
    const found = new Map<string, TlaType>();
    if (invariant.body) declaredTypes(types, invariant.body, emptyScope, found);
    for (const [name, type] of found) {
      if (types.variables.has(name) || whyUnknown(type) !== undefined) continue;
      types.variables.set(name, type);
      from.set(name, invariant.name);
    }
  }
  const open = variables.filter((name) => !types.variables.has(name));
  if (open.length > 0) assignedTypes(types, open, assignments(types, { initials, next }));
  return variables.map((name) => {
    const type = types.variables.get(name) ?? unknownType(`nothing assigns ${name}`);
    const known = type.kind === 'none' ? unknownType(`nothing assigns ${name}`) : type;
    return { name, type: known, from: from.get(name) ?? 'Init and the actions' };
  });
}

/**
 * A place where Init or an action assigns a variable: `v = e`, `v \in S` or `v' = e`. The search
 * for assignments follows operator calls and tracks their parameters.
 */

interface Assignment {
  readonly variable: string;
  readonly expression: XmlElement;
  /** True for `v' \in S`, false for `v' = e`. */
  readonly isMember: boolean;
  /** Recomputed on each call, because the scope depends on the variable types inferred so far. */
  readonly scope: () => Scope;
}

const depthMax = 40;

interface Walk {
  readonly types: ExpressionTypes;
  readonly primed: boolean;
  readonly found: Assignment[];
  /** Why the search may have missed assignments. */
  opaque?: string;
}

/**
 * The formulas that assign variables. Empty if the spec's Init and Next could not be determined.
 */
export interface Assigning {
  readonly initials: readonly XmlElement[];
  readonly next: Definition | undefined;
}

export interface Assignments {
  readonly found: readonly Assignment[];
  /** Why the list may be incomplete. */
  readonly opaque?: string;
}

export function assignments(types: ExpressionTypes, { initials, next }: Assigning): Assignments {
  const found: Assignment[] = [];
  const begin = (): Scope => emptyScope;
  const first: Walk = { types, primed: false, found };
  const second: Walk = { types, primed: true, found };
  for (const each of initials) walk(first, each, begin, 0);
  if (next?.body) walk(second, next.body, begin, 0);
  const opaque = first.opaque ?? second.opaque;
  return { found, ...(opaque !== undefined && { opaque }) };
}

function giveUp(w: Walk, expression: XmlElement, why: string): void {
  const { file, line } = placeOf(spanOf(expression));
  w.opaque ??= `${file} line ${line}: ${why}`;
}

function walk(w: Walk, expression: XmlElement, scope: () => Scope, depth: number): void {
  if (depth > depthMax) return giveUp(w, expression, 'definitions nest too deeply');
  if (expression.name === 'LetInNode' || expression.name === 'LabelNode') {
    const body = child(expression, 'body')?.children[0];
    if (body) walk(w, body, scope, depth + 1);
    return;
  }
  const { types } = w;
  const { syntax } = types;
  const operator = syntax.operator(expression);
  if (!operator) {
    const isPlain = levelOf(expression) < (w.primed ? 2 : 1);
    const what = expression.name === 'SubstInNode' ? 'an INSTANCE … WITH' : expression.name;
    return isPlain ? undefined : giveUp(w, expression, `cannot infer the type of ${what}`);
  }
  if (assigns(w, expression, operator.name, scope)) return;
  if (operator.kind === 'operator') {
    const needed = w.primed ? operator.level === 2 : operator.level === 1;
    if (!needed) return;
    if (!operator.body) return giveUp(w, expression, `${operator.name} has no definition`);
    const inner = (): Scope => types.inside(expression, operator, scope());
    walk(w, operator.body, inner, depth + 1);
    return;
  }
  const inner = child(expression, 'boundSymbols')
    ? (): Scope => types.bind(expression, scope())
    : scope;
  for (const each of syntax.operands(expression)) walk(w, each, inner, depth + 1);
}

function assigns(
  { types, primed, found }: Walk,
  expression: XmlElement,
  operator: string,
  scope: () => Scope,
): boolean {
  if (operator !== '=' && operator !== '\\in') return false;
  const [left, right] = [types.first(expression), types.second(expression)];
  const target = primed ? primedOf(types, left) : left;
  const variable = target && types.syntax.operator(target);
  if (variable?.kind !== 'variable') return false;
  const isMember = operator === '\\in';
  found.push({ variable: variable.name, expression: right, isMember, scope });
  return true;
}

function primedOf(types: ExpressionTypes, expression: XmlElement): XmlElement | undefined {
  return types.syntax.operator(expression)?.name === "'" ? types.first(expression) : undefined;
}

export interface ActionType {
  readonly name: string;
  readonly args: Readonly<Record<string, TlaType>>;
  /** Whether a binding may omit this action. */
  readonly isOptional: boolean;
}

export function actionTypes(
  types: ExpressionTypes,
  next: Definition,
  o: NextOptions,
): ActionType[] {
  const { syntax } = types;
  const found = new Map<string, Record<string, TlaType>>();
  const leaves = nextLeaves(syntax, next, o);
  for (const [index, { action, params }] of readNext(syntax, next, o).entries()) {
    const leaf = leaves[index]!;
    const args = found.get(action) ?? {};
    found.set(action, args);
    const scope = scopeOf(types, leaf);
    const operands = syntax.operands(leaf.expression);
    const own = leaf.operator ? syntax.parameters(leaf.operator) : [];
    for (const name of params) {
      const type = types.of(operands[own.indexOf(name)]!, scope);
      args[name] = name in args ? join(args[name]!, type) : type;
    }
  }
  return [...found].map(([name, args]) => ({
    name,
    args,
    isOptional: isTerminating(syntax, name),
  }));
}

function scopeOf(types: ExpressionTypes, { path }: Leaf): Scope {
  return path.reduce((scope, each) => {
    if (each.kind === 'exists') return types.bind(each.expression, scope);
    return each.kind === 'call' ? types.inside(each.expression, each.operator, scope) : scope;
  }, emptyScope);
}
