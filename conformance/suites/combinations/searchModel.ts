/**
 * Searches one generated model with the engine, up to a limit on states. The engine alone never
 * decides a failure: TLC must accept its counterexample, or find a failure in the same model.
 */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { checkModel } from '../../checks/modelCheck/checkModel.ts';
import type { VisitedStates } from '../../checks/modelCheck/checkTypes.ts';
import { ModelTerms } from '../../checks/modelCheck/lint/modelTerms.ts';
import { testSymmetry } from '../../checks/modelCheck/lint/symmetry.ts';
import {
  falseAssumption,
  runYielding,
  type Limits,
  type Program,
} from '../../tla/engine/entry/programs.ts';
import {
  exploreYielding,
  type EngineSearchResult,
  type ReachedStates,
} from '../../tla/engine/entry/searches.ts';
import { readProgram } from '../../tla/engine/entry/terms.ts';
import {
  EvaluationError,
  isStackOverflow,
  LimitReached,
  UnsupportedError,
} from '../../tla/engine/entry/values.ts';
import { confirmWithTlc } from '../../checks/modelCheck/counterexample.ts';
import { isModelProblem, toFinding, type Finding } from '../../checks/modelCheck/engineSearch.ts';
import { emptyInitMessage } from '../../checks/modelCheck/warnings.ts';
import type { BehaviourView } from '../../report/views/reportPage.ts';
import type { GeneratedModel } from '../../report/schemas/combinationsReport.ts';
import type { SymmetryResult } from '../../report/schemas/symmetry.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { toBehaviourView } from '../../report/views/behaviourView.ts';
import { formatCfg, type Cfg } from '../../tla/spec/cfg.ts';
import type { SpecSource } from '../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { Attempt } from './rounds.ts';

export interface SearchContext extends Limits {
  readonly source: SpecSource & { readonly libraryPaths: readonly string[] };
  readonly syntax: SpecSyntax;
  /** A temporary directory, which the caller removes. */
  readonly temporary: string;
}

export interface SearchResult
  extends Attempt, Pick<GeneratedModel, 'status' | 'reason' | 'symmetry'> {
  readonly counterexample?: BehaviourView;
  /** Liveness properties, which the search ignores. */
  readonly unchecked?: readonly string[];
}

type Outcome = Pick<SearchResult, 'status' | 'reason' | 'counterexample'>;

class StateLimitReached extends Error {}

/** What a search leaves for the test of its SYMMETRY. */
interface Explored {
  readonly program: Program;
  readonly states: ReachedStates;
}

/** As in `check`, a pass under a false SYMMETRY is replaced by a search without it. */
export async function searchModel(
  cfg: Cfg,
  limit: number,
  context: SearchContext,
): Promise<SearchResult> {
  let explored: Explored | undefined;
  const result = await search(cfg, limit, context, (each) => (explored = each));
  const isPass = result.status === 'complete' || result.isAtLimit;
  const { symmetry: name, ...withoutSymmetry } = cfg;
  if (name === undefined || explored === undefined || result.isFailure) return result;
  const visited = { states: explored.states, isComplete: result.status === 'complete' };
  const symmetry: SymmetryResult = isPass
    ? await checkSymmetry(cfg, explored.program, visited, context)
    : { name, status: 'untested', detail: 'the search reached a limit' };
  if (symmetry.status !== 'false') return { ...result, symmetry };
  return { ...(await search(withoutSymmetry, limit, context)), symmetry };
}

async function checkSymmetry(
  cfg: Cfg,
  program: Program,
  visited: VisitedStates,
  context: SearchContext,
): Promise<SymmetryResult> {
  const { source } = context;
  const { files } = specClosure(source.module, source.libraryPaths);
  // There may be hundreds of models, so each gets the smallest sample.
  const counts = { distinct: visited.states.size, generated: visited.states.size };
  try {
    const terms = await ModelTerms.load({ ...source, cfgText: formatCfg(cfg) }, files);
    return (await runYielding(testSymmetry(terms, program, visited, counts), context)).symmetry;
  } catch (error) {
    context.signal.throwIfAborted();
    if (!isModelProblem(error)) throw error;
    return { name: cfg.symmetry!, status: 'untested', detail: error.message };
  }
}

async function search(
  cfg: Cfg,
  limit: number,
  context: SearchContext,
  onStart?: (explored: Explored) => void,
): Promise<SearchResult> {
  const { checkDeadlock = true } = cfg;
  const progress = { distinct: 0, depth: 0, unchecked: [] as string[] };
  const toResult = (outcome: Outcome): SearchResult => ({
    ...outcome,
    ...progress,
    isAtLimit: false,
    isFailure: ['violation', 'error', 'unknown'].includes(outcome.status),
  });
  try {
    // Avoid `loadProgram`, which would fill the cache with hundreds of programs that run only once.
    const { program } = await readProgram(
      { ...context.source, cfgText: formatCfg(cfg) },
      context.syntax,
    );
    progress.unchecked = [...new Set(program.behaviour.temporal)];
    const falseAssumeSpan = await runYielding(falseAssumption(program), context);
    if (falseAssumeSpan !== undefined)
      return toResult({
        status: 'invalid',
        reason: `violates the ASSUME at ${falseAssumeSpan.module}.tla:${falseAssumeSpan.line}`,
      });
    const onProgress = (distinct: number, depth: number): void => {
      // A deadlock is detected only when a state is expanded, so the checked depth is one level
      // less.
      Object.assign(progress, { distinct, depth: checkDeadlock ? depth - 1 : depth });
      if (distinct >= limit) throw new StateLimitReached();
    };
    const engineResult = await exploreYielding(program, {
      ...context,
      checkDeadlock,
      onProgress,
      onStart: (states) => onStart?.({ program, states }),
    });
    Object.assign(progress, { distinct: engineResult.distinct, depth: engineResult.depth });
    if (engineResult.verdict === 'ok' && engineResult.distinct > 0)
      return toResult({ status: 'complete' });
    return toResult(await confirmFailure(engineResult, cfg, context));
  } catch (error) {
    context.signal.throwIfAborted();
    if (error instanceof StateLimitReached)
      return { ...toResult({ status: 'partial' }), isAtLimit: true };
    if (error instanceof LimitReached)
      return toResult({ status: 'partial', reason: error.message });
    if (error instanceof UnsupportedError)
      return toResult({ status: 'unknown', reason: error.message });
    if (!(
      error instanceof EvaluationError ||
      error instanceof ValueError ||
      isStackOverflow(error)
    ))
      throw error;
    return toResult(await decideWithTlc(cfg, (error as Error).message, context));
  }
}

async function confirmFailure(
  engineResult: EngineSearchResult,
  cfg: Cfg,
  context: SearchContext,
): Promise<Outcome> {
  const source = { ...context.source, cfgText: formatCfg(cfg), withStepCheck: true };
  const engineFinding = toFinding(
    (await readProgram(source, context.syntax)).program,
    engineResult,
  );
  const { timeoutMs, memoryMb } = context;
  const tlc =
    engineFinding.trace?.length &&
    (await confirmWithTlc(engineFinding, { ...context.source, cfg, timeoutMs, memoryMb }));
  if (!tlc || tlc.verdict !== 'violation')
    return decideWithTlc(cfg, engineFinding.message ?? emptyInitMessage, context);
  const counterexample = toBehaviourView(engineFinding, {
    parameterNames: parameterNames(engineFinding, context.syntax),
  });
  return { status: 'violation', reason: counterexample.title, counterexample };
}

function parameterNames({ trace = [] }: Finding, syntax: SpecSyntax): Record<string, string[]> {
  const actions = trace.flatMap(({ action = '' }) => syntax.named(action) ?? []);
  return Object.fromEntries(actions.map((action) => [action.name, syntax.parameters(action)]));
}

/**
 * Has TLC search the model, for failures that a trace cannot confirm, such as errors. If the
 * failure is real, TLC's search stops at the same depth.
 */
async function decideWithTlc(
  cfg: Cfg,
  engineMessage: string,
  context: SearchContext,
): Promise<Outcome> {
  const { source, timeoutMs, memoryMb, signal } = context;
  const { module, libraryPaths, jar } = source;
  const root = await mkdtemp(join(context.temporary, 'combination-'));
  const path = join(root, 'Generated.cfg');
  await writeFile(path, formatCfg(cfg));
  const files = { module, cfg: path, libraryPaths };
  const { tlc, parameterNames: names } = await checkModel(files, {
    secondOpinion: false,
    coverage: false,
    timeoutMs,
    memoryMb,
    signal,
    ...(jar && { jar }),
  });
  signal.throwIfAborted();
  if (tlc.kind === 'assume') return { status: 'invalid', reason: 'violates an ASSUME' };
  if (tlc.verdict === 'error') return { status: 'error', reason: tlc.message ?? engineMessage };
  if (tlc.verdict !== 'violation')
    return {
      status: 'unknown',
      reason: `TLC does not confirm what the engine reports: ${engineMessage}`,
    };
  const counterexample = toBehaviourView(tlc, { parameterNames: names });
  return { status: 'violation', reason: counterexample.title, counterexample };
}
