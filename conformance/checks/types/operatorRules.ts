// The type rule of each built-in and standard operator.
//
// Invariants:
// - A rule's result admits every value that the operator can return for operands of these types.
// - Where TLC fails, as for a missing field, there is no value, and the type is `none`. It must not
//   be `unknown`: the operand may gain the field in a later round, but `unknown` is final.

import { operandsOf, type Binder, type Operator, type Term } from '../../tla/engine/entry/terms.ts';
import type { ExpressionTypes, TypeScope } from './expressionType.ts';
import {
  areEqual,
  asSet,
  booleanType,
  integerType,
  join,
  joinAll,
  noType,
  setOf,
  stringType,
  unionMembers,
  type FunctionType,
  type RecordType,
  type SetType,
  type TlaType,
} from './tlaType.ts';

/** The name under which a scope binds `@`. */
export const oldValueId = '@';

type Operation = Extract<Term, { kind: 'builtin' | 'binding' | 'call' }>;

/** One application of an operator, with accessors for the types of its operands. */
class Use {
  constructor(
    readonly types: ExpressionTypes,
    readonly term: Operation,
    readonly scope: TypeScope,
  ) {}

  get args(): readonly Term[] {
    return this.term.args;
  }

  get binders(): readonly Binder[] {
    return this.term.kind === 'binding' ? this.term.binders : [];
  }

  typeOf(term: Term): TlaType {
    return this.types.typeOf(term, this.scope);
  }

  arg(index: number): TlaType {
    return this.typeOf(this.args[index]!);
  }

  set(index: number): SetType {
    return asSet(this.arg(index));
  }

  /** The type of the body of a binding operator. */
  body(scope: TypeScope = this.scope): TlaType {
    return this.types.typeOf(this.args[0]!, this.types.bind(this.binders, scope));
  }

  /** The sets that the bound names range over. */
  domains(): SetType[] {
    return this.binders.flatMap(({ params, isTuple, domain }) => {
      if (domain === undefined) return [];
      const set = asSet(this.typeOf(domain));
      return isTuple ? [set] : params.map(() => set);
    });
  }
}

type Rule = (use: Use) => TlaType;

const naturals: TlaType = { kind: 'integer', min: 0 };
const subsetOf = (of: TlaType): SetType => ({ kind: 'set', of, part: true });
const sequenceOf = (of: TlaType): TlaType => ({ kind: 'sequence', of });
const functionOf = (domain: SetType, range: TlaType): FunctionType => ({
  kind: 'function',
  domain,
  range,
});
const bagOf = (of: TlaType): TlaType => functionOf(subsetOf(of), integerType);
const each = (names: string, rule: Rule): Record<string, Rule> =>
  Object.fromEntries(names.split(' ').map((name) => [name, rule]));

const rules: Readonly<Record<string, Rule>> = {
  ...each(
    '\\land \\lor \\lnot => \\equiv = /= \\in \\notin \\subseteq TRUE FALSE ' +
      '$BoundedForall $BoundedExists $UnboundedForall $UnboundedExists ENABLED UNCHANGED ' +
      '$SquareAct < > \\leq \\geq IsFiniteSet Assert PrintT TLCSet BagIn IsABag \\sqsubseteq',
    () => booleanType,
  ),
  ...each('+ - -. * \\div % ^', () => integerType),
  ...each('Len Cardinality CopiesIn BagCardinality', () => naturals),
  ...each("' TLCEval TLCCache", (use) => use.arg(0)),
  Print: (use) => use.arg(1),
  ToString: () => stringType,
  BOOLEAN: () => setOf(booleanType),
  STRING: () => setOf(stringType),
  Nat: () => setOf(naturals),
  Int: () => setOf(integerType),
  '..': typeOfInterval,
  SUBSET: (use) => setOf({ ...use.set(0), part: true }),
  UNION: (use) => subsetOf(asSet(use.set(0).of).of),
  '\\union': (use) => unionOf(use.set(0), use.set(1)),
  '\\intersect': (use) => subsetOf(use.set(0).of),
  '\\': typeOfDifference,
  $SetEnumerate: typeOfSetLiteral,
  $SubsetOf: (use) => subsetOf(use.domains()[0]!.of),
  $SetOfAll: (use) => subsetOf(use.body()),
  $SetOfFcns: (use) => setOf(functionOf(use.set(0), use.set(1).of)),
  $CartesianProd: (use) => setOf({ kind: 'tuple', parts: use.args.map((_, i) => use.set(i).of) }),
  $SetOfRcds: (use) => setOf(typeOfRecord(use, (type) => asSet(type).of)),
  RandomElement: (use) => use.set(0).of,
  $BoundedChoose: (use) => use.domains()[0]!.of,
  $UnboundedChoose: ({ types, term }) =>
    types.unknown(term, 'CHOOSE without a set: give the operator a model value in the cfg'),
  $IfThenElse: (use) => join(use.arg(1), use.arg(2)),
  $Case: (use) => joinAll(use.args.map((arm) => use.typeOf(operandsOf(arm)[1]!))),
  $Tuple: (use) => ({ kind: 'tuple', parts: use.args.map((_, i) => use.arg(i)) }),
  $RcdConstructor: (use) => typeOfRecord(use, (type) => type),
  ...each('$FcnConstructor $NonRecursiveFcnSpec', (use) => typeOfFunction(use, use.body())),
  $RecursiveFcnSpec: typeOfRecursiveFunction,
  ...each('$FcnApply $RcdSelect', (use) => typeAt(use.arg(0), keyOf(use.args[1]!))),
  $Except: typeOfExcept,
  DOMAIN: (use) => domainOf(use.arg(0)),
  ':>': (use) => functionOf(singletonOf(use.arg(0)), use.arg(1)),
  '@@': (use) => {
    const others = unionMembers(use.arg(1));
    return joinAll(unionMembers(use.arg(0)).flatMap((f) => others.map((g) => combine(f, g))));
  },
  Seq: (use) => setOf(sequenceOf(use.set(0).of)),
  Head: (use) => typeAt(use.arg(0), { index: 1 }),
  Append: (use) => sequenceOf(join(typeAt(use.arg(0), {}), use.arg(1))),
  '\\o': (use) => join(asSequence(use.arg(0)), asSequence(use.arg(1))),
  ...each('Tail SubSeq SelectSeq SortSeq', (use) => asSequence(use.arg(0))),
  EmptyBag: () => bagOf(noType),
  SetToBag: (use) => bagOf(use.set(0).of),
  BagToSet: (use) => subsetOf(domainOf(use.arg(0)).of),
  '\\oplus': (use) => bagOf(join(domainOf(use.arg(0)).of, domainOf(use.arg(1)).of)),
  '\\ominus': (use) => bagOf(domainOf(use.arg(0)).of),
};

const standardModules = new Set([
  'Naturals',
  'Integers',
  'Reals',
  'Sequences',
  'FiniteSets',
  'TLC',
  'Bags',
  'TLCExt',
]);

/** TLC implements these operators in Java, so their definitions say little about their values. */
export const isStandardOperator = ({ module }: Operator): boolean => standardModules.has(module);

export function typeByRule(
  types: ExpressionTypes,
  name: string,
  term: Operation,
  scope: TypeScope,
): TlaType {
  return Object.hasOwn(rules, name)
    ? rules[name]!(new Use(types, term, scope))
    : types.unknown(term, `cannot infer the type of ${name}`);
}

/** An argument of a function: a field name, a literal index or, if both are absent, any other. */
interface Key {
  readonly field?: string;
  readonly index?: number;
}

function keyOf(term: Term): Key {
  if (term.kind === 'string') return { field: term.value };
  return term.kind === 'number' ? { index: term.value } : {};
}

export function typeAt(type: TlaType, key: Key): TlaType {
  switch (type.kind) {
    case 'function':
      return type.range;
    case 'sequence':
      return key.field === undefined ? type.of : noType;
    case 'tuple':
      if (key.field !== undefined) return noType;
      return key.index === undefined ? joinAll(type.parts) : (type.parts[key.index - 1] ?? noType);
    case 'record':
      if (key.field === undefined) return joinAll(Object.values(type.fields));
      return Object.hasOwn(type.fields, key.field) ? type.fields[key.field]! : noType;
    case 'union':
      return joinAll(type.parts.map((member) => typeAt(member, key)));
    default:
      return type.kind === 'unknown' ? type : noType;
  }
}

function typeOfExcept(use: Use): TlaType {
  let type = use.arg(0);
  for (const update of use.args.slice(1)) {
    const [path, value] = operandsOf(update);
    const keys = operandsOf(path!).map(keyOf);
    const scope = use.scope.with(oldValueId, keys.reduce(typeAt, type));
    type = typeAfterUpdate(type, keys, use.types.typeOf(value!, scope));
  }
  return type;
}

function typeAfterUpdate(type: TlaType, [key, ...rest]: readonly Key[], value: TlaType): TlaType {
  if (!key) return value;
  const inner = (old: TlaType): TlaType => join(old, typeAfterUpdate(old, rest, value));
  switch (type.kind) {
    case 'function':
      return { ...type, range: inner(type.range) };
    case 'sequence':
      return { ...type, of: inner(type.of) };
    case 'tuple': {
      const mayChange = (i: number): boolean => key.index === undefined || key.index === i + 1;
      return { ...type, parts: type.parts.map((part, i) => (mayChange(i) ? inner(part) : part)) };
    }
    case 'record': {
      const mayChange = (name: string): boolean => key.field === undefined || key.field === name;
      const fields = Object.entries(type.fields).map(
        ([name, field]) => [name, mayChange(name) ? inner(field) : field] as const,
      );
      return { ...type, fields: Object.fromEntries(fields) };
    }
    case 'union':
      return joinAll(type.parts.map((member) => typeAfterUpdate(member, [key, ...rest], value)));
    default:
      return type;
  }
}

function typeOfFunction(use: Use, range: TlaType): TlaType {
  const domains = use.domains();
  if (domains.length === 1) return functionOf(domains[0]!, range);
  const of: TlaType = { kind: 'tuple', parts: domains.map((domain) => domain.of) };
  return functionOf(domains.some(({ part }) => part) ? subsetOf(of) : setOf(of), range);
}

const recursionRoundsMax = 20;

/** SANY lists the function's own name as a bound name without a set. */
function typeOfRecursiveFunction(use: Use): TlaType {
  const { types, term, binders } = use;
  const { id, name } = binders.find(({ domain }) => domain === undefined)!.params[0]!;
  let range = noType;
  for (let round = 0; round < recursionRoundsMax; round += 1) {
    const type = typeOfFunction(use, range);
    const wider = types.limitSize(join(range, use.body(use.scope.with(id, type))), term);
    if (areEqual(wider, range)) return type;
    range = wider;
  }
  return types.unknown(term, `the type of ${name} grows with each call`);
}

function typeOfRecord(use: Use, fieldType: (operand: TlaType) => TlaType): RecordType {
  const fields = use.args.map((pair) => {
    const [name, value] = operandsOf(pair);
    return [keyOf(name!).field!, fieldType(use.typeOf(value!))] as const;
  });
  return { kind: 'record', fields: Object.fromEntries(fields) };
}

function domainOf(type: TlaType): SetType {
  switch (type.kind) {
    case 'function':
      return type.domain;
    case 'sequence':
      return subsetOf({ kind: 'integer', min: 1 });
    case 'tuple':
      return type.parts.length === 0
        ? subsetOf(noType)
        : { kind: 'set', of: { kind: 'integer', min: 1, max: type.parts.length }, oneTo: true };
    case 'record':
      return setOf({ kind: 'literals', values: Object.keys(type.fields) });
    case 'union':
      return asSet(joinAll(type.parts.map(domainOf)));
    default:
      return setOf(type.kind === 'unknown' ? type : noType);
  }
}

/** The type of `f @@ g`, for types that are not unions. */
function combine(f: TlaType, g: TlaType): TlaType {
  if (f.kind === 'unknown' || g.kind === 'unknown') return join(f, g);
  if (f.kind === 'record' && g.kind === 'record')
    return { kind: 'record', fields: { ...g.fields, ...f.fields } };
  const functionKinds = ['function', 'record', 'sequence', 'tuple'];
  if (![f, g].every(({ kind }) => functionKinds.includes(kind))) return noType;
  if (f.kind === 'tuple' && f.parts.length === 0) return g;
  if (g.kind === 'tuple' && g.parts.length === 0) return f;
  return functionOf(unionOf(domainOf(f), domainOf(g)), join(typeAt(f, {}), typeAt(g, {})));
}

function unionOf(a: SetType, b: SetType): SetType {
  const of = join(a.of, b.of);
  return a.part === true || b.part === true ? subsetOf(of) : setOf(of);
}

const hasSeveralLiterals = (type: TlaType): boolean =>
  type.kind === 'literals' && type.values.length > 1;

/** `{x}` has only one of the strings that `x` may be. */
const singletonOf = (type: TlaType): SetType =>
  hasSeveralLiterals(type) ? subsetOf(type) : setOf(type);

/** `S \ {"a"}` excludes "a", but `S \ {x}` is not known to exclude any particular string. */
function typeOfDifference(use: Use): TlaType {
  const [{ of, part }, subtracted] = [use.set(0), use.set(1)];
  if (of.kind !== 'literals') return part ? subsetOf(of) : setOf(of);
  if (subtracted.part || subtracted.of.kind !== 'literals') return subsetOf(of);
  const { values: removed } = subtracted.of;
  const values = of.values.filter((value) => !removed.includes(value));
  const rest: TlaType = values.length === 0 ? noType : { kind: 'literals', values };
  return part ? subsetOf(rest) : setOf(rest);
}

function typeOfSetLiteral(use: Use): TlaType {
  const elements = use.args.map((_, i) => use.arg(i));
  const of = joinAll(elements);
  if (elements.some(hasSeveralLiterals)) return subsetOf(of);
  const numbers = new Set(use.args.map((element) => keyOf(element).index ?? NaN));
  if (of.kind !== 'integer' || numbers.has(NaN)) return setOf(of);
  return { kind: 'set', of, oneTo: [...numbers].every((n) => n >= 1 && n <= numbers.size) };
}

/**
 * The type of `a..b`. Literal bounds are retained; bounds that depend on constants are not, because
 * they differ between cfgs.
 */
function typeOfInterval(use: Use): TlaType {
  const [low, high] = [use.arg(0), use.arg(1)];
  if (low.kind === 'none' || high.kind === 'none') return noType;
  const min = low.kind === 'integer' ? low.min : undefined;
  const max = high.kind === 'integer' ? high.max : undefined;
  const isFixed = low.kind === 'integer' && low.min !== undefined && low.min === low.max;
  return {
    kind: 'set',
    of: { kind: 'integer', ...(min !== undefined && { min }), ...(max !== undefined && { max }) },
    ...(isFixed && { oneTo: low.min === 1 }),
  };
}

/** The type of any sequence with the elements of this one. TLC treats strings as sequences. */
function asSequence(type: TlaType): TlaType {
  if (type.kind === 'union') return joinAll(type.parts.map(asSequence));
  if (type.kind === 'string' || type.kind === 'literals') return stringType;
  if (type.kind === 'unknown') return type;
  const isSequence = ['sequence', 'tuple', 'function'].includes(type.kind);
  return isSequence ? sequenceOf(typeAt(type, {})) : noType;
}
