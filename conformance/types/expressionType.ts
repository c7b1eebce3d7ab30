// Infers the type of a TLA+ expression from SANY's tree, with one rule for each built-in and standard operator.
// Definitions are followed to a limited depth. A type that cannot be inferred is `unknown`, with its location and the
// reason.
// Invariant: an inferred type admits every value that the expression can have.

import { spanLocation, spanOf, type Definition, type SpecSyntax } from '../spec/syntax.ts';
import { child, childText, type XmlElement } from '../spec/xml.ts';
import {
  booleanType,
  integerType,
  join,
  joinAll,
  noType,
  setOf,
  stringType,
  unknownType,
  type FunctionType,
  type RecordType,
  type SetType,
  type TlaType,
} from './tlaType.ts';

/**
 * One step of an EXCEPT path: a field name, a literal index or, if both are absent, any other
 * argument.
 */
interface PathStep {
  readonly field?: string;
  readonly index?: number;
}

function stepOf(expression: XmlElement): PathStep {
  const field = childText(expression, 'StringValue');
  if (expression.name === 'StringNode') return { field };
  const index = childText(expression, 'IntValue');
  return index === '' ? {} : { index: Number(index) };
}

const pathOf = (types: ExpressionTypes, sequence: XmlElement): PathStep[] =>
  types.syntax.operands(sequence).map(stepOf);

function exceptType(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const [base, ...updates] = types.syntax.operands(expression);
  if (!base) return types.unknown(expression, 'EXCEPT without a base value');
  let type = types.of(base, scope);
  for (const update of updates) {
    const value = types.of(types.second(update), scope);
    type = typeAfterUpdate(type, pathOf(types, types.first(update)), value);
  }
  return type;
}

/** Returns the type of `@`, the old value at the path that an EXCEPT updates. */
function atType(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const [base, path] = expression.children.filter(({ name }) => name === 'OpApplNode');
  if (!base || !path) return types.unknown(expression, '@ outside of EXCEPT');
  return pathOf(types, path).reduce(typeAtStep, types.of(base, scope));
}

function typeAtStep(type: TlaType, step: PathStep): TlaType {
  switch (type.kind) {
    case 'function':
      return type.range;
    case 'sequence':
      return type.of;
    case 'tuple':
      return step.index === undefined
        ? joinAll(type.parts)
        : (type.parts[step.index - 1] ?? noType);
    case 'record':
      return step.field === undefined
        ? joinAll(Object.values(type.fields))
        : (type.fields[step.field] ?? noType);
    case 'union':
      return joinAll(type.parts.map((each) => typeAtStep(each, step)));
    default:
      return type.kind === 'unknown' ? type : noType;
  }
}

function typeAfterUpdate(
  type: TlaType,
  [step, ...rest]: readonly PathStep[],
  value: TlaType,
): TlaType {
  if (!step) return value;
  const inner = (old: TlaType): TlaType => join(old, typeAfterUpdate(old, rest, value));
  switch (type.kind) {
    case 'function':
      return { ...type, range: inner(type.range) };
    case 'sequence':
      return { ...type, of: inner(type.of) };
    case 'tuple':
      return {
        ...type,
        parts: type.parts.map((each, at) =>
          step.index === undefined || step.index === at + 1 ? inner(each) : each,
        ),
      };
    case 'record': {
      const fields = Object.entries(type.fields).map(([name, each]) => {
        return [
          name,
          step.field === undefined || step.field === name ? inner(each) : each,
        ] as const;
      });
      return { ...type, fields: Object.fromEntries(fields) };
    }
    case 'union':
      return joinAll(type.parts.map((each) => typeAfterUpdate(each, [step, ...rest], value)));
    default:
      return type;
  }
}

const standardModules = new Set(
  ['Naturals', 'Integers', 'Reals', 'Sequences', 'FiniteSets', 'TLC', 'Bags'].concat('TLCExt'),
);

const naturals: TlaType = { kind: 'integer', min: 0 };

interface QuantifierBound {
  readonly ids: readonly string[];
  readonly isTuple: boolean;
  readonly domain: XmlElement;
}

/**
 * Lists the names that a quantifier binds, as SANY node IDs, with their domains. Unlike
 * `SpecSyntax.binders`, this omits unbounded names.
 */
export function boundsOf(expression: XmlElement): QuantifierBound[] {
  const all = child(expression, 'boundSymbols')?.children ?? [];
  return all.flatMap((bound) => {
    const ids = bound.children
      .filter((each) => each.name === 'FormalParamNodeRef')
      .map((each) => childText(each, 'UID'));
    const domain = bound.children.at(-1);
    if (bound.name !== 'bound' || !domain) return [];
    return [{ ids, isTuple: child(bound, 'tuple') !== undefined, domain }];
  });
}

type Rule = (types: ExpressionTypes, expression: XmlElement, scope: Scope) => TlaType;

const booleanRule: Rule = () => booleanType;
const integerRule: Rule = () => integerType;
const naturalRule: Rule = () => naturals;
const first: Rule = (types, expression, scope) => types.of(types.first(expression), scope);

const builtinRules: Readonly<Record<string, Rule>> = {
  ...Object.fromEntries(
    ['$ConjList', '$DisjList', '\\land', '\\lor', '\\lnot', '=>', '\\equiv', '=', '/=', '\\in']
      .concat(['\\notin', '\\subseteq', '$BoundedForall', '$BoundedExists', '$UnboundedForall'])
      .concat(['$UnboundedExists', 'TRUE', 'FALSE', 'ENABLED', 'UNCHANGED', '$SquareAct'])
      .map((name) => [name, booleanRule]),
  ),
  BOOLEAN: () => setOf(booleanType),
  STRING: () => setOf(stringType),
  "'": first,
  SUBSET: (types, e, scope) => setOf({ ...types.set(types.first(e), scope), part: true }),
  UNION: unionOfSets,
  '\\union': union,
  '\\intersect': (types, e, scope) => ({ ...types.set(types.first(e), scope), part: true }),
  '\\': difference,
  $SetEnumerate: enumeration,
  $SubsetOf: subset,
  $SetOfAll: (types, e, scope) => ({
    ...setOf(types.of(types.first(e), types.bind(e, scope))),
    part: true,
  }),
  $SetOfFcns: (types, e, scope) =>
    setOf(functionOf(types.set(types.first(e), scope), types.elements(types.second(e), scope))),
  $FcnConstructor: functionValue,
  $NonRecursiveFcnSpec: functionValue,
  $RecursiveFcnSpec: functionValue,
  $FcnApply: typeOfFunctionCall,
  $Except: exceptType,
  $Tuple: (types, e, scope) => ({
    kind: 'tuple',
    parts: types.syntax.operands(e).map((each) => types.of(each, scope)),
  }),
  $CartesianProd: (types, e, scope) =>
    setOf({
      kind: 'tuple',
      parts: types.syntax.operands(e).map((each) => types.elements(each, scope)),
    }),
  $RcdConstructor: (types, e, scope) => record(types, e, (value) => types.of(value, scope)),
  $SetOfRcds: (types, e, scope) => setOf(record(types, e, (value) => types.elements(value, scope))),
  $RcdSelect: typeOfFieldAccess,
  $IfThenElse: (types, e, scope) => {
    const [, ...branches] = types.syntax.operands(e);
    return joinAll(branches.map((each) => types.of(each, scope)));
  },
  $Case: (types, e, scope) =>
    joinAll(types.syntax.operands(e).map((pair) => types.of(types.second(pair), scope))),
  $BoundedChoose: (types, e, scope) => {
    const [bound] = boundsOf(e);
    return bound ? types.elements(bound.domain, scope) : types.unknown(e, 'CHOOSE without a set');
  },
  $UnboundedChoose: (types, e) =>
    types.unknown(e, 'CHOOSE without a set: give the operator a model value in the cfg'),
  DOMAIN: (types, e, scope) => domainOf(types, e, types.of(types.first(e), scope)),
};

function typeByRule(
  rules: Readonly<Record<string, Rule>>,
  types: ExpressionTypes,
  expression: XmlElement,
  { name }: Definition,
  scope: Scope,
): TlaType {
  const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
  return (
    rule?.(types, expression, scope) ??
    types.unknown(expression, `cannot infer the type of ${name}`)
  );
}

const standardModuleRules: Readonly<Record<string, Rule>> = {
  Nat: () => setOf(naturals),
  Int: () => setOf(integerType),
  '..': interval,
  Seq: (types, e, scope) => setOf({ kind: 'sequence', of: types.elements(types.first(e), scope) }),
  Len: naturalRule,
  Cardinality: naturalRule,
  Append: (types, e, scope) => sequence(types, e, scope, types.of(types.second(e), scope)),
  '\\o': (types, e, scope) =>
    join(sequence(types, e, scope, noType), asSequence(types.of(types.second(e), scope))),
  Head: (types, e, scope) => itemOf(types.of(types.first(e), scope)),
  Tail: (types, e, scope) => sequence(types, e, scope, noType),
  SubSeq: (types, e, scope) => sequence(types, e, scope, noType),
  SelectSeq: (types, e, scope) => sequence(types, e, scope, noType),
  ':>': (types, e, scope) => {
    const key = types.of(types.first(e), scope);
    return functionOf({ kind: 'set', of: key }, types.of(types.second(e), scope));
  },
  '@@': (types, e, scope) =>
    join(types.of(types.first(e), scope), types.of(types.second(e), scope)),
  ToString: () => stringType,
  ...Object.fromEntries(['+', '-', '-.', '*', '\\div', '%', '^'].map((n) => [n, integerRule])),
  ...Object.fromEntries(
    ['<', '>', '\\leq', '\\geq', 'IsFiniteSet', 'Assert', 'Print', 'PrintT'].map((n) => [
      n,
      booleanRule,
    ]),
  ),
};

function functionOf(domain: SetType, range: TlaType): FunctionType {
  return { kind: 'function', domain, range };
}

function functionValue(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const [domain, ...more] = domainsOf(types, expression, scope);
  if (!domain) return types.unknown(expression, 'a function without a domain');
  const range = types.of(types.first(expression), types.bind(expression, scope));
  if (more.length === 0) return functionOf(domain, range);
  const parts = [domain, ...more].map(({ of }) => of);
  return functionOf(setOf({ kind: 'tuple', parts }), range);
}

/** The sets that the bound names of a function range over. */
function domainsOf(types: ExpressionTypes, expression: XmlElement, scope: Scope): SetType[] {
  return boundsOf(expression).flatMap(({ ids, isTuple, domain }) => {
    const set = types.set(domain, scope);
    return isTuple ? [set] : ids.map(() => set);
  });
}

function unionOfSets(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const inner = types.elements(types.first(expression), scope);
  if (inner.kind === 'set') return { ...setOf(inner.of), part: true };
  if (inner.kind === 'none' || inner.kind === 'unknown') return setOf(inner);
  return types.unknown(expression, 'UNION of values that are not sets');
}

function union(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const [a, b] = [types.first(expression), types.second(expression)].map((e) =>
    types.set(e, scope),
  );
  const part = a!.part === true || b!.part === true;
  return { kind: 'set', of: join(a!.of, b!.of), ...(part && { part }) };
}

/** Set difference removes string literals from a union of literals, so `S \ {"a"}` excludes "a". */
function difference(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const whole = types.set(types.first(expression), scope);
  const subtracted = types.set(types.second(expression), scope).of;
  const { of } = whole;
  if (of.kind !== 'literals' || subtracted.kind !== 'literals') return setOf(of);
  return setOf({
    kind: 'literals',
    values: of.values.filter((v) => !subtracted.values.includes(v)),
  });
}

function enumeration(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const elements = types.syntax.operands(expression);
  const of = joinAll(elements.map((each) => types.of(each, scope)));
  if (of.kind !== 'integer') return setOf(of);
  const numbers = elements.map((each) => childText(each, 'IntValue'));
  if (numbers.includes('')) return setOf(of);
  const values = new Set(numbers.map(Number));
  const oneTo = [...values].every((value) => value >= 1 && value <= values.size);
  return { kind: 'set', of, oneTo };
}

function subset(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const [bound] = boundsOf(expression);
  if (!bound) return types.unknown(expression, 'a subset of a value that is not a set');
  return { ...setOf(types.elements(bound.domain, scope)), part: true };
}

function typeOfFunctionCall(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const applied = types.of(types.first(expression), scope);
  const at = childText(types.second(expression), 'IntValue');
  return applied.kind === 'tuple' && at !== ''
    ? (applied.parts[Number(at) - 1] ?? noType)
    : resultOf(types, expression, applied);
}

function resultOf(types: ExpressionTypes, expression: XmlElement, applied: TlaType): TlaType {
  switch (applied.kind) {
    case 'function':
      return applied.range;
    case 'sequence':
      return applied.of;
    case 'tuple':
      return joinAll(applied.parts);
    case 'record':
      return joinAll(Object.values(applied.fields));
    case 'union':
      return joinAll(applied.parts.map((each) => resultOf(types, expression, each)));
    case 'none':
    case 'unknown':
      return applied;
    default:
      return types.unknown(expression, `a ${applied.kind} is applied`);
  }
}

function record(
  types: ExpressionTypes,
  expression: XmlElement,
  of: (value: XmlElement) => TlaType,
): RecordType {
  const fields = types.syntax.operands(expression).map((pair) => {
    return [childText(types.first(pair), 'StringValue'), of(types.second(pair))] as const;
  });
  return { kind: 'record', fields: Object.fromEntries(fields) };
}

function typeOfFieldAccess(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const name = childText(types.second(expression), 'StringValue');
  return fieldOf(types, expression, types.of(types.first(expression), scope), name);
}

/** In a union, only the records that have the field count, because TLC fails on the others. */
function fieldOf(
  types: ExpressionTypes,
  expression: XmlElement,
  type: TlaType,
  name: string,
): TlaType {
  if (type.kind === 'union') {
    const candidates = type.parts.filter((each) => each.kind !== 'record' || name in each.fields);
    return joinAll(candidates.map((each) => fieldOf(types, expression, each, name)));
  }
  if (type.kind === 'unknown' || type.kind === 'none') return type;
  if (type.kind === 'function') return type.range;
  const field = type.kind === 'record' ? type.fields[name] : undefined;
  return field ?? types.unknown(expression, `no field ${name} is known`);
}

function domainOf(types: ExpressionTypes, expression: XmlElement, type: TlaType): TlaType {
  switch (type.kind) {
    case 'function':
      return type.domain;
    case 'sequence':
      return { kind: 'set', of: { kind: 'integer', min: 1 }, part: true };
    case 'tuple':
      return { kind: 'set', of: { kind: 'integer', min: 1, max: type.parts.length }, oneTo: true };
    case 'record':
      return setOf({ kind: 'literals', values: Object.keys(type.fields) });
    case 'unknown':
    case 'none':
      return setOf(type);
    default:
      return types.unknown(expression, `DOMAIN of a ${type.kind}`);
  }
}

/** Literal bounds are retained; bounds that depend on constants differ between cfgs. */
function interval(types: ExpressionTypes, expression: XmlElement, scope: Scope): TlaType {
  const low = types.of(types.first(expression), scope);
  const high = types.of(types.second(expression), scope);
  const min = low.kind === 'integer' ? low.min : undefined;
  const max = high.kind === 'integer' ? high.max : undefined;
  const isFixed = low.kind === 'integer' && low.min !== undefined && low.min === low.max;
  return {
    kind: 'set',
    of: {
      kind: 'integer',
      ...(min !== undefined && { min }),
      ...(max !== undefined && { max }),
    },
    ...(isFixed && { oneTo: low.min === 1 }),
  };
}

function itemOf(type: TlaType): TlaType {
  if (type.kind === 'sequence') return type.of;
  if (type.kind === 'tuple') return type.parts[0] ?? noType;
  if (type.kind === 'union') return joinAll(type.parts.map(itemOf));
  return type;
}

function sequence(
  types: ExpressionTypes,
  expression: XmlElement,
  scope: Scope,
  added: TlaType,
): TlaType {
  const of = types.of(types.first(expression), scope);
  return join(asSequence(of), { kind: 'sequence', of: added });
}

function asSequence(type: TlaType): TlaType {
  if (type.kind === 'tuple') return { kind: 'sequence', of: joinAll(type.parts) };
  if (type.kind === 'union') return joinAll(type.parts.map(asSequence));
  return type;
}

/** The types of parameters and bound names, keyed by SANY node ID. */
export type Scope = ReadonlyMap<string, TlaType>;

export const emptyScope: Scope = new Map();
const depthMax = 40;

export class ExpressionTypes {
  readonly syntax: SpecSyntax;
  /** Looks up the type that the cfg gives to a constant or an overridden operator. */
  readonly #cfgType: (name: string) => TlaType | undefined;
  /** The variable types inferred so far. */
  readonly variables = new Map<string, TlaType>();
  readonly #constantTypeCache = new Map<string, TlaType>();
  #depth = 0;

  constructor(syntax: SpecSyntax, cfgType: (name: string) => TlaType | undefined) {
    this.syntax = syntax;
    this.#cfgType = cfgType;
  }

  /** Creates an unknown type whose reason includes the expression's location. */
  unknown(expression: XmlElement, reason: string): TlaType {
    const { file, line } = spanLocation(spanOf(expression));
    return unknownType(`${file} line ${line}: ${reason}`);
  }

  of(expression: XmlElement, scope: Scope): TlaType {
    if (this.#depth >= depthMax) return this.unknown(expression, 'definitions nest too deeply');
    this.#depth += 1;
    try {
      return this.#of(expression, scope);
    } finally {
      this.#depth -= 1;
    }
  }

  #of(expression: XmlElement, scope: Scope): TlaType {
    switch (expression.name) {
      case 'NumeralNode': {
        const value = Number(childText(expression, 'IntValue'));
        return { kind: 'integer', min: value, max: value };
      }
      case 'StringNode':
        return { kind: 'literals', values: [childText(expression, 'StringValue')] };
      case 'AtNode':
        return atType(this, expression, scope);
      case 'LetInNode': {
        const body = child(expression, 'body')?.children[0];
        return body ? this.of(body, scope) : this.unknown(expression, 'an empty LET');
      }
      case 'LabelNode': {
        const body = child(expression, 'body')?.children[0];
        return body ? this.of(body, scope) : this.unknown(expression, 'an empty label');
      }
      case 'OpApplNode':
        return this.#application(expression, scope);
      default:
        return this.unknown(expression, `cannot infer the type of ${expression.name}`);
    }
  }

  #application(expression: XmlElement, scope: Scope): TlaType {
    const operator = this.syntax.operator(expression);
    if (!operator) return this.unknown(expression, 'an unknown operator');
    const { name } = operator;
    switch (operator.kind) {
      case 'parameter':
        return scope.get(operator.id) ?? this.unknown(expression, `${name} is bound without a set`);
      case 'variable':
        return (
          this.variables.get(name) ?? this.unknown(expression, `the type of ${name} is not known`)
        );
      case 'constant':
        return this.#cfgType(name) ?? this.unknown(expression, `the cfg does not define ${name}`);
      case 'operator':
        return this.#cfgType(name) ?? this.#typeOfDefinedOperator(expression, operator, scope);
      default:
        return typeByRule(builtinRules, this, expression, operator, scope);
    }
  }

  #typeOfDefinedOperator(expression: XmlElement, operator: Definition, scope: Scope): TlaType {
    if (standardModules.has(operator.span.module)) {
      return typeByRule(standardModuleRules, this, expression, operator, scope);
    }
    if (!operator.body) return this.unknown(expression, `${operator.name} has no definition`);
    const inner = this.bodyScope(expression, operator, scope);
    // A constant operator without parameters has the same type everywhere, so the type is cached.
    const isCacheable = operator.arity === 0 && operator.level === 0 && scope.size === 0;
    const cached = isCacheable ? this.#constantTypeCache.get(operator.id) : undefined;
    if (cached) return cached;
    const type = this.of(operator.body, inner);
    if (isCacheable) this.#constantTypeCache.set(operator.id, type);
    return type;
  }

  /**
   * Returns the scope of an operator's body: the enclosing scope, which a LET definition can see,
   * plus the parameter types of this call.
   */
  bodyScope(expression: XmlElement, operator: Definition, scope: Scope): Scope {
    if (operator.params.length === 0) return scope;
    const operands = this.syntax.operands(expression);
    const inner = new Map(scope);
    for (const [at, id] of operator.params.entries()) {
      const operand = operands[at];
      if (operand) inner.set(id, this.of(operand, scope));
    }
    return inner;
  }

  /** Extends the scope with the names that a quantifier, CHOOSE or function constructor binds. */
  bind(expression: XmlElement, scope: Scope): Scope {
    const inner = new Map(scope);
    for (const { ids, isTuple, domain } of boundsOf(expression)) {
      const element = this.elements(domain, scope);
      for (const [at, id] of ids.entries()) {
        inner.set(id, isTuple ? partOf(element, at) : element);
      }
    }
    return inner;
  }

  /** The type of the elements of a set. */
  elements(expression: XmlElement, scope: Scope): TlaType {
    const set = this.set(expression, scope);
    return set.of;
  }

  /**
   * Returns the expression's type as a set. The element type is unknown if the expression is not
   * recognized as a set.
   */
  set(expression: XmlElement, scope: Scope): SetType {
    const type = this.of(expression, scope);
    if (type.kind === 'set') return type;
    if (type.kind === 'none') return setOf(noType);
    if (type.kind === 'unknown') return setOf(type);
    return setOf(this.unknown(expression, `a set is needed here, not a ${type.kind}`));
  }

  first(expression: XmlElement): XmlElement {
    return this.syntax.operands(expression)[0] ?? expression;
  }

  second(expression: XmlElement): XmlElement {
    return this.syntax.operands(expression)[1] ?? expression;
  }
}

/** The component of a tuple, or the element type of a sequence. */
function partOf(type: TlaType, at: number): TlaType {
  switch (type.kind) {
    case 'tuple':
      return type.parts[at] ?? noType;
    case 'sequence':
      return type.of;
    case 'function':
      return type.range;
    case 'union':
      return type.parts.map((each) => partOf(each, at)).reduce(join, noType);
    case 'unknown':
      return type;
    case 'none':
      return type;
    default:
      return unknownType(`a ${type.kind} is not a tuple`);
  }
}
