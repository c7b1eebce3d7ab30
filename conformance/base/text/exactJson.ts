/**
 * Keeps `JSON.parse` from rounding numbers, by rewriting them in the text first, in linear time. An
 * integer beyond 2^53 becomes `{"#bigint": "9007199254740993"}`, as in the Informal Trace Format
 * (ITF), so that consecutive integers stay distinct. Also finds the repeated keys whose earlier
 * values `JSON.parse` drops.
 */
export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

// Character codes.
const quote = 34;
const plus = 43;
const comma = 44;
const minus = 45;
const dot = 46;
const digitZero = 48;
const digitNine = 57;
const upperE = 69;
const openBracket = 91;
const backslash = 92;
const closeBracket = 93;
const lowerE = 101;
const openBrace = 123;
const closeBrace = 125;

/** Replaces each number outside string literals for which `replacement` returns a string. */
export function replaceNumbers(
  text: string,
  replacement: (token: string) => string | undefined,
): string {
  const pieces: string[] = [];
  let copiedUpTo = 0;
  for (let index = 0; index < text.length; index += 1) {
    const c = text.charCodeAt(index);
    if (c === quote) index = stringEnd(text, index + 1);
    else if (startsNumber(c)) {
      const start = index;
      while (index + 1 < text.length && continuesNumber(text.charCodeAt(index + 1))) index += 1;
      const replaced = replacement(text.slice(start, index + 1));
      if (replaced === undefined) continue;
      pieces.push(text.slice(copiedUpTo, start), replaced);
      copiedUpTo = index + 1;
    }
  }
  return pieces.length === 0 ? text : pieces.join('') + text.slice(copiedUpTo);
}

/**
 * Rewrites the numbers of a trace. TLA+ has no fractions, so they become `{"#unserializable":
 * "…"}`, as in ITF.
 */
export function withExactIntegers(text: string): string {
  return replaceNumbers(text, (token) => {
    if (!/^-?\d+$/.test(token))
      return decimalPattern.test(token) ? `{"#unserializable":"${token}"}` : undefined;
    const largeDigits = largeInteger(token);
    return largeDigits && `{"#bigint":"${largeDigits}"}`;
  });
}

/** V8 skips through a text only for a pattern whose first characters are spelt out. */
const sixteenDigits = /\d[\d.][\d.][\d.][\d.][\d.][\d.][\d.][\d.]{8}/;

/**
 * Whether the text may have a number that loses precision: sixteen digits, with or without a decimal
 * point, or a possible exponent. It also looks inside strings. One pattern for both takes thrice as long.
 */
const mayLosePrecision = (text: string): boolean => sixteenDigits.test(text) || /\d[eE]/.test(text);

/**
 * Rewrites the numbers of a history, which may contain fractions. `lost` is the first number that
 * has no exact representation, such as `1e400` or a fraction with too many digits. If it is set,
 * the caller must reject the text.
 */
export function withExactNumbers(text: string): { text: string; lost?: string } {
  if (!mayLosePrecision(text)) return { text };
  let lost: string | undefined;
  const exact = replaceNumbers(text, (token) => {
    const largeDigits = largeInteger(token);
    if (largeDigits === undefined && !isExact(token)) lost ??= truncate(token);
    return largeDigits && `{"#bigint":"${largeDigits}"}`;
  });
  return lost === undefined ? { text: exact } : { text, lost };
}

/**
 * Rewrites the numbers of a recording, where only some fields are read and times may be fractions.
 * A number that a double may round becomes `{"#bigint": "…"}` if it is written as an integer, and
 * otherwise `{"#decimal": "…"}`.
 */
export function withExactValues(text: string): string {
  if (!mayLosePrecision(text)) return text;
  return replaceNumbers(text, (token) => {
    if (!mayLosePrecision(token) || !decimalPattern.test(token)) return undefined;
    if (Number.isSafeInteger(Number(token)) && isExact(token)) return undefined;
    return `{"${/[.eE]/.test(token) ? '#decimal' : '#bigint'}":"${token}"}`;
  });
}

export interface RepeatedKey {
  readonly key: string;
  /** The field of the outermost object that is or contains the key. */
  readonly field: string | undefined;
}

/** Lists each further occurrence of a key within one object. The text must be valid JSON. */
export function repeatedKeys(text: string): RepeatedKey[] {
  const repeated: RepeatedKey[] = [];
  // The keys of each open object, and undefined for each open array.
  const open: (Set<string> | undefined)[] = [];
  let field: string | undefined;
  let isAtKey = false;
  for (let index = 0; index < text.length; index += 1) {
    const c = text.charCodeAt(index);
    if (c === quote) {
      const start = index;
      index = stringEnd(text, start + 1);
      if (!isAtKey) continue;
      isAtKey = false;
      const literal = text.slice(start + 1, index);
      const key = literal.includes('\\') ? (JSON.parse(`"${literal}"`) as string) : literal;
      if (open.length === 1) field = key;
      const keys = open[open.length - 1]!;
      if (keys.has(key)) repeated.push({ key, field });
      keys.add(key);
    } else if (c === comma) isAtKey = open[open.length - 1] !== undefined;
    else if (c === closeBrace || c === closeBracket) open.pop();
    else if (c === openBrace || c === openBracket) {
      isAtKey = c === openBrace;
      open.push(isAtKey ? new Set() : undefined);
    }
  }
  return repeated;
}

/** A quick test before `repeatedKeys`: whether `parsed` may have fewer keys than its text. */
export function mayRepeatKeys(text: string, parsed: unknown): boolean {
  let count = 0;
  for (let at = text.indexOf(':'); at !== -1; at = text.indexOf(':', at + 1))
    if (text.charCodeAt(at - 1) <= quote) count += 1; // A quote or white space ends a key.
  for (const open = [parsed ?? {}]; open.length > 0 && count > 0;) {
    const value = open.pop() as Record<string, unknown>;
    const isArray = Array.isArray(value);
    for (const key in value) {
      const part = value[key];
      if (!isArray) count -= 1;
      if (typeof part === 'object' && part !== null) open.push(part);
    }
  }
  return count > 0;
}

export const repeatedKeyText = ({ key, field }: RepeatedKey): string =>
  `the key ${JSON.stringify(truncate(key))} occurs twice in one object${field === undefined || field === key ? '' : ` within ${JSON.stringify(truncate(field))}`}`;

function isExact(token: string): boolean {
  if (token.length < 16 && !/[eE]/.test(token)) return true;
  const value = Number(token);
  if (Number.isNaN(value)) return true; // JSON.parse will reject the token.
  if (Number.isSafeInteger(value) && /^-?\d+$/.test(token)) return true;
  return Number.isFinite(value) && roundTrips(token, value);
}

const decimalPattern = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/**
 * From this magnitude on, JavaScript and Go write numbers with an exponent. Python does so from
 * 1e16.
 */
const exponentNotationMin = 1e21;

/**
 * Returns the digits of an integer beyond 2^53, in any notation: `1e+20` gives 1 followed by 20
 * zeros.
 */
function largeInteger(token: string): string | undefined {
  const value = Number(token);
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return undefined;
  const [, sign = '', integerPart = '', fraction = '', exponent = '0'] =
    decimalPattern.exec(token) ?? [];
  if (integerPart === '') return undefined;
  const point = integerPart.length + Number(exponent);
  const isInteger = !/[1-9]/.test((integerPart + fraction).slice(point));
  if (!isInteger || (!/^-?\d+$/.test(token) && Math.abs(value) >= exponentNotationMin))
    return undefined;
  const digits = (integerPart + fraction).slice(0, point).padEnd(point, '0');
  return `${sign}${digits.replace(/^0+/, '')}`;
}

/** A double preserves any decimal with this many digits. */
const safeDigits = 15;

/** The limit of `toExponential`. */
const digitsMax = 100;

/**
 * Whether printing the value with the token's number of digits reproduces the token, so that no
 * other token stands for the same value.
 */
function roundTrips(token: string, value: number): boolean {
  const digits = digitsOf(token);
  if (digits.length <= safeDigits) return value !== 0 || digits === '';
  if (digits.length > digitsMax) return false;
  const shortest = digitsOf(value.toExponential());
  if (digits.length === shortest.length) return digits === shortest;
  return digitsOf(value.toExponential(digits.length - 1)) === digits;
}

function digitsOf(token: string): string {
  return token
    .replace(/[eE].*$/, '')
    .replace(/\D/g, '')
    .replace(/^0+/, '');
}

/** The index of the closing quote, or the length of the text if there is none. */
function stringEnd(text: string, from: number): number {
  for (let index = from; index < text.length; index += 1) {
    const c = text.charCodeAt(index);
    if (c === backslash) index += 1;
    else if (c === quote) return index;
  }
  return text.length;
}

const startsNumber = (c: number): boolean => c === minus || (c >= digitZero && c <= digitNine);

const continuesNumber = (c: number): boolean =>
  startsNumber(c) || c === plus || c === dot || c === upperE || c === lowerE;

function truncate(token: string): string {
  return token.length > 40 ? `${token.slice(0, 40)}…` : token;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
