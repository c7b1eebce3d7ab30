/**
 * Implements `bisim replay`: converts the flags to options, and the report to an outcome. The code
 * under test is attached by a binding or, with --exec, by an adapter process. A failure's `repeat`
 * is the command that reproduces it.
 */
import { relative } from 'node:path';
import {
  openAnyBinding,
  type BoundCode,
  type BoundModel,
} from '../../project/config/bindingFiles.ts';
import {
  isTraceName,
  orWithModelOfTraces,
  otherModelNote,
  requireModelOfTraces,
  seedOfTraces,
  withConstantsOfTraces,
} from '../../project/config/modelOfTraces.ts';
import { findCode, type NamedCode } from '../../project/config/namedCode.ts';
import { specFiles } from '../../project/config/specFiles.ts';
import { guidedSummary } from '../../report/text/guidedText.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { terminalLines } from '../../report/text/terminalText.ts';
import { makeProgress } from '../../report/text/progress.ts';
import { scheduleCoverageLine, scheduleFacts } from '../../report/text/scheduleText.ts';
import type { ReportPage } from '../../report/views/reportPage.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { relativeToCwd } from '../../base/io/portablePath.ts';
import { replayEnding, replayText } from '../../report/replay/replayText.ts';
import { causesFirst, groupByCause } from '../../results/replay/causes.ts';
import { firstModelFlag, overSavedFlags } from '../../project/config/flagModel/modelFlags.ts';
import { flagsOf } from '../../project/config/traceModel.ts';
import { replayBoundModel } from '../../checks/code/replayBinding.ts';
import { originOf, type FailureOrigin } from '../../results/failureOrigin.ts';
import type { CommandEnvironment } from './command.ts';
import type { ReplayFlags } from './replay.ts';
import { checkTestFileName, saveTest } from './saveTest.ts';
import { reasonProblems, type ConcludedReplay } from '../../results/replay/concludedReplay.ts';
import { consequenceViews } from '../../report/replay/consequenceViews.ts';
import { replayJson } from '../../report/replay/replayJson.ts';
import { failureProblem, timelinesOf } from '../../results/replay/failure.ts';
import { counterexampleOf } from '../../report/views/problemView.ts';
import { historyCoverageLines } from '../../results/history/coverageText.ts';
import { stateSearchLines } from '../../results/replay/stateSearchText.ts';

/** A shell expands `--trace *.json` to one flag and further arguments. */
export async function runReplay(
  words: readonly string[],
  flags: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const [word, second] = words.filter((each) => !isTraceName(each));
  if (second !== undefined) {
    const advice = 'Name one binding or model. Give a trace of any other name with --trace.';
    throw new UsageError('arguments', `${word} and ${second} cannot be replayed together`, advice);
  }
  const trace = [...(flags.trace ?? []), ...words.filter(isTraceName)];
  return replayOne(word, trace.length > 0 ? { ...flags, trace } : flags, context);
}

async function replayOne(
  word: string | undefined,
  given: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { config, trace: traces = [] } = given;
  const { cwd } = context;
  if (given.saveTest !== undefined) checkTestFileName(given.saveTest);
  const flags = { ...given, seed: given.seed ?? seedOfTraces(traces, cwd) ?? 1 };
  const run = (name: string, cfg: string | undefined): Promise<Outcome> => {
    const modelFlags = withConstantsOfTraces(traces, cwd, context.modelFlags);
    return replayNamed(name, cfg, flags, { ...context, modelFlags });
  };
  if (word === undefined)
    return config === undefined ? replayAlone(flags, context) : run(config, undefined);
  return config === undefined ? orWithModelOfTraces({ word, traces, cwd }, run) : run(word, config);
}

/** Replays traces on the code that the project binds to the model which they name. */
async function replayAlone(flags: ReplayFlags, context: CommandEnvironment): Promise<Outcome> {
  const { trace: traces = [], exec } = flags;
  const advice = 'Name a binding or a model: bisim replay BINDING, or bisim replay MODEL.';
  if (traces.length === 0) throw new UsageError('no-binding', 'there is nothing to replay', advice);
  const { cfg, module, saved } = await requireModelOfTraces(traces, context.cwd, advice);
  const flagged = { ...context, modelFlags: overSavedFlags(flagsOf(saved), context.modelFlags) };
  return exec !== undefined && module !== undefined
    ? replayNamed(module, cfg, flags, flagged)
    : replayNamed(relative(context.cwd, cfg), undefined, flags, flagged);
}

async function replayNamed(
  word: string,
  config: string | undefined,
  given: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { signal, cwd: from, modelFlags } = context;
  const code: NamedCode =
    given.exec === undefined
      ? await findCode(word, { cfg: config, from })
      : { path: word, cfg: config, adapter: { command: given.exec, cwd: from } };
  const { path, cfg, module, row, adapter } = code;
  const mode = given.mode ?? (given.trace === undefined ? samplingMode(row) : undefined);
  const isWhole =
    given.mode === undefined && given.trace === undefined && given.shard === undefined;
  const listed = isWhole && firstModelFlag(modelFlags) === undefined ? row : undefined;
  const flags: ReplayFlags = {
    ...given,
    ...(listed?.reach && { reach: [...new Set([...listed.reach, ...(given.reach ?? [])])] }),
    ...(cfg !== undefined && { config: cfg }),
    ...(mode && { mode }),
    ...(adapter && { exec: adapter.command }),
  };
  if (adapter === undefined) {
    const request = { from, modelFlags, cfg, module, timeout: flags.timeout };
    return replayOpened(await openAnyBinding(path, request), flags, context);
  }
  const { withAdapter } = await import('../../checks/adapter/withAdapter.ts');
  const files = await specFiles({
    from,
    modelFlags,
    spec: path,
    ...(cfg !== undefined && { cfg }),
  });
  const onOutput = flags.debug
    ? (text: string) => void context.progress.write(terminalLines(text))
    : undefined;
  const { jar, workers: processes } = flags;
  return withAdapter({ ...adapter, files, processes, jar, signal, onOutput }, (boundModel) =>
    replayOpened(boundModel, { ...flags, workers: 1 }, context),
  );
}

/** A model that models.json only samples is too large for a state graph. */
function samplingMode(row: NamedCode['row']): ReplayFlags['mode'] {
  if (row?.mode === 'simulate') return 'simulate';
  return row?.mode === 'guided' || row?.mode === 'search' ? 'guided' : undefined;
}

async function replayOpened(
  boundModel: BoundModel | BoundCode,
  flags: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { trace, timeout, memory, budget, workers, saveTest: testFile, ...rest } = flags;
  const { signal, cwd: from, environment } = context;
  const sink = context.progress;
  const progress = makeProgress({ sink, environment, total: 1, hasHeartbeat: true });
  const task = `replay of ${boundModel.binding.name}`;
  progress.started(task);
  try {
    const replayed = await replayBoundModel(boundModel, {
      ...rest,
      parallel: workers,
      from,
      signal,
      ...(trace !== undefined && { traces: trace }),
      ...(timeout !== undefined && { timeoutMs: timeout * 1000 }),
      ...(budget !== undefined && { budgetMs: budget * 1000 }),
      ...(memory !== undefined && { memoryMb: memory }),
      onDetail: (text) => progress.detail(task, text),
      onWarning: (text) => progress.note(text),
    });
    const replay =
      testFile === undefined
        ? replayed.report
        : await saveTest(replayed.report, {
            file: testFile,
            cwd: from,
            bound: boundModel,
            exec: flags.exec,
          });
    const report = replayJson(replay);
    const codeOrigin =
      flags.exec === undefined ? { binding: boundModel.path } : { exec: flags.exec };
    const origin = boundModel.files && {
      ...originOf(boundModel.files),
      ...codeOrigin,
      seed: report.seed,
    };
    const note =
      report.verdict === 'ok' ? '' : await otherModelNote(trace ?? [], report.model, from);
    return {
      exitCode: replayed.exitCode,
      report,
      text: note + replayText(report, flags.verbose, replay.warnings),
      ending: replayEnding(report),
      cases: toReportCases(replay, boundModel.path, origin),
      page: buildPage(replay, origin),
    };
  } finally {
    progress.end();
  }
}

/** A case for each failure, starting with the one that the terminal shows first, or else one case. */
function toReportCases(
  replay: ConcludedReplay,
  path: string,
  origin: FailureOrigin | undefined,
): ReportCase[] {
  const { binding, model, mode, failures, verdict, seconds, reason, schedules } = replay;
  const common = { group: `replay ${binding}`, file: relativeToCwd(path) };
  const failureCases = causesFirst(failures).map((failure): ReportCase => ({
    ...common,
    name: `${model} ${mode} ${failures.indexOf(failure) + 1}: ${failure.kind}`,
    verdict: 'failed',
    problems: [{ ...failureProblem(failure), subject: binding, origin }],
  }));
  const coverage = verdict === 'ok' && schedules && scheduleCoverageLine(schedules);
  const overallCase: ReportCase = {
    ...common,
    seconds,
    name: `${model} ${mode}${replay.guided ? ' (not exhaustive)' : ''}`,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'skipped',
    ...(coverage && { message: coverage, output: coverage }),
    ...(verdict !== 'violation' && reason !== null && { message: reason }),
  };
  const [first = overallCase, ...others] = failureCases;
  const problems = [...(first.problems ?? []), ...reasonProblems(replay), ...replay.warnings];
  return [{ ...first, problems }, ...others];
}

function buildPage(report: ConcludedReplay, origin: FailureOrigin | undefined): ReportPage {
  const { binding, model, mode, paths, steps, edges, replayed, seed } = report;
  const problems = groupByCause(report.failures).map(({ first }) => ({
    ...failureProblem(first),
    origin,
  }));
  return {
    title: `Replay of ${binding}`,
    facts: [
      ['model', model],
      ['mode', mode],
      report.specFree === true
        ? ['spec', 'none']
        : report.guided === undefined
          ? ['transitions taken', `${replayed} of ${edges}`]
          : ['coverage', guidedSummary(report.guided)],
      ['paths', String(paths)],
      ['steps', String(steps)],
      ['seed', String(seed)],
      ['states of the code', stateSearchLines(report.stateSearch).join()],
      ...scheduleFacts(report.schedules, 'schedules'),
      ['histories', historyCoverageLines(report.historyCoverage).join()],
    ],
    coverage: report.actions.map(({ action, ...row }) => ({
      group: model,
      action,
      edges: row.edges,
      reached: row.replayed,
    })),
    counterexamples: [
      ...problems.flatMap((each) => counterexampleOf(each) ?? []),
      ...problems.flatMap(consequenceViews),
    ],
    histories: timelinesOf(report.failures),
  };
}
