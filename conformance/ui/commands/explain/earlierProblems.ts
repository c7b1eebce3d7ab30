/**
 * Recovers the problems of a report that was saved before 0.5.0, and so has no `problemDetails`.
 * Such a report has much of a failure only as text, so this file alone may search that text.
 */
import { behaviourText } from '../../../report/text/behaviourText.ts';
import { failureParagraphs } from '../../../report/text/proofText.ts';
import type { ReportingCommand } from '../../../results/reportSchemas.ts';
import type { CheckReport, CheckRun } from '../../../results/schemas/checkReport.ts';
import type { DoctorReport } from '../../../results/schemas/doctorReport.ts';
import type { ErrorReport } from '../../../results/schemas/errorReport.ts';
import type { Finding } from '../../../results/schemas/explainReport.ts';
import type { LinearizeReport } from '../../../results/schemas/linearizeReport.ts';
import type { MutateReport } from '../../../results/schemas/mutateReport.ts';
import type { ProveReport } from '../../../results/schemas/proveReport.ts';
import type { ReplayReport } from '../../../results/schemas/replayReport.ts';
import type { SimulateReport } from '../../../results/schemas/simulateReport.ts';
import type { ValidateReport } from '../../../results/schemas/validateReport.ts';
import type { VerifyReport } from '../../../results/schemas/verifyReport.ts';
import { toBehaviourView } from '../../../report/views/behaviourView.ts';
import type { Rejection } from '../../../checks/validate/rejection.ts';
import { rejectionLines } from '../../../report/text/rejectionText.ts';
import type { TlcKind, TlcTraceStep, TlcVerdict } from '../../../tla/tlc/result.ts';
import { proofProblems } from '../../../checks/prove/proofProblems.ts';
import type { Problem } from '../../../results/problem.ts';
import { checkCommand, repeatCommand, repeatOf } from './repeatCommands.ts';

export function earlierProblems(commandName: ReportingCommand, report: object): Problem[] {
  return findingsOf(commandName, report).map(({ title, text, repeat }) => ({
    kind: commandName,
    severity: 'error',
    summary: title,
    places: [],
    detail: text.startsWith(title) ? { type: 'saved', text } : { type: 'quoted', text },
    repeat: repeat ?? undefined,
  }));
}

function findingsOf(commandName: ReportingCommand, report: object): Finding[] {
  switch (commandName) {
    case 'check':
      return checkFindings(report as CheckReport);
    case 'prove':
      return proveFindings(report as ProveReport);
    case 'simulate':
      return simulateFindings(report as SimulateReport);
    case 'replay':
      return replayFindings(report as ReplayReport);
    case 'validate':
      return validateFindings(report as ValidateReport);
    case 'linearize':
      return linearizeFindings(report as LinearizeReport);
    case 'mutate':
      return mutateFindings(report as MutateReport);
    case 'verify':
      return verifyFindings(report as VerifyReport);
    case 'error':
      return errorFindings(report as ErrorReport);
    case 'doctor':
      return doctorFindings(report as DoctorReport);
    default:
      return otherFindings(commandName, report);
  }
}

function checkFindings(report: CheckReport): Finding[] {
  const runs: readonly CheckRun[] = report.runs ?? [report];
  const failed = runs.filter(({ verdict, kind }) => verdict !== 'ok' && kind !== 'gap');
  return failed.flatMap((run): Finding[] => {
    const repeat = checkCommand(run);
    const title = `${run.property ?? run.kind ?? run.verdict} in ${run.cfg}`;
    const first = { title, text: formatCounterexample(run, run.trace), repeat };
    const furtherFindings = run.further.map((each) => ({
      title: `${each.property ?? each.kind} in ${run.cfg}`,
      text: formatCounterexample({ ...each, verdict: 'violation', lasso: null }, each.trace),
      repeat,
    }));
    return [first, ...furtherFindings];
  });
}

function proveFindings(report: ProveReport): Finding[] {
  return failureParagraphs(proofProblems(report)).map((paragraph) => {
    const [title = '', ...lines] = paragraph.split('\n');
    return { title, text: lines.join('\n'), repeat: null };
  });
}

function simulateFindings(report: SimulateReport): Finding[] {
  const { verdict, traces } = report;
  const repeat = repeatOf('simulate', report) ?? null;
  const [trace = []] = traces;
  const title = report.property ?? report.kind ?? verdict;
  const text = formatCounterexample({ ...report, lasso: null }, trace);
  return verdict === 'ok' || report.kind === 'gap' ? [] : [{ title, text, repeat }];
}

function replayFindings({ failures }: ReplayReport): Finding[] {
  return failures.map(({ kind, summary, text, repeat }) => ({
    title: `${kind}: ${summary}`,
    text,
    repeat,
  }));
}

function validateFindings(report: ValidateReport): Finding[] {
  const failed = report.traces.filter((trace) => trace.verdict !== 'accepted');
  return failed.map((trace) => ({
    title: `${trace.name} ${trace.verdict === 'rejected' ? 'failed' : 'is inconclusive'}`,
    text: [
      `${trace.matched} of ${trace.events} events are steps of the spec`,
      ...trace.notes,
      ...(trace.rejection ? rejectionLines(trace.rejection as Rejection) : []),
    ].join('\n'),
    repeat: repeatOf('validate', report, trace.name) ?? null,
  }));
}

function linearizeFindings(report: LinearizeReport): Finding[] {
  const failed = report.files.filter(({ verdict }) => verdict !== 'ok');
  return failed.map((each) => ({
    title: `${each.file} ${each.verdict === 'unknown' ? 'is inconclusive' : 'failed'}`,
    text: [
      each.reason ?? 'no reason was given',
      ...(each.operationsInvolved ?? []).map((operation) => `  ${JSON.stringify(operation)}`),
    ].join('\n'),
    repeat: report.repeat,
  }));
}

/** A hole is a mutant that changed behaviour without any check detecting it. */
function mutateFindings({ binding, seed, mutants }: MutateReport): Finding[] {
  return mutants
    .filter(({ verdict }) => verdict === 'hole')
    .map(({ id, operator, file, line, inside, before, after, reason }) => ({
      title: `${id} survived: ${operator} in ${inside}`,
      text: [`at ${file}:${line}`, `  - ${before}`, `  + ${after}`, reason].join('\n'),
      repeat: repeatCommand('mutate', binding, ['--only', inside, '--seed', String(seed)]),
    }));
}

function verifyFindings(report: VerifyReport): Finding[] {
  const modelFindings = report.models
    .filter(({ problems }) => problems.length > 0)
    .map(({ name, problems }) => ({
      title: `the model ${name}`,
      text: problems.join('\n'),
      repeat: `${repeatCommand('verify', undefined, ['--only', name])} --no-cache`,
    }));
  const mutantFindings = report.mutants.list
    .filter(({ verdict }) => verdict === 'survived' || verdict === 'error')
    .map(({ id, title, model, file, reason }) => ({
      title: `the mutant ${id} (${title}) of ${file}`,
      text: reason,
      repeat: repeatCommand('verify', undefined, ['--only', model]),
    }));
  const reportedText = [...modelFindings, ...mutantFindings].map(({ text }) => text).join('\n');
  const remaining = report.problems
    .filter((problem) => !reportedText.includes(problem))
    .map((text) => ({ title: text.split('\n', 1)[0] ?? '', text, repeat: null }));
  return [...modelFindings, ...mutantFindings, ...remaining];
}

function errorFindings({ verb: commandName, message }: ErrorReport): Finding[] {
  return [{ title: `${commandName} failed to run`, text: message, repeat: null }];
}

function doctorFindings({ findings }: DoctorReport): Finding[] {
  return findings
    .filter(({ state }) => state !== 'ok' && state !== 'absent')
    .map(({ name, found }) => ({ title: name, text: found, repeat: 'bisim doctor' }));
}

function otherFindings(commandName: string, report: object): Finding[] {
  const { message, reason } = report as Record<string, unknown>;
  const messages = [message, reason].filter((each) => typeof each === 'string');
  return messages.map((text) => ({ title: commandName, text, repeat: null }));
}

/** The fields that all reports of TLC runs share. */
interface TlcReport {
  readonly verdict: TlcVerdict;
  readonly kind: string | null;
  readonly property: string | null;
  readonly message: string | null;
  readonly diagnostics?: CheckRun['diagnostics'];
  readonly lasso: 'stuttering' | number | null;
  readonly back?: CheckRun['back'];
}

/**
 * Formats the counterexample of a report as text. If it ends in a loop, `lasso` is the state that
 * it returns to and `back` the step that does so.
 */
function formatCounterexample(report: TlcReport, trace: CheckRun['trace']): string {
  const { verdict, kind, property, message, lasso, back } = report;
  const steps = trace.map(({ action, args = [], state }, index): TlcTraceStep => {
    // Reports name the initial state's action `Init`, whereas a TLC trace has no action there.
    return { ...((index > 0 || action !== 'Init') && { action }), args, state };
  });
  return behaviourText(
    toBehaviourView({
      verdict,
      ...(kind === null ? {} : { kind: kind as TlcKind }),
      ...(property === null ? {} : { property }),
      ...(message === null ? {} : { message }),
      ...(lasso === null ? {} : { lasso }),
      ...(back ? { back: { action: back.action, args: back.args ?? [] } } : {}),
      ...(report.diagnostics?.[0] && { diagnostic: report.diagnostics[0] }),
      trace: steps,
    }),
  );
}
