/**
 * Runs the `verify` task of one model. It compares the model checker's verdict with the expectation
 * in models.json, replays every edge of the state graph on the code, and checks the client
 * histories of the model's behaviours.
 *
 * Invariants:
 * - A part that did not run is reported as skipped.
 * - An empty state graph is a failure.
 */
import { basename } from 'node:path';
import { Cache } from '../sources/cache.ts';
import { drawnGraph } from '../report/drawnGraph.ts';
import type { VerifyPictures } from '../report/verifyOutcome.ts';
import type { ModelReport } from '../report/schemas/verifyReport.ts';
import { verifyOnly } from '../report/verifyOnly.ts';
import { hashParts } from '../sources/contentHash.ts';
import { emptyReport, noPictures, nothing, type ModelTask, type TaskResult } from './task.ts';
import { isUnchanged } from '../model/bindingFiles.ts';
import type { Exploration, ModelCheckResult } from '../check/modelGraph.ts';
import { explore, isRepeatable, isUnedited } from '../check/modelGraph.ts';
import type { Model } from '../model/project.ts';
import {
  replayModel,
  simulateModel,
  walkModel,
  type Replayed,
  type ReplayWork,
} from './replayTask.ts';
import { guidedSummary } from '../report/guidedText.ts';
import { hasLockfile } from '../model/surroundings.ts';
import type { NegativeControl } from '../replay/negativeControls.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';

interface Work extends ReplayWork {
  readonly cache: Cache;
}

/** The results of running the code on a model: the replay, and the check of client histories. */
interface OnCode {
  readonly replayed?: Replayed;
  readonly histories?: Replayed;
}

export async function runModel(
  task: ModelTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const work: Work = { model: task.model, context, cache, tools };
  if (task.model.row.mode === 'simulate' || task.model.row.mode === 'guided') return sampled(work);
  return task.model.exec === undefined ? checked(task, work) : executed(task, work);
}

/**
 * Checks a model whose code is an external adapter. The adapter starts first, because its action
 * names determine how Next is split.
 */
async function executed(task: ModelTask, work: Work): Promise<TaskResult> {
  const { model, context, tools } = work;
  if (context.tlc === undefined) return notExplored(model, 'no Java: SANY parses its spec');
  const { withAdapter } = await import('../replay/exec/withAdapter.ts');
  const { root, libraries: libraryPaths } = context;
  const files = { module: model.module, cfg: model.cfg, name: model.name, libraryPaths, root };
  const { signal } = tools;
  const options = { command: model.exec!, cwd: root, files, jar: context.tlc.jar, signal };
  return withAdapter(options, ({ binding: adapter, files: { bound = [] } }) =>
    checked(task, { ...work, model: { ...model, bound }, adapter }),
  );
}

async function checked(task: ModelTask, work: Work): Promise<TaskResult> {
  const { context } = work;
  const explored = await explore(work, task.hasSpecMutants ? 'complete' : 'brief');
  const { facts, secondOpinion, error: failed } = explored;
  if (facts === undefined) return notExplored(task.model, explored.missing ?? '');
  const expected = context.tlc === undefined ? [] : mismatches(task.model, facts);
  const done = failed === undefined ? await onCode(work, explored, facts) : undefined;
  // The result counts as cached only if the code was not run again, even if the model check was
  // cached.
  const cached = explored.cached && done?.cached !== false;
  const report = reportOf(task.model, {
    facts,
    expected,
    done: done?.result,
    explored: { ...explored, cached },
  });
  return {
    ...nothing,
    models: [{ ...report, ...(secondOpinion && { secondOpinion }) }],
    knownBad: casesOf(done?.result),
    skipped: explored.source === 'recording' ? [notChecked(task.model)] : [],
    errors: failed === undefined ? [] : [failed],
    pictures: await picturesOf(work, { explored, facts, done: done?.result }),
    line: lineOf(report),
  };
}

function notExplored({ name, room, row }: Model, reason: string): TaskResult {
  const report = { ...emptyReport({ name, room, row }), verdict: 'skipped' as const };
  return {
    ...nothing,
    models: [report],
    skipped: [{ what: name, reason }],
    line: `skipped: ${reason}`,
  };
}

function notChecked({ name }: Model): TaskResult['skipped'][number] {
  return { what: `TLC's check of ${name}`, reason: 'no Java: the recorded graph was replayed' };
}

/** Lists the ways in which the model check differs from the expectation in models.json. */
function mismatches({ row }: Model, facts: ModelCheckResult): string[] {
  const { expect } = row;
  // A model without states is always an error, even if it is expected to fail.
  if (facts.kind === 'empty') {
    return [`${facts.message ?? ''}\nnext: Correct Init, or the constants that the cfg gives it.`];
  }
  if (facts.verdict !== expect.verdict) {
    const found = facts.message ?? facts.verdict;
    return [`models.json expects ${expect.verdict}; TLC says ${facts.verdict}:\n${found}`];
  }
  const found: string[] = [];
  if (expect.property !== undefined && facts.property !== expect.property) {
    found.push(`models.json expects ${expect.property} to fail; ${facts.property} failed`);
  }
  if (facts.verdict !== 'ok') return found;
  for (const name of ['distinct', 'generated', 'depth'] as const) {
    const wanted = expect[name];
    if (wanted === undefined || wanted === facts[name]) continue;
    found.push(`models.json expects ${name} ${wanted}; TLC finds ${facts[name]}`);
  }
  return found;
}

async function onCode(
  work: Work,
  explored: Exploration,
  facts: ModelCheckResult,
): Promise<{ result: OnCode; cached: boolean } | undefined> {
  const { model, adapter } = work;
  if (facts.verdict !== 'ok' || (adapter ?? model.binding) === undefined) return undefined;
  const run = async (): Promise<OnCode> => {
    const graph = await explored.graph();
    if (graph === undefined) return {};
    const isReplayed = model.row.replay || adapter !== undefined;
    const replayed = isReplayed ? await replayModel(work, { graph, facts }) : undefined;
    // Skip the tours if the replay was inconclusive, because code that blocked once would only use
    // up the time limit again.
    const hasTours = model.row.tours && adapter === undefined && replayed?.verdict !== 'unknown';
    const histories =
      hasTours && (await replayModel(work, { graph, facts }, { histories: model.name }));
    return { ...(replayed && { replayed }), ...(histories && { histories }) };
  };
  return adapter ? { result: await run(), cached: false } : kept(work, explored.key, run);
}

/**
 * Returns a cached result, or computes it. Only passing results are cached, so a failure is always
 * reproduced.
 */
async function kept(
  { model, context, cache }: Work,
  key: string,
  compute: () => Promise<OnCode>,
): Promise<{ result: OnCode; cached: boolean }> {
  const { binding } = model;
  const cachable =
    binding?.closure.opaque === undefined && hasLockfile(context.root) && isRepeatable(model);
  const code = [binding?.hash ?? '', basename(binding?.path ?? '')];
  const parts = ['on-code', key, ...code, context.surroundings, String(context.seed)];
  const name = hashParts([...parts, JSON.stringify(model.row)]);
  const known = cachable ? ((await cache.getJson(name)) as OnCode | undefined) : undefined;
  if (known !== undefined) return { result: known, cached: true };
  const result = await compute();
  const passed =
    (result.replayed?.problems.length ?? 0) === 0 &&
    (result.histories?.problems.length ?? 0) === 0 &&
    casesOf(result).every(({ rejected }) => rejected);
  const isSame =
    isUnedited(context.root, model) &&
    (binding === undefined || isUnchanged(context.root, binding));
  if (cachable && passed && isSame) await cache.putJson(name, result);
  return { result, cached: false };
}

function casesOf(result: OnCode | undefined): NegativeControl[] {
  return [...(result?.replayed?.knownBad ?? []), ...(result?.histories?.knownBad ?? [])];
}

/**
 * Collects graphs, counterexamples and histories for the report. A model that is expected to fail
 * also shows its counterexample, since that is its purpose.
 */
async function picturesOf(
  { model, context }: Work,
  { explored, facts, done }: Omit<Parts, 'expected'>,
): Promise<VerifyPictures> {
  const graph = context.pictures && facts.verdict === 'ok' ? await explored.graph() : undefined;
  const { shown } = facts;
  const expected = model.row.expect.verdict === facts.verdict ? ' (as models.json expects)' : '';
  const title = `${model.name}: ${shown?.title ?? ''}${expected}`;
  const repeat = verifyOnly(model.name);
  const found = shown === undefined ? [] : [{ ...shown, title, repeat }];
  return {
    graphs: graph === undefined ? [] : [drawnGraph(model.name, graph)],
    counterexamples: [...found, ...(done?.replayed?.counterexamples ?? [])],
    histories: done?.histories?.timelines ?? [],
  };
}

interface Parts {
  readonly explored: Exploration;
  readonly facts: ModelCheckResult;
  readonly expected: readonly string[];
  readonly done: OnCode | undefined;
}

function reportOf(
  { name, room, row }: Model,
  { explored, facts, expected, done }: Parts,
): ModelReport {
  const { replayed, histories } = done ?? {};
  const problems = [...expected, ...(replayed?.problems ?? []), ...(histories?.problems ?? [])];
  const warnings = [...(facts.warnings ?? []), ...(replayed?.warnings ?? [])];
  const unknown = replayed?.verdict === 'unknown' || histories?.verdict === 'unknown';
  const failed =
    expected.length > 0 || replayed?.verdict === 'violation' || histories?.verdict === 'violation';
  const undecided = facts.verdict === 'error' || facts.verdict === 'unknown';
  const verdict = undecided ? facts.verdict : failed ? 'violation' : unknown ? 'unknown' : 'ok';
  return {
    ...emptyReport({ name, room, row }),
    verdict,
    source: explored.source,
    modelChecked: explored.source === 'tlc',
    ...(explored.decidedBy && { decidedBy: explored.decidedBy }),
    cached: explored.cached,
    distinct: facts.distinct,
    generated: facts.generated,
    depth: facts.depth,
    seconds: facts.seconds,
    edges: replayed?.edges ?? 0,
    replayed: replayed?.replayed ?? 0,
    replaySeconds: replayed?.seconds ?? 0,
    actions: replayed?.actions ?? [],
    behaviours: histories?.paths ?? 0,
    histories: histories?.histories ?? 0,
    problems: undecided ? [] : problems,
    ...((facts.warnings ?? replayed?.warnings) && { warnings }),
  };
}

function lineOf(report: ModelReport): string {
  const { verdict, distinct, edges, replayed, histories, cached } = report;
  const parts = [
    `${verdict}, ${distinct} states`,
    edges > 0 ? `${replayed} of ${edges} edges` : '',
    histories > 0 ? `${histories} histories` : '',
    cached ? 'cached' : '',
  ];
  return parts.filter((part) => part !== '').join(', ');
}

/** Samples a model that is too large to explore, by guided walks or by TLC's simulation. */
async function sampled(work: Work): Promise<TaskResult> {
  const { model, context } = work;
  const { mode } = model.row;
  const isGuided = mode === 'guided';
  if (context.tlc === undefined)
    return notExplored(
      model,
      `no Java: ${isGuided ? 'SANY parses its spec' : 'TLC generates its behaviours'}`,
    );
  const key = hashParts([mode, model.hash, context.tlc.sha256]);
  const { result, cached } = await kept(work, key, async () => ({
    replayed: await (isGuided ? walkModel : simulateModel)(work),
  }));
  const { verdict, paths, seconds, histories, guided, knownBad, ...rest } = result.replayed!;
  const report: ModelReport = {
    ...emptyReport(model),
    verdict,
    cached,
    behaviours: paths,
    histories,
    ...(guided && { guided }),
    ...(isGuided ? { replaySeconds: seconds } : { source: 'tlc', modelChecked: true, seconds }),
    problems: [...rest.problems],
    warnings: [...rest.warnings],
  };
  const pictures = {
    ...noPictures,
    counterexamples: rest.counterexamples,
    histories: rest.timelines,
  };
  const walked = [verdict, guided && guidedSummary(guided), cached && 'cached'].filter(Boolean);
  const line = isGuided ? walked.join(', ') : lineOf(report);
  return { ...nothing, models: [report], knownBad, pictures, line };
}
