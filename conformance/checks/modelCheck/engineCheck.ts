/**
 * Checks a model with the engine alone, for `--checker engine`. The fast search of engineSearch.ts
 * is used if it covers the whole cfg, and otherwise that of hostedCheck.ts.
 *
 * Invariant: the verdict is ok only if every property of the cfg was checked.
 */
import { LimitReached } from '../../tla/engine/entry/values.ts';
import { checkCfg } from '../../tla/engine/entry/hosted.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { withoutComments } from '../../tla/modules/specText.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';
import {
  isModelProblem,
  loadEngineSearch,
  modelSource,
  type Counts,
  type EngineRun,
} from './engineSearch.ts';
import { ModelTerms } from './lint/modelTerms.ts';
import { rejectEmptySearch } from './warnings.ts';
import { type SearchResult, searchResult } from './searchResult.ts';

const reason = 'TLC did not run (--checker engine)';

export async function checkWithEngineAlone(context: CheckContext): Promise<SearchOutcome> {
  const startedAt = performance.now();
  const outcome = await withConstantArguments(await searchAlone(context), context);
  const { verdict, kind, prints: shown } = outcome.search;
  const prints = context.model.closure.some((path) =>
    /\bPrintT?\(/.test(withoutComments(readModule(path))),
  );
  const printNote = 'the engine does not show what Print and PrintT print';
  return {
    ...outcome,
    search: { ...outcome.search, seconds: (performance.now() - startedAt) / 1_000 },
    ...(prints &&
      shown.length === 0 &&
      verdict !== 'error' && { notes: [...(outcome.notes ?? []), printNote] }),
    ...(kind === 'unsupported' && { next: 'Omit --checker engine, so that TLC can decide.' }),
  };
}

async function searchAlone(context: CheckContext): Promise<SearchOutcome> {
  const { options, model } = context;
  const { timeoutMs, memoryMb, signal = new AbortController().signal, output } = options;
  try {
    // TLC would reject these mistakes, so that the engine need not otherwise look for them.
    checkCfg(model.cfg, await loadSyntax(modelSource(context)));
  } catch (error) {
    if (!isModelProblem(error)) throw error;
    return stopped(error, context);
  }
  if (typeof options.mode === 'object')
    return (await import('./hostedCheck.ts')).hostedCheck(context, reason, { maySimulate: true });
  // The order of the states decides among equally short lassos, and a host follows TLC's too.
  const inTlcOrder = output === 'graph' || (await hasTemporalProperty(context));
  const searchFast = async (withTemporal: boolean): Promise<EngineRun> => {
    const loaded = await loadEngineSearch(context, { inTlcOrder, withTemporal });
    return loaded.run({ timeoutMs, memoryMb, signal });
  };
  const run = await searchFast(true);
  if (!run.error) {
    const { error, outcome = run.outcome } = run.liveness ?? {};
    if (error) return stopped(error, context, countsOf(outcome.search));
    const search = rejectEmptySearch(outcome.search, model);
    return requireGraph({ ...outcome, search, engineAloneReason: reason }, context);
  }
  const isFinal = [LimitReached, SpecError, GraphError].some((each) => run.error instanceof each);
  if (isFinal || signal.aborted) return stopped(run.error, context, run.counts);
  // This search also gives an evaluation error its trace.
  const hosted = await (await import('./hostedCheck.ts')).hostedCheck(context, reason);
  if (output === undefined || hosted.search.verdict !== 'ok') return hosted;
  // If only the temporal properties need a host, the fast search can still build the graph.
  const safety = await searchFast(false);
  if (safety.error) return requireGraph(hosted, context, safety.error.message);
  return requireGraph({ ...safety.outcome, ...hosted }, context);
}

async function hasTemporalProperty(context: CheckContext): Promise<boolean> {
  const { cfg, closure } = context.model;
  if (cfg.properties.length === 0) return false;
  try {
    return (await ModelTerms.load(modelSource(context), closure)).behaviour.temporal.length > 0;
  } catch (error) {
    if (!isModelProblem(error)) throw error;
    return false;
  }
}

function countsOf(search: SearchResult): Counts {
  const { distinct, generated, initial, initialGenerated, queue, depth, coverage } = search;
  return { distinct, generated, initial, initialGenerated, queue, depth, coverage };
}

async function stopped(
  error: Error,
  { options }: CheckContext,
  counts?: Counts,
): Promise<SearchOutcome> {
  const isInvalid = error instanceof SpecError || error instanceof GraphError;
  if (isInvalid && options.output !== undefined && !options.signal?.aborted) throw error;
  const { outcomeFromError } = await import('./hostedCheck.ts');
  const search = searchResult('engine', { ...outcomeFromError(error, options, reason), ...counts });
  return { search, ...(error instanceof SpecError && { next: error.next }) };
}

function requireGraph(
  outcome: SearchOutcome,
  { options, model: { cfg } }: CheckContext,
  cause = (cfg.symmetry ?? cfg.view) === undefined
    ? 'it cannot list the arguments of the actions'
    : 'only TLC does so under a SYMMETRY or a VIEW',
): SearchOutcome {
  if (options.output === undefined || outcome.graph || outcome.search.verdict !== 'ok')
    return outcome;
  const message = `The engine finds no error, but cannot build the graph: ${cause}.`;
  return {
    ...outcome,
    search: { ...outcome.search, verdict: 'unknown', kind: 'unsupported', message },
  };
}

/** Drops the arguments that depend on the state, which the labels of TLC and of graphs lack too. */
export async function withConstantArguments(
  outcome: SearchOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  const { trace = [] } = outcome.search;
  if (trace.length < 2) return outcome;
  const { readSpecBehaviour } = await import('../../tla/spec/declarations.ts');
  const source = { ...modelSource(context), cfg: context.model.cfg };
  const spec = await readSpecBehaviour(source).catch((error: unknown) => {
    if (!(error instanceof SpecError)) throw error;
  });
  if (spec === undefined) return outcome;
  const parameterNames = Object.fromEntries(spec.actions.map(({ name, params }) => [name, params]));
  const steps: SearchResult['trace'] = trace.map((step) => {
    const { action = '', args } = step;
    const all = spec.declarations.operators.find(({ name }) => name === action)?.params;
    if (!Object.hasOwn(parameterNames, action) || !args || all?.length !== args.length) return step;
    return { ...step, args: parameterNames[action]!.map((name) => args[all.indexOf(name)]!) };
  });
  return { ...outcome, search: { ...outcome.search, trace: steps }, parameterNames };
}
