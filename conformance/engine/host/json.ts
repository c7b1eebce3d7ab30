// Conversions between JSON and TLA+ values, with the rules of TLC's Json module.

import { EvaluationError } from '../refused.ts';
import { spend } from '../value/budget.ts';
import { asFunction, fromPairs } from '../value/functions.ts';
import { sortedElements } from '../value/sets.ts';
import { Atom, FcnLike, tuple, type TlcOrder, type Value } from '../value/value.ts';
import { tlcText } from './tlcText.ts';

interface JsonReading {
  readonly intern: (text: string) => Atom;
  /** Called for a number that is not a 32-bit integer. */
  readonly onTruncated: (number: string) => void;
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Java's narrowing: drops the fraction and keeps the low 32 bits. A double would lose those bits. */
function narrowed(number: string): number {
  const [, whole = '', fraction = '', exponent = '0'] =
    /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(number) ?? [];
  const shift = Number(exponent) - fraction.length;
  if (shift >= 32 || shift < -number.length) return 0;
  const [digits, scale] = [BigInt(whole + fraction), 10n ** BigInt(Math.abs(shift))];
  return Number(BigInt.asIntN(32, shift < 0 ? digits / scale : digits * scale));
}

/** Throws `SyntaxError` for text that has no TLA+ value. */
export function fromJson(text: string, { intern, onTruncated }: JsonReading): Value {
  const parsed: unknown = JSON.parse(text);
  const integral = text.replace(stringOrNumber, (token) => {
    if (token.startsWith('"') || Number(token) === (Number(token) | 0)) return token;
    onTruncated(token);
    return String(narrowed(token));
  });
  const convert = (json: unknown): Value => {
    spend(1);
    if (json === null) throw new SyntaxError('null has no TLA+ value');
    if (typeof json === 'string') return intern(json);
    if (typeof json === 'number') return json | 0;
    if (typeof json !== 'object') return json === true;
    if (Array.isArray(json)) return tuple(json.map(convert));
    return fromPairs(Object.entries(json).map(([key, value]) => [intern(key), convert(value)]));
  };
  return convert(integral === text ? parsed : JSON.parse(integral));
}

export function toJson(value: Value, order: TlcOrder): string {
  if (typeof value !== 'object') return String(value);
  if (value instanceof Atom) return JSON.stringify(value.text);
  if (value instanceof FcnLike && !value.made().domain.isSequence)
    return toJsonObject(value, order);
  const items = value instanceof FcnLike ? value.made().values : sortedElements(value, order);
  return `[${items.map((each) => toJson(each, order)).join()}]`;
}

export function toJsonArray(value: Value, order: TlcOrder): string {
  if (typeof value === 'object' && !(value instanceof Atom)) return toJson(value, order);
  throw new EvaluationError(`ToJsonArray of ${tlcText(value, order)}`);
}

/** The keys of a sequence start at 0. */
export function toJsonObject(value: Value, order: TlcOrder): string {
  const fn = asFunction(value);
  const members = fn.domain.set.ordered(order).map((key, i) => {
    const name = key instanceof Atom ? key.text : tlcText(fn.domain.isSequence ? i : key, order);
    return `${JSON.stringify(name)}:${toJson(fn.apply(key), order)}`;
  });
  return `{${members.join()}}`;
}
