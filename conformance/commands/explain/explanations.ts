/**
 * Describes the saved report of each subcommand in words. An explanation states only what the
 * report contains. For each failure it gives the location and, where possible, the command that
 * reproduces it.
 */
import { behaviourText } from '../../report/behaviourText.ts';
import { guidedSummary } from '../../report/guidedText.ts';
import {
  failureParagraphs,
  nextSteps,
  proofSummary,
  proofWarnings,
} from '../../report/proofText.ts';
import type { ReportingCommand } from '../../report/reportSchemas.ts';
import type { CheckReport, CheckRun } from '../../report/schemas/checkReport.ts';
import type { DoctorReport } from '../../report/schemas/doctorReport.ts';
import type { ErrorReport } from '../../report/schemas/errorReport.ts';
import type { ExplainReport, Finding } from '../../report/schemas/explainReport.ts';
import type { LinearizeReport } from '../../report/schemas/linearizeReport.ts';
import type { MutateReport } from '../../report/schemas/mutateReport.ts';
import type { ProveReport } from '../../report/schemas/proveReport.ts';
import type { ReplayReport } from '../../report/schemas/replayReport.ts';
import type { SimulateReport } from '../../report/schemas/simulateReport.ts';
import type { ValidateReport } from '../../report/schemas/validateReport.ts';
import type { VerifyReport } from '../../report/schemas/verifyReport.ts';
import { shownBehaviour } from '../../report/shownBehaviour.ts';
import { shellWord } from '../../sources/shellWord.ts';
import { rejectionLines, type Rejection } from '../../validate/rejection.ts';
import type { TlcKind, TlcTraceStep, TlcVerdict } from '../../tlc/result.ts';

type Explanation = Pick<ExplainReport, 'summary' | 'findings' | 'next'>;

const findingsMax = 10;

/** `report` must be valid in the command's schema, which `readResult` has checked. */
export function explanationOf(verb: ReportingCommand, report: object): Explanation {
  const explained = explain(verb, report);
  const { findings } = explained;
  const more = findings.length - findingsMax;
  if (more <= 0) return explained;
  return {
    ...explained,
    findings: findings.slice(0, findingsMax),
    next: [...explained.next, `The result contains ${more} more.`],
  };
}

function explain(verb: ReportingCommand, report: object): Explanation {
  switch (verb) {
    case 'check':
      return ofCheck(report as CheckReport);
    case 'prove':
      return explainProof(report as ProveReport);
    case 'simulate':
      return ofSimulate(report as SimulateReport);
    case 'replay':
      return ofReplay(report as ReplayReport);
    case 'validate':
      return ofValidate(report as ValidateReport);
    case 'linearize':
      return ofLinearize(report as LinearizeReport);
    case 'mutate':
      return ofMutate(report as MutateReport);
    case 'verify':
      return ofVerify(report as VerifyReport);
    case 'error':
      return ofError(report as ErrorReport);
    case 'doctor':
      return ofDoctor(report as DoctorReport);
    default:
      return ofAny(verb, report);
  }
}

const verdicts: Readonly<Record<string, string>> = {
  ok: 'it conforms',
  violation: 'it does not conform',
  error: 'it could not be checked: the input is invalid',
  unknown: 'it is inconclusive: a limit was reached',
  skipped: 'it was skipped',
  interrupted: 'it was interrupted',
};

const inWords = (verdict: string): string => verdicts[verdict] ?? verdict;

function ofCheck(report: CheckReport): Explanation {
  const runs: readonly CheckRun[] = report.runs ?? [report];
  const failed = runs.filter(({ verdict }) => verdict !== 'ok');
  const findings = failed.flatMap((run): Finding[] => {
    const repeat = command('check', run.spec, ['--config', run.cfg]);
    const title = `${run.property ?? run.kind ?? run.verdict} in ${run.cfg}`;
    const first = { title, text: behaviourOf(run, run.trace), repeat };
    const further = run.further.map((each) => ({
      title: `${each.property ?? each.kind} in ${run.cfg}`,
      text: behaviourOf({ ...each, verdict: 'violation', lasso: null }, each.trace),
      repeat,
    }));
    return [first, ...further];
  });
  const states = runs.reduce((sum, { distinct }) => sum + distinct, 0);
  const searched = `${states} states in ${runs.length} ${runs.length === 1 ? 'model' : 'models'}`;
  // Only an exhaustive search shows that an action is never taken.
  const unreached = runs
    .filter(({ exhaustive }) => exhaustive)
    .flatMap(({ neverTaken, cfg }) =>
      neverTaken.map((action) => `${action} is never taken in ${cfg}: is a guard too strong?`),
    );
  return { summary: `${inWords(report.verdict)} (${searched})`, findings, next: unreached };
}

function explainProof(report: ProveReport): Explanation {
  const findings = failureParagraphs(report).map((paragraph) => {
    const [title = '', ...lines] = paragraph.split('\n');
    return { title, text: lines.join('\n'), repeat: null };
  });
  const next = [...proofWarnings(report), ...nextSteps(report)];
  return { summary: `it is ${proofSummary(report)}`, findings, next };
}

function ofSimulate(report: SimulateReport): Explanation {
  const { verdict, behaviours, traces, spec, cfg, seed } = report;
  const repeat = command('simulate', spec, ['--config', cfg, '--seed', String(seed)]);
  const [trace = []] = traces;
  const title = report.property ?? report.kind ?? verdict;
  const text = behaviourOf({ ...report, lasso: null }, trace);
  const findings = verdict === 'ok' ? [] : [{ title, text, repeat }];
  return { summary: `${inWords(verdict)} (${behaviours} behaviours)`, findings, next: [] };
}

function ofReplay(report: ReplayReport): Explanation {
  const { verdict, failures, edges, replayed, binding, model, knownBad } = report;
  const findings = failures.map(({ kind, summary, text, repeat }) => ({
    title: `${kind}: ${summary}`,
    text,
    repeat,
  }));
  const blind = knownBad.filter(({ rejected }) => !rejected);
  const covered = report.guided ? guidedSummary(report.guided) : `${replayed} of ${edges} edges`;
  const summary = `${inWords(verdict)}: ${binding} against ${model}, ${covered}`;
  const reason = report.reason === null || failures.length > 0 ? [] : [report.reason];
  const next = blind.map(
    ({ check, what }) => `The check ${check} missed an injected fault: ${what}.`,
  );
  return { summary, findings, next: [...reason, ...next] };
}

function ofValidate(report: ValidateReport): Explanation {
  const { verdict, traces, matched, events, spec, cfg } = report;
  const failed = traces.filter((trace) => trace.verdict !== 'accepted');
  const findings = failed.map((trace) => ({
    title: `${trace.name} is ${trace.verdict}`,
    text: [
      `${trace.matched} of ${trace.events} events are steps of the spec`,
      ...trace.notes,
      ...(trace.rejection ? rejectionLines(trace.rejection as Rejection) : []),
    ].join('\n'),
    repeat: command('validate', 'BINDING', [trace.name, '--config', cfg]),
  }));
  const summary = `${inWords(verdict)}: ${matched} of ${events} events are steps of ${spec}`;
  return { summary, findings, next: [...report.problems] };
}

function ofLinearize(report: LinearizeReport): Explanation {
  const failed = report.files.filter(({ verdict }) => verdict !== 'ok');
  const findings = failed.map((each) => ({
    title: `${each.file} is ${each.verdict === 'unknown' ? 'undecided' : 'wrong'}`,
    text: [
      each.reason ?? 'no reason was given',
      ...(each.operationsInvolved ?? []).map((operation) => `  ${JSON.stringify(operation)}`),
    ].join('\n'),
    repeat: report.repeat,
  }));
  const { operations, model, consistency, verdict } = report;
  const what = `${operations} operations against ${model}, ${consistency}`;
  return { summary: `${inWords(verdict)} (${what})`, findings, next: [] };
}

function ofMutate(report: MutateReport): Explanation {
  const { binding, killed, judged, equivalent, outside, holes, seed } = report;
  const findings = report.mutants
    .filter(({ verdict }) => verdict === 'hole')
    .map(({ id, operator, file, line, inside, before, after, reason }) => ({
      title: `${id} survived: ${operator} in ${inside}`,
      text: [`at ${file}:${line}`, `  - ${before}`, `  + ${after}`, reason].join('\n'),
      repeat: command('mutate', binding, ['--only', inside, '--seed', String(seed)]),
    }));
  const rest = `${equivalent} equivalent, ${outside} outside the model, ${holes} holes`;
  return { summary: `${killed} of ${judged} mutants were killed; ${rest}`, findings, next: [] };
}

function ofVerify(report: VerifyReport): Explanation {
  const ofModels = report.models
    .filter(({ problems }) => problems.length > 0)
    .map(({ name, problems }) => ({
      title: `the model ${name}`,
      text: problems.join('\n'),
      repeat: `${command('verify', undefined, ['--only', name])} --no-cache`,
    }));
  const ofMutants = report.mutants.list
    .filter(({ verdict }) => verdict === 'survived' || verdict === 'error')
    .map(({ id, title, model, file, reason }) => ({
      title: `the mutant ${id} (${title}) of ${file}`,
      text: reason,
      repeat: command('verify', undefined, ['--only', model]),
    }));
  const told = [...ofModels, ...ofMutants].map(({ text }) => text).join('\n');
  const others = report.problems
    .filter((problem) => !told.includes(problem))
    .map((text) => ({ title: text.split('\n', 1)[0] ?? '', text, repeat: null }));
  const next = report.skipped.map(({ what, reason }) => `Skipped: ${what} (${reason}).`);
  const { length } = report.models;
  const summary = `${inWords(report.verdict)} (${length} models, ${report.edges} edges replayed)`;
  return { summary, findings: [...ofModels, ...ofMutants, ...others], next };
}

function ofError({ verb, message, next, exitCode }: ErrorReport): Explanation {
  const finding = { title: `${verb} failed to run`, text: message, repeat: null };
  const because = exitCode === 3 ? 'a prerequisite is missing' : 'the input is invalid';
  const summary = exitCode === 130 ? 'it was interrupted' : `nothing was checked: ${because}`;
  return { summary, findings: [finding], next: next === undefined ? [] : [next] };
}

function ofDoctor({ findings, verdict }: DoctorReport): Explanation {
  const wrong = findings.filter(({ state }) => state !== 'ok' && state !== 'absent');
  return {
    summary: wrong.length === 0 ? 'nothing is missing' : inWords(verdict),
    findings: wrong.map(({ name, found }) => ({
      title: name,
      text: found,
      repeat: 'bisim doctor',
    })),
    next: wrong.flatMap(({ next }) => (next === undefined ? [] : [next])),
  };
}

/** The fallback for commands that rarely fail: reports the verdict, and the message or reason. */
function ofAny(verb: string, report: object): Explanation {
  const { verdict, message, reason } = report as Record<string, unknown>;
  const said = [message, reason].filter((each) => typeof each === 'string');
  const findings = said.map((text) => ({ title: verb, text, repeat: null }));
  return { summary: inWords(String(verdict)), findings, next: [] };
}

/** The fields that all reports of TLC runs share. */
interface TlcReport {
  readonly verdict: TlcVerdict;
  readonly kind: string | null;
  readonly property: string | null;
  readonly message: string | null;
  readonly lasso: 'stuttering' | number | null;
  readonly back?: CheckRun['back'];
}

/** Formats the counterexample of a report as text. */
function behaviourOf(report: TlcReport, trace: CheckRun['trace']): string {
  const { verdict, kind, property, message, lasso, back } = report;
  const steps = trace.map(({ action, args = [], state }, index): TlcTraceStep => {
    // Reports give the initial state an action name.
    return { ...((index > 0 || action !== 'Init') && { action }), args, state };
  });
  return behaviourText(
    shownBehaviour({
      verdict,
      ...(kind === null ? {} : { kind: kind as TlcKind }),
      ...(property === null ? {} : { property }),
      ...(message === null ? {} : { message }),
      ...(lasso === null ? {} : { lasso }),
      ...(back ? { back: { action: back.action, args: back.args ?? [] } } : {}),
      trace: steps,
    }),
  );
}

/** Builds the shell command that repeats a run. */
function command(verb: string, subject: string | undefined, rest: readonly string[] = []): string {
  // A path that begins with a dash would be parsed as a flag.
  const own = subject?.startsWith('-') === true ? `./${subject}` : subject;
  const words = ['bisim', verb, ...(own === undefined ? [] : [own]), ...rest];
  return words.map(shellWord).join(' ');
}
