/**
 * Reads and writes traces in the Informal Trace Format (ITF), which Apalache and Quint write and in
 * which Bisim saves counterexamples and failed replays. Bisim stores the action and its arguments
 * in each state's `#meta`. The reader also understands Quint's `mbt::actionTaken` and
 * `mbt::nondetPicks`, and Apalache's encoding of temporal properties.
 *
 * Invariants:
 * - A written trace reads back with the same states and steps.
 * - An invalid file causes a `GraphError` that gives the location of the problem.
 */
import type { Json } from '../../value/exactJson.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { ItfValueError, ItfValueReader, ItfValueWriter, type IntegerForm } from './itfValue.ts';
import type { Trace } from './simulation.ts';
import {
  columnsOf,
  labelOf,
  ownNames,
  parseExactJson,
  refuseTrace,
  traceCharsMax,
  type NamedStep,
  type NamedTrace,
  type ReadTraceOptions,
  type TraceFacts,
} from './traceFile.ts';

const actionTaken = 'mbt::actionTaken';
const nondetPicks = 'mbt::nondetPicks';
const formatPage = 'https://apalache-mc.org/docs/adr/015adr-trace.html';

type Fields = { readonly [name: string]: Json };

/** Serializes a trace deterministically as ITF (Informal Trace Format), one state per line. */
export function writeItf(trace: Trace, o: TraceFacts = {}): string {
  const steps = stepsWriter(trace, o, 'bigint');
  const { modelValues } = steps;
  const meta = {
    format: 'ITF',
    'format-description': formatPage,
    ...o.facts,
    ...(modelValues.length === 0 ? {} : { modelValues }),
  };
  const states = Array.from({ length: trace.length }, (_, k) => {
    const step = steps.step(k);
    const said = step === undefined ? '' : `,${step}`;
    const fields = steps.fields(k);
    return `  {"#meta":{"index":${k}${said}}${fields === '' ? '' : `,${fields}`}}`;
  });
  return [
    `{"#meta":${JSON.stringify(meta)},`,
    ` "vars":${JSON.stringify(trace.variables)},`,
    ...(o.loop === undefined ? [] : [` "loop":${o.loop},`]),
    ' "states":[',
    `${states.join(',\n')}\n ]}`,
    '',
  ].join('\n');
}

/** Formats the JSON fragments that the ITF and NDJSON formats share. */
interface StepsWriter {
  readonly modelValues: readonly string[];
  /** Formats the variables of state k, as in `"x":1,"y":2`. */
  fields(k: number): string;
  /**
   * Formats the step that leads to state k, as in `"action":"A","args":{…}`. Returns undefined if
   * the trace has no label for it.
   */
  step(k: number): string | undefined;
}

export function stepsWriter(
  trace: Trace,
  { parameterNames }: TraceFacts,
  integers: IntegerForm,
): StepsWriter {
  const { values, variables, states } = trace;
  const args = trace.labels.map((label) => label?.args.map((arg) => values.intern(arg)) ?? []);
  const writer = new ItfValueWriter(values, [...states, ...args.flat()], integers);
  const width = variables.length;
  return {
    modelValues: writer.modelValues,
    fields: (k) =>
      variables
        .map((name, i) => `${JSON.stringify(name)}:${writer.text(states[k * width + i]!)}`)
        .join(','),
    step: (k) => {
      const label = trace.labels[k - 1];
      if (label === undefined) return undefined;
      const texts = (args[k - 1] ?? []).map((id) => writer.text(id));
      const names = ownNames(parameterNames, label.action);
      const given =
        names?.length === texts.length
          ? `{${texts.map((text, i) => `${JSON.stringify(names[i])}:${text}`).join(',')}}`
          : `[${texts.join(',')}]`;
      return `"action":${JSON.stringify(label.action)},"args":${given}`;
    },
  };
}

/** Parses a trace in ITF (Informal Trace Format). */
export function readItf(text: string, o: ReadTraceOptions = {}): NamedTrace {
  const { file } = o;
  if (text.trim() === '') refuseTrace(file, 'the file is empty', { code: 'no-states' });
  if (text.length > traceCharsMax) refuseTrace(file, 'the file is too large for a trace');
  const json = fieldsOf(parseExactJson(text, file)) ?? refuseTrace(file, 'not a JSON object');
  const { states, loop } = json;
  if (!Array.isArray(states)) return refuseTrace(file, 'it has no "states" array');
  if (states.length === 0) refuseTrace(file, 'the trace has no states', { code: 'no-states' });
  const meta = fieldsOf(json['#meta']) ?? {};
  const rows = states.map(
    (each, k) => fieldsOf(each) ?? refuseTrace(file, `states[${k}] is not an object`),
  );
  const reader = new StatesReader(variablesOf(json, rows[0] ?? {}, file), meta, o);
  for (const row of rows) {
    const at = `states[${reader.length}]`;
    reader.state(at, row, reader.length === 0 ? undefined : stepOf(reader, at, row));
  }
  const encoded = encodedLoop(rows, (one, other) => reader.isSame(one, other));
  const params = new Map(textsOf(json.params)?.map((name) => [name, reader.param(rows[0]![name])]));
  return { ...reader.trace(loop ?? encoded, factsOf(meta)), ...(params.size > 0 && { params }) };
}

export function fieldsOf(json: Json | undefined): Fields | undefined {
  const isFields = typeof json === 'object' && json !== null && !Array.isArray(json);
  return isFields ? json : undefined;
}

/** Returns the string-valued entries of a file's metadata. */
export function factsOf(meta: Fields): Record<string, string> {
  const texts = Object.entries(meta).filter((each) => typeof each[1] === 'string');
  return Object.fromEntries(texts as [string, string][]);
}

/**
 * Returns the names of the file's variables. Quint also lists its bookkeeping variables, and lists
 * them twice, so these are removed.
 */
function variablesOf(json: Fields, first: Fields, file: string | undefined): string[] {
  const listed = json.vars === undefined ? [] : textsOf(json.vars);
  if (listed === undefined) return refuseTrace(file, '"vars" is not a list of names');
  const params = json.params === undefined ? [] : textsOf(json.params);
  const names = new Set([...listed, ...Object.keys(first)]);
  const others = new Set(['#meta', actionTaken, nondetPicks, ...(params ?? [])]);
  return [...names].filter((name) => !others.has(name) && !isAddedVariable(name, first));
}

export function textsOf(json: Json | undefined): string[] | undefined {
  if (!Array.isArray(json)) return undefined;
  const texts = json.filter((each) => typeof each === 'string');
  return texts.length === json.length ? texts : undefined;
}

/** Shortens `spec::module::x` to `x`, unless two variables would then have the same name. */
function shortNames(names: readonly string[]): readonly string[] {
  const short = names.map((name) =>
    name.slice(name.lastIndexOf('::') + (name.includes('::') ? 2 : 1)),
  );
  return new Set(short).size === names.length ? short : names;
}

function stepOf(reader: StatesReader, at: string, row: Fields): NamedStep | undefined {
  const meta = fieldsOf(row['#meta']) ?? {};
  if (typeof meta.action === 'string') {
    return reader.step(`${at}["#meta"]`, meta.action, meta.args);
  }
  const taken = row[actionTaken];
  if (typeof taken !== 'string' || taken === '') return undefined;
  const picks = Object.entries(fieldsOf(row[nondetPicks]) ?? {}).flatMap(([name, pick]) => {
    const { tag, value } = fieldsOf(pick) ?? {};
    // The picks that belong to other actions are `None`.
    return tag === 'Some' && value !== undefined ? [[name, value] as const] : [];
  });
  const action = taken.slice(taken.lastIndexOf(':') + 1);
  return { ...reader.step(at, action, Object.fromEntries(picks)), hasPicks: true };
}

/** Collects the states of one trace. The ITF and NDJSON readers both use it. */
export class StatesReader {
  length = 0;
  private readonly o: ReadTraceOptions;
  private readonly values: ValueTable;
  private readonly reader: ItfValueReader;
  private readonly names: readonly string[];
  private readonly variables: readonly string[];
  private readonly rows: number[] = [];
  private readonly named: (NamedStep | undefined)[] = [];

  /** `names` are the variable names as they appear in the file. */
  constructor(names: readonly string[], meta: Fields, o: ReadTraceOptions) {
    const short = shortNames(names);
    this.o = o;
    this.variables = columnsOf(short, o);
    this.names = this.variables.map((name) => names[short.indexOf(name)]!);
    this.values = o.values ?? new ValueTable();
    const listed = textsOf(meta.modelValues) ?? [];
    this.reader = new ItfValueReader(this.values, new Set([...listed, ...(o.modelValues ?? [])]));
  }

  /** Appends a state. `at` is its location in the file, for error messages. */
  state(at: string, fields: Fields, step: NamedStep | undefined): void {
    for (const name of this.names) {
      if (!Object.hasOwn(fields, name)) {
        refuseTrace(this.o.file, `${at} has no value for ${name}`, { code: 'variables' });
      }
      this.rows.push(this.internValue(`${at}[${JSON.stringify(name)}]`, fields[name]));
    }
    if (this.length > 0) this.named.push(step);
    this.length++;
  }

  isSame(one: number, other: number): boolean {
    const { rows, names } = this;
    return names.every((_, i) => rows[one * names.length + i] === rows[other * names.length + i]);
  }

  /** Parses an action with its arguments, which are either an object or a list. */
  step(at: string, action: string, args: Json | undefined): NamedStep {
    const isGiven = args === undefined || typeof args === 'object';
    const entries = isGiven
      ? Object.entries(args ?? {})
      : refuseTrace(this.o.file, `${at}: "args" must be an object or a list`);
    const known = ownNames(this.o.parameterNames, action);
    const names = Array.isArray(args) && known?.length === args.length ? known : undefined;
    const read = entries.map(([name, value], i): [string, TlaValue] => {
      const id = this.internValue(`${at}.args[${JSON.stringify(name)}]`, value);
      return [names?.[i] ?? name, this.values.value(id)];
    });
    return { action, args: new Map(read) };
  }

  /**
   * Parses a constant, or returns undefined if that fails. A constant may be an infinite set, and
   * the states are usable without it.
   */
  param(json: Json | undefined): TlaValue | undefined {
    if (fieldsOf(json)?.['#unserializable'] !== undefined) return undefined;
    try {
      return this.values.value(this.reader.id(json));
    } catch (error) {
      if (error instanceof ItfValueError) return undefined;
      throw error;
    }
  }

  private internValue(at: string, json: Json | undefined): number {
    try {
      return this.reader.id(json);
    } catch (error) {
      if (!(error instanceof ItfValueError)) throw error;
      const message = `${at}${error.at}: ${error.message}`;
      return refuseTrace(this.o.file, message, { code: 'bad-value', cause: error });
    }
  }

  trace(loop: Json | undefined, facts: Readonly<Record<string, string>>): NamedTrace {
    const { length, named, variables, values } = this;
    const isLoop = typeof loop === 'number' && Number.isInteger(loop) && loop >= 0 && loop < length;
    if (loop !== undefined && !isLoop) {
      return refuseTrace(
        this.o.file,
        `the loop begins at ${JSON.stringify(loop)}, which is not a state of the trace`,
      );
    }
    return {
      variables,
      values,
      length,
      states: Int32Array.from(this.rows),
      labels: named.map((step) => labelOf(step, this.o.parameterNames)),
      named,
      ...(isLoop ? { loop } : {}),
      facts,
    };
  }
}

type State = { readonly [name: string]: Json };

const inLoop = '__InLoop';
const saved = '__saved_';
const judging = '__temporal_';

const isEncoded = (state: State): boolean => typeof state[inLoop] === 'boolean';

/**
 * Whether Apalache added the variable to check a temporal property as an invariant (its
 * `LoopEncoder` and `TableauEncoder`). `__InLoop` becomes true with the step after the state to
 * which the behaviour returns, which is also its last state. `__saved_x` holds the value of x
 * there, and the others evaluate parts of the formula.
 */
function isAddedVariable(name: string, state: State): boolean {
  if (!isEncoded(state) || !name.startsWith('__')) return false;
  const isOfSpec = Object.hasOwn(state, saved + name) && !name.startsWith(judging);
  return !isOfSpec;
}

/**
 * Decodes Apalache's loop encoding. Returns the index of the first state inside the loop, provided
 * that the last state equals the state before it.
 */
function encodedLoop(
  states: readonly State[],
  isSame: (one: number, other: number) => boolean,
): number | undefined {
  const first = states.findIndex((state) => state[inLoop] === true);
  return first > 0 && isSame(first - 1, states.length - 1) ? first : undefined;
}
