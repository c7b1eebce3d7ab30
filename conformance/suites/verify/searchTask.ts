/**
 * Searches a sampled model of `verify` as `bisim check --steps` does. After a pass, it replays the
 * rarest paths on the code, and scores the search by the mutants that it kills.
 */
import { relative } from 'node:path';
import { shellWord } from '../../base/text/shellWord.ts';
import { mergeFindings } from '../../base/verdict/findings.ts';
import { checkModel } from '../../checks/modelCheck/checkModel.ts';
import type { ModelResult, SampleBudget } from '../../checks/modelCheck/checkTypes.ts';
import {
  modelFailureError,
  projectModelInputs,
  summarizeResult,
} from '../../checks/modelCheck/modelGraph.ts';
import { loadGuidedModel } from '../../checks/targets/guidedModel.ts';
import { labelPaths } from '../../checks/targets/labelPaths.ts';
import type { Mutant } from '../../project/config/project.ts';
import { withRepeat } from '../../results/model/sampleRepeat.ts';
import { verifyOnlyCommand } from '../../results/verify/labels.ts';
import { scoreSearch } from '../mutate/searchScore.ts';
import { replayTraces, type ModelReplayResult, type ReplayTaskContext } from './replayTask.ts';
import { mergeCodeCoverage } from '../../base/codeCoverage/codeCoverage.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import { mergeAccounts } from '../../checks/histories/historyAccount.ts';
import { verdictOf } from '../../results/replay/concludedReplay.ts';

const withoutCode = {
  edges: 0,
  replayed: 0,
  paths: 0,
  actions: [],
  negativeControls: [],
  timelines: [],
};

async function search(
  taskContext: ReplayTaskContext,
  budget: SampleBudget,
): Promise<[ModelReplayResult, ModelResult]> {
  const { name, row } = taskContext.model;
  const { root, libraries, checker, limits, flaggedSeed } = taskContext.context;
  const [files, { jar, signal }] = projectModelInputs(taskContext);
  const result = await checkModel(files, {
    ...limits,
    ...(jar && { jar: { jar } }),
    budget,
    checker,
    signal,
    cwd: root,
    reach: row.reach,
    workers: 1,
    onProgress: ({ generated }) => taskContext.tools.detail(`${generated} steps`),
  });
  const facts = summarizeResult(result);
  if (facts.verdict === 'error')
    throw modelFailureError(files, facts, ['its search', ''], 'the engine');
  const { findings, goals } = result;
  const { problems: warnings = [], failure, seconds } = facts;
  const flags = libraries.map((path) => `--library ${shellWord(relative(root, path) || '.')}`);
  const sample =
    result.sample &&
    withRepeat(result.sample, relative(root, files.module), relative(root, files.cfg), flags);
  const repeat = sample?.repeat ?? verifyOnlyCommand(name, flaggedSeed);
  const searched: ModelReplayResult = {
    ...withoutCode,
    verdict: verdictOf(result),
    findings,
    warnings,
    seconds,
    ...(sample && {
      search: { ...sample, repeat, seeds: row.search?.seeds ?? 1, paths: 0, mutants: [] },
    }),
    ...(goals && { goals: [...goals] }),
    problems: failure === undefined ? [] : [{ ...failure, repeat }],
  };
  return [searched, result];
}

export async function searchModel(
  taskContext: ReplayTaskContext,
  mutants: readonly Mutant[],
): Promise<ModelReplayResult> {
  const { model, context } = taskContext;
  const { steps, seeds, paths } = model.row.search!;
  const budget = { seed: context.seed, steps: Array<number>(seeds).fill(steps), paths };
  const [searched, { search: found, rarePaths = [] }] = await search(taskContext, budget);
  const { kind } = found;
  if (searched.verdict !== 'ok' && kind !== 'goal') return searched;
  const scored = { ...searched.search!, mutants: await scoreSearch(mutants, taskContext) };
  if (paths === 0 || kind === 'goal') return { ...searched, search: scored };
  const guided = await loadGuidedModel(...projectModelInputs(taskContext));
  const target = {
    type: 'traces',
    facts: guided.facts,
    traces: await labelPaths(guided, rarePaths),
  } as const;
  const accepted = 'requested with `paths`';
  const replayed = await replayTraces(taskContext, { target, reach: [] }, accepted);
  const passed = { ...searched, search: { ...scored, paths: replayed.paths } };
  return followedBy(passed, replayed);
}

/** Combines a pass with the result of a further check of the same model. */
export function followedBy(passed: ModelReplayResult, next: ModelReplayResult): ModelReplayResult {
  return {
    ...passed,
    ...next,
    code: mergeCodeCoverage([passed.code, next.code]),
    findings: mergeFindings([passed.findings, next.findings]),
    warnings: groupedBy([...passed.warnings, ...next.warnings], ({ summary, places }) => [
      summary,
      places,
    ]).map(([first]) => first!),
    negativeControls: [...passed.negativeControls, ...next.negativeControls],
    paths: passed.paths + next.paths,
    histories: mergeAccounts([passed, next].flatMap(({ histories }) => histories ?? [])),
    seconds: passed.seconds + next.seconds,
  };
}
