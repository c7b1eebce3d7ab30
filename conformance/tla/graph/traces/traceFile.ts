/**
 * Types, parsing helpers and error reporting that the trace file formats share. The formats are ITF
 * (the Informal Trace Format of Apalache and Quint) and newline-delimited JSON. Trace files may
 * come from anywhere, so their contents are not trusted.
 */
import {
  repeatedKeys,
  repeatedKeyText,
  withExactIntegers,
  type Json,
} from '../../../base/text/exactJson.ts';
import type { TlaValue } from '../../value/value.ts';
import type { ValueTable } from '../../value/table.ts';
import type { EdgeLabel } from '../graph.ts';
import { GraphError, type GraphErrorCode } from '../graphError.ts';
import type { Trace } from './simulation.ts';

/** The maximum size of a trace file, in characters. A larger trace is impractical to replay. */
export const traceCharsMax = 256 << 20;

/** A step read from a trace file: the action and its named arguments, in file order. */
export interface NamedStep {
  readonly action: string;
  readonly args: ReadonlyMap<string, TlaValue>;
  /**
   * True if the arguments are Quint's nondeterministic choices (`mbt::nondetPicks`), which may
   * include those of other actions.
   */
  readonly hasPicks?: boolean;
}

/** A trace with the argument names and metadata from its file. */
export interface NamedTrace extends Trace {
  /**
   * The steps with their argument names. Entry k is the step from state k to state k + 1, or
   * undefined if the file omits it.
   */
  readonly named: readonly (NamedStep | undefined)[];
  /**
   * Zero-based index of the state that the behaviour loops back to. The last index means
   * stuttering.
   */
  readonly loop?: number;
  /**
   * The constants that an ITF file lists in `params`, and those of the option `constants` that its
   * first state has. A constant maps to undefined if its value is missing or unreadable.
   */
  readonly params?: ReadonlyMap<string, TlaValue | undefined>;
  /** Textual metadata from the file, such as its source and description. */
  readonly facts: Readonly<Record<string, string>>;
}

/** Metadata to write with a trace. */
export interface TraceFacts {
  /** Parameter names by action. If omitted, arguments are written as a list. */
  readonly parameterNames?: Readonly<Record<string, readonly string[]>>;
  readonly loop?: number;
  /** Arbitrary textual metadata, such as `source: 'Voting.tla'`. */
  readonly facts?: Readonly<Record<string, string>>;
}

/** Options for parsing a trace. */
export interface ReadTraceOptions {
  /** The file name shown in errors. */
  readonly file?: string;
  /** The table in which to intern values. Default: a new table. */
  readonly values?: ValueTable;
  /** The expected variables, in the order that the trace should have. */
  readonly variables?: readonly string[];
  /**
   * The constants of the spec. In ITF, a field of such a name is a parameter, even if `params` omits
   * it, and must have the same value in every state that gives it.
   */
  readonly constants?: readonly string[] | undefined;
  /**
   * Strings to read as model values, since other tools write `a1` and `a1_OF_ACCEPTOR` as strings.
   */
  readonly modelValues?: Iterable<string>;
  /** Whether to read `{"#tup": []}` as the record to which Quint compiles its unit value. */
  readonly hasQuintUnit?: boolean | undefined;
  /** Parameter names by action, which set the order of arguments. Default: file order. */
  readonly parameterNames?: Readonly<Record<string, readonly string[]>>;
}

const defaultAdvice =
  'Give a complete, unmodified trace in ITF (Apalache, Quint, bisim) or NDJSON.';

export function throwTraceError(
  file: string | undefined,
  problem: string,
  options: { code?: GraphErrorCode; cause?: unknown; next?: string } = {},
): never {
  const { code = 'bad-trace', cause } = options;
  throw new GraphError(
    code,
    `${file ?? 'the trace'}: ${problem}`,
    options.next ?? defaultAdvice,
    cause,
  );
}

/**
 * Returns the label of a step, with its arguments in parameter order if the parameters are known.
 * If an argument is missing, the label has only the action name.
 */
export function labelOf(
  step: NamedStep | undefined,
  parameterNames: ReadTraceOptions['parameterNames'],
): EdgeLabel | undefined {
  if (step === undefined) return undefined;
  const names = parameterNamesOf(parameterNames, step.action) ?? [...step.args.keys()];
  const args = names.map((name, index) => step.args.get(name) ?? step.args.get(String(index)));
  return { action: step.action, args: args.includes(undefined) ? [] : (args as TlaValue[]) };
}

/**
 * Returns one warning for each distinct way in which the steps in a file do not match the spec's
 * actions and parameters.
 */
export function argumentWarnings(
  { named: namedSteps, labels }: NamedTrace,
  parameterNames: ReadTraceOptions['parameterNames'],
): string[] {
  const warnings = namedSteps.flatMap((step, index) => {
    const names = step && parameterNamesOf(parameterNames, step.action);
    const usedCount = labels[index]?.args.length;
    if (step === undefined) return [];
    if (names === undefined) return [`${step.action} is not an action of the spec`];
    if (usedCount === step.args.size && usedCount === names.length) return [];
    const argumentNames = [...step.args.keys()].map((name) => `'${name}'`).join(', ');
    const mismatch = `the spec declares ${step.action}(${names.join(', ')}), but the trace passes ${argumentNames || 'no arguments'}`;
    return [
      `${mismatch}; ${usedCount === names.length ? 'the extra arguments are ignored' : 'the step is tried with every possible argument value'}`,
    ];
  });
  return [...new Set(warnings)];
}

export function parameterNamesOf(
  names: Readonly<Record<string, readonly string[]>> | undefined,
  action: string,
): readonly string[] | undefined {
  return names !== undefined && Object.hasOwn(names, action) ? names[action] : undefined;
}

/**
 * Returns the order of the variables, which is the caller's if given and otherwise the file's.
 * Throws if the two have different variables.
 */
export function resolveVariableOrder(
  names: readonly string[],
  options: ReadTraceOptions,
): readonly string[] {
  const { variables } = options;
  if (variables === undefined) return names;
  const missing = variables.filter((name) => !names.includes(name));
  const extra = names.filter((name) => !variables.includes(name));
  if (missing.length === 0 && extra.length === 0) return variables;
  const problem = `its variables are ${names.join(', ') || 'none'}; expected ${variables.join(', ')}`;
  return throwTraceError(options.file, problem, {
    code: 'variables',
    next: 'Give a trace of this spec, or the binding of the trace’s own spec.',
  });
}

/** Parses JSON without losing a digit or a key. `location` is prefixed to the error message. */
export function parseExactJson(text: string, file: string | undefined, location = ''): Json {
  let json: Json;
  try {
    // JSON allows no byte-order mark, but many tools write one.
    json = JSON.parse(withExactIntegers(text.replace(/^\ufeff/, ''))) as Json;
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `${location}not JSON: ${reason.replaceAll(/\s+/g, ' ').slice(0, 200)}`;
    return throwTraceError(file, message, { cause });
  }
  const [repeated] = repeatedKeys(text);
  if (repeated === undefined) return json;
  const next = 'Give each key one value.';
  return throwTraceError(file, `${location}${repeatedKeyText(repeated)}`, {
    code: 'bad-value',
    next,
  });
}
