/**
 * Reads and writes traces as newline-delimited JSON, which suits streams and `jq`. A header line
 * names the variables, and each further line holds a state and the action that led to it. Values
 * are encoded as in ITF. A file may contain several traces in sequence.
 *
 * Invariants:
 * - A written trace reads back unchanged.
 * - A truncated last line is an error.
 */
import { fieldsOf, factsOf, StatesReader, stepsWriter, textsOf } from './itf.ts';
import type { Json } from '../../value/exactJson.ts';
import type { Trace } from './simulation.ts';
import {
  parseExactJson,
  refuseTrace,
  traceCharsMax,
  type NamedTrace,
  type ReadTraceOptions,
  type TraceFacts,
} from './traceFile.ts';

const formatName = 'bisim.trace.1';

/** Serializes a trace as NDJSON. The output for several traces can be concatenated. */
export function writeNdjsonTrace(trace: Trace, o: TraceFacts = {}): string {
  const steps = stepsWriter(trace, o, 'number');
  const { modelValues } = steps;
  const head = {
    format: formatName,
    vars: trace.variables,
    ...(o.loop === undefined ? {} : { loop: o.loop }),
    meta: { ...o.facts, ...(modelValues.length === 0 ? {} : { modelValues }) },
  };
  const lines = Array.from({ length: trace.length }, (_, k) => {
    const said = steps.step(k);
    return `{"index":${k}${said === undefined ? '' : `,${said}`},"state":{${steps.fields(k)}}}`;
  });
  return [JSON.stringify(head), ...lines, ''].join('\n');
}

/** Parses NDJSON text that contains exactly one trace. */
export function readNdjsonTrace(text: string, o: ReadTraceOptions = {}): NamedTrace {
  const [trace, ...more] = readNdjsonTraces(text, o);
  if (trace === undefined || more.length > 0) {
    return refuseTrace(o.file, `it holds ${more.length + 1} traces; one was expected`);
  }
  return trace;
}

/** Parses NDJSON text that contains one or more traces. */
export function readNdjsonTraces(text: string, o: ReadTraceOptions = {}): NamedTrace[] {
  if (text.length > traceCharsMax) refuseTrace(o.file, 'the file is too large for a trace');
  const lines = text.split('\n');
  const traces: NamedTrace[] = [];
  let open: OpenTrace | undefined;
  for (const [index, line] of lines.entries()) {
    if (line.trim() === '') continue;
    const at = `line ${index + 1}`;
    const isLast = index === lines.length - 1;
    const fields = fieldsOf(readLine(line, at, isLast, o));
    if (fields === undefined) return refuseTrace(o.file, `${at} is not a JSON object`);
    if (fields.format !== undefined) {
      if (open !== undefined) traces.push(open.finish());
      open = new OpenTrace(fields, at, o);
    } else if (open === undefined) {
      return refuseTrace(o.file, `${at}: a state appears before the line with the variables`);
    } else {
      open.addState(fields, at);
    }
  }
  if (open === undefined) {
    return refuseTrace(o.file, 'the file holds no trace', { code: 'no-states' });
  }
  return [...traces, open.finish()];
}

/**
 * Parses a line. An invalid last line without a newline is reported as truncated, because its
 * writer may have crashed.
 */
function readLine(line: string, at: string, isLast: boolean, o: ReadTraceOptions): Json {
  try {
    return parseExactJson(line, o.file, `${at}: `);
  } catch (cause) {
    if (!isLast) throw cause;
    return refuseTrace(o.file, `${at} is cut short`, { code: 'cut-short', cause });
  }
}

type Fields = { readonly [name: string]: Json };

class OpenTrace {
  private readonly reader: StatesReader;
  private readonly loop: Json | undefined;
  private readonly facts: Record<string, string>;
  private readonly at: string;
  private readonly o: ReadTraceOptions;

  constructor(head: Fields, at: string, o: ReadTraceOptions) {
    if (head.format !== formatName) {
      const said = JSON.stringify(head.format) ?? 'nothing';
      refuseTrace(o.file, `${at}: the format is ${said.slice(0, 80)}, not "${formatName}"`);
    }
    const names = textsOf(head.vars) ?? [];
    if (!Array.isArray(head.vars) || new Set(names).size !== head.vars.length) {
      refuseTrace(o.file, `${at}: "vars" is not a list of distinct names`);
    }
    const meta = fieldsOf(head.meta) ?? {};
    this.reader = new StatesReader(names, meta, o);
    this.loop = head.loop;
    this.facts = factsOf(meta);
    this.at = at;
    this.o = o;
  }

  addState(fields: Fields, at: string): void {
    const { reader } = this;
    const state = fieldsOf(fields.state) ?? refuseTrace(this.o.file, `${at} has no "state"`);
    const { action, args, index } = fields;
    if (index !== undefined && index !== reader.length) {
      refuseTrace(
        this.o.file,
        `${at}: its index is ${JSON.stringify(index)}, not ${reader.length}`,
      );
    }
    const isNamed = typeof action === 'string' && reader.length > 0;
    reader.state(`${at}: state`, state, isNamed ? reader.step(at, action, args) : undefined);
  }

  finish(): NamedTrace {
    if (this.reader.length === 0) {
      refuseTrace(this.o.file, `${this.at}: the trace has no states`, { code: 'no-states' });
    }
    return this.reader.trace(this.loop, this.facts);
  }
}
