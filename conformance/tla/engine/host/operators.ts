// The TLA+ operators that need a host, the object that gives a spec files, environment variables
// and TLC's registers. They are keyed by module and name, and follow the Java code of TLC 1.8 and
// the CommunityModules.

import { replaceNumbers } from '../../../base/text/exactJson.ts';
import { gap } from '../../../base/verdict/findings.ts';
import { EvaluationError, UnsupportedError } from '../errors.ts';
import { spend } from '../value/budget.ts';
import { apply, asFunction, asSequence, fromPairs } from '../value/functions.ts';
import { truth } from '../value/logic.ts';
import { sortedElements } from '../value/sets.ts';
import { atoi, randomElement } from '../value/tlcModule.ts';
import {
  Atom,
  Fcn,
  FcnLike,
  model,
  show,
  string,
  tuple,
  type TlcOrder,
  type Value,
} from '../value/value.ts';
import { badFile, linesOf } from './dataFiles.ts';
import { recordOf, type Host } from './host.ts';
import type { TruncatedNumber } from './logs.ts';
import { tlcText } from './tlcText.ts';

/**
 * Applies Java's narrowing conversion, which drops the fraction and keeps the low 32 bits. It works
 * on the text, because a double would lose those bits.
 */
function narrowToInt32(number: string): number {
  const [, integerPart = '', fraction = '', exponent = '0'] =
    /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(number) ?? [];
  const shift = Number(exponent) - fraction.length;
  if (shift >= 32 || shift < -number.length) return 0;
  const [digits, scale] = [BigInt(integerPart + fraction), 10n ** BigInt(Math.abs(shift))];
  return Number(BigInt.asIntN(32, shift < 0 ? digits / scale : digits * scale));
}

/**
 * Converts JSON by the rules of TLC's Json module. Throws `SyntaxError` for text that has no TLA+
 * value.
 */
function fromJson(host: Host, text: string, location: string): Value {
  const { logs } = host;
  const json: unknown = JSON.parse(text);
  const isTruncated = (part: unknown): boolean => typeof part === 'number' && part !== (part | 0);
  const quotedText = replaceNumbers(text, (token) =>
    isTruncated(Number(token)) ? `"${token}"` : undefined,
  );
  const truncation = (token: unknown): TruncatedNumber => {
    const number = { text: String(token), value: narrowToInt32(String(token)), location };
    logs.firstTruncated ??= number;
    return number;
  };
  // `quoted` is the same JSON, with the exact text of each truncated number in its place.
  const convert = (part: unknown, quoted: unknown): Value => {
    spend(1);
    if (part === null) throw new SyntaxError('null has no TLA+ value');
    if (typeof part === 'string') return host.intern(part);
    if (typeof part === 'number') return isTruncated(part) ? truncation(quoted).value : part | 0;
    if (typeof part !== 'object') return part === true;
    const quotedParts = quoted as Record<string, unknown>;
    const entries = Object.entries(part);
    const isArray = Array.isArray(part);
    const fn = isArray
      ? tuple(entries.map(([key, each]) => convert(each, quotedParts[key])))
      : fromPairs(
          entries.map(([key, each]) => [host.intern(key), convert(each, quotedParts[key])]),
        );
    for (const [key, each] of entries) {
      if (!isTruncated(each)) continue;
      const index = isArray ? Number(key) : fn.domain.at(string(key));
      logs.watchTruncated(fn, index, truncation(quotedParts[key]));
    }
    return fn;
  };
  const quotedJson: unknown = quotedText === text ? json : JSON.parse(quotedText);
  if (isTruncated(json)) logs.firstTruncatedUse ??= truncation(quotedJson);
  return convert(json, quotedJson);
}

function toJson(value: Value, order: TlcOrder): string {
  if (typeof value !== 'object') return String(value);
  if (value instanceof Atom) return JSON.stringify(value.text);
  if (value instanceof FcnLike && !value.materialize().domain.isSequence)
    return toJsonObject(value, order);
  const items =
    value instanceof FcnLike ? value.materialize().values : sortedElements(value, order);
  return `[${items.map((each) => toJson(each, order)).join()}]`;
}

function toJsonArray(value: Value, order: TlcOrder): string {
  if (typeof value === 'object' && !(value instanceof Atom)) return toJson(value, order);
  throw new EvaluationError(`ToJsonArray of ${tlcText(value, order)}`);
}

/** As in TLC, the keys of a sequence start at 0. */
function toJsonObject(value: Value, order: TlcOrder): string {
  const fn = asFunction(value);
  const members = fn.domain.set.ordered(order).map((key, i) => {
    const name = key instanceof Atom ? key.text : tlcText(fn.domain.isSequence ? i : key, order);
    return `${JSON.stringify(name)}:${toJson(fn.apply(key), order)}`;
  });
  return `{${members.join()}}`;
}

/** The compiler passes one extra operand at the end: whether the call is primed. */
type HostOperator = (host: Host, ...operands: Value[]) => Value;

function text(value: Value): string {
  if (value instanceof Atom && !value.isModel) return value.text;
  throw new EvaluationError(`${show(value)} is not a string`);
}

function parseJson(host: Host, json: string, location: string): Value {
  try {
    return fromJson(host, json, location);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new EvaluationError(
      `cannot read ${location}: ${error.message.replace(/\p{Cc}/gu, ' ')}`,
      badFile,
    );
  }
}

function readJson(host: Host, file: string): Value {
  const value = parseJson(host, host.files.require(file), file);
  // An empty object is the same value as an empty array.
  if (!(value instanceof Fcn) || !value.domain.isSequence) {
    host.logs.addObject(file, value, (element) => toJson(element, host.order));
    return value;
  }
  const items = value.values;
  return host.logs.add(file, value, (i) => ({
    file,
    number: i + 1,
    text: toJson(items[i]!, host.order),
  }));
}

function readJsonLines(host: Host, file: string): Value {
  const lines = linesOf(host.files.require(file)).flatMap((json, i) =>
    json.trim() === '' ? [] : [{ line: i + 1, text: json }],
  );
  const log = tuple(lines.map((each) => parseJson(host, each.text, `${file}:${each.line}`)));
  host.logs.add(file, log, (i) => ({ file, number: i + 1, ...lines[i]! }));
  if (lines.length === 1)
    host.logs.addObject(file, log.values[0]!, (element) => toJson(element, host.order));
  return log;
}

/** Java takes the delimiter as a regular expression. Only those that match one fixed text are supported. */
function literalDelimiter(pattern: string): string {
  if (!/^(?:[^\\.|*+?^$()[\]{}]|\\[\Wt])+$/.test(pattern))
    throw new UnsupportedError(
      `the regular expression ${JSON.stringify(pattern)} as a delimiter of CSVRead`,
    );
  return pattern.replace(/\\(.)/g, (_, char: string) => (char === 't' ? '\t' : char));
}

function readCsv(host: Host, columns: Value, pattern: string, name: string): Value {
  const [names, delimiter] = [asSequence(columns).values, literalDelimiter(pattern)];
  const lines = linesOf(host.files.read(name) ?? '');
  const rows = lines.map((line, row) => {
    const cells = line.split(delimiter);
    if (cells.length < names.length)
      throw new EvaluationError(
        `cannot read ${name}:${row + 1}: expected ${names.length} columns, found ${cells.length}`,
      );
    return fromPairs(names.map((column, i) => [column, host.intern(cells[i]!)]));
  });
  return host.logs.add(name, tuple(rows), (i) => ({
    file: name,
    line: i + 1,
    number: i + 1,
    text: lines[i]!,
  }));
}

function formatTemplate(host: Host, template: string, values: readonly Value[]): string {
  let next = 0;
  return template.replace(
    /%(?:(\d+)\$)?(.?)/g,
    (specifier, position: string | undefined, kind: string) => {
      if (kind === '%' || kind === 'n') return kind === 'n' ? '\n' : '%';
      if (kind !== 's') throw new UnsupportedError(`the format ${specifier} of CSVWrite`);
      const value = values[position === undefined ? next++ : Number(position) - 1];
      if (value === undefined) throw new EvaluationError(`CSVWrite has no value for ${specifier}`);
      return tlcText(value, host.order);
    },
  );
}

/** Operators that return the same value whenever they are evaluated. */
const constantOperators: Readonly<Record<string, HostOperator>> = {
  'TLC.Print': (host, out, value) => host.print(out, value) && value,
  'TLC.PrintT': (host, out) => host.print(out),
  'TLC.ToString': (host, value) => string(tlcText(value, host.order)),
  'TLC.RandomElement': ({ gaps, mayDraw }, set, seed) => {
    if (!mayDraw) throw new UnsupportedError('RandomElement of module TLC');
    if (!gaps.some(({ id }) => id === 'random-choice'))
      gaps.push(gap('random-choice', 'only the values that RandomElement drew were checked'));
    return randomElement(set, seed as number);
  },
  'TLCExt.TLCModelValue': (_, name) => model(text(name)),
  'IOUtils.IOEnv': (host) => host.environment,
  'IOUtils.atoi': (_, digits) => atoi(digits),
  'IOUtils.Deserialize': (host, file, options) => {
    const option = (name: string): string => text(apply(options, string(name)));
    if (option('format') !== 'TXT' || !/^utf-?8$/i.test(option('charset')))
      throw new UnsupportedError('Deserialize of anything but TXT in UTF-8');
    const content = host.files.read(text(file));
    const stderr = string(content === undefined ? `no such file: ${text(file)}` : '');
    return recordOf({
      exitValue: content === undefined ? 1 : 0,
      stdout: string(content ?? ''),
      stderr,
    });
  },
  'Json.ToJson': (host, value) => string(toJson(value, host.order)),
  'Json.ToJsonArray': (host, value) => string(toJsonArray(value, host.order)),
  'Json.ToJsonObject': (host, value) => string(toJsonObject(value, host.order)),
  'Json.JsonDeserialize': (host, file) =>
    host.cached(`json ${text(file)}`, () => readJson(host, text(file))),
  'Json.ndJsonDeserialize': (host, file) =>
    host.cached(`lines ${text(file)}`, () => readJsonLines(host, text(file))),
  'CSV.CSVRead': (host, columns, delimiter, file) =>
    host.cached(show(tuple([columns, delimiter, file])), () =>
      readCsv(host, columns, text(delimiter), text(file)),
    ),
};

/** Operators that depend on the search or have a side effect, so their values are never reused. */
const volatileOperators: Readonly<Record<string, HostOperator>> = {
  'TLC.TLCGet': (host, key, isPrimed) => host.get(key, isPrimed === true),
  'TLC.TLCSet': (host, key, value) => host.set(key, value),
  'TLCExt.TLCGetOrDefault': (host, key, fallback) => host.registers.get(key) ?? fallback,
  'TLCExt.Trace': (host) => tuple(host.trace()),
  'Json.JsonSerialize': (host, file, value) =>
    host.write(text(file), toJson(asFunction(value), host.order), 'w'),
  'Json.ndJsonSerialize': (host, file, value) => {
    const lines = asSequence(value).values.map((each) => `${toJson(each, host.order)}\n`);
    return host.write(text(file), lines.join(''), 'w');
  },
  'CSV.CSVRecords': (host, file) => host.files.lineCount(text(file)),
  'CSV.CSVWrite': (host, template, values, file) =>
    host.write(
      text(file),
      `${formatTemplate(host, text(template), asSequence(values).values)}\n`,
      'a',
    ),
  'CSV.CSVWriteRecord': (host, record, delimiter, hasHeader, file) => {
    const keys = asFunction(record).domain.set.ordered(host.order);
    const cells = keys.map((key) => tlcText(apply(record, key), host.order));
    const rows = truth(hasHeader) ? [keys.map(text), cells] : [cells];
    return host.write(
      text(file),
      rows.map((row) => `${row.join(text(delimiter))}\n`).join(''),
      'a',
    );
  },
};

export const hostOperators: Readonly<Record<string, HostOperator>> = {
  ...constantOperators,
  ...volatileOperators,
};

export const isVolatileName = (qualified: string): boolean => qualified in volatileOperators;
