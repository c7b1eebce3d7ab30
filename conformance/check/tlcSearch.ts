/**
 * Runs one TLC search, optionally producing the graph or behaviours, and then confirms and explains
 * any failure.
 */
import { constantValues } from '../engine/constantValues.ts';
import { readDot } from '../graph/readDot.ts';
import { assertComplete, type StateGraph } from '../graph/graph.ts';
import { SimulationReader } from '../graph/traces/simulation.ts';
import { formatCfg, readCfg } from '../spec/cfg.ts';
import { checkCfg } from '../spec/checkCfg.ts';
import { againstReplay } from '../spec/declarations.ts';
import { graphOfModel, isCut, prepareModel, simulate, type GraphOptions } from '../spec/graphOf.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { SpecError } from '../spec/specError.ts';
import { orUntranslated } from '../spec/untranslated.ts';
import { hasParallelLiveness } from '../tlc/features.ts';
import type { SimulateMode } from '../tlc/flags.ts';
import { getJar } from '../tlc/jar.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';
import type { CheckContext, ModelCheck, Search } from './checkModel.ts';
import { openCheckpoints } from './checkpoints.ts';
import { confirmCounterexample, walkOf, type WalksAgain } from './counterexample.ts';
import { locateEvaluationError, namedTrace } from './explain.ts';
import { searchKey } from './modelInput.ts';
import { refuseEmpty } from './warnings.ts';

const walksOf = ({ mode }: Pick<ModelCheck, 'mode'>): SimulateMode['simulate'] | undefined =>
  typeof mode === 'object' && 'simulate' in mode ? mode.simulate : undefined;

export async function tlcSearch(context: CheckContext): Promise<Search> {
  const { options: o, model } = context;
  const found = await withCheckpoints(context, (run) => search(run, context));
  const { tlc } = found;
  if (tlc.verdict === 'ok') return { ...found, tlc: refuseVacuous(found, context) };
  if (o.signal?.aborted) return found;
  const mistake = tlc.kind === 'config' ? await cfgMistake(context) : undefined;
  if (mistake) return { tlc: { ...tlc, message: mistake.message }, next: mistake.next };
  // A distributed search is not confirmed: its counterexample already comes from a second search,
  // and may be truncated.
  const confirmed = tlc.verdict === 'violation' && !o.run ? await confirm(found, context) : found;
  if (o.explain === false) return confirmed;
  const { onProgress: _, ...quiet } = tlcOptions(context);
  const located = await locateEvaluationError(confirmed.tlc, model.cfg, quiet);
  if (tlc.verdict !== 'violation') return { ...confirmed, tlc: located };
  return { ...confirmed, ...(await namedTrace(located, model.cfg, o.files, toolsOf(o))) };
}

const toolsOf = ({ jar, signal }: ModelCheck): Pick<TlcOptions, 'jar' | 'signal'> => ({
  ...(jar && { jar }),
  ...(signal && { signal }),
});

function tlcOptions({ options: o, model, jar }: CheckContext): GraphOptions & TlcOptions {
  const { mode, workers = 1, timeoutMs, memoryMb, coverage = true, liveness, dataFiles } = o;
  return {
    ...o.tlcDefaults,
    ...o.files,
    workers,
    timeoutMs,
    memoryMb,
    coverage,
    ...toolsOf(o),
    cfg: `${model.cfgText}\n`,
    jar: { ...o.jar, jar: jar.path },
    constantsBy: constantValues,
    ...(mode && { mode }),
    ...(liveness && liveness !== 'off' && { liveness }),
    ...(dataFiles && { dataFiles }),
    ...(o.continueAfter && { continueAfter: true }),
    ...(o.allowOverrides && { allowOverrides: true }),
    ...(o.deadlock === false && { deadlock: false }),
    ...(o.cache && { cache: o.cache }),
    ...(o.onProgress && { onProgress: o.onProgress }),
  };
}

async function withCheckpoints(
  context: CheckContext,
  run: (options: TlcOptions) => Promise<Search>,
): Promise<Search> {
  const { folder, minutes } = context.options.checkpoints ?? {};
  if (folder === undefined) return run(tlcOptions(context));
  const key = searchKey(context.written, context.jar);
  const checkpoints = await openCheckpoints({ folder, minutes, key });
  try {
    const found = await run({ ...tlcOptions(context), checkpoints: checkpoints.flags });
    await checkpoints.ended(found.tlc.verdict);
    return found;
  } finally {
    await checkpoints.release();
  }
}

async function search(run: TlcOptions, context: CheckContext): Promise<Search> {
  const { output, forReplay = false, run: distributed } = context.options;
  if (output === undefined) return { tlc: await (distributed ?? temporalSearch)(run) };
  try {
    const found = await searchWithOutput(run, forReplay);
    return { ...found, tlc: { ...found.tlc, traceFiles: [] } };
  } catch (error) {
    // Prefer the error from the cfg as parsed from its file, because only that one has line
    // numbers.
    const mayBeCfg = error instanceof SpecError && error.code !== 'parse';
    throw (mayBeCfg && (await cfgMistake(context))) || error;
  }
}

async function cfgMistake({ options: o, model }: CheckContext): Promise<SpecError | undefined> {
  const source = { ...o.files, ...toolsOf(o) };
  try {
    checkCfg(model.cfg, await loadSyntax(source));
    return undefined;
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    return error.code === 'parse'
      ? undefined
      : (orUntranslated(error, o.files.module) as SpecError);
  }
}

/**
 * Runs a search that is sound for temporal properties. Up to 2.18, TLC can miss their violations
 * with several workers, because one worker may add a state to the behaviour graph before another
 * has added its predecessor. Such a TLC is restarted with one worker as soon as it reports a
 * temporal formula.
 */
async function temporalSearch(o: TlcOptions): Promise<TlcResult> {
  if ((o.workers ?? 1) === 1 || typeof o.mode === 'object') return runTlc(o);
  if (hasParallelLiveness(await getJar(o.jar))) return runTlc(o);
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, ...(o.signal ? [o.signal] : [])]);
  const many = await runTlc({ ...o, signal, onTemporal: () => stop.abort() });
  return !stop.signal.aborted || o.signal?.aborted ? many : runTlc({ ...o, workers: 1 });
}

/**
 * Runs a search that produces the graph, or the behaviours of a simulation. A generated wrapper
 * module labels the steps with their arguments. If that fails, the unmodified spec is searched, and
 * its steps keep TLC's labels.
 */
export async function searchWithOutput(
  o: GraphOptions & TlcOptions,
  forReplay = false,
): Promise<Search> {
  const named = await namedSearch(o, forReplay).catch((error: unknown) => {
    if (error instanceof SpecError && error.code !== 'no-spec' && !forReplay) return error;
    throw error;
  });
  const isRefused = named instanceof SpecError;
  if (!isRefused && named.tlc.verdict !== 'error') return named;
  const plain = await plainSearch(o);
  if (isRefused && (plain.tlc.kind === 'parse' || plain.tlc.kind === 'config')) throw named;
  if (!isRefused && forReplay && plain.tlc.verdict === 'ok') return named;
  return unfitForReplay(plain, isRefused ? named.message : 'its Next cannot be split into actions');
}

async function namedSearch(o: GraphOptions & TlcOptions, forReplay: boolean): Promise<Search> {
  const walks = walksOf(o);
  if (walks !== undefined) return simulate({ ...o, ...walks });
  const { model, tlc } = o.prepared
    ? { model: { ...o.prepared, cfg: readCfg(o.cfg) }, tlc: undefined }
    : await prepareModel(o, forReplay ? 'replay' : 'simulate');
  if (model === undefined) return { tlc: tlc! };
  const why = againstReplay(model.spec.declarations, model.cfg)?.message;
  return unfitForReplay(await graphOfModel(model, o), why);
}

function unfitForReplay(found: Search, why: string | undefined): Search {
  if (why === undefined || found.graph === undefined) return found;
  const warning = `this graph can be viewed, but code cannot be checked against it: ${why}`;
  return { ...found, tlc: { ...found.tlc, warnings: [...found.tlc.warnings, warning] } };
}

async function plainSearch(o: TlcOptions): Promise<Search> {
  const walks = walksOf(o);
  if (walks !== undefined) {
    const tlc = await runTlc({ ...o, mode: { simulate: { ...walks, traces: true } } });
    const reader = new SimulationReader();
    const files = tlc.verdict === 'ok' ? tlc.traceFiles : [];
    return {
      tlc: { ...tlc, traceFiles: [] },
      traces: files.map(({ bytes }) => reader.read(bytes)),
    };
  }
  let graph: StateGraph | undefined;
  const tlc = await runTlc({
    ...o,
    dump: async (stream) => {
      graph = await readDot(stream, { label: (action) => ({ action, args: [] }) });
    },
  });
  if (tlc.verdict !== 'ok' || graph === undefined) return { tlc };
  const { distinct, generated, queue, initialGenerated: initial } = tlc;
  assertComplete(graph, {
    distinct,
    generated,
    queue,
    initial,
    constrained: isCut(readCfg(o.cfg)),
  });
  return { tlc, graph };
}

/**
 * Confirms a violation. TLC stops a simulation at the first temporal property that it believes
 * violated, which is usually a false alarm. The same seed regenerates the same behaviours without
 * the properties, and these are then rechecked together.
 */
async function confirm(found: Search, context: CheckContext): Promise<Search> {
  const { options: o, model } = context;
  let again = found;
  const walksAgain = async (): Promise<WalksAgain> => {
    const cfg = formatCfg({ ...model.cfg, properties: [] });
    const run = { ...tlcOptions(context), cfg, workers: 1, coverage: false };
    again = await (o.output === 'traces' ? search(run, context) : plainSearch(run));
    return { tlc: again.tlc, walks: (again.traces ?? []).map(walkOf) };
  };
  const tlc = await confirmCounterexample(found.tlc, {
    ...o.files,
    ...toolsOf(o),
    cfg: model.cfg,
    isTlcOnly: o.secondOpinion === false || o.allowOverrides === true,
    ...(walksOf(o) && { walksAgain }),
  });
  return { ...(tlc.verdict === 'ok' && o.output === 'traces' ? again : found), tlc };
}

/** Turns a pass that checked nothing into a failure or an inconclusive result. */
function refuseVacuous({ tlc, traces }: Search, { options, model, jar }: CheckContext): TlcResult {
  if (typeof options.mode !== 'object') return refuseEmpty(tlc, model);
  const { num, depth } = walksOf(options) ?? {};
  if (num === undefined || depth === undefined) return tlc;
  if (traces?.length === 0)
    return { ...tlc, verdict: 'violation', kind: 'empty', message: noBehaviour(tlc) };
  // TLC 1.7 ends a behaviour when a constraint rejects the action that it picked, whereas 1.8 picks
  // another.
  const constraints = [...model.cfg.constraints, ...model.cfg.actionConstraints];
  // Each behaviour counts its rejected step, so fewer steps than behaviours means that the spec
  // stopped the run itself.
  const steps = tlc.generated - tlc.initial;
  const isStalled = constraints.length > 0 && depth > 2 && steps >= num && steps < 2 * num;
  if (jar.rolling || !isStalled) return tlc;
  const message = `The simulation stalled: TLC ${jar.version} ends a behaviour at the first step that ${constraints.join(' or ')} rejects, and generated only ${tlc.generated} states for ${num} behaviours.`;
  return { ...tlc, verdict: 'unknown', kind: 'unsupported', message };
}

function noBehaviour({ initial }: TlcResult): string {
  if (initial === 0) return 'There is no behaviour: Init is true in no state.';
  const states = initial === 1 ? 'one state' : `${initial} states`;
  return (
    `TLC wrote no behaviour, though Init is true in ${states}: ` +
    'a CONSTRAINT excludes them all, or the temporary folder (TMPDIR) cannot be written.'
  );
}
