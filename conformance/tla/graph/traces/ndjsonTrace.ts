/**
 * Reads and writes traces as newline-delimited JSON, which suits streams and `jq`. A header line
 * names the variables, and each further line holds a state and the action that led to it. Values
 * are encoded as in the Informal Trace Format (ITF). A file may contain several traces in sequence.
 *
 * Invariants:
 * - A written trace reads back unchanged.
 * - A truncated last line is an error.
 */
import {
  asJsonObject,
  stringMetadata,
  StatesReader,
  createStepsWriter,
  asStringArray,
} from './itf.ts';
import type { Json } from '../../../base/text/exactJson.ts';
import type { Trace } from './simulation.ts';
import {
  parseExactJson,
  throwTraceError,
  traceCharsMax,
  type NamedTrace,
  type ReadTraceOptions,
  type TraceFacts,
} from './traceFile.ts';

const formatName = 'bisim.trace.1';

/**
 * Serializes a trace as NDJSON. The output for several traces can be concatenated. `options.facts`
 * is free-form metadata for the header line.
 */
export function writeNdjsonTrace(trace: Trace, options: TraceFacts = {}): string {
  const stepsWriter = createStepsWriter(trace, options, 'number');
  const { modelValues } = stepsWriter;
  const header = {
    format: formatName,
    vars: trace.variables,
    ...(options.loop === undefined ? {} : { loop: options.loop }),
    meta: { ...options.facts, ...(modelValues.length === 0 ? {} : { modelValues }) },
  };
  const lines = Array.from({ length: trace.length }, (_, k) => {
    const stepText = stepsWriter.formatStep(k);
    return `{"index":${k}${stepText === undefined ? '' : `,${stepText}`},"state":{${stepsWriter.formatState(k)}}}`;
  });
  return [JSON.stringify(header), ...lines, ''].join('\n');
}

/** Parses NDJSON text that contains exactly one trace. */
export function readNdjsonTrace(text: string, options: ReadTraceOptions = {}): NamedTrace {
  const [trace, ...extraTraces] = readNdjsonTraces(text, options);
  if (trace === undefined || extraTraces.length > 0) {
    return throwTraceError(
      options.file,
      `it holds ${extraTraces.length + 1} traces; one was expected`,
      trace && {
        next: 'Give each trace in a file of its own, as bisim simulate --out FOLDER writes them.',
      },
    );
  }
  return trace;
}

/** Parses NDJSON text that contains one or more traces. */
export function readNdjsonTraces(text: string, options: ReadTraceOptions = {}): NamedTrace[] {
  if (text.length > traceCharsMax)
    throwTraceError(options.file, 'the file is too large for a trace');
  const lines = text.split('\n');
  const traces: NamedTrace[] = [];
  let builder: TraceBuilder | undefined;
  for (const [index, line] of lines.entries()) {
    if (line.trim() === '') continue;
    const location = `line ${index + 1}`;
    const isLast = index === lines.length - 1;
    const fields = asJsonObject(readLine(line, location, isLast, options));
    if (fields === undefined)
      return throwTraceError(options.file, `${location} is not a JSON object`);
    if (fields.format !== undefined) {
      if (builder !== undefined) traces.push(builder.finish());
      builder = new TraceBuilder(fields, location, options);
    } else if (builder === undefined) {
      return throwTraceError(options.file, `${location}: a state appears before the header line`, {
        next: `Start the file with {"format":"${formatName}","vars":[…]}. If each line is a bare state, convert it to ITF with \`jq -s '{states: .}'\`.`,
      });
    } else {
      builder.addState(fields, location);
    }
  }
  if (builder === undefined) {
    return throwTraceError(options.file, 'the file holds no trace', { code: 'no-states' });
  }
  return [...traces, builder.finish()];
}

/**
 * Parses a line. An invalid last line without a newline is reported as truncated, because its
 * writer may have crashed.
 */
function readLine(
  line: string,
  location: string,
  isLast: boolean,
  options: ReadTraceOptions,
): Json {
  try {
    return parseExactJson(line, options.file, `${location}: `);
  } catch (cause) {
    if (!isLast || !((cause as Error).cause instanceof SyntaxError)) throw cause;
    return throwTraceError(options.file, `${location} is cut short`, { code: 'cut-short', cause });
  }
}

type Fields = { readonly [name: string]: Json };

class TraceBuilder {
  readonly #reader: StatesReader;
  readonly #loop: Json | undefined;
  readonly #metadata: Record<string, string>;
  readonly #location: string;
  readonly #options: ReadTraceOptions;

  constructor(header: Fields, location: string, options: ReadTraceOptions) {
    if (header.format !== formatName) {
      const formatText = JSON.stringify(header.format) ?? 'nothing';
      throwTraceError(
        options.file,
        `${location}: the format is ${formatText.slice(0, 80)}, not "${formatName}"`,
      );
    }
    const names = asStringArray(header.vars) ?? [];
    if (!Array.isArray(header.vars) || new Set(names).size !== header.vars.length) {
      throwTraceError(options.file, `${location}: "vars" is not a list of distinct names`);
    }
    const meta = asJsonObject(header.meta) ?? {};
    this.#reader = new StatesReader(names, meta, options);
    this.#loop = header.loop;
    this.#metadata = stringMetadata(meta);
    this.#location = location;
    this.#options = options;
  }

  addState(fields: Fields, location: string): void {
    const reader = this.#reader;
    const state =
      asJsonObject(fields.state) ??
      throwTraceError(this.#options.file, `${location} has no "state"`);
    const { action, args, index } = fields;
    if (index !== undefined && index !== reader.length) {
      throwTraceError(
        this.#options.file,
        `${location}: its index is ${JSON.stringify(index)}, not ${reader.length}`,
      );
    }
    const hasAction = typeof action === 'string' && reader.length > 0;
    reader.addState(
      `${location}: state`,
      state,
      hasAction ? reader.step(location, action, args) : undefined,
    );
  }

  finish(): NamedTrace {
    if (this.#reader.length === 0) {
      throwTraceError(this.#options.file, `${this.#location}: the trace has no states`, {
        code: 'no-states',
      });
    }
    return this.#reader.toTrace(this.#loop, this.#metadata);
  }
}
