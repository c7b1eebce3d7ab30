// Loads traces to replay without a graph: TLC's random walks through a model of any size, or files
// (ITF from Apalache, Quint or Bisim, NDJSON, or TLC's simulation output).
//
// Invariants:
// - Traces are returned together with the spec's actions and constants.
// - A file that is not a trace of this spec is rejected by name before any code runs.

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  modelBehaviours,
  modelGraph,
  tlcIfAny,
  type GraphSettings,
  type ModelFacts,
} from '../check/modelGraph.ts';
import { GraphError } from '../graph/graphError.ts';
import { readItf } from '../graph/traces/itf.ts';
import { readNdjsonTrace } from '../graph/traces/ndjsonTrace.ts';
import { SimulationReader, type Trace } from '../graph/traces/simulation.ts';
import { ownNames, unfitArguments } from '../graph/traces/traceFile.ts';
import { ModelUndecided } from '../model/modelUndecided.ts';
import { requireFile, type SpecFiles } from '../model/specFiles.ts';
import { behaviourText } from '../report/behaviourText.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';
import { Cache } from '../sources/cache.ts';
import { hashParts } from '../sources/contentHash.ts';
import { savedText, unpackedFile } from '../sources/savedText.ts';
import { UsageError } from '../sources/usageError.ts';
import { prepareModel } from '../spec/graphOf.ts';
import { modelValuesOf } from '../spec/instances.ts';
import { withPicked } from '../spec/parameterNames.ts';
import { wrap } from '../spec/wrap.ts';
import { ValueTable } from '../value/table.ts';
import type { TlaValue } from '../value/value.ts';
import { keptFacts, type KeptFacts } from './savedFailure.ts';
import { keyOf, packTraces, type PackedProbe, type PackedTraces } from './shards/packedTraces.ts';

/** The path of a trace file, or the text of an ITF trace. */
export type TraceSource = string | { readonly itf: string };

interface TraceFile {
  readonly path: string;
  readonly trace: Trace;
  /** The failure for which the file was saved, if Bisim wrote it. */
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
    // TLC reports `Next` if it cannot split that formula, which identifies no action.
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

export interface ModelTraces {
  readonly traces: PackedTraces;
  readonly facts: ModelFacts;
  readonly probes?: readonly (PackedProbe | undefined)[];
  /** A hash of the traces, for the cache keys of results that are computed from them. */
  readonly key: string;
}

export async function simulatedTraces(
  files: SpecFiles,
  o: GraphSettings & { readonly num: number; readonly depth: number },
): Promise<ModelTraces> {
  const tlc = await tlcIfAny(o.jar, o.signal);
  if (tlc === undefined) {
    const next =
      'Install Java 11 or newer, or use --mode tours, which runs without Java on a recorded graph.';
    throw new UsageError('no-java', 'simulation needs TLC, but Java was not found', next);
  }
  const { num, depth, seed } = o;
  const { traces, facts } = await modelBehaviours(files, o, { num, depth, seed });
  const { variables, values } = traces[0]!;
  const packed = packTraces(values, traces, { variables, labels: [] });
  const { constants, parameterNames, boundedLeaves, warnings = [] } = facts;
  return {
    traces: packed,
    facts: { constants, parameterNames, boundedLeaves, warnings },
    key: keyOf(packed),
  };
}

interface Spec {
  readonly facts: ModelFacts;
  readonly variables: readonly string[];
  readonly labels: readonly { readonly action: string; readonly args: readonly TlaValue[] }[];
  readonly values: ValueTable;
}

/**
 * Reads the spec's variables, actions and constants, with two short Java runs or, without Java,
 * from the recorded graph.
 */
async function specOf(files: SpecFiles, o: GraphSettings): Promise<Spec> {
  const tlc = await tlcIfAny(o.jar, o.signal);
  if (tlc === undefined) {
    const { graph, facts } = await modelGraph(files, o);
    return { facts, variables: graph.variables, labels: graph.labels, values: graph.values };
  }
  const { module, cfg, libraryPaths, bound } = files;
  const { model, tlc: failed } = await prepareModel(
    {
      module,
      cfg,
      libraryPaths,
      bound,
      signal: o.signal,
      jar: { jar: tlc.jar },
      cache: new Cache({ folder: o.cache, warn: o.onWarning }),
      isOnlyRun: true,
    },
    'simulate',
  );
  if (model === undefined) {
    if (o.signal.aborted) throw new ModelUndecided('interrupted');
    const what = failed === undefined ? 'it cannot be read' : behaviourText(shownBehaviour(failed));
    throw new UsageError('model-fails', `TLC rejects the model: ${what}`, 'Run bisim check first.');
  }
  const { spec, cfg: read, arguments: run } = model;
  return {
    facts: {
      constants: run.constants,
      parameterNames: Object.fromEntries(spec.actions.map(({ name, params }) => [name, params])),
      boundedLeaves: read.actionConstraints.length > 0,
      warnings: run.warnings ?? [],
    },
    variables: spec.declarations.variables,
    labels: wrap(spec, run, read).labels.filter(({ action }) =>
      spec.actions.some(({ name }) => name === action),
    ),
    values: new ValueTable(),
  };
}

export async function fileTraces(
  files: SpecFiles,
  paths: readonly TraceSource[],
  o: GraphSettings & { readonly from: string },
): Promise<ModelTraces> {
  const spec = await specOf(files, o);
  const { values, variables, facts, labels } = spec;
  const parameterNames = withPicked(facts.parameterNames, files.picked);
  const read = readTraceFiles(paths, {
    from: o.from,
    values,
    variables,
    parameterNames,
    modelValues: modelValuesIn(spec),
    onWarning: o.onWarning,
  });
  const traces = read.map(({ trace }) => trace);
  const probes = read.some(({ kept }) => kept !== undefined)
    ? read.map(({ kept }) => kept?.probe)
    : undefined;
  const packed = packTraces(values, traces, { variables, labels });
  return {
    traces: packed,
    facts,
    ...(probes !== undefined && { probes }),
    key: hashParts([keyOf(packed), JSON.stringify(probes ?? [])]),
  };
}

/**
 * Returns the model values that occur in constants and arguments. Other tools write them as
 * strings.
 */
export function modelValuesIn({
  facts,
  values,
  labels,
}: Pick<Spec, 'values' | 'labels'> & { readonly facts: Pick<ModelFacts, 'constants'> }): string[] {
  const found = new Set<string>();
  for (const text of Object.values(facts.constants))
    modelValuesOf(values.value(values.parse(text)), found);
  for (const { args } of labels) for (const arg of args) modelValuesOf(arg, found);
  return [...found];
}
