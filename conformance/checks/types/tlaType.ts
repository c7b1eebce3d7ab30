/**
 * The types of TLA+ values as the toolkit represents them in JavaScript, and the join of two types.
 *
 * Invariant: `join` never loses a value. The joined type admits every value that either operand
 * admits.
 */

/** `model` is the type of TLC's model values, and `none` is the type without values. */
export type TlaType =
  | { readonly kind: 'boolean' | 'string' | 'model' | 'none' }
  | { readonly kind: 'integer'; readonly min?: number; readonly max?: number }
  /** A union of string literals that appear in the spec. */
  | { readonly kind: 'literals'; readonly values: readonly string[] }
  | SetType
  | { readonly kind: 'sequence'; readonly of: TlaType }
  | { readonly kind: 'tuple'; readonly parts: readonly TlaType[] }
  | RecordType
  | FunctionType
  | { readonly kind: 'union'; readonly parts: readonly TlaType[] }
  /** A type that could not be inferred. */
  | { readonly kind: 'unknown'; readonly why: string };

export interface SetType {
  readonly kind: 'set';
  readonly of: TlaType;
  /**
   * For a set of integers, whether it has the form 1..n; undefined if that is not known. A function
   * over 1..n is represented as an array.
   */
  readonly oneTo?: boolean;
  /**
   * True if the set may be any subset of the element type, as with SUBSET or a set filter. A
   * function over such a set may be empty.
   */
  readonly part?: boolean;
}

export interface RecordType {
  readonly kind: 'record';
  readonly fields: Readonly<Record<string, TlaType>>;
}

export interface FunctionType {
  readonly kind: 'function';
  readonly domain: SetType;
  readonly range: TlaType;
}

export const booleanType: TlaType = { kind: 'boolean' };
export const integerType: TlaType = { kind: 'integer' };
export const stringType: TlaType = { kind: 'string' };
export const modelType: TlaType = { kind: 'model' };
/** The bottom type, which has no values. It is the element type of the empty set. */
export const noType: TlaType = { kind: 'none' };

export function unknownType(reason: string): TlaType {
  return { kind: 'unknown', why: reason };
}

export function setOf(elementType: TlaType): SetType {
  return { kind: 'set', of: elementType };
}

function childrenOf(type: TlaType): readonly TlaType[] {
  if ('of' in type) return [type.of];
  if ('parts' in type) return type.parts;
  if (type.kind === 'record') return Object.values(type.fields);
  return type.kind === 'function' ? [type.domain, type.range] : [];
}

function mapChildren(type: TlaType, map: (child: TlaType) => TlaType): TlaType {
  switch (type.kind) {
    case 'set':
    case 'sequence':
      return { ...type, of: map(type.of) };
    case 'tuple':
      return { ...type, parts: type.parts.map(map) };
    case 'union':
      return joinAll(type.parts.map(map));
    case 'record': {
      const fields = Object.entries(type.fields).map(([name, each]) => [name, map(each)] as const);
      return { ...type, fields: Object.fromEntries(fields) };
    }
    case 'function':
      return { ...type, domain: asSet(map(type.domain)), range: map(type.range) };
    default:
      return type;
  }
}

/** Returns the reason of the first unknown type nested in `type`, or undefined if there is none. */
export function whyUnknown(type: TlaType): string | undefined {
  if (type.kind === 'unknown') return type.why;
  return childrenOf(type)
    .map(whyUnknown)
    .find((reason) => reason !== undefined);
}

/**
 * Widens string literals to `string` and integer ranges to `integer`, because constants differ
 * between cfgs.
 */
export function widenLiterals(type: TlaType): TlaType {
  if (type.kind === 'literals') return stringType;
  return type.kind === 'integer' ? integerType : mapChildren(type, widenLiterals);
}

export function joinAll(types: readonly TlaType[]): TlaType {
  return types.reduce(join, noType);
}

/** Returns the least upper bound of two types. */
export function join(a: TlaType, b: TlaType): TlaType {
  if (a.kind === 'none' || a === b) return b;
  if (b.kind === 'none') return a;
  if (a.kind === 'unknown') return a;
  if (b.kind === 'unknown') return b;
  let parts = unionMembers(a);
  for (const each of unionMembers(b)) parts = addUnionMember(parts, each);
  return parts.length === 1 ? parts[0]! : { kind: 'union', parts };
}

export const unionMembers = (type: TlaType): readonly TlaType[] =>
  type.kind === 'union' ? type.parts : [type];

function addUnionMember(parts: readonly TlaType[], newMember: TlaType): readonly TlaType[] {
  for (const [position, each] of parts.entries()) {
    if (!areMergeable(each, newMember)) continue;
    if (areEqual(each, newMember)) return parts;
    const merged = merge(each, newMember);
    const rest = parts.filter((_, index) => index !== position);
    return rest.some((other) => areMergeable(other, merged))
      ? addUnionMember(rest, merged)
      : replaceAt(parts, position, merged);
  }
  return [...parts, newMember];
}

function replaceAt(
  parts: readonly TlaType[],
  position: number,
  member: TlaType,
): readonly TlaType[] {
  return parts.map((each, index) => (index === position ? member : each));
}

/** Whether one type can replace the two with little loss. Otherwise a union is more precise. */
function areMergeable(a: TlaType, b: TlaType): boolean {
  if (a.kind === 'record' && b.kind === 'record') return areSimilarRecords(a, b);
  return a.kind === b.kind || (isString(a) && isString(b)) || (isArray(a) && isArray(b));
}

function merge(a: TlaType, b: TlaType): TlaType {
  if (isString(a) && isString(b)) return mergeStrings(a, b);
  if (a.kind === 'integer' && b.kind === 'integer') return mergeIntegers(a, b);
  if (a.kind === 'set' && b.kind === 'set') return mergeSets(a, b);
  if (isEmptyTuple(a) && b.kind === 'sequence') return b;
  if (isEmptyTuple(b) && a.kind === 'sequence') return a;
  if (a.kind === 'tuple' && b.kind === 'sequence') return sequenceOf([...a.parts, b.of]);
  if (a.kind === 'sequence' && b.kind === 'tuple') return sequenceOf([a.of, ...b.parts]);
  if (a.kind === 'sequence' && b.kind === 'sequence') return sequenceOf([a.of, b.of]);
  if (a.kind === 'tuple' && b.kind === 'tuple') return mergeTuples(a.parts, b.parts);
  if (a.kind === 'record' && b.kind === 'record') return mergeRecords(a, b);
  if (a.kind === 'function' && b.kind === 'function') {
    const domain = mergeSets(a.domain, b.domain);
    return { kind: 'function', domain, range: join(a.range, b.range) };
  }
  return a;
}

const isString = (type: TlaType): boolean => type.kind === 'string' || type.kind === 'literals';
const isArray = (type: TlaType): boolean => type.kind === 'tuple' || type.kind === 'sequence';
const isEmptyTuple = (type: TlaType): boolean => type.kind === 'tuple' && type.parts.length === 0;
const sequenceOf = (types: readonly TlaType[]): TlaType => ({
  kind: 'sequence',
  of: joinAll(types),
});

function mergeStrings(a: TlaType, b: TlaType): TlaType {
  if (a.kind !== 'literals' || b.kind !== 'literals') return stringType;
  return { kind: 'literals', values: [...new Set([...a.values, ...b.values])] };
}

function mergeIntegers(
  a: { readonly min?: number; readonly max?: number },
  b: { readonly min?: number; readonly max?: number },
): TlaType {
  const min = a.min === undefined || b.min === undefined ? undefined : Math.min(a.min, b.min);
  const max = a.max === undefined || b.max === undefined ? undefined : Math.max(a.max, b.max);
  return {
    kind: 'integer',
    ...(min !== undefined && { min }),
    ...(max !== undefined && { max }),
  };
}

function mergeSets(a: SetType, b: SetType): SetType {
  const part = a.part === true || b.part === true || haveDifferentElements(a.of, b.of);
  const commonOneTo = a.oneTo === b.oneTo ? a.oneTo : undefined;
  return {
    kind: 'set',
    of: join(a.of, b.of),
    ...(commonOneTo !== undefined && { oneTo: commonOneTo }),
    ...(part && { part }),
  };
}

/** Whether a set of one of these types is known to lack an element that the other has. */
function haveDifferentElements(a: TlaType, b: TlaType): boolean {
  if ((a.kind === 'none') !== (b.kind === 'none')) return true;
  if (a.kind !== 'literals' || b.kind !== 'literals') return false;
  return a.values.length !== b.values.length || a.values.some((each) => !b.values.includes(each));
}

function mergeTuples(a: readonly TlaType[], b: readonly TlaType[]): TlaType {
  if (a.length !== b.length) return sequenceOf([...a, ...b]);
  return { kind: 'tuple', parts: a.map((each, position) => join(each, b[position]!)) };
}

/**
 * Records are merged if they have the same field names, unless a tag field distinguishes them and
 * another field differs too.
 */
function areSimilarRecords(a: RecordType, b: RecordType): boolean {
  const names = Object.keys(a.fields);
  const hasSameFields =
    names.length === Object.keys(b.fields).length &&
    names.every((name) => Object.hasOwn(b.fields, name));
  if (!hasSameFields) return false;
  const hasTagField = names.some((name) => areDisjoint(a.fields[name]!, b.fields[name]!));
  const differingFields = names.filter((name) => !areEqual(a.fields[name]!, b.fields[name]!));
  return !hasTagField || differingFields.length <= 1;
}

function mergeRecords(a: RecordType, b: RecordType): TlaType {
  const fields = Object.entries(a.fields).map(([name, type]) => [
    name,
    join(type, b.fields[name]!),
  ]);
  return { ...a, fields: Object.fromEntries(fields) as RecordType['fields'] };
}

export function areDisjoint(a: TlaType, b: TlaType): boolean {
  if (a.kind !== 'literals' || b.kind !== 'literals') return false;
  return a.values.every((value) => !b.values.includes(value));
}

const texts = new WeakMap<TlaType, string>();

function textOf(type: TlaType): string {
  const text = texts.get(type) ?? JSON.stringify(type);
  texts.set(type, text);
  return text;
}

export function areEqual(a: TlaType, b: TlaType): boolean {
  return a === b || (measure(a).size === measure(b).size && textOf(a) === textOf(b));
}

/** Returns the sets among a type's values. */
export function asSet(type: TlaType): SetType {
  if (type.kind === 'unknown') return setOf(type);
  return unionMembers(type).find((each) => each.kind === 'set') ?? setOf(noType);
}

interface Measure {
  readonly size: number;
  readonly depth: number;
}

const measures = new WeakMap<TlaType, Measure>();

function measure(type: TlaType): Measure {
  const cached = measures.get(type);
  if (cached !== undefined) return cached;
  const children = childrenOf(type).map(measure);
  const result = {
    size: children.reduce((sum, { size }) => sum + size, 1),
    depth: Math.max(0, ...children.map(({ depth }) => depth)) + (type.kind === 'union' ? 0 : 1),
  };
  measures.set(type, result);
  return result;
}

const sizeMax = 2_000;
const depthMax = 14;

/**
 * Replaces the largest fields with an unknown type until the type is within the limits. A message
 * that holds messages thereby keeps its other fields.
 */
export function limitSize(type: TlaType, unknown: () => TlaType): TlaType {
  const fits = (each: TlaType): boolean =>
    measure(each).size <= sizeMax && measure(each).depth <= depthMax;
  if (fits(type)) return type;
  const replacement = unknown();
  for (let limit = measure(type).size / 2; limit >= 1; limit /= 2) {
    const cut = (each: TlaType): TlaType =>
      mapChildren(each, (part) => {
        if (each.kind !== 'record' && each.kind !== 'tuple') return cut(part);
        return measure(part).size > limit ? replacement : part;
      });
    const smaller = cut(type);
    if (fits(smaller)) return smaller;
  }
  return replacement;
}
