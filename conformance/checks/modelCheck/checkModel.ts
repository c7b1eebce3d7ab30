/**
 * The single entry point for model checking: every command, `verify`, Vitest and the library call
 * `checkModel`.
 *
 * 1. Read the cfg (modelInput.ts), and return a cached result if there is one.
 * 2. Run the selected checkers (decide.ts). By default the engine searches first (engineSearch.ts),
 *    and TLC confirms its result (secondOpinion.ts) or audits a large search (audit/). With a limit
 *    on states (limitedSearch.ts) or a budget (sampling/), TLC confirms only a failure.
 * 3. Explain a violation (counterexample.ts, falseConjunct.ts) or an error (diagnoseFailure.ts).
 * 4. Test the SYMMETRY, and look for mistakes that weaken the verdict (lint/).
 * 5. After a pass, check the histories (withHistories.ts), and search for goals (goalSearch.ts).
 * 6. List the caveats (collectCaveats.ts), and settle those that another check can (secondReadings.ts).
 * 7. List the claims and gaps (modelFindings.ts).
 *
 * Invariants:
 * - Only the verdicts of finished searches are cached.
 * - A search that found no state is not a pass.
 * - A graph or behaviours are returned only with the verdict ok.
 */
import { randomUUID } from 'node:crypto';
import { LimitReached } from '../../tla/engine/entry/values.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import { decodeGraph, encodeGraph } from '../../tla/graph/saved/savedGraph.ts';
import { unreachedGoalsText } from '../../results/model/goalText.ts';
import type { GoalResult } from '../../tla/transitions/goalSchema.ts';
import { cacheKey, type Cache } from '../../base/cache/cache.ts';
import { isUnchanged } from '../../base/cache/contentHash.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { formatCfg, namesIn } from '../../tla/spec/cfg.ts';
import type { GoalSpec } from '../../tla/transitions/goals.ts';
import { findInputGaps } from './inputGaps.ts';
import { jarFor, type Jar } from '../../tla/tlc/jar.ts';
import type { TlcKind } from '../../tla/tlc/result.ts';
import type {
  CheckContext,
  HistoryOutcome,
  LoadedHistories,
  ModelCheckOptions,
  CheckStep,
  ModelResult,
  SearchOutcome,
} from './checkTypes.ts';
import { modelFindings, subjectOf } from './modelFindings.ts';
import { checkKey, readModelInput, type ModelFiles, type ModelInput } from './modelInput.ts';
import { rejectUnfitSpecKind, withSpecKind } from './traceSpec/specKind.ts';
import { moduleMapsOf, withWrittenLocations } from '../../tla/tlc/writtenLocations.ts';
import type { SearchResult } from './searchResult.ts';
import { withoutDoubts, withSecondReadings } from './secondReadings.ts';
import { gapsAmong, type Caveat } from './caveats.ts';
import { collectCaveats } from './collectCaveats.ts';
import { selectedChecker } from './chooseChecker.ts';

const noGraph = (): undefined => undefined;

export async function checkModel(
  files: ModelFiles,
  options: ModelCheckOptions,
): Promise<ModelResult> {
  const context = await createContext(files, options);
  const goalSpec = await prepareModelGoals(context);
  const resultCache = new ResultCache(context);
  const cached = await resultCache.getSearch();
  const histories = cached === undefined ? await options.histories?.load(context) : undefined;
  const listenerFor: CheckContext['listenerFor'] = (model) =>
    model === context.model ? histories?.listen?.() : undefined;
  const searched =
    cached?.outcome ?? (await searchAndLint({ ...context, goals: goalSpec, listenerFor }));
  const graph = cached?.graph ?? ((): StateGraph | undefined => searched.graph);
  if (cached === undefined) await resultCache.putSearch(searched);
  const searchOutcome = await checkHistories(searched, histories, context, resultCache);
  const hasGoals = goalSpec !== undefined && searchOutcome.search.verdict === 'ok';
  const goals = hasGoals ? await checkGoals(goalSpec, searchOutcome, options, resultCache) : {};
  const result = await toResult(searchOutcome, goals, context, (caveats) =>
    withSecondReadings(caveats, { outcome: searchOutcome, context, check: checkModel }),
  );
  return {
    ...result,
    ...(result.search.verdict === 'ok' && { graph }),
    cached: cached !== undefined,
    ...(resultCache.isReusable(searchOutcome) && { key: resultCache.key }),
  };
}

async function searchAndLint(context: CheckContext): Promise<SearchOutcome> {
  const { onProvisional, reach: _, ...options } = context.options;
  const { decideAndLint } = await import('./lint/decideAndLint.ts');
  const showProvisional =
    onProvisional &&
    (async (outcome: SearchOutcome): Promise<void> =>
      onProvisional(await toResult(outcome, {}, { ...context, options }, withoutDoubts)));
  return withSpecKind(await decideAndLint(context, showProvisional), context);
}

const isSampled = ({ options: { mode, budget } }: CheckContext): boolean =>
  typeof mode === 'object' || budget !== undefined;

async function checkHistories(
  outcome: SearchOutcome,
  loaded: LoadedHistories | undefined,
  context: CheckContext,
  resultCache: ResultCache,
): Promise<SearchOutcome> {
  const { histories } = context.options;
  if (histories === undefined || outcome.search.verdict !== 'ok' || isSampled(context))
    return outcome;
  const { withHistories } = await import('./withHistories.ts');
  const run = async (): Promise<HistoryOutcome> =>
    (loaded ?? (await histories.load(context))).run();
  // The memory decides whether the histories are sampled.
  const key = histories.key && `${histories.key} ${context.options.memoryMb}`;
  // TLC's confirmation of a violation may have been interrupted.
  const isFinished = (each: HistoryOutcome): boolean =>
    each.failure === undefined ||
    (each.failure.verdict === 'violation' &&
      (each.isConfirmed === true || context.options.checker === 'engine'));
  const checked = await (key === undefined ? run() : resultCache.memoize(key, run, isFinished));
  return withHistories(outcome, checked, context);
}

async function toResult(
  searchOutcome: SearchOutcome,
  { goals, shortfall }: GoalOutcome,
  context: CheckContext,
  review: (caveats: Caveat[]) => Caveat[] | Promise<Caveat[]>,
): Promise<ModelResult> {
  const { options, original, jar } = context;
  const { unchecked, sample, histories } = searchOutcome;
  const merged = { ...searchOutcome.search, ...shortfall };
  const located = withWrittenLocations(
    options.explain === false
      ? merged
      : await withDiagnostic(nameViolatedProperty(merged, context.model), context),
    moduleMapsOf(original.closure),
  );
  const next = located.next ?? searchOutcome.next;
  const search = { ...located, ...(next !== undefined && { next }) };
  const caveats = await review(await collectCaveats({ ...searchOutcome, search }, context));
  const gaps = gapsAmong(caveats);
  return {
    ...searchOutcome,
    search,
    caveats,
    findings: modelFindings({ search, goals, gaps, unchecked, sample, histories }, context),
    parameterNames: searchOutcome.parameterNames ?? {},
    graph: noGraph,
    traces: search.verdict === 'ok' ? (searchOutcome.traces ?? []) : [],
    ...(goals && { goals }),
    cwd: options.cwd ?? process.cwd(),
    model: original,
    jar,
    cached: false,
    // An unrepeatable search keeps this unique key, because another run may produce a different graph
    // and different derived results.
    key: randomUUID(),
  };
}

async function withDiagnostic(search: SearchResult, context: CheckContext): Promise<SearchResult> {
  const isDiagnosable = /^(parse|config|evaluation|unsupported|assume|assert|deadlock)$/.test(
    search.kind ?? '',
  );
  if (!isDiagnosable || context.options.signal?.aborted) return search;
  // The usual advice for a deadlock, to stop checking for it, would hide a rejected log.
  if (search.rejection) return search;
  const diagnostic = await (await import('./diagnoseFailure.ts')).diagnoseFailure(search, context);
  return diagnostic ? { ...search, diagnostic } : search;
}

/** Whether `checkModel` would return a cached result. */
export async function isCached(files: ModelFiles, options: ModelCheckOptions): Promise<boolean> {
  return (await new ResultCache(await createContext(files, options)).getSearch()) !== undefined;
}

export const counterexampleSteps = ({ trace = [] }: Pick<SearchResult, 'trace'>): CheckStep[] =>
  trace.map(({ action, args, handler, state }, index) => ({
    action: action ?? (index === 0 ? 'Init' : 'Next'),
    ...(args && { args }),
    ...(handler && { handler }),
    state,
  }));

async function createContext(
  modelFiles: ModelFiles,
  options: ModelCheckOptions,
): Promise<CheckContext> {
  // Copy only these fields, because others in the caller's object, such as `root`, must not become
  // options of TLC. `bound` lists the action names of a binding.
  const { module, cfg, libraryPaths, modules, bound } = modelFiles;
  const name = subjectOf(modelFiles);
  const files = {
    name,
    module,
    cfg,
    libraryPaths,
    ...(modules && { modules }),
    ...(bound && { bound }),
  };
  rejectUnfitChecker(options);
  rejectUnfitSpecKind(options);
  const original = readModelInput(files);
  const jar = await jarFor(options);
  const { signal } = options;
  const source = { ...files, jar: { ...options.jar, jar: jar.path }, ...(signal && { signal }) };
  const writtenCfg = options.originalFiles?.cfg ?? cfg;
  const inputGaps = await findInputGaps({ ...source, cfg: writtenCfg }, original.cfg);
  const goals = hasGoalSearch(options) ? namesIn(original.cfg, 'possible') : [];
  const reach = [...new Set([...(options.reach ?? []), ...goals])];
  return {
    options: { ...options, files, ...(goals.length > 0 && { reach }) },
    model: applyOptions(original, options, jar),
    original,
    inputGaps,
    jar,
    checker: selectedChecker(options),
  };
}

function rejectUnfitChecker(options: ModelCheckOptions): void {
  const { checker = 'both', mode } = options;
  if (!['engine', 'tlc', 'both', 'auto'].includes(checker))
    throw new UsageError('flags', `${checker} is not a checker`, 'Use auto, both, engine or tlc.');
  if (options.statesMax !== undefined && (options.checker ?? mode ?? options.output) !== undefined)
    throw new Error('statesMax cannot be combined with checker, mode or output');
  const needsTlc = {
    '--dfid': typeof mode === 'object' && 'dfid' in mode,
    // Replay needs behaviours whose actions are split as in the binding.
    '--simulate': typeof mode === 'object' && options.forReplay,
    '--distributed': options.run,
    '--recover': options.checkpoints,
    '--continue': options.continueAfter,
    '--coverage': options.coverage,
    '--allow-overrides': options.allowOverrides,
  };
  const [feature] = Object.entries(needsTlc).find(([, isUsed]) => isUsed) ?? [];
  if (checker === 'engine' && feature !== undefined)
    throw new UsageError('flags', `${feature} needs TLC`, 'Omit it, or omit --checker engine.');
}

/**
 * Applies the options to the cfg, and drops the sections that this TLC cannot handle (`jar.rolling`
 * means TLC 1.8). The cfg's original text is preserved unless something changes.
 */
function applyOptions(model: ModelInput, options: ModelCheckOptions, jar: Jar): ModelInput {
  const { alias, postcondition, possible, ...rest } = model.cfg;
  const cfg = {
    ...rest,
    ...(possible !== undefined && !hasGoalSearch(options) && { possible }),
    ...(alias !== undefined && jar.rolling && options.alias !== false && { alias }),
    ...(postcondition !== undefined &&
      !options.budget &&
      (jar.rolling || options.output !== 'traces') && { postcondition }),
    ...(options.deadlock !== undefined && { checkDeadlock: options.deadlock }),
    ...(options.liveness === 'off' && { properties: [] }),
  };
  const cfgText = formatCfg(cfg);
  return cfgText === formatCfg(model.cfg) ? model : { ...model, cfg, cfgText };
}

const hasGoalSearch = ({ mode, allowOverrides }: ModelCheckOptions): boolean =>
  typeof mode !== 'object' && !allowOverrides;

async function prepareModelGoals({ options, jar }: CheckContext): Promise<GoalSpec | undefined> {
  const { files, reach = [] } = options;
  if (reach.length === 0) return undefined;
  if (!hasGoalSearch(options)) {
    const message = '--reach needs a breadth-first search without Java overrides';
    throw new UsageError('flags', message, 'Omit --simulate, --dfid and --allow-overrides.');
  }
  return (await import('../../tla/transitions/goals.ts')).prepareGoals(files, reach, jar.path);
}

interface GoalOutcome {
  readonly goals?: readonly GoalResult[];
  /** The fields that replace a passing verdict, unless all goals were reached. */
  readonly shortfall?: Pick<SearchResult, 'verdict' | 'kind' | 'message'>;
}

async function checkGoals(
  spec: GoalSpec,
  { goals: sampled }: SearchOutcome,
  options: ModelCheckOptions,
  resultCache: ResultCache,
): Promise<GoalOutcome> {
  const inconclusive = (kind: TlcKind, message: string): GoalOutcome => ({
    shortfall: { verdict: 'unknown', kind, message },
  });
  try {
    const goals =
      sampled ??
      (await resultCache.memoize(`goals ${spec.names.join()}`, async () =>
        (await import('./goalSearch.ts')).searchGoals(spec, options),
      ));
    const problem = unreachedGoalsText(sampled ? 'The search' : 'The model', goals);
    return { goals, ...(problem !== undefined && inconclusive('goal', `${problem}.`)) };
  } catch (error) {
    const problem = `The search for ${spec.names.join(', ')} did not finish`;
    if (options.signal?.aborted) return inconclusive('interrupted', `${problem}.`);
    if (!(error instanceof LimitReached)) throw error;
    return inconclusive(error.limit ?? 'memory', `${problem}: ${error.message}.`);
  }
}

/**
 * TLC reports a source location instead of a name for an action property that has no definition of
 * its own.
 */
const isLocation = (property: string): boolean => /^line \d+, col \d+ /.test(property);

/**
 * Names the violated temporal property if neither TLC nor counterexample.ts has. This works only if
 * the cfg has a single property; otherwise the message lists the candidates. The kind `doubtful` is
 * a temporal violation that a recheck did not confirm.
 */
function nameViolatedProperty(search: SearchResult, { cfg }: ModelInput): SearchResult {
  const [property, ...others] = cfg.properties;
  const { kind, property: reportedProperty } = search;
  const isTemporal = kind === 'liveness' || kind === 'doubtful' || kind === 'action-property';
  const isNamed = reportedProperty !== undefined && !isLocation(reportedProperty);
  if (!isTemporal || property === undefined || isNamed) return search;
  if (others.length === 0) return { ...search, property };
  const message = `${search.message ?? ''} It is one of ${cfg.properties.join(', ')}.`.trim();
  return { ...search, message };
}

/** A cached outcome, with the time limit that the engine was given, if any. */
type CacheEntry = SearchOutcome & Pick<ModelCheckOptions, 'engineTimeoutMs'>;

/** Caches a search. Its result, its graph and its goals are separate entries. */
class ResultCache {
  readonly key: string;
  readonly #context: CheckContext;
  readonly #cache: Cache | undefined;

  constructor(context: CheckContext) {
    const { options, original: model } = context;
    this.#context = context;
    this.key = this.#computeKey(model);
    const isRepeatable =
      !options.allowOverrides &&
      !options.checkpoints &&
      !options.budget &&
      model.unrepeatableOperator === undefined;
    this.#cache = isRepeatable && options.output !== 'traces' ? options.cache : undefined;
  }

  isReusable({ mayReadFiles, sample }: SearchOutcome): boolean {
    return this.#context.model.unrepeatableOperator === undefined && !mayReadFiles && !sample;
  }

  async getSearch(): Promise<{ outcome: SearchOutcome; graph: ModelResult['graph'] } | undefined> {
    const entry = (await this.#cache?.getJson(this.key)) as CacheEntry | undefined;
    if (entry === undefined) return undefined;
    const { engineTimeoutMs, ...outcome } = entry;
    const hasMoreTime = (this.#context.options.engineTimeoutMs ?? 0) > (engineTimeoutMs ?? 0);
    const { status, tlcOnly = [] } = outcome.secondOpinion ?? {};
    if ((status === 'partial' || tlcOnly.length > 0) && hasMoreTime) return undefined;
    const hasGraph = this.#context.options.output === 'graph' && outcome.search.verdict === 'ok';
    const bytes = hasGraph ? await this.#cache?.get(this.#entryKey('graph')) : undefined;
    if (hasGraph && bytes === undefined) return undefined;
    return { outcome, graph: () => bytes && decodeGraph(bytes) };
  }

  async putSearch({ graph, ...outcome }: SearchOutcome): Promise<void> {
    const isFinished = outcome.search.verdict === 'ok' || outcome.search.verdict === 'violation';
    if (!this.#cache || !isFinished || !this.isReusable(outcome) || !this.#isInputUnchanged())
      return;
    if (graph)
      await this.#cache.put(
        this.#entryKey('graph'),
        encodeGraph(graph, { hash: this.key, effort: 'fast' }),
      );
    const { engineTimeoutMs } = this.#context.options;
    await this.#cache.putJson(this.key, { ...outcome, engineTimeoutMs });
  }

  async memoize<T>(
    name: string,
    compute: () => Promise<T>,
    isKept: (value: T) => boolean = () => true,
  ): Promise<T> {
    const cachedValue = (await this.#cache?.getJson(this.#entryKey(name))) as T | undefined;
    if (cachedValue !== undefined) return cachedValue;
    const value = await compute();
    if (this.#cache && isKept(value) && this.#isInputUnchanged())
      await this.#cache.putJson(this.#entryKey(name), value);
    return value;
  }

  #entryKey(name: string): string {
    return cacheKey([this.key, name]);
  }

  #isInputUnchanged(): boolean {
    const { options, original } = this.#context;
    const currentKey = (): string => this.#computeKey(readModelInput(options.files));
    return isUnchanged(original.version, () => currentKey() === this.key);
  }

  /**
   * The key covers the options that affect the verdict or its presentation, but not the resource
   * limits.
   */
  #computeKey(model: ModelInput): string {
    const { options, jar } = this.#context;
    const {
      mode = 'check',
      output,
      forReplay,
      workers = 1,
      continueAfter,
      deadlock,
      liveness,
    } = options;
    return checkKey(model, jar, {
      mode,
      output,
      forReplay,
      workers,
      continueAfter,
      deadlock,
      liveness,
      statesMax: options.statesMax,
      specKind: options.specKind,
      checker: options.checker ?? 'both',
      prefersTlc: options.prefersTlc ?? false,
      comparesGraphs: output === 'graph' && options.comparesGraphs === true,
      coverage: options.coverage,
      alias: options.alias ?? true,
      explain: options.explain ?? true,
      distributed: options.run !== undefined,
    });
  }
}
