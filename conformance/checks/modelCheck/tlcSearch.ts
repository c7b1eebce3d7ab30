/**
 * Runs one TLC search, optionally producing the graph or behaviours, and then confirms and explains
 * any failure.
 */
import { argumentValues, constantValues } from '../../tla/engine/entry/terms.ts';
import { readDot } from '../../tla/graph/readDot.ts';
import { assertComplete, type StateGraph } from '../../tla/graph/graph.ts';
import { SimulationReader } from '../../tla/graph/traces/simulation.ts';
import { hasConstraints, formatCfg, readCfg } from '../../tla/spec/cfg.ts';
import { checkCfg } from '../../tla/spec/checkCfg.ts';
import { findReplayObstacle } from '../../tla/spec/declarations.ts';
import {
  checkWithoutGraph,
  graphOfModel,
  prepareModel,
  replayGraphOfModel,
  simulate,
  type GraphOptions,
} from '../../tla/spec/graphOf.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { withTranslationHint } from '../../tla/spec/untranslated.ts';
import { hasParallelLiveness } from '../../tla/tlc/features.ts';
import type { SimulateMode } from '../../tla/tlc/flags.ts';
import { getJar } from '../../tla/tlc/jar.ts';
import type { TlcResult } from '../../tla/tlc/result.ts';
import { useNewerTlc } from '../../tla/tlc/limitAdvice.ts';
import { runTlc, type TlcOptions } from '../../tla/tlc/run.ts';
import type { CheckContext, ModelCheck, SearchOutcome } from './checkTypes.ts';
import { openCheckpoints } from './checkpoints.ts';
import { confirmCounterexample, traceToWalk, type RepeatedSimulation } from './counterexample.ts';
import { withVariableOrder, locateEvaluationError, addStepArguments } from './tlcFailureDetails.ts';
import { checkpointKeys } from './modelInput.ts';
import { rejectEmptySearch } from './warnings.ts';
import { type SearchResult, searchOfTlc } from './searchResult.ts';

const simulationOptions = ({
  mode,
}: Pick<ModelCheck, 'mode'>): SimulateMode['simulate'] | undefined =>
  typeof mode === 'object' && 'simulate' in mode ? mode.simulate : undefined;

/** What a search produces besides its verdict. Each makes TLC much slower. */
export interface TlcTasks {
  /** Counts the evaluations of actions and expressions. */
  readonly coverage: boolean;
  /** Dumps the state graph, if the options request one. */
  readonly graph: boolean;
}

type TlcOutcome = Omit<SearchOutcome, 'search'> & { readonly tlc: TlcResult };

const toSearchOutcome = ({ tlc, ...rest }: TlcOutcome): SearchOutcome => ({
  ...rest,
  search: searchOfTlc(tlc),
});

export async function tlcSearch(
  context: CheckContext,
  { coverage, graph }: TlcTasks = { coverage: context.options.coverage ?? true, graph: true },
): Promise<SearchOutcome> {
  const outcome = await withCheckpoints(context, (run) =>
    search({ ...run, coverage, omitsGraph: !graph }, context),
  );
  if (outcome.tlc.verdict === 'ok') {
    const pass = toSearchOutcome(outcome);
    return { ...pass, search: rejectVacuousPass(pass, context) };
  }
  const failure = await explainFailure(outcome, context);
  const { options } = context;
  // The counterexample of a distributed search may be truncated.
  if (failure.search.verdict !== 'violation' || isTlcOnly(options) || options.run) return failure;
  const { refuteViolation } = await import('./refuteViolation.ts');
  return {
    ...failure,
    search: await refuteViolation(failure.search, context, tlcOptions(context)),
  };
}

/** A Java override may differ from the definition that the engine would evaluate. */
const isTlcOnly = ({ checker, allowOverrides }: ModelCheck): boolean =>
  checker === 'tlc' || allowOverrides === true;

export const explainFailure = (
  outcome: TlcOutcome,
  context: CheckContext,
): Promise<SearchOutcome> => confirmAndExplain(outcome, context).then(toSearchOutcome);

async function confirmAndExplain(outcome: TlcOutcome, context: CheckContext): Promise<TlcOutcome> {
  const { options, model } = context;
  const { tlc } = outcome;
  if (options.signal?.aborted) return outcome;
  const cfgError = tlc.kind === 'config' ? await findCfgError(context) : undefined;
  if (cfgError) return { tlc: { ...tlc, message: cfgError.summary }, next: cfgError.next };
  // A distributed search is not confirmed: its counterexample already comes from a second search,
  // and may be truncated.
  const confirmedOutcome =
    tlc.verdict === 'violation' && !options.run
      ? await confirmViolation(outcome, context)
      : outcome;
  if (options.explain === false) return confirmedOutcome;
  const { onProgress: _, ...quietOptions } = tlcOptions(context);
  const locatedResult = await locateEvaluationError(confirmedOutcome.tlc, model.cfg, quietOptions);
  const hasErrorTrace = tlc.kind === 'evaluation' && locatedResult.trace !== undefined;
  if (tlc.verdict !== 'violation' && !hasErrorTrace)
    return { ...confirmedOutcome, tlc: locatedResult };
  const shown = hasErrorTrace
    ? withVariableOrder(locatedResult, await variablesOf(quietOptions))
    : locatedResult;
  return {
    ...confirmedOutcome,
    ...(await addStepArguments(shown, model.cfg, options.files, jarAndSignal(options))),
  };
}

const jarAndSignal = ({ jar, signal }: ModelCheck): Pick<TlcOptions, 'jar' | 'signal'> => ({
  ...(jar && { jar }),
  ...(signal && { signal }),
});

type SearchOptions = GraphOptions & TlcOptions & { readonly omitsGraph?: boolean };

export function tlcOptions({ options, model, jar, checker }: CheckContext): SearchOptions {
  const { mode, workers = 1, timeoutMs, memoryMb, liveness, dataFiles } = options;
  return {
    ...options.tlcDefaults,
    ...options.files,
    workers,
    timeoutMs,
    memoryMb,
    coverage: false,
    ...jarAndSignal(options),
    cfg: `${model.cfgText}\n`,
    jar: { ...options.jar, jar: jar.path },
    constantsBy: constantValues,
    // A Java override may differ from the definition that the engine would evaluate.
    ...(checker !== 'tlc' && !options.allowOverrides && { argumentsBy: argumentValues }),
    ...(mode && { mode }),
    ...(liveness && liveness !== 'off' && { liveness }),
    ...(dataFiles && { dataFiles }),
    ...(options.continueAfter && { continueAfter: true }),
    ...(options.allowOverrides && { allowOverrides: true }),
    ...(options.deadlock === false && { deadlock: false }),
    ...(options.cache && { cache: options.cache }),
    ...(options.onProgress && { onProgress: options.onProgress }),
  };
}

async function withCheckpoints(
  context: CheckContext,
  runSearch: (options: TlcOptions) => Promise<TlcOutcome>,
): Promise<TlcOutcome> {
  const { folder, minutes } = context.options.checkpoints ?? {};
  if (folder === undefined) return runSearch(tlcOptions(context));
  const { model, original } = context;
  // A search without the SYMMETRY must not resume one that merged states.
  const keys = checkpointKeys(
    model.cfg.symmetry === original.cfg.symmetry ? original : model,
    context.jar,
  );
  const checkpoints = await openCheckpoints({ folder, minutes, keys });
  try {
    const outcome = await runSearch({ ...tlcOptions(context), checkpoints: checkpoints.flags });
    await checkpoints.onSearchEnd(outcome.tlc.verdict);
    return outcome;
  } finally {
    await checkpoints.release();
  }
}

async function search(runOptions: SearchOptions, context: CheckContext): Promise<TlcOutcome> {
  const { output, forReplay = false, run: runDistributed } = context.options;
  if (output === undefined) return { tlc: await (runDistributed ?? temporalSearch)(runOptions) };
  try {
    return await searchWithOutput(runOptions, forReplay);
  } catch (error) {
    // Prefer the error from the cfg as parsed from its file, because only that one has line
    // numbers.
    const mayBeCfgError = error instanceof SpecError && error.code !== 'parse';
    throw (mayBeCfgError && (await findCfgError(context))) || error;
  }
}

async function findCfgError({ options, model }: CheckContext): Promise<SpecError | undefined> {
  const source = { ...options.files, ...jarAndSignal(options) };
  try {
    checkCfg(model.cfg, await loadSyntax(source));
    return undefined;
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    return error.code === 'parse'
      ? undefined
      : (withTranslationHint(error, options.files.module) as SpecError);
  }
}

/**
 * Runs a search that is sound for temporal properties. Up to 2.18, TLC can miss their violations
 * with several workers, because one worker may add a state to the behaviour graph before another
 * has added its predecessor. Such a TLC is restarted with one worker as soon as it reports a
 * temporal formula.
 */
async function temporalSearch(options: TlcOptions): Promise<TlcResult> {
  if ((options.workers ?? 1) === 1 || typeof options.mode === 'object') return runTlc(options);
  if (hasParallelLiveness(await getJar(options.jar))) return runTlc(options);
  const temporalAbort = new AbortController();
  const signal = AbortSignal.any([
    temporalAbort.signal,
    ...(options.signal ? [options.signal] : []),
  ]);
  const parallelResult = await runTlc({
    ...options,
    signal,
    onTemporal: () => temporalAbort.abort(),
  });
  return !temporalAbort.signal.aborted || options.signal?.aborted
    ? parallelResult
    : runTlc({ ...options, workers: 1 });
}

/**
 * Runs a search that produces the graph, or the behaviours of a simulation. A generated wrapper
 * module labels the steps with their arguments. If that fails, the unmodified spec is searched, and
 * its steps keep TLC's labels.
 */
export async function searchWithOutput(
  options: SearchOptions,
  forReplay = false,
): Promise<TlcOutcome> {
  const labelledOutcome = await searchWithArguments(options, forReplay).catch((error: unknown) => {
    if (error instanceof SpecError && error.code !== 'no-spec' && !forReplay) return error;
    throw error;
  });
  const isLabellingFailed = labelledOutcome instanceof SpecError;
  if (!isLabellingFailed && labelledOutcome.tlc.verdict !== 'error') return labelledOutcome;
  const unlabelledOutcome = await searchUnmodifiedSpec(options);
  if (
    isLabellingFailed &&
    (unlabelledOutcome.tlc.kind === 'parse' || unlabelledOutcome.tlc.kind === 'config')
  )
    throw labelledOutcome;
  if (!isLabellingFailed && forReplay && unlabelledOutcome.tlc.verdict === 'ok')
    return labelledOutcome;
  return warnIfUnfitForReplay(
    unlabelledOutcome,
    isLabellingFailed ? labelledOutcome.message : 'its Next cannot be split into actions',
  );
}

async function searchWithArguments(
  options: SearchOptions,
  forReplay: boolean,
): Promise<TlcOutcome> {
  const simulation = simulationOptions(options);
  if (simulation !== undefined) return simulate({ ...options, ...simulation });
  const { model, tlc } = await prepareModel(options, forReplay ? 'replay' : 'simulate');
  if (model === undefined) return { tlc: tlc! };
  if (options.omitsGraph) return checkWithoutGraph(model, options);
  const reason = findReplayObstacle(model.spec.declarations, model.cfg)?.message;
  const outcome = await (forReplay ? replayGraphOfModel : graphOfModel)(model, options);
  return warnIfUnfitForReplay(outcome, reason);
}

function warnIfUnfitForReplay(outcome: TlcOutcome, reason: string | undefined): TlcOutcome {
  if (reason === undefined || outcome.graph === undefined) return outcome;
  const warning = `this graph can be viewed, but code cannot be checked against it: ${reason}`;
  return { ...outcome, tlc: { ...outcome.tlc, warnings: [...outcome.tlc.warnings, warning] } };
}

/** In the order of their declaration. None if the spec does not parse, which TLC then reports. */
async function variablesOf(options: TlcOptions): Promise<string[]> {
  try {
    const { visible } = await loadSyntax(options);
    return visible
      .filter(({ kind }) => kind === 'variable')
      .sort((a, b) => Number(a.id) - Number(b.id))
      .map(({ name }) => name);
  } catch (error) {
    if (error instanceof SpecError) return [];
    throw error;
  }
}

async function searchUnmodifiedSpec(options: TlcOptions): Promise<TlcOutcome> {
  const simulation = simulationOptions(options);
  if (simulation !== undefined) {
    const variables = await variablesOf(options);
    const mode = { simulate: { ...simulation, traces: true, variables } };
    const tlc = await runTlc({ ...options, mode });
    const reader = new SimulationReader();
    const files = tlc.verdict === 'ok' ? tlc.traceFiles : [];
    return {
      tlc: { ...tlc, traceFiles: [] },
      traces: files.map(({ bytes }) => reader.read(bytes)),
    };
  }
  let graph: StateGraph | undefined;
  const tlc = await runTlc({
    ...options,
    dump: async (stream) => {
      graph = await readDot(stream, { label: (action) => ({ action, args: [] }) });
    },
  });
  if (tlc.verdict !== 'ok' || graph === undefined) return { tlc };
  const constrained = hasConstraints(readCfg(options.cfg));
  assertComplete(graph, { ...tlc, initial: tlc.initialGenerated, constrained });
  return { tlc, graph };
}

/**
 * Confirms a violation. TLC stops a simulation at the first temporal property that it believes
 * violated, which is usually a false alarm. The same seed regenerates the same behaviours without
 * the properties, and these are then rechecked together.
 */
async function confirmViolation(outcome: TlcOutcome, context: CheckContext): Promise<TlcOutcome> {
  const { options, model } = context;
  let repeatedOutcome = outcome;
  const repeatSimulation = async (): Promise<RepeatedSimulation> => {
    const cfg = formatCfg({ ...model.cfg, properties: [] });
    const runOptions = { ...tlcOptions(context), cfg, workers: 1 };
    repeatedOutcome = await (options.output === 'traces'
      ? search(runOptions, context)
      : searchUnmodifiedSpec(runOptions));
    return { tlc: repeatedOutcome.tlc, walks: (repeatedOutcome.traces ?? []).map(traceToWalk) };
  };
  const tlc = await confirmCounterexample(outcome.tlc, {
    ...options.files,
    ...jarAndSignal(options),
    cfg: model.cfg,
    isTlcOnly: isTlcOnly(options),
    // A Java override may differ from the definition that the engine would evaluate.
    namesProperty: options.explain !== false && options.allowOverrides !== true,
    ...(simulationOptions(options) && { repeatSimulation }),
  });
  return {
    ...(tlc.verdict === 'ok' && options.output === 'traces' ? repeatedOutcome : outcome),
    tlc,
  };
}

/** Turns a pass that checked nothing into a failure or an inconclusive result. */
function rejectVacuousPass(
  { search: tlc, traces }: SearchOutcome,
  { options, model, jar }: CheckContext,
): SearchResult {
  if (typeof options.mode !== 'object') return rejectEmptySearch(tlc, model);
  const { num, depth } = simulationOptions(options) ?? {};
  if (num === undefined || depth === undefined) return tlc;
  if (traces?.length === 0)
    return { ...tlc, verdict: 'violation', kind: 'empty', message: noBehaviourMessage(tlc) };
  // TLC 1.7 ends a behaviour when a constraint rejects the action that it picked, whereas 1.8
  // (`jar.rolling`) picks another.
  const constraints = [...model.cfg.constraints, ...model.cfg.actionConstraints];
  // The step that a constraint rejects is counted too, so a stalled simulation has between one and
  // two steps per behaviour. With fewer than one, the spec stopped the run itself.
  const steps = tlc.generated - tlc.initial;
  const isStalled = constraints.length > 0 && depth > 2 && steps >= num && steps < 2 * num;
  if (jar.rolling || !isStalled) return tlc;
  const message = `The simulation stalled: TLC ${jar.version} ends a behaviour at the first step that ${constraints.join(' or ')} rejects, and generated only ${tlc.generated} states for ${num} behaviours.`;
  const next = `Move the constraint into Next, or ${useNewerTlc}.`;
  return { ...tlc, verdict: 'unknown', kind: 'unsupported', message, next };
}

function noBehaviourMessage({ initial }: SearchResult): string {
  if (initial === 0) return 'There is no behaviour: Init is true in no state.';
  const states = initial === 1 ? 'one state' : `${initial} states`;
  return (
    `TLC wrote no behaviour, though Init is true in ${states}: ` +
    'a CONSTRAINT excludes them all, or the temporary folder (TMPDIR) cannot be written.'
  );
}
