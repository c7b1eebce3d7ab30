/**
 * What TLC says of a model, and its state graph where the model is replayed: from TLC, from
 * the cache of earlier runs, or from a recording. What must hold: a graph comes with the facts
 * of the very run it was read from, and a recording of another spec is refused.
 */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, dirname, relative } from 'node:path';
import { performance } from 'node:perf_hooks';
import { constantValues } from '../engine/constantValues.ts';
import type { StateGraph } from '../graph/graph.ts';
import { decodeGraph, encodeGraph } from '../graph/saved/savedGraph.ts';
import { ModelUndecided } from '../model/modelUndecided.ts';
import { modelHash, type Model } from '../model/project.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';
import type { SpecFiles } from '../model/specFiles.ts';
import { graphReader } from '../model/surroundings.ts';
import { behaviourText } from '../report/behaviourText.ts';
import type { ShownBehaviour } from '../report/reportPage.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';
import { Cache } from '../sources/cache.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { hashParts, isStill } from '../sources/contentHash.ts';
import { makeFolder } from '../sources/makeFolder.ts';
import { unrepeatable } from '../sources/repeatable.ts';
import { shellWord } from '../sources/shellWord.ts';
import { specClosure } from '../sources/specClosure.ts';
import { UsageError } from '../sources/usageError.ts';
import { parseCfg } from '../spec/cfg.ts';
import { type GraphOptions, type GraphResult, stateGraph } from '../spec/graphOf.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { EnvironmentError } from '../tlc/environmentError.ts';
import { getJar } from '../tlc/jar.ts';
import { findJava } from '../tlc/java.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runTlc } from '../tlc/run.ts';
import { confirmCounterexample } from './counterexample.ts';
import { namedTrace } from './namedTrace.ts';
import { readRecording, recordingPath } from './recordedGraph.ts';
import { refuseEmpty } from './warnings.ts';

/** What is known of a run of TLC, as plain data. */
export interface ModelCheckResult {
  readonly verdict: TlcResult['verdict'];
  readonly kind?: string;
  readonly property?: string;
  /** What went wrong, with the counterexample, in words. */
  readonly message?: string;
  /** The counterexample, step by step. */
  readonly shown?: ShownBehaviour;
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  readonly seconds: number;
  /** By constant: its value as TLA+ text. Only of runs that give a graph. */
  readonly constants: Readonly<Record<string, string>>;
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  readonly boundedLeaves: boolean;
  /** What TLC and SANY warned of. */
  readonly warnings?: readonly string[];
}

export interface Exploration {
  readonly source: 'tlc' | 'recording' | 'none';
  readonly cached: boolean;
  /** Names the exploration in the keys of what is computed from it. */
  readonly key: string;
  readonly facts?: ModelCheckResult;
  /** Why there are no facts. */
  readonly missing?: string;
  /** There is a recording, of another spec or cfg. */
  readonly isStale?: true;
  graph(): Promise<StateGraph | undefined>;
}

export interface Exploring {
  readonly model: Model;
  readonly context: RunContext;
  readonly cache: Cache;
  readonly tools: TaskTools;
}

const format = '4';

/** Successors below which compiling well costs TLC more than it gains. */
const tinyMax = 150_000;

export async function explore(o: Exploring): Promise<Exploration> {
  const { model, context, cache } = o;
  if (context.tlc === undefined) return recorded(model);
  const wanted = wantedOf(model, context.tlc.sha256);
  const { key, wantsGraph, isKept } = wanted;
  if (!isKept) return fresh(o, wanted);
  const known = (await cache.getJson(key)) as ModelCheckResult | undefined;
  if (known !== undefined) {
    const bytes = wantsGraph ? await cache.get(graphKey(key)) : undefined;
    if (!wantsGraph || bytes !== undefined) {
      const graph = (): Promise<StateGraph | undefined> =>
        Promise.resolve(bytes === undefined ? undefined : decodeGraph(bytes));
      return { source: 'tlc', cached: true, key, facts: known, graph };
    }
  }
  return fresh(o, wanted);
}

/** `explore` would start TLC. */
export async function needsTlc({ model, context, cache }: Exploring): Promise<boolean> {
  if (context.tlc === undefined) return false;
  return (await cache.get(wantedOf(model, context.tlc.sha256).key)) === undefined;
}

function wantedOf(model: Model, jarHash: string): Wanted {
  const { replay, tours, mode } = model.row;
  const wantsGraph = (replay || tours) && mode !== 'simulate';
  const { module } = model;
  // A spec that picks at random has another graph each time, and so has all that is computed from it.
  const chance = isRepeatable(model) ? '' : randomUUID();
  const key = hashParts([
    'exploration',
    format,
    basename(module),
    model.hash,
    jarHash,
    graphReader(),
    wantsGraph ? 'graph' : mode,
    chance,
    JSON.stringify(model.bound ?? null),
  ]);
  return { key, wantsGraph, isKept: chance === '' };
}

export function isRepeatable({ closure, cfg }: Model): boolean {
  return unrepeatable(closure.files, readCfgText(cfg)) === undefined;
}

/** Its modules and its cfg are what they were when the project was read. */
export function isUnedited(root: string, { hash, closure, cfg }: Model): boolean {
  return isStill(hash, () => modelHash(root, closure, cfg));
}

const graphKey = (key: string): string => hashParts([key, 'graph']);

interface Wanted {
  readonly key: string;
  readonly wantsGraph: boolean;
  readonly isKept: boolean;
}

async function fresh(o: Exploring, { key, wantsGraph, isKept }: Wanted): Promise<Exploration> {
  const { model, context, cache, tools } = o;
  const options = { ...tlcOptions(o), cache };
  const result: GraphResult = wantsGraph
    ? await stateGraph(options)
    : { tlc: await searched(options, model) };
  const facts = factsOf(await readable(result, o));
  // A run that was ended, or hit a limit, says nothing about the next one; nor does one whose files changed meanwhile.
  const isFinished = facts.verdict === 'ok' || facts.verdict === 'violation';
  if (isKept && isFinished && isUnedited(context.root, model)) {
    if (result.graph !== undefined) {
      await cache.put(
        graphKey(key),
        encodeGraph(result.graph, { hash: model.hash, effort: 'fast' }),
      );
    }
    await cache.putJson(key, facts);
  }
  tools.detail('explored');
  const graph = (): Promise<StateGraph | undefined> => Promise.resolve(result.graph);
  return { source: 'tlc', cached: false, key, facts, graph };
}

async function searched(options: GraphOptions, { cfg, closure }: Model): Promise<TlcResult> {
  const tlc = await runTlc({ ...options, mode: 'check' });
  if (tlc.verdict !== 'ok' || tlc.distinct > 0) return tlc;
  return refuseEmpty(tlc, { cfg: parseCfg(readCfgText(cfg), cfg), closure: closure.files });
}

/** A counterexample with the arguments of its steps and the messages they read. */
async function readable(result: GraphResult, o: Exploring): Promise<GraphResult> {
  if (result.tlc.verdict !== 'violation') return result;
  const { module, cfg, libraryPaths, jar, signal, bound } = tlcOptions(o);
  const source = { module, libraryPaths: libraryPaths ?? [], ...(bound && { bound }) };
  const tools = { ...(jar ? { jar } : {}), ...(signal ? { signal } : {}) };
  const read = parseCfg(readCfgText(cfg), cfg);
  const asked = { ...source, ...tools, cfg: read };
  const found = await confirmCounterexample(result.tlc, asked);
  const { tlc, parameterNames } = await namedTrace(found, read, source, tools);
  return { ...result, tlc, ...(parameterNames === undefined ? {} : { parameterNames }) };
}

export function tlcOptions({ model, context, tools }: Omit<Exploring, 'cache'>): GraphOptions {
  let shownAt = 0;
  return {
    module: model.module,
    cfg: model.cfg,
    libraryPaths: [...context.libraries],
    constantsBy: constantValues,
    ...(model.bound && { bound: model.bound }),
    timeoutMs: context.limits.timeoutMs,
    memoryMb: context.limits.memoryMb,
    tiny: (model.row.expect.generated ?? Infinity) < tinyMax,
    signal: tools.signal,
    ...(context.tlc === undefined ? {} : { jar: { jar: context.tlc.jar } }),
    onProgress: ({ distinct, queue }) => {
      if (performance.now() - shownAt < 200) return;
      shownAt = performance.now();
      tools.detail(`${distinct} states, ${queue} to go`);
    },
  };
}

function factsOf({ tlc, constants, parameterNames, boundedLeaves }: GraphResult): ModelCheckResult {
  const options = parameterNames === undefined ? {} : { parameterNames };
  const shown = tlc.verdict === 'ok' ? undefined : shownBehaviour(tlc, options);
  const message = shown === undefined ? undefined : behaviourText(shown);
  return {
    verdict: tlc.verdict,
    ...(tlc.kind === undefined ? {} : { kind: tlc.kind }),
    ...(tlc.property === undefined ? {} : { property: tlc.property }),
    ...(message === undefined ? {} : { message }),
    ...(shown === undefined || shown.steps.length === 0 ? {} : { shown }),
    distinct: tlc.distinct,
    generated: tlc.generated,
    depth: tlc.depth,
    seconds: tlc.seconds,
    constants: constants ?? {},
    parameterNames: parameterNames ?? {},
    boundedLeaves: boundedLeaves ?? false,
    ...(tlc.warnings.length > 0 && { warnings: tlc.warnings }),
  };
}

async function recorded(model: Model): Promise<Exploration> {
  const { replay, tours } = model.row;
  const none = { source: 'none', cached: false, key: '', graph: noGraph } as const;
  if (!replay && !tours) return { ...none, missing: 'no Java: TLC alone checks this model' };
  const path = recordingPath(model);
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch {
    return { ...none, missing: 'no Java, and no recorded graph' };
  }
  const recording = readRecording(path, bytes);
  if (recording.hash !== model.hash) {
    const missing = 'no Java, and the recorded graph is of an older spec or cfg';
    return {
      ...none,
      isStale: true,
      missing: `${missing}: run bisim verify --record where there is Java`,
    };
  }
  return {
    source: 'recording',
    cached: false,
    key: hashParts(['recording', bytes]),
    facts: recording.facts,
    graph: () => Promise.resolve(decodeGraph(recording.graph)),
  };
}

const noGraph = (): Promise<undefined> => Promise.resolve(undefined);

/**
 * The state graph a binding is held to: from TLC, from the cache of earlier runs, or from a recording
 * where there is no Java. What must hold: a model that TLC refuses, or did not finish, is never
 * replayed, and the user is told which of the two it was.
 */

export interface GraphSettings {
  readonly jar?: string | undefined;
  /** Of one run of TLC. */
  readonly timeoutMs: number;
  readonly memoryMb: number;
  readonly seed: number;
  /** Results of earlier runs are kept there. */
  readonly cache: string;
  readonly signal: AbortSignal;
  readonly onDetail?: (text: string) => void;
  readonly onWarning?: (text: string) => void;
}

/** What is said of a model's actions and constants, as plain data. */
export interface ModelFacts {
  /** By constant: its value as TLA+ text. */
  readonly constants: Readonly<Record<string, string>>;
  readonly parameterNames: ParameterNames;
  readonly boundedLeaves: boolean;
  /** What TLC and SANY warned of. */
  readonly warnings?: readonly string[];
}

export interface ModelGraph {
  readonly graph: StateGraph;
  readonly facts: ModelFacts;
  /** Names the graph in the keys of what is computed from it. */
  readonly key: string;
  readonly source: 'tlc' | 'recording';
  readonly cached: boolean;
}

export async function modelGraph(files: SpecFiles, o: GraphSettings): Promise<ModelGraph> {
  const tlc = await tlcIfAny(o.jar);
  makeFolder(o.cache);
  const { signal, onDetail: detail = nothing, onWarning: warn = nothing } = o;
  const explored = await explore({
    model: asModel(files),
    context: contextOf(files, tlc, o),
    cache: new Cache({ folder: o.cache, warn }),
    tools: { signal, detail, warn },
  });
  const { facts, missing, source, key, cached } = explored;
  if (facts === undefined || source === 'none') throw notExplored(files, missing);
  if (facts.verdict !== 'ok') throw refused(files, facts);
  const graph = await explored.graph();
  if (graph === undefined) throw notExplored(files, 'TLC gave no graph');
  return { graph, facts, key, source, cached };
}

const nothing = (): void => undefined;

/** No Java is no failure: recorded graphs are replayed. */
export async function tlcIfAny(jar: string | undefined): Promise<RunContext['tlc']> {
  try {
    await findJava();
  } catch (error) {
    if (error instanceof EnvironmentError && error.code === 'no-java') return undefined;
    throw error;
  }
  const { path, sha256, version } = await getJar(jar === undefined ? {} : { jar });
  return { jar: path, sha256, version };
}

export function contextOf(
  { root, libraryPaths }: SpecFiles,
  tlc: RunContext['tlc'],
  { timeoutMs, memoryMb, seed, cache }: Omit<GraphSettings, 'signal'>,
): RunContext {
  return {
    root,
    libraries: libraryPaths,
    limits: { timeoutMs, memoryMb },
    seed,
    cache,
    transpiled: cacheFolder('transpiled'),
    temporary: cache,
    surroundings: '',
    record: false,
    ...(tlc && { tlc }),
  };
}

/** A model of the main job, for files that no table names. */
export function asModel({ module, cfg, name, root, libraryPaths, bound }: SpecFiles): Model {
  const closure = specClosure(module, libraryPaths);
  return {
    name,
    row: {
      model: name,
      cfg: relative(dirname(module), cfg),
      mode: 'check',
      replay: true,
      tours: true,
      tier: 'fast',
      expect: { verdict: 'ok' },
      about: '',
    },
    room: relative(root, dirname(module)),
    module,
    cfg,
    closure,
    hash: modelHash(root, closure, cfg),
    ...(bound && { bound }),
  };
}

function notExplored({ name }: SpecFiles, missing = 'nothing is known of it'): Error {
  const next = 'Install Java 11 or newer (bisim doctor), or record the graph where there is Java.';
  return new EnvironmentError('no-java', `${name}: ${missing}`, next);
}

/** What kept TLC from a graph; a spec that violates its own properties is no measure for code. */
function refused(
  { name, module, cfg }: SpecFiles,
  { verdict, kind, message }: ModelCheckResult,
): Error {
  const what = message ?? kind ?? verdict;
  if (kind === 'interrupted') return new ModelUndecided('interrupted');
  if (kind === 'disk') {
    const next = 'Free space on the disk, or point TMPDIR elsewhere.';
    return new EnvironmentError('disk', `${name}: ${what}`, next);
  }
  if (verdict === 'unknown' || kind === 'timeout' || kind === 'memory') {
    return new ModelUndecided(
      `${name}: TLC did not finish the model's graph (${what})`,
      'Replay without a graph: bisim replay BINDING --mode guided, or --mode simulation. Or raise --timeout or --memory, or take a smaller model.',
    );
  }
  const [spec, config] = [module, cfg].map((path) => shellWord(relative(process.cwd(), path)));
  const ends =
    kind === 'deadlock'
      ? `If the model is meant to end, add CHECK_DEADLOCK FALSE to ${config}. `
      : '';
  const next = `${ends}Run bisim check ${spec} --config ${config} ${ends === '' ? 'first' : 'to see the path'}.`;
  return new UsageError('model-fails', `TLC refuses the model ${name}: ${what}`, next);
}
