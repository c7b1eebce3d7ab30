/**
 * Runs the `verify` task of one model. It compares the model checker's verdict with the expectation
 * in models.json, and replays the state graph on the code.
 *
 * An exploration is a run of the model checker: its `facts` are the result, or else `missing` says
 * why it could not run.
 *
 * Invariants:
 * - A part that did not run is reported as skipped.
 * - An empty state graph is a failure.
 */
import { pathOfModule } from '../../tla/modules/specClosure.ts';
import { dirname, join, relative } from 'node:path';
import { Cache } from '../../base/cache/cache.ts';
import { drawnStatesMax, toGraphView } from '../../results/graphView.ts';
import { verifyOnlyCommand } from '../../results/verify/labels.ts';
import { readCfg } from '../../tla/spec/cfg.ts';
import { hashParts } from '../../base/cache/contentHash.ts';
import { hashToolkitSources } from '../../base/installation/toolkitHash.ts';
import { emptyReport, emptyResult, type ModelTask, type TaskResult } from './task.ts';
import type { Exploration, ModelCheckResult } from '../../checks/modelCheck/modelGraph.ts';
import { explore, isRepeatable, isModelUnchanged } from '../../checks/modelCheck/modelGraph.ts';
import type { Model } from '../../project/config/project.ts';
import {
  replayModel,
  simulateModel,
  walkModel,
  type ModelReplayResult,
  type ReplayTaskContext,
  withoutGaps,
} from './replayTask.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import {
  gap,
  mergeFindings,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import { verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import { judgeWithCache } from '../mutate/judge/verdict.ts';
import { guardsOfModel } from './idleGuards.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';
import { type ModelCheck, type Drawings } from '../../results/verify/verifyRun.ts';
import { plainError } from '../../results/problem.ts';
import { isError, type Problem } from '../../results/problem.ts';
import { originOf } from '../../results/failureOrigin.ts';
import { introduced } from '../../results/model/searchProblem.ts';
import { toursAlone } from '../../checks/code/settings/settings.ts';
import { coverageOf, type HistoryAccount } from '../../checks/histories/historyAccount.ts';
import { listedHistories } from '../../checks/histories/design/listedHistories.ts';
import { manifestOf } from '../../project/config/listedModels.ts';

interface ModelTaskContext extends ReplayTaskContext {
  readonly cache: Cache;
}

export async function runModel(
  task: ModelTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const taskContext: ModelTaskContext = { model: task.model, context, cache, tools };
  const { mode } = task.model.row;
  const check = (each: ModelTaskContext): Promise<TaskResult> =>
    mode === 'check' || mode === 'liveness'
      ? checkExhaustively(task, each)
      : checkBySampling(task, each);
  const result = await (task.model.exec === undefined
    ? check(taskContext)
    : checkWithAdapter(taskContext, check));
  return {
    ...result,
    models: result.models.map((each) => withOrigin(each, taskContext)),
  };
}

/** Says how to repeat each failure of the model, and how to open it in the explorer. */
function withOrigin(check: ModelCheck, { model, context }: ModelTaskContext): ModelCheck {
  const { name: subject, binding, exec } = model;
  const { root, seed, libraries: libraryPaths } = context;
  const code = exec === undefined ? { binding: binding?.path } : { exec, execDirectory: root };
  const origin =
    check.verdict === 'ok' ? undefined : { ...originOf({ ...model, libraryPaths }), ...code, seed };
  const complete = (problem: Problem): Problem =>
    isError(problem)
      ? {
          ...problem,
          subject,
          origin,
          repeat: problem.repeat ?? verifyOnlyCommand(subject, context.flaggedSeed),
        }
      : { ...problem, subject };
  return {
    ...check,
    problems: check.problems.map(complete),
    ...(check.searchFailure && { searchFailure: complete(check.searchFailure) }),
  };
}

/**
 * Checks a model whose code is an external adapter. The adapter starts first, because its action
 * names determine how Next is split.
 */
async function checkWithAdapter(
  taskContext: ModelTaskContext,
  check: (withAdapter: ModelTaskContext) => Promise<TaskResult>,
): Promise<TaskResult> {
  const { model, context, tools } = taskContext;
  if (context.tlc === undefined) return skippedModelResult(model, 'no Java to parse its spec');
  const { withAdapter } = await import('../../checks/adapter/withAdapter.ts');
  const { root, libraries: libraryPaths } = context;
  const files = { module: model.module, cfg: model.cfg, name: model.name, libraryPaths, root };
  const { signal } = tools;
  const options = { command: model.exec!, cwd: root, files, jar: context.tlc.jar, signal };
  return withAdapter(options, ({ binding: adapter, files: { bound: adapterActions = [] } }) =>
    check({ ...taskContext, model: { ...model, bound: adapterActions }, adapter }),
  );
}

async function checkExhaustively(
  task: ModelTask,
  taskContext: ModelTaskContext,
): Promise<TaskResult> {
  const { context } = taskContext;
  const exploration = await exploreForExpectation(task, taskContext);
  const { facts: checkResult, secondOpinion, error: explorationError } = exploration;
  if (checkResult === undefined) return skippedModelResult(task.model, exploration.missing ?? '');
  const replayed =
    explorationError === undefined
      ? await runOnCode(taskContext, exploration, checkResult)
      : undefined;
  const changedCounts = countsToRecord(taskContext, exploration, replayed);
  const mismatchProblems =
    context.tlc === undefined || (changedCounts && context.record)
      ? []
      : expectationMismatches(task.model, checkResult, exploration, changedCounts !== undefined);
  const cached = exploration.cached && replayed === undefined;
  const report = {
    ...buildModelReport(task.model, {
      facts: checkResult,
      mismatchProblems,
      replayed,
      exploration,
    }),
    ...(changedCounts && { changedCounts }),
  };
  return {
    ...emptyResult,
    findings: withSubject(
      mergeFindings([
        expectationFindings(task.model, exploration, mismatchProblems),
        { claims: [], gaps: missingLiveness(task.model, checkResult) },
        ...(replayed ? [replayed.findings] : []),
      ]),
      task.model.name,
    ),
    ...(replayed &&
      isWholeReplay(task.model) && { guards: await guardsOfModel(taskContext, exploration) }),
    code: replayed?.code,
    sharedGaps: exploration.sharedGaps ?? [],
    models: [{ ...report, cached, ...(secondOpinion && { secondOpinion }) }],
    negativeControls: replayed?.negativeControls ?? [],
    skipped: exploration.source === 'recording' ? skippedModelChecks(task.model) : [],
    errors: explorationError === undefined ? [] : [explorationError],
    drawings: await collectDrawings(taskContext, {
      exploration,
      facts: checkResult,
      replayed,
    }),
    expectsViolation: task.model.row.expect.verdict === 'violation',
    log: checkResult.log,
  };
}

/**
 * The expectations in models.json are TLC's results. The engine may count fewer steps, or give a
 * violation another name, so TLC decides if the engine alone differs in one of those.
 */
async function exploreForExpectation(
  { model, hasSpecMutants }: ModelTask,
  taskContext: ModelTaskContext,
): Promise<Exploration> {
  const { context } = taskContext;
  const effort = hasSpecMutants ? 'complete' : 'brief';
  const request = { ...taskContext, histories: await listedHistories(model) };
  const exploration = await explore(request, effort);
  const { facts } = exploration;
  const { expect } = model.row;
  const isCountedByEngine =
    context.checker === 'engine' || exploration.secondOpinion?.audit?.status === 'confirmed';
  if (!isCountedByEngine || facts?.verdict !== expect.verdict) return exploration;
  const field = facts.verdict === 'ok' ? 'generated' : 'property';
  if (expect[field] === undefined || expect[field] === facts[field]) return exploration;
  return explore({ ...request, context: { ...context, checker: 'both' } }, effort);
}

function skippedModelResult({ name, specDirectory, row }: Model, reason: string): TaskResult {
  const report = { ...emptyReport({ name, specDirectory, row }), verdict: 'skipped' as const };
  const kind = row.mode === 'liveness' ? 'liveness' : 'model';
  return {
    ...emptyResult,
    models: [report],
    skipped: [{ what: name, room: specDirectory, kind, reason }],
    stopReason: reason,
  };
}

function skippedModelChecks({ name, specDirectory: room, row }: Model): TaskResult['skipped'] {
  const { reach = [], history } = row;
  const needingJava = [
    ...reach.map((goal) => `the goal ${goal}`),
    ...(history ? ['the spec’s histories'] : []),
  ];
  return [
    {
      what: `TLC's check of ${name}`,
      room,
      reason: 'no Java: the recorded graph was replayed',
      isRecorded: true,
    },
    ...needingJava.map((what) => ({
      what: `${what} of ${name}`,
      room,
      reason: 'no Java to parse its spec',
    })),
  ];
}

/** Lists the ways in which the model check differs from the expectation in models.json. */
function expectationMismatches(
  { row, cfg }: Model,
  checkResult: ModelCheckResult,
  { decidedBy }: Exploration,
  areCountsRecordable: boolean,
): Problem[] {
  const checker = decidedBy === 'engine' ? 'the engine' : 'TLC';
  const { expect } = row;
  const { verdict, kind, property, failure } = checkResult;
  const places = [{ file: manifestOf(cfg) }];
  const mismatch = (text: string, next?: string): Problem => ({
    ...plainError('expectation', text, next),
    places,
  });
  // A model without states is always an error, even if it is expected to fail.
  if (failure && kind === 'empty')
    return [{ ...failure, next: ['Correct Init, or the constants that the cfg gives it.'] }];
  if (verdict !== expect.verdict) {
    const summary = `models.json expects ${expect.verdict}; ${checker} says ${verdict}`;
    return failure
      ? [{ ...introduced(`${summary}:\n`, failure), summary: failure.summary }]
      : [{ ...mismatch(summary), detail: { type: 'saved', text: `${summary}:\n${verdict}` } }];
  }
  const found: Problem[] = [];
  if (expect.property !== undefined && property !== expect.property) {
    const failed = property ?? `the check (${kind})`;
    found.push(mismatch(`models.json expects ${expect.property} to fail; ${failed} failed`));
  }
  if (verdict !== 'ok') return found;
  const next = 'If you meant to change the model, run bisim verify --record to update models.json.';
  for (const name of differingCounts(row, checkResult)) {
    const text = `models.json expects ${name} ${expect[name]}; ${checker} finds ${checkResult[name]}`;
    found.push(mismatch(text, areCountsRecordable ? next : undefined));
  }
  return found;
}

const countNames = ['distinct', 'generated', 'depth'] as const;

const differingCounts = (
  { expect }: Model['row'],
  facts: ModelCheckResult,
): (typeof countNames)[number][] =>
  countNames
    // The search of a trace spec is depth-first, and may end at a match.
    .filter((name) => !facts.log || (facts.log.isComplete && name !== 'depth'))
    .filter((name) => expect[name] !== undefined && expect[name] !== facts[name]);

/** The counts that have changed, provided that the model and its code have passed in full. */
function countsToRecord(
  { model, context }: ModelTaskContext,
  { facts, source, findings }: Exploration,
  replayed: ModelReplayResult | undefined,
): ModelCheck['changedCounts'] {
  const { verdict, property } = model.row.expect;
  if (source !== 'tlc' || facts?.verdict !== 'ok' || verdict !== 'ok' || property) return undefined;
  const names = differingCounts(model.row, facts);
  const isRecordable =
    names.length > 0 &&
    (replayed?.verdict ?? 'ok') === 'ok' &&
    verdictBeforePolicy(mergeFindings([findings, replayed?.findings ?? []].flat())) === 'ok' &&
    isModelUnchanged(context, model);
  return isRecordable ? Object.fromEntries(names.map((name) => [name, facts[name]])) : undefined;
}

/**
 * Judges a model's findings by what models.json expects of it. A violation that it expects is an
 * established claim, and a difference from the expectation is a violation.
 */
function expectationFindings(
  { name: subject, cfg, row: { expect } }: Model,
  { findings, facts, sharedGaps = [] }: Exploration,
  [mismatch]: readonly Problem[],
): Findings {
  const violated = findings.claims.find(({ violation }) => violation !== undefined);
  if (violated && expect.verdict === 'violation' && mismatch === undefined) {
    const { violation: _violation, name, ...claim } = violated;
    const { invariants, properties } = readCfg(cfg);
    const isAmbiguous = expect.property === undefined && invariants.length + properties.length > 1;
    const text = `${name} is violated, but models.json does not say which property must fail`;
    const next = `Add "property": "${name}" to the "expect" of ${subject} in models.json.`;
    return {
      claims: [{ ...claim, kind: 'goal', name: `a violation of ${name}` }],
      gaps: isAmbiguous ? [gap('unnamed-violation', text, { subject, name, next })] : [],
    };
  }
  const isShared = ({ id, name }: Gap): boolean =>
    sharedGaps.some((shared) => shared.gap.id === id && shared.gap.name === name);
  // A model whose recorded graph was replayed is among the skipped checks.
  const gaps = findings.gaps.filter((each) => !isShared(each) && each.id !== 'recorded-graph');
  const isDecided = facts?.verdict === 'ok' || facts?.verdict === 'violation';
  if (mismatch === undefined || !isDecided || (violated && expect.verdict === 'ok'))
    return { ...findings, gaps };
  const expectation: Claim = {
    kind: 'property',
    name: 'the expectation in models.json',
    subject,
    evidence: 1,
    scope: 'exhaustive',
    violation: mismatch.summary,
  };
  return { ...findings, claims: [expectation, ...findings.claims], gaps };
}

function missingLiveness({ row, cfg }: Model, { verdict }: ModelCheckResult): Gap[] {
  if (row.mode !== 'liveness' || verdict !== 'ok' || readCfg(cfg).properties.length > 0) return [];
  const next = `Add a PROPERTY to ${row.cfg}. If it needs none, set "mode": "check" in models.json.`;
  return [gap('no-property', 'its mode is liveness, but its cfg names no PROPERTY', { next })];
}

const isWholeReplay = ({ row, exec }: Model): boolean => row.replay || exec !== undefined;

async function runOnCode(
  taskContext: ModelTaskContext,
  exploration: Exploration,
  facts: ModelCheckResult,
): Promise<ModelReplayResult | undefined> {
  const { model, adapter } = taskContext;
  if (facts.verdict !== 'ok' || (adapter ?? model.binding) === undefined) return undefined;
  const graph = await exploration.graph();
  if (graph === undefined) return undefined;
  const target = { type: 'graph', graph, facts } as const;
  return replayModel(taskContext, isWholeReplay(model) ? { target } : { target, ...toursAlone });
}

async function collectDrawings(
  { model, context }: ModelTaskContext,
  { exploration, facts: checkResult, replayed }: Omit<ReportInputs, 'mismatchProblems'>,
): Promise<Drawings> {
  const isDrawn =
    context.pictures && checkResult.verdict === 'ok' && checkResult.distinct <= drawnStatesMax;
  const graph = isDrawn ? await exploration.graph() : undefined;
  return {
    graphs: graph === undefined ? [] : [toGraphView(model.name, graph)],
    histories:
      replayed?.timelines ?? [checkResult.failure?.detail.failure.history?.timeline ?? []].flat(),
    sample: replayed?.histories?.sample,
  };
}

interface ReportInputs {
  readonly exploration: Exploration;
  readonly facts: ModelCheckResult;
  readonly mismatchProblems: readonly Problem[];
  readonly replayed: ModelReplayResult | undefined;
}

function buildModelReport(
  { name, specDirectory, row, module, cfg, closure, binding }: Model,
  { exploration, facts: checkResult, mismatchProblems, replayed }: ReportInputs,
): ModelCheck {
  const problems = [...mismatchProblems, ...(replayed?.problems ?? [])];
  const { failure, problems: caveats = [] } = checkResult;
  const isViolatedAsExpected = checkResult.verdict === 'violation' && problems.length === 0;
  const warnings = [
    ...(isViolatedAsExpected ? withoutGaps(caveats) : caveats),
    ...(replayed?.warnings ?? []),
  ];
  const constraint = warnings.find(({ kind }) => kind === 'constraint');
  const falsePremises = (exploration.sharedGaps ?? []).flatMap(({ premise, models }) =>
    premise ? { place: premise.place, models, warning: modelWarningText(premise.warning) } : [],
  );
  const goals = (replayed ?? exploration).goals;
  const isInconclusive = replayed?.verdict === 'unknown';
  const hasFailed = mismatchProblems.length > 0 || replayed?.verdict === 'violation';
  const shownPath = (path: string): string =>
    join(specDirectory, relative(dirname(manifestOf(cfg)), path));
  const conjunct = mismatchProblems.length > 0 ? failure?.detail.failure.falseConjunct : undefined;
  const falseConjunct = conjunct && {
    ...conjunct,
    file: pathOfModule(conjunct.file, shownPath(module), closure) ?? conjunct.file,
  };
  const isModelUndecided = checkResult.verdict === 'error' || checkResult.verdict === 'unknown';
  const verdict = isModelUndecided
    ? checkResult.verdict
    : hasFailed
      ? 'violation'
      : isInconclusive
        ? 'unknown'
        : 'ok';
  return {
    ...emptyReport({ name, specDirectory, row }),
    verdict,
    source: exploration.source,
    modelChecked: exploration.source === 'tlc',
    ...(exploration.decidedBy && { decidedBy: exploration.decidedBy }),
    ...(checkResult.specKind && { specKind: checkResult.specKind }),
    ...(exploration.cached && { modelCheckCached: true }),
    distinct: checkResult.distinct,
    generated: checkResult.generated,
    depth: checkResult.depth,
    seconds: checkResult.seconds,
    edges: replayed?.edges ?? 0,
    replayed: replayed?.replayed ?? 0,
    replaySeconds: replayed?.seconds ?? 0,
    actions: replayed?.actions ?? [],
    ...(replayed?.stateSearch && { stateSearch: replayed.stateSearch }),
    ...(replayed?.schedules && { schedules: replayed.schedules }),
    ...(goals && { goals: [...goals] }),
    ...(falsePremises.length > 0 && { falsePremises: [...falsePremises] }),
    ...historyFields(replayed?.histories),
    ...(exploration.historyCoverage && { specHistoryCoverage: exploration.historyCoverage }),
    ...(constraint && { constraintNote: modelWarningText(constraint) }),
    ...(falseConjunct && { falseConjunct }),
    ...(binding &&
      replayed?.verdict === 'violation' && {
        failedBinding: shownPath(binding.path),
      }),
    problems: isModelUndecided ? [] : problems,
    ...((warnings.length > 0 || replayed) && { warnings }),
    ...(failure &&
      (isModelUndecided || problems[0]?.detail?.type !== 'search') && { searchFailure: failure }),
  };
}

function historyFields(
  account: HistoryAccount | undefined,
): Pick<ModelCheck, 'histories' | 'historyCoverage'> {
  const historyCoverage = account && coverageOf(account);
  return { histories: account?.hashes.length ?? 0, ...(historyCoverage && { historyCoverage }) };
}

async function sample(
  { searchMutants }: ModelTask,
  taskContext: ModelTaskContext,
): Promise<ModelReplayResult & { readonly cached?: boolean }> {
  const { mode } = taskContext.model.row;
  const walked =
    mode === 'search'
      ? undefined
      : await (mode === 'guided' ? walkModel : simulateModel)(taskContext);
  if (walked && (walked.verdict !== 'ok' || searchMutants === undefined)) return walked;
  const { searchModel, followedBy } = await import('./searchTask.ts');
  const { model, context, cache } = taskContext;
  const mutants = searchMutants ?? [];
  const inputs = JSON.stringify([model.row, mutants.map(({ row }) => row), context.seed]);
  const tools = [context.tlc!.sha256, hashToolkitSources()];
  // A search with `paths` runs them on the code.
  const isCacheable = model.row.search!.paths === 0 && isRepeatable(model);
  const key = isCacheable
    ? hashParts(['search', model.positionedHash, inputs, ...tools])
    : undefined;
  const isReusable = ({ verdict }: ModelReplayResult): boolean =>
    verdict === 'ok' && isModelUnchanged(context, model);
  const searched = await judgeWithCache({ cache, key, isReusable }, () =>
    searchModel(taskContext, mutants),
  );
  return walked ? { ...followedBy(walked, searched), cached: false } : searched;
}

/** Samples a model that is too large to explore, by a search, guided walks or TLC's simulation. */
async function checkBySampling(
  task: ModelTask,
  taskContext: ModelTaskContext,
): Promise<TaskResult> {
  const { model, context } = taskContext;
  const { mode } = model.row;
  const isByEngine = mode !== 'simulate';
  if (context.tlc === undefined)
    return skippedModelResult(
      model,
      isByEngine ? 'no Java to parse its spec' : 'no Java: TLC generates its behaviours',
    );
  if (!isByEngine && context.checker === 'engine')
    return skippedModelResult(model, '--checker engine: TLC generates its behaviours');
  const replayed = await sample(task, taskContext);
  const { verdict, paths, seconds, histories, guided, search, negativeControls, ...rest } =
    replayed;
  const report: ModelCheck = {
    ...emptyReport(model),
    verdict,
    cached: rest.cached === true,
    ...(rest.isSimulationCached && { modelCheckCached: true }),
    behaviours: paths,
    ...historyFields(histories),
    ...(guided && { guided }),
    ...(search && { search }),
    ...(rest.goals && { goals: rest.goals }),
    ...(isByEngine ? { replaySeconds: seconds } : { source: 'tlc', modelChecked: true, seconds }),
    problems: [...rest.problems],
    warnings: [...rest.warnings],
  };
  return {
    ...emptyResult,
    findings: withSubject(mergeFindings([rest.findings]), model.name),
    code: rest.code,
    models: [report],
    negativeControls,
    drawings: { graphs: [], histories: rest.timelines, sample: histories?.sample },
  };
}
