/** Sums up the saved report of each subcommand. It states only what the report contains. */
import { counted } from '../../../base/text/quantities.ts';
import { guidedSummary } from '../../../report/text/guidedText.ts';
import { proofWarnings } from '../../../report/text/proofText.ts';
import { nextSteps } from '../../../checks/prove/proofProblems.ts';
import { proofSummary } from '../../../checks/prove/proofSummary.ts';
import type { ReportingCommand } from '../../../results/reportSchemas.ts';
import type { CheckReport, CheckRun } from '../../../results/schemas/checkReport.ts';
import type { DoctorReport } from '../../../results/schemas/doctorReport.ts';
import type { ErrorReport } from '../../../results/schemas/errorReport.ts';
import type { LinearizeReport } from '../../../results/schemas/linearizeReport.ts';
import type { MutateReport } from '../../../results/schemas/mutateReport.ts';
import type { ProveReport } from '../../../results/schemas/proveReport.ts';
import type { ReplayReport } from '../../../results/schemas/replayReport.ts';
import type { SimulateReport } from '../../../results/schemas/simulateReport.ts';
import type { ValidateReport } from '../../../results/schemas/validateReport.ts';
import type { VerifyReport } from '../../../results/schemas/verifyReport.ts';

interface Overview {
  readonly summary: string;
  /** What the user should do, or know, besides the advice of the listed problems. */
  readonly next?: readonly string[];
}

/** `report` must be valid in the command's schema. */
export function overviewOf(commandName: ReportingCommand, report: object): Overview {
  switch (commandName) {
    case 'check':
      return checkOverview(report as CheckReport);
    case 'prove':
      return proveOverview(report as ProveReport);
    case 'simulate':
      return simulateOverview(report as SimulateReport);
    case 'replay':
      return replayOverview(report as ReplayReport);
    case 'validate':
      return validateOverview(report as ValidateReport);
    case 'linearize':
      return linearizeOverview(report as LinearizeReport);
    case 'mutate':
      return mutateOverview(report as MutateReport);
    case 'verify':
      return verifyOverview(report as VerifyReport);
    case 'error':
      return errorOverview(report as ErrorReport);
    case 'doctor':
      return doctorOverview(report as DoctorReport);
    default:
      return { summary: describeVerdict((report as { verdict: string }).verdict) };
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

function checkOverview(report: CheckReport): Overview {
  const runs: readonly CheckRun[] = report.runs ?? [report];
  const failed = runs.filter(({ verdict, kind }) => verdict !== 'ok' && kind !== 'gap');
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
    next: [...failed.flatMap(fixesOf), ...neverTakenAdvice],
  };
}

function proveOverview(report: ProveReport): Overview {
  const next = [...proofWarnings(report), ...nextSteps(report)];
  return { summary: `it is ${proofSummary(report)}`, next };
}

function simulateOverview(report: SimulateReport): Overview {
  const summary = `${describeVerdict(report.verdict)} (${report.behaviours} behaviours)`;
  return { summary, next: fixesOf(report) };
}

function replayOverview(report: ReplayReport): Overview {
  const { verdict, failures, edges, replayed, binding, model } = report;
  const missedFaults = report.knownBad.filter(({ rejected }) => !rejected);
  const coverageSummary = report.guided
    ? guidedSummary(report.guided)
    : `${replayed} of ${edges} transitions`;
  const summary = `${describeVerdict(verdict)}: ${binding} against ${model}, ${coverageSummary}`;
  const reason = report.reason === null || failures.length > 0 ? [] : [report.reason];
  const next = missedFaults.map(
    ({ check, what: description }) =>
      `The check ${check} missed an injected fault: ${description}.`,
  );
  return { summary, next: [...reason, ...next] };
}

function validateOverview({ verdict, matched, events, spec, problems }: ValidateReport): Overview {
  const summary = `${describeVerdict(verdict)}: ${matched} of ${events} events are steps of ${spec}`;
  return { summary, next: problems };
}

function linearizeOverview({ operations, model, consistency, verdict }: LinearizeReport): Overview {
  const scope = `${operations} operations against ${model}, ${consistency}`;
  return { summary: `${describeVerdict(verdict)} (${scope})` };
}

function mutateOverview({ killed, judged, equivalent, outside, holes }: MutateReport): Overview {
  const survivorCounts = `${equivalent} equivalent, ${outside} outside the model, ${counted(holes, 'hole')}`;
  return { summary: `${killed} of ${judged} mutants were killed; ${survivorCounts}` };
}

function verifyOverview(report: VerifyReport): Overview {
  const next = report.skipped.map(
    ({ what: description, reason }) => `Skipped: ${description} (${reason}).`,
  );
  const { length } = report.models;
  const summary = `${describeVerdict(report.verdict)} (${length} models, ${report.edges} transitions replayed)`;
  return { summary, next };
}

function errorOverview({ next, exitCode }: ErrorReport): Overview {
  const cause = exitCode === 3 ? 'a prerequisite is missing' : 'the input is invalid';
  const summary = exitCode === 130 ? 'the run was interrupted' : `nothing was checked: ${cause}`;
  return { summary, next: next === undefined ? [] : [next] };
}

function doctorOverview({ findings, verdict }: DoctorReport): Overview {
  const failed = findings.filter(({ state }) => state !== 'ok' && state !== 'absent');
  return {
    summary: failed.length === 0 ? 'nothing is missing' : describeVerdict(verdict),
    next: failed.flatMap(({ next }) => next ?? []),
  };
}
