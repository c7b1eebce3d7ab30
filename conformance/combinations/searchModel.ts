/**
 * Searches one generated model with the engine, up to a limit on states. The engine alone never
 * decides a failure: TLC must accept its counterexample, or find a failure in the same model.
 */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { checkModel } from '../check/checkModel.ts';
import { falseAssumption } from '../engine/program.ts';
import { exploreInTurns, type Explored } from '../engine/explore.ts';
import { readProgram } from '../engine/readProgram.ts';
import {
  isStackOverflow,
  LimitReached,
  EvaluationError,
  UnsupportedError,
} from '../engine/refused.ts';
import { runYielding, type Limits } from '../engine/turns.ts';
import { isConfirmed } from '../check/crossCheck.ts';
import { foundOf, type Found } from '../check/safety.ts';
import type { ShownBehaviour } from '../report/reportPage.ts';
import type { GeneratedModel } from '../report/schemas/combinationsReport.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';
import { formatCfg, type Cfg } from '../spec/cfg.ts';
import type { SpecSource } from '../spec/loadSpec.ts';
import type { SpecSyntax } from '../spec/syntax.ts';
import { ValueError } from '../value/valueError.ts';
import type { Attempt } from './rounds.ts';

export interface SearchContext extends Limits {
  readonly source: SpecSource & { readonly libraryPaths: readonly string[] };
  readonly syntax: SpecSyntax;
  /** A temporary directory, which the caller removes. */
  readonly temporary: string;
}

export interface SearchResult extends Attempt, Pick<GeneratedModel, 'status' | 'reason'> {
  readonly counterexample?: ShownBehaviour;
  /** Liveness properties, which the search ignores. */
  readonly unchecked?: readonly string[];
}

type Outcome = Pick<SearchResult, 'status' | 'reason' | 'counterexample'>;

class StateLimitReached extends Error {}

export async function searchModel(
  cfg: Cfg,
  limit: number,
  o: SearchContext,
): Promise<SearchResult> {
  const { checkDeadlock = true } = cfg;
  const reached = { distinct: 0, depth: 0, unchecked: [] as string[] };
  const ended = (outcome: Outcome): SearchResult => ({
    ...outcome,
    ...reached,
    isAtLimit: false,
    isFailure: ['violation', 'error', 'unknown'].includes(outcome.status),
  });
  try {
    // Avoid `loadProgram`, which would fill the cache with hundreds of programs that run only once.
    const { program } = await readProgram({ ...o.source, cfgText: formatCfg(cfg) }, o.syntax);
    reached.unchecked = [...new Set(program.behaviour.temporal)];
    const span = await runYielding(falseAssumption(program), o);
    if (span !== undefined)
      return ended({
        status: 'invalid',
        reason: `violates the ASSUME at ${span.module}.tla:${span.line}`,
      });
    const onProgress = (distinct: number, depth: number): void => {
      // A deadlock is detected only when a state is expanded, so the checked depth is one level
      // less.
      Object.assign(reached, { distinct, depth: checkDeadlock ? depth - 1 : depth });
      if (distinct >= limit) throw new StateLimitReached();
    };
    const explored = await exploreInTurns(program, { ...o, checkDeadlock, onProgress });
    Object.assign(reached, { distinct: explored.distinct, depth: explored.depth });
    if (explored.verdict === 'ok' && explored.distinct > 0) return ended({ status: 'complete' });
    return ended(await confirm(explored, cfg, o));
  } catch (error) {
    o.signal.throwIfAborted();
    if (error instanceof StateLimitReached)
      return { ...ended({ status: 'partial' }), isAtLimit: true };
    if (error instanceof LimitReached) return ended({ status: 'partial', reason: error.message });
    if (error instanceof UnsupportedError)
      return ended({ status: 'unknown', reason: error.message });
    if (!(
      error instanceof EvaluationError ||
      error instanceof ValueError ||
      isStackOverflow(error)
    ))
      throw error;
    return ended(await decideWithTlc(cfg, (error as Error).message, o));
  }
}

async function confirm(explored: Explored, cfg: Cfg, o: SearchContext): Promise<Outcome> {
  const source = { ...o.source, cfgText: formatCfg(cfg), isOracle: true };
  const found = foundOf((await readProgram(source, o.syntax)).program, explored);
  if (!(await isConfirmed(found, { ...o.source, cfg })))
    return decideWithTlc(cfg, found.message ?? '', o);
  const counterexample = shownBehaviour(found, { parameterNames: parameterNames(found, o.syntax) });
  return { status: 'violation', reason: counterexample.title, counterexample };
}

function parameterNames({ trace = [] }: Found, syntax: SpecSyntax): Record<string, string[]> {
  const actions = trace.flatMap(({ action = '' }) => syntax.named(action) ?? []);
  return Object.fromEntries(actions.map((action) => [action.name, syntax.parameters(action)]));
}

/**
 * Has TLC search the model, for failures that a trace cannot confirm, such as deadlocks. If the
 * failure is real, TLC's search stops at the same depth.
 */
async function decideWithTlc(cfg: Cfg, finding: string, o: SearchContext): Promise<Outcome> {
  const { source, timeoutMs, memoryMb, signal } = o;
  const { module, libraryPaths, jar } = source;
  const root = await mkdtemp(join(o.temporary, 'combination-'));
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
  if (tlc.verdict === 'error') return { status: 'error', reason: tlc.message ?? finding };
  if (tlc.verdict !== 'violation')
    return {
      status: 'unknown',
      reason: `TLC does not confirm what the engine reports: ${finding}`,
    };
  const counterexample = shownBehaviour(tlc, { parameterNames: names });
  return { status: 'violation', reason: counterexample.title, counterexample };
}
