// Writes recorded values as TLA+ text for a generated module. Whatever a value contains, its text is
// one expression that means this value: recordings are data, never code.

import type { Pattern } from '../../project/recording/pattern.ts';
import { formatString } from '../../tla/value/format.ts';
import { canonicalText } from '../../tla/value/table.ts';
import { identifier, isModelValue, type TlaValue } from '../../tla/value/value.ts';

/** Reserved words, which SANY does not accept as field names. */
const reservedWords = new Set(
  (
    'ACTION ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DEF DEFINE DEFS ' +
    'DOMAIN ELSE ENABLED EXCEPT EXTENDS HAVE HIDE IF IN INSTANCE LAMBDA LEMMA LET LOCAL MODULE ' +
    'NEW OBVIOUS OMITTED ONLY OTHER PICK PROOF PROPOSITION PROVE QED RECURSIVE SF_ STATE SUBSET ' +
    'SUFFICES TAKE TEMPORAL THEN THEOREM UNCHANGED UNION USE VARIABLE VARIABLES WF_ WITH WITNESS'
  ).split(' '),
);

const isFieldName = (name: string): boolean =>
  identifier.test(name) && !reservedWords.has(name) && !/^(WF_|SF_)/.test(name);

/**
 * How a generated module writes strings and model values, where that differs from the spec's
 * notation.
 */
export interface Spelling {
  /**
   * Returns true if the string must be written as an expression instead of a literal. TLC sorts
   * strings in the order in which it first sees them, so a new literal could change the result of a
   * CHOOSE in the spec.
   */
  isDeferred(text: string): boolean;
  modelValue(name: string): string;
}

const defaultSpelling: Spelling = { isDeferred: () => false, modelValue: (name) => name };

/**
 * The name of the constant that stands for a model value, whose own name may mean something else in
 * the spec.
 */
export const modelValueName = (name: string): string => `BisimValue_${name}`;

/** Formats a value as a TLA+ expression, which may use the operators of `BisimTools`. */
export function tlaText(value: TlaValue, spelling: Spelling = defaultSpelling): string {
  switch (typeof value) {
    case 'boolean':
      return value ? 'TRUE' : 'FALSE';
    case 'number':
    case 'bigint':
      return value < 0 ? `BisimMinus(${-value})` : String(value);
    case 'string':
      return spelling.isDeferred(value)
        ? `BisimTail("@${stringText(value).slice(1)})`
        : stringText(value);
    default:
      return compositeText(value, spelling);
  }
}

const listText = (values: Iterable<TlaValue>, spelling: Spelling): string =>
  Array.from(values, (each) => tlaText(each, spelling)).join(', ');

function compositeText(value: TlaValue & object, spelling: Spelling): string {
  if (isModelValue(value)) return spelling.modelValue(value.name);
  if (Array.isArray(value)) return `<<${listText(value as readonly TlaValue[], spelling)}>>`;
  if (value instanceof Set) return `{${listText(value as ReadonlySet<TlaValue>, spelling)}}`;
  if (value instanceof Map)
    return functionText([...(value as ReadonlyMap<TlaValue, TlaValue>)], spelling);
  const fields = Object.entries(value as Readonly<Record<string, TlaValue>>);
  if (fields.length === 0) return '<<>>';
  if (fields.some(([name]) => !isFieldName(name) || spelling.isDeferred(name)))
    return functionText(fields, spelling);
  return `[${fields.map(([name, each]) => `${name} |-> ${tlaText(each, spelling)}`).join(', ')}]`;
}

function functionText(
  pairs: readonly (readonly [TlaValue, TlaValue])[],
  spelling: Spelling,
): string {
  if (pairs.length === 0) return '<<>>';
  const keys = pairs.map(([key]) => key);
  const values = pairs.map(([, each]) => each);
  return `BisimFunction(<<${listText(keys, spelling)}>>, <<${listText(values, spelling)}>>)`;
}

/** Matches text that SANY accepts in a string literal, either verbatim or escaped. */
const sanyStringPattern = /^[\x20-\x7e\x80-\xff\n\t\f\r]*$/;
const escapePrefix = '@bisim:';

/**
 * Formats a string literal. SANY was observed to reject most Unicode characters, so no string in a
 * spec contains them. Recorded strings that do are written in an escaped form, which keeps equal
 * strings equal and different strings different.
 */
function stringText(text: string): string {
  if (sanyStringPattern.test(text) && !text.startsWith(escapePrefix)) return formatString(text);
  const escaped = text.replace(/[^\x20-\x5b\x5d-\x7e]/g, (unit) => {
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
  return formatString(`${escapePrefix}${escaped}`);
}

/** Restores the original strings in TLC's output, by undoing the escaping of `stringText`. */
export function unescapeStrings(printed: string): string {
  if (!printed.includes(`"${escapePrefix}`)) return printed;
  return printed.replace(/"@bisim:((?:[^"\\]|\\.)*)"/g, (_, escaped: string) =>
    formatString(
      escaped
        .replace(/\\(["\\])/g, '$1')
        .replace(/\\u([0-9a-f]{4})/g, (_all, hex: string) =>
          String.fromCharCode(parseInt(hex, 16)),
        ),
    ),
  );
}

/** Formats a pattern for reports. */
export function patternText(pattern: Pattern): string {
  switch (pattern.kind) {
    case 'is':
      return valueText(pattern.value);
    case 'size':
      return `(size ${pattern.size})`;
    case 'has':
      return `{${[...pattern.elements.map(patternText), '…'].join(', ')}}`;
    case 'entries': {
      const entries = pattern.entries.map(([key, each]) => {
        const name = typeof key === 'string' && isFieldName(key) ? key : valueText(key);
        return `${name} |-> ${patternText(each)}`;
      });
      return `[${[...entries, ...(pattern.isWhole ? [] : ['…'])].join(', ')}]`;
    }
  }
}

function valueText(value: TlaValue): string {
  const text = tlaText(value);
  // Formatting is slower, and needed only where the text uses the helpers of generated modules.
  return /bisim/i.test(text) ? canonicalText(value) : text;
}

/**
 * Encodes a pattern as the tuple that the generated module's `BisimMatches` matches values against. An
 * undefined pattern matches any value.
 */
export function encodePattern(pattern: Pattern | undefined, spelling: Spelling): string {
  if (pattern === undefined) return '<<>>';
  const encode = (each: Pattern): string => encodePattern(each, spelling);
  switch (pattern.kind) {
    case 'is':
      return `<<${tlaText(pattern.value, spelling)}>>`;
    case 'size':
      return `<<1, ${pattern.size}>>`;
    case 'has':
      return `<<2, <<${pattern.elements.map(encode).join(', ')}>>>>`;
    case 'entries': {
      const entries = pattern.entries.map(
        ([key, each]) => `<<${tlaText(key, spelling)}, ${encode(each)}>>`,
      );
      return `<<${pattern.isWhole ? 4 : 3}, <<${entries.join(', ')}>>>>`;
    }
  }
}

// Keeps recordings from changing the value of CHOOSE, which follows the order in which TLC first sees
// strings. That order is: the strings of the checked model, those of the run's constants (sorted),
// those that the spec's constant definitions compute, and all other recorded ones (sorted).

export class RecordedStrings implements Spelling {
  readonly #modelStrings: ReadonlySet<string>;
  readonly #deferredStrings = new Set<string>();
  readonly modelValue = modelValueName;

  constructor(modelOrder: readonly string[]) {
    this.#modelStrings = new Set(modelOrder);
  }

  isDeferred(text: string): boolean {
    if (this.#modelStrings.has(text)) return false;
    this.#deferredStrings.add(text);
    return true;
  }

  /**
   * Returns the strings whose order is fixed before TLC evaluates anything, in a run with these
   * constants.
   */
  orderWith(constants: ReadonlyMap<string, TlaValue>): readonly string[] {
    const constantStrings = new RecordedStrings([]);
    for (const value of constants.values()) tlaText(value, constantStrings);
    return [...new Set([...this.#modelStrings, ...[...constantStrings.#deferredStrings].sort()])];
  }

  /**
   * Returns the definition that interns the deferred strings. It must precede every recorded value,
   * because TLC evaluates constant definitions in source order.
   */
  definition(): string {
    return `BisimStrings == ${tlaText([...this.#deferredStrings].sort(), this)}`;
  }
}
