// Resolves what plain JSON leaves open, by the type that the spec has at each position:
// - An array is a sequence, a set, or a function whose domain starts at 0.
// - An object is a record, or a function over model values, integers or booleans.
// - A string that is the name of a model value is that value, or the string itself.
//
// Invariants:
// - The result depends only on the value and the spec, never on a state that the spec expects or on
//   another run. Decoding therefore cannot make wrong data look right.
// - A value that fits its type as it is, or whose type is unknown, keeps its kind.

import type { PartChange } from '../../project/recording/change.ts';
import { integerMax, isExplicitTuple, mapOf } from '../../project/recording/decodeValue.ts';
import { hasPattern } from '../../project/recording/pattern.ts';
import {
  integerType,
  noType,
  stringType,
  unionMembers,
  type RecordType,
  type TlaType,
} from '../types/tlaType.ts';
import { canonicalText } from '../../tla/value/table.ts';
import {
  entriesOf,
  isModelValue,
  modelValue,
  type ModelValue,
  type TlaValue,
} from '../../tla/value/value.ts';

type Fields = Readonly<Record<string, TlaValue>>;

const integerName = /^(0|-?[1-9]\d{0,9})$/;

/** Unlike `join`, this takes no time to merge similar members. */
function unionOf(types: readonly TlaType[]): TlaType {
  const parts = types.flatMap(unionMembers).filter(({ kind }) => kind !== 'none');
  return parts.length > 1 ? { kind: 'union', parts } : (parts[0] ?? noType);
}

const hasKind = (type: TlaType, kind: TlaType['kind']): boolean =>
  type.kind === kind || (type.kind === 'union' && type.parts.some((each) => each.kind === kind));

const hasLiteral = (type: TlaType, text: string): boolean =>
  unionMembers(type).some((each) => each.kind === 'literals' && each.values.includes(text));

function keyTypeOf(type: TlaType): TlaType {
  switch (type.kind) {
    case 'function':
      return type.domain.of;
    case 'sequence':
    case 'tuple':
      return integerType;
    case 'record':
      return stringType;
    case 'union':
      return unionOf(type.parts.map(keyTypeOf));
    default:
      return type.kind === 'unknown' ? type : noType;
  }
}

function typeAt(type: TlaType, key: TlaValue): TlaType {
  switch (type.kind) {
    case 'function':
      return type.range;
    case 'sequence':
      return type.of;
    case 'tuple':
      return (typeof key === 'number' && type.parts[key - 1]) || noType;
    case 'record':
      return typeof key === 'string' && Object.hasOwn(type.fields, key)
        ? type.fields[key]!
        : noType;
    case 'union':
      return unionOf(type.parts.map((each) => typeAt(each, key)));
    default:
      return type.kind === 'unknown' ? type : noType;
  }
}

/** The type of what `#has` ranges over. */
function memberTypeOf(type: TlaType): TlaType {
  if (type.kind === 'set' || type.kind === 'sequence') return type.of;
  if (type.kind === 'function' && type.domain.oneTo !== false)
    return unionOf([type.domain.of, type.range]);
  return type.kind === 'tuple' ? unionOf(type.parts) : keyTypeOf(type);
}

/** A set from the cfg has no known minimum. If it is not 1..n, a sequence cannot be meant. */
function startsAtZero(type: TlaType): boolean {
  if (type.kind !== 'function') return false;
  const { of, oneTo, part } = type.domain;
  return oneTo === false && !part && of.kind === 'integer' && (of.min ?? 0) === 0;
}

const lacksField = (value: object, { fields }: RecordType): boolean =>
  Object.keys(fields).some((name) =>
    value instanceof Map ? !value.has(name) : !Object.hasOwn(value, name),
  );

const isSameList = (a: readonly TlaValue[], b: readonly TlaValue[]): boolean =>
  a.every((each, i) => each === b[i]);

export class TypedDecoder {
  /** Set when an array, or an object keyed by numbers, had no type to say what it means. */
  hasGuessed = false;
  /** Set when an array that repeats an element was read as a set. */
  hasMergedElements = false;
  /** Reads `"7"` as 7 where the spec has integers and no strings, since OTLP quotes them. */
  readsQuotedIntegers = false;
  /** Set when such a string was read as an integer. */
  hasUnquotedInteger = false;
  /** Comparing structured elements is slow, so only this many more are compared. */
  #structuredElementsLeft = 50_000;
  /** Counts the parts that do not fit their types, in order to choose among a union's members. */
  #misfits = 0;
  readonly #modelValues: ReadonlySet<string>;
  readonly #isSpecString: (text: string) => boolean;

  /** `isSpecString` tests whether the spec has a string literal or a record field of this name. */
  constructor(modelValues: ReadonlySet<string>, isSpecString: (text: string) => boolean) {
    this.#modelValues = modelValues;
    this.#isSpecString = isSpecString;
  }

  /** False if the value means the same under any type. */
  needsType(value: TlaValue): boolean {
    return typeof value === 'object' || this.#isQuotedInteger(value);
  }

  #isQuotedInteger(value: TlaValue): boolean {
    if (!this.readsQuotedIntegers || typeof value !== 'string') return false;
    return integerName.test(value) && Math.abs(Number(value)) <= integerMax;
  }

  /** Returns the same object if nothing changes. Throws `BadValueError` if two keys become equal. */
  decode(value: TlaValue, type: TlaType): TlaValue {
    if (typeof value !== 'object') return this.#checkScalar(value, type);
    if (isModelValue(value)) return this.#decodeName(value, type);
    if (type.kind === 'union') return this.#decodeAsBestMember(value, type.parts);
    if (type.kind === 'none') return this.#misfit(value);
    if (value instanceof Set) return this.#decodeSet(value as ReadonlySet<TlaValue>, type);
    if (Array.isArray(value)) return this.#decodeArray(value as readonly TlaValue[], type);
    if ('#size' in value) return value;
    const { '#partial': partial, '#has': elements } = value as Fields;
    if (partial !== undefined) return { '#partial': this.#decodeFunction(partial, type) };
    if (elements === undefined) {
      if (type.kind === 'record' && lacksField(value, type)) this.#misfit(value);
      return this.#decodeFunction(value, type);
    }
    const memberType = memberTypeOf(type);
    return {
      '#has': (elements as readonly TlaValue[]).map((each) => this.decode(each, memberType)),
    };
  }

  decodePart({ path, kind, value }: PartChange, variableType: TlaType): PartChange {
    let type = variableType;
    const keys = path.map((each) => {
      const keyType = keyTypeOf(type);
      const key =
        typeof each === 'string' ? this.#decodeKey(each, keyType) : this.decode(each, keyType);
      type = typeAt(type, key);
      return key;
    });
    if (kind === 'append') {
      const elementType = unionOf(unionMembers(type).map((each) => typeAt(each, 1)));
      type = { kind: 'sequence', of: elementType };
    }
    return { path: keys, kind, value: this.decode(value, type) };
  }

  #misfit(value: TlaValue): TlaValue {
    this.#misfits += 1;
    return value;
  }

  #checkScalar(value: Exclude<TlaValue, object>, type: TlaType): TlaValue {
    const fits =
      typeof value === 'string'
        ? hasKind(type, 'string') || hasLiteral(type, value)
        : hasKind(type, typeof value === 'boolean' ? 'boolean' : 'integer');
    if (!fits && this.#isQuotedInteger(value) && hasKind(type, 'integer')) {
      this.hasUnquotedInteger = true;
      return Number(value);
    }
    return fits || type.kind === 'unknown' ? value : this.#misfit(value);
  }

  #decodeName(value: ModelValue, type: TlaType): TlaValue {
    if (hasKind(type, 'model') || hasKind(type, 'unknown')) return value;
    const { name } = value;
    return hasKind(type, 'string') || hasLiteral(type, name) ? name : this.#misfit(value);
  }

  /** Prefers the member with the fewest misfits, and then one that leaves the value as it is. */
  #decodeAsBestMember(value: TlaValue, members: readonly TlaType[]): TlaValue {
    const misfitsBefore = this.#misfits;
    const hadMerged = this.hasMergedElements;
    let best = { decoded: value, misfits: Infinity, hasMerged: false };
    for (const member of members) {
      if (!mayBe(value, member)) continue;
      this.#misfits = 0;
      this.hasMergedElements = false;
      const decoded = this.decode(value, member);
      const misfits = this.#misfits;
      if (misfits < best.misfits || (misfits === best.misfits && decoded === value))
        best = { decoded, misfits, hasMerged: this.hasMergedElements };
      if (misfits === 0 && decoded === value) break;
    }
    this.#misfits = misfitsBefore + (best.misfits === Infinity ? 1 : best.misfits);
    this.hasMergedElements = hadMerged || best.hasMerged;
    return best.decoded;
  }

  #decodeSet(set: ReadonlySet<TlaValue>, type: TlaType): TlaValue {
    if (type.kind !== 'set' && type.kind !== 'unknown') return this.#misfit(set);
    const elements = [...set];
    const decoded = elements.map((each) => this.decode(each, type.kind === 'set' ? type.of : type));
    return isSameList(decoded, elements) ? set : new Set(decoded);
  }

  #decodeArray(items: readonly TlaValue[], type: TlaType): TlaValue {
    if (!isExplicitTuple(items)) {
      if (type.kind === 'set' && !hasPattern(items)) {
        const set = new Set(items);
        this.hasMergedElements ||= set.size < items.length || this.#repeatsStructure(items);
        return this.#decodeSet(set, type);
      }
      if (startsAtZero(type)) return this.#decodeFunction(new Map(items.entries()), type);
      this.hasGuessed ||= type.kind === 'unknown';
    }
    const keyType = keyTypeOf(type);
    const canBeSequence = hasKind(keyType, 'integer') || hasKind(keyType, 'unknown');
    if (items.length > 0 ? !canBeSequence : !mayBeEmptyFunction(type)) return this.#misfit(items);
    const decoded = items.map((each, i) => this.decode(each, typeAt(type, i + 1)));
    return isSameList(decoded, items) ? items : decoded;
  }

  #repeatsStructure(items: readonly TlaValue[]): boolean {
    if (items.length < 2 || this.#structuredElementsLeft <= 0) return false;
    const structured = items.filter((each) => typeof each === 'object');
    this.#structuredElementsLeft -= structured.length;
    return new Set(structured.map((each) => canonicalText(each))).size < structured.length;
  }

  #decodeFunction(value: TlaValue, type: TlaType): TlaValue {
    const keyType = keyTypeOf(type);
    const isObject = !(value instanceof Map || Array.isArray(value));
    let isChanged = false;
    const entries = entriesOf(value)!.map(([oldKey, oldValue]) => {
      const key = isObject
        ? this.#decodeKey(oldKey as string, keyType)
        : this.decode(oldKey, keyType);
      const each = this.decode(oldValue, typeAt(type, key));
      isChanged ||= key !== oldKey || each !== oldValue;
      return [key, each] as const;
    });
    if (!isChanged) return value;
    const isRecord = isObject && entries.every(([key]) => typeof key === 'string');
    return isRecord ? (Object.fromEntries(entries) as Fields) : mapOf(entries, 'a value');
  }

  /** The keys of a JSON object are strings, whatever they stand for. */
  #decodeKey(name: string, type: TlaType): TlaValue {
    const isUnknown = hasKind(type, 'unknown');
    if (isUnknown ? this.#isSpecString(name) : hasLiteral(type, name)) return name;
    if (this.#modelValues.has(name) && (isUnknown || hasKind(type, 'model')))
      return modelValue(name);
    if (hasKind(type, 'string')) return name;
    if (integerName.test(name) && Math.abs(Number(name)) <= integerMax) {
      if (hasKind(type, 'integer')) return Number(name);
      this.hasGuessed ||= isUnknown;
    }
    if ((name === 'true' || name === 'false') && hasKind(type, 'boolean')) return name === 'true';
    return isUnknown ? name : this.#misfit(name);
  }
}

const mayBeEmptyFunction = (type: TlaType): boolean =>
  type.kind === 'tuple'
    ? type.parts.length === 0
    : type.kind === 'sequence' || type.kind === 'function' || type.kind === 'unknown';

/** A quick test that rules out most members of a union for a composite value. */
function mayBe(value: TlaValue, type: TlaType): boolean {
  if (type.kind === 'unknown') return true;
  if (value instanceof Set) return type.kind === 'set';
  if (Array.isArray(value))
    return type.kind === 'tuple'
      ? type.parts.length === value.length
      : type.kind === 'set' || type.kind === 'sequence' || type.kind === 'function';
  if (type.kind === 'set') return '#has' in (value as Fields);
  if (type.kind !== 'record') return keyTypeOf(type).kind !== 'none';
  return Object.keys(value).every((name) => name in type.fields || name.startsWith('#'));
}
