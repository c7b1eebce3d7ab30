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
  findTlcIfAvailable,
  type GraphSettings,
  type ModelFacts,
} from '../modelCheck/modelGraph.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { hasQuintUnit } from '../../tla/modules/quintUnit.ts';
import { readItf } from '../../tla/graph/traces/itf.ts';
import { readNdjsonTrace } from '../../tla/graph/traces/ndjsonTrace.ts';
import { SimulationReader, type Trace } from '../../tla/graph/traces/simulation.ts';
import { parameterNamesOf, argumentWarnings } from '../../tla/graph/traces/traceFile.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { requireFile, type SpecFiles } from '../../project/config/specFiles.ts';
import { Cache } from '../../base/cache/cache.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { prepareModel } from '../../tla/spec/graphOf.ts';
import { collectModelValues } from '../../tla/spec/instances.ts';
import { withPickedNames } from '../../tla/spec/parameterNames.ts';
import { wrap } from '../../tla/spec/wrap.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import type { Findings } from '../../base/verdict/findings.ts';
import { readDecompressed } from '../../base/io/gzip.ts';
import { decodeText } from '../../base/io/utf8.ts';
import {
  parseSavedFailure,
  rejectDamagedTrace,
  requiredSteps,
  type SavedFailureInfo,
} from '../saved/savedFailure.ts';
import { packTraces, type PackedTraces } from '../../tla/graph/traces/packedTraces.ts';
import { warning, warningsAmong } from '../modelCheck/caveats.ts';
import { introduced, modelFailsError, searchProblem } from '../../results/model/searchProblem.ts';
import { javaMajorMin } from '../../base/installation/javaMajorMin.ts';

/** The path of a trace file, or the text of an ITF trace and the file that contains it. */
export type TraceSource = string | { readonly itf: string; readonly file: string };

interface TraceFile {
  readonly trace: Trace;
  /** The failure for which the file was saved, if Bisim wrote it. */
  readonly savedFailure?: SavedFailureInfo;
}

interface TraceFilesOptions {
  /** The base directory for relative paths. */
  readonly from: string;
  readonly values: ValueTable;
  readonly variables: readonly string[];
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  readonly modelValues: readonly string[];
  readonly hasQuintUnit?: boolean;
  readonly onWarning?: ((text: string) => void) | undefined;
}

const traceBytesMax = 256 << 20;
const formatHint = 'Pass a trace in ITF, NDJSON or TLC’s simulation format.';

export function readTraceFiles(
  paths: readonly TraceSource[],
  options: TraceFilesOptions,
): TraceFile[] {
  return paths.map((source) => {
    const isPath = typeof source === 'string';
    const { trace, savedFailure } = isPath
      ? readTraceFile(source, options)
      : readJsonTrace(source.itf, 'the trace', options);
    const file = isPath ? source : source.file;
    return savedFailure ? { trace, savedFailure: { ...savedFailure, file } } : { trace };
  });
}

function readSimulationTrace(
  bytes: Buffer,
  { values, variables, parameterNames }: TraceFilesOptions,
  file: string,
): Trace {
  try {
    const trace = new SimulationReader({ values, variables }).read(bytes);
    // TLC reports `Next` if it cannot split that formula, which identifies no action.
    const labels = trace.labels.map(
      (label) => label && parameterNamesOf(parameterNames, label.action) && label,
    );
    return { ...trace, labels };
  } catch (error) {
    if (!(error instanceof GraphError)) throw error;
    const { code, message } = error;
    throw new GraphError(code, `${file} is not a valid trace: ${message}`, formatHint);
  }
}

function readTraceFile(file: string, options: TraceFilesOptions): TraceFile {
  const path = requireFile(resolve(options.from, file), 'trace', formatHint);
  const { size } = statSync(path);
  if (size === 0)
    throw new GraphError('no-states', `${file} is empty: it contains no trace`, formatHint);
  if (size > traceBytesMax) {
    const problem = `${file} has ${size} bytes, which exceeds the limit for a trace (${traceBytesMax})`;
    throw new UsageError('too-large', problem, formatHint);
  }
  const text = decodeText(readDecompressed(path, file), file);
  if (/^\s*\{/.test(text)) return readJsonTrace(text, file, options);
  return { trace: readSimulationTrace(Buffer.from(text), options, file) };
}

function readJsonTrace(text: string, file: string, options: TraceFilesOptions): TraceFile {
  const { values, variables, parameterNames, modelValues, hasQuintUnit } = options;
  const readOptions = { file, values, variables, parameterNames, modelValues, hasQuintUnit };
  const isNdjson = /\.(ndjson|jsonl)$/.test(file);
  const trace = isNdjson ? readNdjsonTrace(text, readOptions) : readItf(text, readOptions);
  if (!isNdjson) rejectDamagedTrace(text, file);
  for (const text of argumentWarnings(trace, parameterNames))
    options.onWarning?.(`${file}: ${text}`);
  const savedFailure = parseSavedFailure(trace.facts, file);
  const required = requiredSteps(trace, savedFailure, file);
  if (savedFailure === undefined) return { trace: required };
  return { trace: { ...required, choices: savedFailure.choices }, savedFailure };
}

export interface ModelTraces {
  readonly traces: PackedTraces;
  /** The model's constants and the parameter names of its actions. */
  readonly facts: ModelFacts;
  /** For each trace, the failure for which it was saved. Absent if none has one. */
  readonly savedFailures?: readonly (SavedFailureInfo | undefined)[];
  /** The findings of the simulation that generated the traces. */
  readonly findings?: Findings;
}

export async function simulatedTraces(
  files: SpecFiles,
  options: GraphSettings & { readonly num: number; readonly depth: number },
): Promise<ModelTraces> {
  const tlc = await findTlcIfAvailable(options.jar, options.signal, () => true);
  if (tlc === undefined) {
    const installHint = `Install Java ${javaMajorMin} or newer, or use --mode tours, which runs without Java on a recorded graph.`;
    throw new UsageError('no-java', 'simulation needs TLC, but Java was not found', installHint);
  }
  const { num, depth, seed } = options;
  const { traces, facts, findings } = await modelBehaviours(files, options, {
    num,
    depth,
    seed,
  });
  const { variables, values } = traces[0]!;
  const packed = packTraces(values, traces, { variables, labels: [] });
  const { constants, parameterNames, boundedLeaves, problems = [] } = facts;
  return {
    traces: packed,
    facts: { constants, parameterNames, boundedLeaves, problems },
    findings,
  };
}

interface SpecInfo {
  readonly facts: ModelFacts;
  readonly variables: readonly string[];
  readonly labels: readonly { readonly action: string; readonly args: readonly TlaValue[] }[];
  readonly values: ValueTable;
}

/**
 * Reads the spec's variables, actions and constants, with two short Java runs or, without Java,
 * from the state graph that an earlier run saved.
 */
async function loadSpecInfo(files: SpecFiles, options: GraphSettings): Promise<SpecInfo> {
  const tlc = await findTlcIfAvailable(options.jar, options.signal);
  if (tlc === undefined) {
    const { graph, facts } = await modelGraph(files, options);
    return { facts, variables: graph.variables, labels: graph.labels, values: graph.values };
  }
  const { module, cfg, libraryPaths, bound } = files;
  const { model, tlc: tlcFailure } = await prepareModel(
    {
      module,
      cfg,
      libraryPaths,
      bound,
      signal: options.signal,
      jar: { jar: tlc.jar },
      cache: new Cache({ folder: options.cache, warn: options.onWarning }),
      isOnlyRun: true,
    },
    'simulate',
  );
  if (model === undefined) {
    if (options.signal.aborted) throw new ModelUndecided('interrupted');
    const problem = introduced('TLC rejects the model: ', searchProblem(tlcFailure!));
    throw modelFailsError(problem, 'Run bisim check first.');
  }
  const { spec, cfg: parsedCfg, arguments: runArguments } = model;
  return {
    facts: {
      constants: runArguments.constants,
      parameterNames: Object.fromEntries(spec.actions.map(({ name, params }) => [name, params])),
      boundedLeaves: parsedCfg.actionConstraints.length > 0,
      problems: warningsAmong((runArguments.warnings ?? []).map(warning)),
    },
    variables: spec.declarations.variables,
    labels: wrap(spec, runArguments, parsedCfg).labels.filter(({ action }) =>
      spec.actions.some(({ name }) => name === action),
    ),
    values: new ValueTable(),
  };
}

export async function fileTraces(
  files: SpecFiles,
  paths: readonly TraceSource[],
  options: GraphSettings & { readonly from: string },
): Promise<ModelTraces> {
  const spec = await loadSpecInfo(files, options);
  const { values, variables, facts, labels } = spec;
  const parameterNames = withPickedNames(facts.parameterNames, files.picked);
  const traceFiles = readTraceFiles(paths, {
    from: options.from,
    values,
    variables,
    parameterNames,
    modelValues: modelValuesIn(spec),
    hasQuintUnit: hasQuintUnit(files),
    onWarning: options.onWarning,
  });
  const traces = traceFiles.map(({ trace }) => trace);
  const savedFailures = traceFiles.map(({ savedFailure }) => savedFailure);
  const packed = packTraces(values, traces, { variables, labels });
  return {
    traces: packed,
    facts,
    ...(savedFailures.some(Boolean) && { savedFailures }),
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
}: Pick<SpecInfo, 'values' | 'labels'> & {
  readonly facts: Pick<ModelFacts, 'constants'>;
}): string[] {
  const names = new Set<string>();
  for (const text of Object.values(facts.constants))
    collectModelValues(values.value(values.parse(text)), names);
  for (const { args } of labels) for (const arg of args) collectModelValues(arg, names);
  return [...names];
}
