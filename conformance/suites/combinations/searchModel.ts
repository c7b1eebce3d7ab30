/** Checks one generated model up to a limit on states, and states the result as the report does. */
import { basename } from 'node:path';
import { checkModel } from '../../checks/modelCheck/checkModel.ts';
import type { ModelResult } from '../../checks/modelCheck/checkTypes.ts';
import type { GeneratedModel } from '../../results/schemas/combinationsReport.ts';
import type { Limits } from '../../tla/engine/entry/programs.ts';
import { formatCfg, type Cfg } from '../../tla/spec/cfg.ts';
import type { SpecSource } from '../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import {
  skippedTemporalGaps,
  type PartialSearch,
} from '../../checks/modelCheck/skippedTemporal.ts';
import type { Attempt } from './rounds.ts';
import { modelProblem } from '../../checks/modelCheck/modelProblem.ts';
import type { SearchProblem } from '../../results/model/searchProblem.ts';

export interface SearchContext extends Limits {
  readonly source: SpecSource & { readonly libraryPaths: readonly string[] };
}

export interface GeneratedSearch
  extends Attempt, Pick<GeneratedModel, 'status' | 'reason' | 'symmetry'> {
  readonly failure?: SearchProblem;
  /** One gap for each temporal property that the search does not decide. */
  readonly skipped: readonly Gap[];
}

const generatedSearch: PartialSearch = {
  title: 'the search of generated models',
  next: 'Give the combinations entry a cfg without it, and check it in a listed model.',
};

export async function searchModel(
  cfg: Cfg,
  statesMax: number,
  {
    source: { module, libraryPaths, jar },
    syntax,
    timeoutMs,
    memoryMb,
    signal,
  }: SearchContext & { readonly syntax: SpecSyntax },
): Promise<GeneratedSearch> {
  const result = await checkModel(
    { module, libraryPaths, cfg: formatCfg(cfg) },
    { statesMax, coverage: false, alias: false, timeoutMs, memoryMb, signal, ...(jar && { jar }) },
  );
  signal.throwIfAborted();
  const { search, symmetry, unchecked = [] } = result;
  const { kind, distinct, depth } = search;
  const outcome = outcomeOf(result);
  // A deadlock is detected only when a state is expanded, so the last level found is unchecked.
  const hasUncheckedLevel = outcome.status === 'partial' && cfg.checkDeadlock !== false;
  return {
    ...outcome,
    distinct,
    depth: hasUncheckedLevel ? Math.max(0, depth - 1) : depth,
    skipped: unchecked.flatMap((name) =>
      skippedTemporalGaps(name, { syntax, cfg }, generatedSearch),
    ),
    ...(symmetry && { symmetry }),
    isAtLimit: kind === 'states',
    isFailure: outcome.failure !== undefined,
  };
}

function outcomeOf(result: ModelResult): Pick<GeneratedSearch, 'status' | 'reason' | 'failure'> {
  const { verdict, kind, diagnostic, message } = result.search;
  if (verdict === 'ok') return { status: 'complete' };
  if (kind === 'states') return { status: 'partial' };
  if (kind === 'assume') {
    const { file, line } = diagnostic ?? {};
    const assumption = file === undefined ? 'an ASSUME' : `the ASSUME at ${basename(file)}:${line}`;
    return { status: 'invalid', reason: `violates ${assumption}` };
  }
  if (kind === 'timeout' || kind === 'memory') return { status: 'partial', reason: message };
  const failure = modelProblem(result);
  return { status: verdict, reason: verdict === 'violation' ? failure.summary : message, failure };
}
