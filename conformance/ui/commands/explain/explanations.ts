/**
 * Describes the saved report of each subcommand in words. An explanation states only what the
 * report contains. For each failure it gives the location and, where possible, the command that
 * reproduces it (`repeat`). An explanation's `next` is advice on what to do next.
 */
import { behaviourText } from '../../../report/text/behaviourText.ts';
import { counted } from '../../../base/text/quantities.ts';
import { guidedSummary } from '../../../report/text/guidedText.ts';
import { failureParagraphs, proofWarnings } from '../../../report/text/proofText.ts';
import { nextSteps } from '../../../checks/prove/proofProblems.ts';
import { proofSummary } from '../../../checks/prove/proofSummary.ts';
import type { ReportingCommand } from '../../../results/reportSchemas.ts';
import type { CheckReport, CheckRun } from '../../../results/schemas/checkReport.ts';
import type { DoctorReport } from '../../../results/schemas/doctorReport.ts';
import type { ErrorReport } from '../../../results/schemas/errorReport.ts';
import type { ExplainReport, Finding } from '../../../results/schemas/explainReport.ts';
import type { LinearizeReport } from '../../../results/schemas/linearizeReport.ts';
import type { MutateReport } from '../../../results/schemas/mutateReport.ts';
import type { ProveReport } from '../../../results/schemas/proveReport.ts';
import type { ReplayReport } from '../../../results/schemas/replayReport.ts';
import type { SimulateReport } from '../../../results/schemas/simulateReport.ts';
import type { ValidateReport } from '../../../results/schemas/validateReport.ts';
import type { VerifyReport } from '../../../results/schemas/verifyReport.ts';
import { toBehaviourView } from '../../../report/views/behaviourView.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import type { Rejection } from '../../../checks/validate/rejection.ts';
import { rejectionLines } from '../../../report/text/rejectionText.ts';
import type { TlcKind, TlcTraceStep, TlcVerdict } from '../../../tla/tlc/result.ts';
import { proofProblems } from '../../../checks/prove/proofProblems.ts';

type Explanation = Pick<ExplainReport, 'summary' | 'findings' | 'next'>;

const findingsMax = 10;

/** `report` must be valid in the command's schema, which `readResult` has checked. */
export function explainSavedReport(commandName: ReportingCommand, report: object): Explanation {
  const explained = explain(commandName, report);
  const { findings } = explained;
  const omittedCount = findings.length - findingsMax;
  if (omittedCount <= 0) return explained;
  return {
    ...explained,
    findings: findings.slice(0, findingsMax),
    next: [...explained.next, `The result contains ${omittedCount} more.`],
  };
}

function explain(commandName: ReportingCommand, report: object): Explanation {
  switch (commandName) {
    case 'check':
      return explainCheck(report as CheckReport);
    case 'prove':
      return explainProof(report as ProveReport);
    case 'simulate':
      return explainSimulate(report as SimulateReport);
    case 'replay':
      return explainReplay(report as ReplayReport);
    case 'validate':
      return explainValidate(report as ValidateReport);
    case 'linearize':
      return explainLinearize(report as LinearizeReport);
    case 'mutate':
      return explainMutate(report as MutateReport);
    case 'verify':
      return explainVerify(report as VerifyReport);
    case 'error':
      return explainError(report as ErrorReport);
    case 'doctor':
      return explainDoctor(report as DoctorReport);
    default:
      return explainOther(commandName, report);
  }
}

const verdictDescriptions: Readonly<Record<string, string>> = {
  ok: 'the run was ok',
  violation: 'the run failed',
  error: 'the run ended with an error',
  unknown: 'the run was inconclusive',
  skipped: 'the run was skipped',
  interrupted: 'the run was interrupted',
};

export const describeVerdict = (verdict: string): string => verdictDescriptions[verdict] ?? verdict;

const fixesOf = ({ diagnostics = [] }: Pick<CheckRun, 'diagnostics'>): string[] =>
  diagnostics.flatMap(({ fix }) => fix ?? []);

function explainCheck(report: CheckReport): Explanation {
  const runs: readonly CheckRun[] = report.runs ?? [report];
  const failed = runs.filter(({ verdict, kind }) => verdict !== 'ok' && kind !== 'gap');
  const findings = failed.flatMap((run): Finding[] => {
    const repeat = repeatCommand('check', run.spec, ['--config', run.cfg]);
    const title = `${run.property ?? run.kind ?? run.verdict} in ${run.cfg}`;
    const first = { title, text: formatCounterexample(run, run.trace), repeat };
    const furtherFindings = run.further.map((each) => ({
      title: `${each.property ?? each.kind} in ${run.cfg}`,
      text: formatCounterexample({ ...each, verdict: 'violation', lasso: null }, each.trace),
      repeat,
    }));
    return [first, ...furtherFindings];
  });
  const states = runs.reduce((sum, { distinct }) => sum + distinct, 0);
  const searchSummary = `${states} states in ${counted(runs.length, 'model')}`;
  // Only an exhaustive search shows that an action is never taken.
  const neverTakenAdvice = runs
    .filter(({ exhaustive }) => exhaustive)
    .flatMap(({ neverTaken, cfg }) =>
      neverTaken.map((action) => `${action} is never taken in ${cfg}: is a guard too strong?`),
    );
  return {
    summary: `${describeVerdict(report.verdict)} (${searchSummary})`,
    findings,
    next: [...failed.flatMap(fixesOf), ...neverTakenAdvice],
  };
}

function explainProof(report: ProveReport): Explanation {
  const findings = failureParagraphs(proofProblems(report)).map((paragraph) => {
    const [title = '', ...lines] = paragraph.split('\n');
    return { title, text: lines.join('\n'), repeat: null };
  });
  const next = [...proofWarnings(report), ...nextSteps(report)];
  return { summary: `it is ${proofSummary(report)}`, findings, next };
}

function explainSimulate(report: SimulateReport): Explanation {
  const { verdict, behaviours, traces, spec, cfg, seed } = report;
  const repeat = repeatCommand('simulate', spec, ['--config', cfg, '--seed', String(seed)]);
  const [trace = []] = traces;
  const title = report.property ?? report.kind ?? verdict;
  const text = formatCounterexample({ ...report, lasso: null }, trace);
  const findings = verdict === 'ok' || report.kind === 'gap' ? [] : [{ title, text, repeat }];
  return {
    summary: `${describeVerdict(verdict)} (${behaviours} behaviours)`,
    findings,
    next: fixesOf(report),
  };
}

function explainReplay(report: ReplayReport): Explanation {
  const { verdict, failures, edges, replayed, binding, model, knownBad } = report;
  const findings = failures.map(({ kind, summary, text, repeat }) => ({
    title: `${kind}: ${summary}`,
    text,
    repeat,
  }));
  const missedFaults = knownBad.filter(({ rejected }) => !rejected);
  const coverageSummary = report.guided
    ? guidedSummary(report.guided)
    : `${replayed} of ${edges} transitions`;
  const summary = `${describeVerdict(verdict)}: ${binding} against ${model}, ${coverageSummary}`;
  const reason = report.reason === null || failures.length > 0 ? [] : [report.reason];
  const next = missedFaults.map(
    ({ check, what: description }) =>
      `The check ${check} missed an injected fault: ${description}.`,
  );
  return { summary, findings, next: [...reason, ...next] };
}

function explainValidate(report: ValidateReport): Explanation {
  const { verdict, traces, matched, events, spec, cfg } = report;
  const failed = traces.filter((trace) => trace.verdict !== 'accepted');
  const findings = failed.map((trace) => ({
    title: `${trace.name} ${trace.verdict === 'rejected' ? 'failed' : 'is inconclusive'}`,
    text: [
      `${trace.matched} of ${trace.events} events are steps of the spec`,
      ...trace.notes,
      ...(trace.rejection ? rejectionLines(trace.rejection as Rejection) : []),
    ].join('\n'),
    repeat: repeatCommand('validate', 'BINDING', [trace.name, '--config', cfg]),
  }));
  const summary = `${describeVerdict(verdict)}: ${matched} of ${events} events are steps of ${spec}`;
  return { summary, findings, next: [...report.problems] };
}

function explainLinearize(report: LinearizeReport): Explanation {
  const failed = report.files.filter(({ verdict }) => verdict !== 'ok');
  const findings = failed.map((each) => ({
    title: `${each.file} ${each.verdict === 'unknown' ? 'is inconclusive' : 'failed'}`,
    text: [
      each.reason ?? 'no reason was given',
      ...(each.operationsInvolved ?? []).map((operation) => `  ${JSON.stringify(operation)}`),
    ].join('\n'),
    repeat: report.repeat,
  }));
  const { operations, model, consistency, verdict } = report;
  const scope = `${operations} operations against ${model}, ${consistency}`;
  return { summary: `${describeVerdict(verdict)} (${scope})`, findings, next: [] };
}

/**
 * A hole is a mutant that changed behaviour without any check detecting it. `inside` names the
 * mutated definition, and `outside` counts the mutants that the model's bounds never reach.
 */
function explainMutate(report: MutateReport): Explanation {
  const { binding, killed, judged, equivalent, outside, holes, seed } = report;
  const findings = report.mutants
    .filter(({ verdict }) => verdict === 'hole')
    .map(({ id, operator, file, line, inside, before, after, reason }) => ({
      title: `${id} survived: ${operator} in ${inside}`,
      text: [`at ${file}:${line}`, `  - ${before}`, `  + ${after}`, reason].join('\n'),
      repeat: repeatCommand('mutate', binding, ['--only', inside, '--seed', String(seed)]),
    }));
  const survivorCounts = `${equivalent} equivalent, ${outside} outside the model, ${counted(holes, 'hole')}`;
  return {
    summary: `${killed} of ${judged} mutants were killed; ${survivorCounts}`,
    findings,
    next: [],
  };
}

function explainVerify(report: VerifyReport): Explanation {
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
  const otherFindings = report.problems
    .filter((problem) => !reportedText.includes(problem))
    .map((text) => ({ title: text.split('\n', 1)[0] ?? '', text, repeat: null }));
  const next = report.skipped.map(
    ({ what: description, reason }) => `Skipped: ${description} (${reason}).`,
  );
  const { length } = report.models;
  const summary = `${describeVerdict(report.verdict)} (${length} models, ${report.edges} transitions replayed)`;
  return { summary, findings: [...modelFindings, ...mutantFindings, ...otherFindings], next };
}

function explainError({ verb: commandName, message, next, exitCode }: ErrorReport): Explanation {
  const finding = { title: `${commandName} failed to run`, text: message, repeat: null };
  const cause = exitCode === 3 ? 'a prerequisite is missing' : 'the input is invalid';
  const summary = exitCode === 130 ? 'the run was interrupted' : `nothing was checked: ${cause}`;
  return { summary, findings: [finding], next: next === undefined ? [] : [next] };
}

function explainDoctor({ findings, verdict }: DoctorReport): Explanation {
  const failed = findings.filter(({ state }) => state !== 'ok' && state !== 'absent');
  return {
    summary: failed.length === 0 ? 'nothing is missing' : describeVerdict(verdict),
    findings: failed.map(({ name, found }) => ({
      title: name,
      text: found,
      repeat: 'bisim doctor',
    })),
    next: failed.flatMap(({ next }) => (next === undefined ? [] : [next])),
  };
}

/** The fallback for commands that rarely fail: reports the verdict, and the message or reason. */
function explainOther(commandName: string, report: object): Explanation {
  const { verdict, message, reason } = report as Record<string, unknown>;
  const messages = [message, reason].filter((each) => typeof each === 'string');
  const findings = messages.map((text) => ({ title: commandName, text, repeat: null }));
  return { summary: describeVerdict(String(verdict)), findings, next: [] };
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

/** Builds the shell command that repeats a run. */
function repeatCommand(
  commandName: string,
  subject: string | undefined,
  rest: readonly string[] = [],
): string {
  // A path that begins with a dash would be parsed as a flag.
  const safeSubject = subject?.startsWith('-') === true ? `./${subject}` : subject;
  return ['bisim', commandName, safeSubject ?? [], rest].flat().map(shellWord).join(' ');
}
