/**
 * Implements `bisim replay`: converts the flags to options, and the report to an outcome. The code
 * under test is attached by a binding or, with --exec, by an adapter process. A failure's `repeat`
 * is the command that reproduces it.
 */
import {
  openAnyBinding,
  type BoundCode,
  type BoundModel,
} from '../../project/config/bindingFiles.ts';
import { specFiles } from '../../project/config/specFiles.ts';
import { guidedSummary } from '../../report/text/guidedText.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { terminalLines } from '../../report/text/terminalText.ts';
import { makeProgress } from '../../report/text/progress.ts';
import { scheduleCaseText, scheduleFacts } from '../../report/text/scheduleText.ts';
import { otherThanGaps } from '../../report/text/tlcOutputText.ts';
import type { ReplayReport } from '../../results/schemas/replayReport.ts';
import type { Fact, ReportPage } from '../../report/views/reportPage.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { relativeToCwd } from '../../checks/replay/concludeReplay.ts';
import { problemsOf, replayEnding, replayText } from '../../report/replay/replayText.ts';
import { groupByCause } from '../../results/replay/causes.ts';
import { replayBoundModel } from '../../checks/replay/replayBinding.ts';
import { originOf, type FailureOrigin } from '../../results/failureOrigin.ts';
import type { CommandEnvironment } from './command.ts';
import type { ReplayFlags } from './replay.ts';
import { checkTestFileName, saveTest } from './saveTest.ts';
import type { ConcludedReplay } from '../../results/replay/concludedReplay.ts';
import { replayJson } from '../../report/replay/replayJson.ts';
import { failureProblem } from '../../results/replay/failure.ts';
import { counterexampleOf } from '../../report/views/problemView.ts';

export async function runReplay(
  path: string,
  flags: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { config, exec } = flags;
  const { signal, cwd: from } = context;
  const fileOptions = { from, ...(config !== undefined && { cfg: config }) };
  if (flags.saveTest !== undefined) checkTestFileName(flags.saveTest);
  if (exec === undefined) {
    rejectSpecAsBinding(path);
    return replayOpened(
      await openAnyBinding(path, { ...fileOptions, timeout: flags.timeout }),
      flags,
      context,
    );
  }
  const { withAdapter } = await import('../../checks/replay/adapter/withAdapter.ts');
  const files = await specFiles({ ...fileOptions, spec: path });
  const onOutput = flags.debug
    ? (text: string) => void context.progress.write(terminalLines(text))
    : undefined;
  const { jar, parallel: processes } = flags;
  return withAdapter(
    { command: exec, cwd: from, files, processes, jar, signal, onOutput },
    (boundModel) => replayOpened(boundModel, { ...flags, parallel: 1 }, context),
  );
}

function rejectSpecAsBinding(path: string): void {
  if (!path.endsWith('.tla')) return;
  const advice = 'Add --exec COMMAND to run an adapter, or give the file that exports a binding.';
  throw new UsageError('no-binding', `${path} is a spec, not a binding`, advice);
}

async function replayOpened(
  boundModel: BoundModel | BoundCode,
  flags: ReplayFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { trace, timeout, memory, budget, saveTest: testFile, ...rest } = flags;
  const { signal, cwd: from, environment } = context;
  const progress = makeProgress({ sink: context.progress, environment, total: 1 });
  const task = `replay of ${boundModel.binding.name}`;
  progress.started(task);
  try {
    const replayed = await replayBoundModel(boundModel, {
      ...rest,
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
    return {
      exitCode: replayed.exitCode,
      report,
      text: replayText(report, flags.verbose),
      ending: replayEnding(report),
      cases: toReportCases(report, boundModel.path),
      page: buildPage(report, replay, origin),
    };
  } finally {
    progress.end();
  }
}

function toReportCases(report: ReplayReport, path: string): ReportCase[] {
  const group = `replay ${report.binding}`;
  const file = relativeToCwd(path);
  const failureCases = report.failures.map((failure, i): ReportCase => ({
    group,
    file,
    name: `${report.model} ${report.mode} ${i + 1}: ${failure.kind}`,
    verdict: 'failed',
    message: failure.summary,
    details: `${failure.text}\nrepeat: ${failure.repeat}`,
  }));
  const { verdict, seconds, reason } = report;
  const overallCase: ReportCase = {
    group,
    file,
    seconds,
    name: `${report.model} ${report.mode}${report.guided ? ' (not exhaustive)' : ''}`,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'skipped',
    ...(verdict === 'ok' && report.schedules && scheduleCaseText(report.schedules)),
    ...(reason !== null && { message: reason }),
  };
  const [first = overallCase, ...others] = failureCases;
  const warnings = otherThanGaps(report.warnings ?? [], report.gaps);
  return warnings.length === 0 ? [first, ...others] : [{ ...first, warnings }, ...others];
}

function buildPage(
  report: ReplayReport,
  replay: ConcludedReplay,
  origin: FailureOrigin | undefined,
): ReportPage {
  const { binding, model, mode, paths, steps, edges, replayed, seed } = report;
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
      ...scheduleFacts(report.schedules, 'schedules'),
      ...otherThanGaps(report.warnings ?? [], report.gaps).map((text): Fact => ['warning', text]),
    ],
    coverage: report.actions.map(({ action, ...row }) => ({
      group: model,
      action,
      edges: row.edges,
      reached: row.replayed,
    })),
    counterexamples: groupByCause(replay.failures).map(({ first }) => {
      const title = `${first.kind}${first.action === undefined ? '' : ` ${first.action}`}`;
      return { ...counterexampleOf({ ...failureProblem(first), origin })!, title };
    }),
    problems: problemsOf(report),
  };
}
