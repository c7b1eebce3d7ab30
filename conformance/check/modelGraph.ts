/**
 * Provides the state graph or behaviours that code is checked against. They come from `checkModel`,
 * or from a recorded graph if Java is not installed.
 *
 * Invariants:
 * - A model that fails or was not searched completely is never replayed.
 * - A recording of a different spec or cfg is rejected.
 */
import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import type { StateGraph } from '../graph/graph.ts';
import { decodeGraph } from '../graph/saved/savedGraph.ts';
import type { Trace } from '../graph/traces/simulation.ts';
import { ModelUndecided } from '../model/modelUndecided.ts';
import { modelHash, type Model } from '../model/project.ts';
import type { RunContext, TaskError, TaskTools } from '../model/runContext.ts';
import type { SpecFiles } from '../model/specFiles.ts';
import { behaviourText } from '../report/behaviourText.ts';
import { nextStep } from '../report/nextStep.ts';
import type { ShownBehaviour } from '../report/reportPage.ts';
import type { SecondOpinion } from '../report/schemas/secondOpinion.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';
import { Cache } from '../sources/cache.ts';
import { hashParts, isStill } from '../sources/contentHash.ts';
import { makeFolder } from '../sources/makeFolder.ts';
import { unrepeatable } from '../sources/repeatable.ts';
import { shellWord } from '../sources/shellWord.ts';
import { specClosure } from '../sources/specClosure.ts';
import { UsageError } from '../sources/usageError.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { EnvironmentError } from '../tlc/environmentError.ts';
import type { SimulateMode } from '../tlc/flags.ts';
import { jarFor } from '../tlc/jar.ts';
import { findJava } from '../tlc/java.ts';
import type { TlcResult } from '../tlc/result.ts';
import { checkModel, exitOf, isCached, type CheckOptions, type ModelResult } from './checkModel.ts';
import { readModelInput } from './modelInput.ts';
import {
  readRecording,
  recordedStatesMax,
  recordingPath,
  writeRecording,
} from './recordedGraph.ts';
import { cfgWarnings } from './warnings.ts';

/** A model's actions and constants, as plain data. */
export interface ModelFacts {
  /** The value of each constant, as TLA+ text. */
  readonly constants: Readonly<Record<string, string>>;
  readonly parameterNames: ParameterNames;
  readonly boundedLeaves: boolean;
  readonly warnings?: readonly string[];
}

/** The part of a `ModelResult` that is passed between threads and stored in a recording. */
export interface ModelCheckResult
  extends
    ModelFacts,
    Pick<
      TlcResult,
      'verdict' | 'kind' | 'property' | 'distinct' | 'generated' | 'depth' | 'seconds'
    > {
  /** The failure and its counterexample, as text. */
  readonly message?: string;
  readonly shown?: ShownBehaviour;
}

export interface Exploration {
  readonly source: 'tlc' | 'recording' | 'none';
  readonly cached: boolean;
  /** Identifies the graph in the cache keys of derived results. */
  readonly key: string;
  readonly facts?: ModelCheckResult;
  readonly decidedBy?: ModelResult['decidedBy'];
  readonly secondOpinion?: SecondOpinion | undefined;
  /** The error that prevented a verdict, if the model was searched. */
  readonly error?: TaskError | undefined;
  /** The reason that the model was not checked, when `facts` is absent. */
  readonly missing?: string;
  /** Set if a recording exists but was made from a different spec or cfg. */
  readonly isStale?: true;
  graph(): Promise<StateGraph | undefined>;
}

export interface Exploring {
  readonly model: Model;
  readonly context: RunContext;
  readonly cache: Cache;
  readonly tools: TaskTools;
}

export interface GraphSettings {
  readonly jar?: string | undefined;
  /** Time limit for one TLC run. */
  readonly timeoutMs: number;
  readonly memoryMb: number;
  readonly seed: number;
  /** The directory of the result cache. */
  readonly cache: string;
  readonly signal: AbortSignal;
  readonly onDetail?: (text: string) => void;
  readonly onWarning?: (text: string) => void;
}

export interface ModelGraph extends Pick<Exploration, 'key' | 'cached'> {
  readonly graph: StateGraph;
  readonly facts: ModelFacts;
  readonly source: 'tlc' | 'recording';
}

/**
 * Below this many generated states, Java's optimizing compiler costs TLC more time than it saves.
 */
const tinyMax = 150_000;
const progressMs = 200;

/**
 * Locates TLC. Returns undefined if Java is not installed, which is not an error: recorded graphs
 * are replayed instead.
 */
export async function tlcIfAny(
  jar: string | undefined,
  signal?: AbortSignal,
): Promise<RunContext['tlc']> {
  try {
    await findJava();
  } catch (error) {
    if (error instanceof EnvironmentError && error.code === 'no-java') return undefined;
    throw error;
  }
  const { path, sha256, version } = await jarFor({ jar: jar === undefined ? {} : { jar }, signal });
  return { jar: path, sha256, version };
}

function checkOptions(o: Omit<GraphSettings, 'seed'>): CheckOptions {
  const { timeoutMs, memoryMb, signal, jar } = o;
  let shownAt = 0;
  return {
    timeoutMs,
    memoryMb,
    signal,
    coverage: false,
    ...(jar !== undefined && { jar: { jar } }),
    cache: new Cache({ folder: o.cache, warn: o.onWarning ?? (() => undefined) }),
    onProgress: ({ phase, distinct, queue }) => {
      if (phase === 'simulation' || performance.now() - shownAt < progressMs) return;
      shownAt = performance.now();
      o.onDetail?.(`${distinct} states, ${queue} to go`);
    },
  };
}

/** Returns the files and settings of a model that is listed in models.json. */
export function projectModel({
  model,
  context,
  tools,
}: Omit<Exploring, 'cache'>): [SpecFiles, GraphSettings] {
  const { name, module, cfg, bound } = model;
  const { root, libraries: libraryPaths, limits, seed, cache, tlc } = context;
  const { signal, detail: onDetail, warn: onWarning } = tools;
  return [
    { name, module, cfg, root, libraryPaths, ...(bound && { bound }) },
    { ...limits, seed, cache, signal, onDetail, onWarning, jar: tlc?.jar },
  ];
}

/**
 * How long the engine may cross-check TLC. `none` is for tasks that run after the model's own
 * check, `brief` uses the default budget, and `complete` allows the model's whole time limit.
 */
type Opinion = 'none' | 'brief' | 'complete';

function projectCheck(o: Exploring, opinion: Opinion): [SpecFiles, CheckOptions] {
  const [files, settings] = projectModel(o);
  const { replay, tours, mode, expect } = o.model.row;
  const { secondOpinion, engineTimeoutMs, limits, root } = o.context;
  const options: CheckOptions = {
    ...checkOptions(settings),
    ...((replay || tours) && mode !== 'simulate' && { output: 'graph', forReplay: true }),
    cwd: root,
    secondOpinion: opinion !== 'none' && secondOpinion,
    engineTimeoutMs: engineTimeoutMs ?? (opinion === 'complete' ? limits.timeoutMs : undefined),
    tlcDefaults: { tiny: (expect.generated ?? Infinity) < tinyMax },
  };
  return [files, options];
}

/** Checks a model that is listed in models.json. */
export async function explore(o: Exploring, opinion: Opinion = 'none'): Promise<Exploration> {
  const { model, context } = o;
  const [files, options] = projectCheck(o, opinion);
  if (context.tlc === undefined) {
    const isReplayed = model.row.replay || model.row.tours;
    return isReplayed ? recorded(files) : notExplored('no Java: TLC alone checks this model');
  }
  const result = await checkModel(files, options);
  const isRecorded = context.record && opinion !== 'none' && result.distinct <= recordedStatesMax;
  const graph = isRecorded ? result.graph() : undefined;
  // The notes are not stored. Those that depend on the cfg are recomputed when the recording is
  // read.
  if (graph)
    await writeRecording(model, summaryOf({ ...result, warnings: result.tlc.warnings }), graph);
  return explorationOf(files, result);
}

/**
 * Whether the engine agrees with TLC on the unmutated model. Only then may it kill this model's
 * mutants, because an engine that wrongly rejects the model would kill them all.
 */
export async function engineAgrees(o: Exploring): Promise<boolean> {
  const check = projectCheck(o, 'complete');
  if (o.context.tlc === undefined || !(await isCached(...check))) return false;
  return (await checkModel(...check)).secondOpinion?.status === 'agreed';
}

/** Checks the model of a binding. */
export async function exploreFiles(
  files: SpecFiles,
  o: GraphSettings & Pick<CheckOptions, 'engineFirst'>,
): Promise<Exploration> {
  if ((await tlcIfAny(o.jar, o.signal)) === undefined) return recorded(files);
  makeFolder(o.cache);
  const wanted = { output: 'graph', forReplay: true, engineFirst: o.engineFirst === true } as const;
  return explorationOf(files, await checkModel(files, { ...checkOptions(o), ...wanted }));
}

/** Like `exploreFiles`, but throws unless the model passes. */
export async function modelGraph(files: SpecFiles, o: GraphSettings): Promise<ModelGraph> {
  const explored = await exploreFiles(files, o);
  const { facts, missing, source, key, cached } = explored;
  if (facts === undefined || source === 'none') {
    const next =
      'Install Java 11 or newer (bisim doctor), or record the graph where there is Java.';
    throw new EnvironmentError('no-java', `${files.name}: ${missing}`, next);
  }
  const graph = await explored.graph();
  if (graph !== undefined) return { graph, facts, key, source, cached };
  const next =
    'Replay without a graph: bisim replay BINDING --mode guided, or --mode simulate. Or raise --timeout or --memory, or take a smaller model.';
  throw failure(files, facts, ["the model's graph", next]);
}

/** Generates at least one random behaviour. Throws if the model fails on any of them. */
export async function modelBehaviours(
  files: SpecFiles,
  o: GraphSettings,
  simulate: SimulateMode['simulate'],
): Promise<{ readonly traces: readonly Trace[]; readonly facts: ModelCheckResult }> {
  const wanted = { mode: { simulate }, output: 'traces', forReplay: true } as const;
  const result = await checkModel(files, { ...checkOptions(o), ...wanted });
  const facts = summaryOf(result);
  if (result.verdict === 'ok') return { traces: result.traces, facts };
  throw failure(files, facts, [
    'its simulation',
    'Raise --timeout, or generate fewer behaviours: --num 100.',
  ]);
}

/**
 * Builds the error for a model that did not pass. Code cannot be checked against a spec that
 * violates its own properties.
 */
function failure(
  { name, module, cfg }: SpecFiles,
  { verdict, kind, message }: ModelCheckResult,
  [work, ifUnfinished]: readonly [string, string],
): Error {
  const what = message ?? kind ?? verdict;
  const exit = exitOf(verdict, kind);
  if (exit === 'interrupted') return new ModelUndecided('interrupted');
  if (exit === 'environment')
    return new EnvironmentError(
      kind === 'disk' ? kind : 'tlc-start',
      `${name}: ${what}`,
      nextStep(kind ?? ''),
    );
  if (exit === 'inconclusive') {
    const next =
      kind === 'timeout' || kind === 'memory' ? ifUnfinished : nextStep(kind ?? '', what);
    return new ModelUndecided(`${name}: TLC did not finish ${work} (${what})`, next);
  }
  const [spec, config] = [module, cfg].map((path) => shellWord(relative(process.cwd(), path)));
  const ends =
    kind === 'deadlock'
      ? `If the model is meant to end, add CHECK_DEADLOCK FALSE to ${config}. `
      : '';
  const next = `${ends}Run bisim check ${spec} --config ${config} ${ends === '' ? 'first' : 'to see the path'}.`;
  return new UsageError('model-fails', `TLC refuses the model ${name}: ${what}`, next);
}

function explorationOf({ name }: SpecFiles, result: ModelResult): Exploration {
  const { verdict, kind, cached, key, decidedBy, secondOpinion } = result;
  const facts = summaryOf(result);
  const { message = '' } = facts;
  const exit = exitOf(verdict, kind);
  const next = result.next ?? nextStep(kind ?? '', message);
  const error =
    exit === 'ok' || exit === 'violation'
      ? undefined
      : {
          exit: exit === 'interrupted' ? ('inconclusive' as const) : exit,
          what: `${name} (${kind})`,
          message,
          next,
        };
  const graph = (): Promise<StateGraph | undefined> => Promise.resolve(result.graph());
  return { source: 'tlc', cached, key, facts, decidedBy, secondOpinion, error, graph };
}

function summaryOf(result: ModelResult): ModelCheckResult {
  const { verdict, kind, property, distinct, generated, depth, seconds, warnings } = result;
  const { constants = {}, parameterNames, boundedLeaves = false } = result;
  const shown = verdict === 'ok' ? undefined : shownBehaviour(result.tlc, { parameterNames });
  const checker = result.decidedBy === 'engine' ? result.notes.slice(0, 1) : [];
  return {
    verdict,
    ...(kind !== null && { kind }),
    ...(property !== null && { property }),
    ...(shown && { message: [behaviourText(shown), ...checker].join('\n') }),
    ...(shown && shown.steps.length > 0 && { shown }),
    distinct,
    generated,
    depth,
    seconds,
    constants,
    parameterNames,
    boundedLeaves,
    ...(warnings.length > 0 && { warnings }),
  };
}

const notExplored = (missing: string): Exploration => ({
  source: 'none',
  cached: false,
  key: '',
  missing,
  graph: () => Promise.resolve(undefined),
});

async function recorded(files: SpecFiles): Promise<Exploration> {
  const path = recordingPath(files);
  const bytes = await readFile(path).catch(() => undefined);
  if (bytes === undefined) return notExplored('no Java, and no recorded graph');
  const { hash, facts, graph } = readRecording(path, bytes);
  if (hash !== modelHash(files.root, specClosure(files.module, files.libraryPaths), files.cfg)) {
    const missing =
      'no Java, and the recorded graph is of an older spec or cfg: run bisim verify --record where there is Java';
    return { ...notExplored(missing), isStale: true };
  }
  const input = readModelInput(files);
  const warnings = [
    ...new Set([...input.warnings, ...(facts.warnings ?? []), ...cfgWarnings(input)]),
  ];
  return {
    source: 'recording',
    cached: false,
    key: hashParts(['recording', bytes]),
    facts: { ...facts, ...(warnings.length > 0 && { warnings }) },
    graph: () => Promise.resolve(decodeGraph(graph)),
  };
}

export const isRepeatable = ({ closure, cfg }: Model): boolean =>
  unrepeatable(closure.files, readCfgText(cfg)) === undefined;

/** Whether the modules and the cfg are unchanged since the project was loaded. */
export const isUnedited = (root: string, { hash, closure, cfg }: Model): boolean =>
  isStill(hash, () => modelHash(root, closure, cfg));
