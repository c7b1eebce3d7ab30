/** Checks one generated model up to a limit on states, and states the result as the report does. */
import { basename } from 'node:path';
import { checkModel } from '../../checks/modelCheck/checkModel.ts';
import type { ModelResult } from '../../checks/modelCheck/checkTypes.ts';
import type { GeneratedModel } from '../../results/schemas/combinationsReport.ts';
import { toBehaviourView } from '../../report/views/behaviourView.ts';
import type { BehaviourView } from '../../report/views/reportPage.ts';
import type { Limits } from '../../tla/engine/entry/programs.ts';
import { formatCfg, type Cfg } from '../../tla/spec/cfg.ts';
import type { SpecSource } from '../../tla/spec/loadSpec.ts';
import type { Attempt } from './rounds.ts';

export interface SearchContext extends Limits {
  readonly source: SpecSource & { readonly libraryPaths: readonly string[] };
}

export interface SearchResult
  extends Attempt, Pick<GeneratedModel, 'status' | 'reason' | 'symmetry'> {
  readonly counterexample?: BehaviourView;
  /** Liveness properties, which the search ignores. */
  readonly unchecked: readonly string[];
}

export async function searchModel(
  cfg: Cfg,
  statesMax: number,
  { source: { module, libraryPaths, jar }, timeoutMs, memoryMb, signal }: SearchContext,
): Promise<SearchResult> {
  const result = await checkModel(
    { module, libraryPaths, cfg: formatCfg(cfg) },
    { statesMax, coverage: false, alias: false, timeoutMs, memoryMb, signal, ...(jar && { jar }) },
  );
  signal.throwIfAborted();
  const { kind, distinct, depth, symmetry, unchecked = [] } = result;
  const outcome = outcomeOf(result);
  // A deadlock is detected only when a state is expanded, so the last level found is unchecked.
  const hasUncheckedLevel = outcome.status === 'partial' && cfg.checkDeadlock !== false;
  return {
    ...outcome,
    distinct,
    depth: hasUncheckedLevel ? Math.max(0, depth - 1) : depth,
    unchecked,
    ...(symmetry && { symmetry }),
    isAtLimit: kind === 'states',
    isFailure: ['violation', 'error', 'unknown'].includes(outcome.status),
  };
}

function outcomeOf({
  verdict,
  kind,
  tlc,
  parameterNames,
}: ModelResult): Pick<SearchResult, 'status' | 'reason' | 'counterexample'> {
  if (verdict === 'ok') return { status: 'complete' };
  if (kind === 'states') return { status: 'partial' };
  if (kind === 'assume') {
    const { file, line } = tlc.diagnostic ?? {};
    const assumption = file === undefined ? 'an ASSUME' : `the ASSUME at ${basename(file)}:${line}`;
    return { status: 'invalid', reason: `violates ${assumption}` };
  }
  if (verdict !== 'violation') {
    const status = kind === 'timeout' || kind === 'memory' ? 'partial' : verdict;
    return { status, reason: tlc.message };
  }
  const counterexample = toBehaviourView(tlc, { parameterNames });
  return { status: 'violation', reason: counterexample.title, counterexample };
}
