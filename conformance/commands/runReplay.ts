/** Implements `bisim replay`: converts the flags to options, and the report to an outcome. */
import { bindingFiles, type BoundModel } from '../model/bindingFiles.ts';
import { specFiles } from '../model/specFiles.ts';
import { exitCodes } from '../report/exitCodes.ts';
import { guidedSummary } from '../report/guidedText.ts';
import type { Outcome, ReportCase } from '../report/outcome.ts';
import { makeProgress } from '../report/progress.ts';
import { warningText } from '../report/tlcOutputText.ts';
import type { ReplayReport } from '../report/schemas/replayReport.ts';
import type { ReportPage } from '../report/reportPage.ts';
import { UsageError } from '../sources/usageError.ts';
import { relativeTo, replayText } from '../replay/replayReport.ts';
import { byCause } from '../replay/causes.ts';
import { replayBinding } from '../replay/replayBinding.ts';
import { shownFailure } from '../replay/shownFailure.ts';
import { originOf, type FailureOrigin } from '../report/failureOrigin.ts';
import type { CommandEnvironment } from './command.ts';
import type { ReplayFlags } from './replay.ts';

export async function runReplay(
  path: string,
  flags: ReplayFlags,
  around: CommandEnvironment,
): Promise<Outcome> {
  const { config, exec } = flags;
  const { signal, cwd: from } = around;
  const given = { from, ...(config !== undefined && { cfg: config }) };
  if (exec === undefined) {
    refuseSpec(path);
    return replayBound(
      await bindingFiles({ ...given, path, timeout: flags.timeout }),
      flags,
      around,
    );
  }
  refuseGuided(flags);
  const { withAdapter } = await import('../replay/exec/withAdapter.ts');
  const files = await specFiles({ ...given, spec: path });
  const onOutput = flags.debug ? (text: string) => void around.progress.write(text) : undefined;
  const { jar, parallel: processes } = flags;
  return withAdapter(
    { command: exec, cwd: from, files, processes, jar, signal, onOutput },
    (bound) => replayBound(bound, { ...flags, parallel: 1 }, around),
  );
}

function refuseSpec(path: string): void {
  if (!path.endsWith('.tla')) return;
  const next = 'Add --exec COMMAND to run an adapter, or give the file that exports a binding.';
  throw new UsageError('no-binding', `${path} is a spec, not a binding`, next);
}

function refuseGuided({ mode }: ReplayFlags): void {
  if (mode !== 'guided') return;
  const next = 'For a model that is too large to enumerate, use --mode simulate.';
  throw new UsageError('exec-mode', '--exec cannot be combined with --mode guided', next);
}

async function replayBound(
  bound: BoundModel,
  flags: ReplayFlags,
  around: CommandEnvironment,
): Promise<Outcome> {
  const { trace, timeout, memory, budget, ...rest } = flags;
  const { signal, cwd: from, environment } = around;
  const progress = makeProgress({ sink: around.progress, environment, total: 1 });
  const task = `replay of ${bound.binding.name}`;
  progress.started(task);
  try {
    const { report } = await replayBinding(bound, {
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
    const code = flags.exec === undefined ? { binding: bound.path } : { exec: flags.exec };
    const origin = { ...originOf(bound.files), ...code, seed: report.seed };
    return { ...outcomeOf(report, bound.path, signal.aborted), page: pageOf(report, origin) };
  } finally {
    progress.end();
  }
}

function outcomeOf(report: ReplayReport, path: string, interrupted: boolean): Outcome {
  const exitCode = interrupted
    ? exitCodes.interrupted
    : report.verdict === 'ok'
      ? exitCodes.ok
      : report.verdict === 'violation'
        ? exitCodes.violation
        : exitCodes.inconclusive;
  const text = `${replayText(report)}${warningText(report.warnings)}`;
  return { exitCode, report, text, cases: casesOf(report, path) };
}

function casesOf(report: ReplayReport, path: string): ReportCase[] {
  const group = `replay ${report.binding}`;
  const file = relativeTo(path);
  const failed = report.failures.map((failure, i): ReportCase => ({
    group,
    file,
    name: `${report.model} ${report.mode} ${i + 1}: ${failure.kind}`,
    verdict: 'failed',
    message: failure.summary,
    details: `${failure.text}\nagain: ${failure.repeat}`,
  }));
  const { verdict, seconds, reason } = report;
  const whole: ReportCase = {
    group,
    file,
    seconds,
    name: `${report.model} ${report.mode}${report.guided ? ' (not exhaustive)' : ''}`,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'skipped',
    ...(reason !== null && { message: reason }),
  };
  const [first = whole, ...others] = failed;
  const { warnings = [] } = report;
  return warnings.length === 0 ? [first, ...others] : [{ ...first, warnings }, ...others];
}

function pageOf(report: ReplayReport, origin: FailureOrigin): ReportPage {
  const { binding, model, mode, verdict, paths, steps, edges, replayed, seed } = report;
  return {
    title: `Replay of ${binding}`,
    verdict,
    facts: [
      ['model', model],
      ['mode', mode],
      report.guided === undefined
        ? ['edges taken', `${replayed} of ${edges}`]
        : ['coverage', guidedSummary(report.guided)],
      ['paths', String(paths)],
      ['steps', String(steps)],
      ['seed', String(seed)],
    ],
    coverage: report.actions.map(({ action, ...row }) => ({
      group: model,
      action,
      edges: row.edges,
      reached: row.replayed,
    })),
    counterexamples: byCause(report.failures).map(({ first }) => {
      const title = `${first.kind}${first.action === undefined ? '' : ` ${first.action}`}`;
      return { ...shownFailure(first, { title, repeat: first.repeat }), origin };
    }),
    problems: report.reason === null ? [] : [report.reason],
  };
}
