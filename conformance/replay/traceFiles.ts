/**
 * Traces from files: ITF of Apalache, Quint or ours, NDJSON, or what TLC's simulation wrote. What must
 * hold: a file that is no trace of this spec is refused by name before anything runs.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { GraphError } from '../graph/graphError.ts';
import { readItf } from '../graph/traces/itf.ts';
import { readNdjsonTrace } from '../graph/traces/ndjsonTrace.ts';
import { SimulationReader, type Trace } from '../graph/traces/simulation.ts';
import { ownNames, unfitArguments } from '../graph/traces/traceFile.ts';
import { requireFile } from '../model/specFiles.ts';
import { savedText, unpackedFile } from '../sources/savedText.ts';
import { UsageError } from '../sources/usageError.ts';
import type { ValueTable } from '../value/table.ts';
import { type KeptFacts, keptFacts } from './savedFailure.ts';

/** The path of a trace file, or the text of an ITF trace. */
export type TraceSource = string | { readonly itf: string };

interface TraceFile {
  readonly path: string;
  readonly trace: Trace;
  /** What the file was kept for, where it is one of ours. */
  readonly kept?: KeptFacts;
}

interface TraceFilesOptions {
  readonly from: string;
  readonly values: ValueTable;
  readonly variables: readonly string[];
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  readonly modelValues: readonly string[];
  readonly onWarning?: ((text: string) => void) | undefined;
}

const bytesMax = 256 << 20;
const next = 'Pass a trace in ITF, NDJSON or TLC’s simulation format.';

export function readTraceFiles(paths: readonly TraceSource[], o: TraceFilesOptions): TraceFile[] {
  return paths.map((given) =>
    typeof given === 'string'
      ? readTraceFile(given, o)
      : { path: '', ...readJsonTrace(given.itf, 'the trace', o) },
  );
}

function simulated(
  bytes: Buffer,
  { values, variables, parameterNames }: TraceFilesOptions,
  given: string,
): Trace {
  try {
    const trace = new SimulationReader({ values, variables }).read(bytes);
    // TLC says `Next` where it cannot take that apart: such a name tells nothing.
    const labels = trace.labels.map(
      (label) => label && ownNames(parameterNames, label.action) && label,
    );
    return { ...trace, labels };
  } catch (error) {
    if (!(error instanceof GraphError)) throw error;
    const { code, message } = error;
    throw new GraphError(code, `${given} is not a valid trace: ${message}`, next);
  }
}

function readTraceFile(given: string, o: TraceFilesOptions): TraceFile {
  const path = requireFile(resolve(o.from, given), 'trace', next);
  const { size } = statSync(path);
  if (size === 0)
    throw new GraphError('no-states', `${given} is empty: it contains no trace`, next);
  if (size > bytesMax) {
    const what = `${given} has ${size} bytes, which exceeds the limit for a trace (${bytesMax})`;
    throw new UsageError('too-large', what, next);
  }
  const bytes = unpackedFile(path, given);
  const head = savedText(bytes.subarray(0, 4096)).trimStart();
  if (!head.startsWith('{')) {
    return { path, trace: simulated(bytes, o, given) };
  }
  return { path, ...readJsonTrace(savedText(bytes), given, o) };
}

function readJsonTrace(text: string, given: string, o: TraceFilesOptions): Omit<TraceFile, 'path'> {
  const { values, variables, parameterNames, modelValues } = o;
  const named = { file: given, values, variables, parameterNames, modelValues };
  const isLines = /\.(ndjson|jsonl)$/.test(given);
  const trace = isLines ? readNdjsonTrace(text, named) : readItf(text, named);
  for (const text of unfitArguments(trace, parameterNames)) o.onWarning?.(`${given}: ${text}`);
  const kept = keptFacts(trace.facts);
  return { trace, ...(kept !== undefined && { kept }) };
}
