/** Lists a case, with its problems, for each item that `bisim verify` checked. */
import { isError, quoting, type Problem } from '../../results/problem.ts';
import type { MutantReport, SampledMutant } from '../../results/schemas/verifyReport.ts';
import {
  mutantSentence,
  unusedAcceptanceText,
  verifyOnlyCommand,
} from '../../results/verify/labels.ts';
import { allChecks, staleAcceptances } from '../../results/verify/protocolChecks.ts';
import {
  type CombinationsCheck,
  type HarnessCheck,
  type ModelCheck,
  type ProofCheck,
  type RacesCheck,
  type RunProblem,
  type VerifyRun,
} from '../../results/verify/verifyRun.ts';
import { plainError } from '../../results/problem.ts';
import { combinationsSummary } from '../text/combinationsText.ts';
import { countsSummary, runsSummary } from '../text/harnessText.ts';
import { proofCaseText } from '../text/proofText.ts';
import { scheduleCoverageLine } from '../text/scheduleText.ts';
import { fuzzCase } from './fuzzOutcome.ts';
import type { ReportCase } from './outcome.ts';
import { hasOwnProblem, otherProblemJson } from './verifyJson.ts';

/** The group of the cases for the checks that a run has left out. */
export const leftOutGroup = 'skipped';

export function verifyCases(run: VerifyRun): ReportCase[] {
  const { models, proofs, combinations, harnesses, races, clusters, mutants, sampledMutants } =
    allChecks(run);
  const { knownBad: negativeControls, skipped } = run;
  const checks = [
    ...models.map(modelCase),
    ...proofs.map(proofCase),
    ...combinations.map((each) => tieredCase(each, combinationsSummary([each]))),
    ...harnesses.map((it) => tieredCase(it, `${runsSummary(it)}: ${countsSummary(it.counts)}`)),
    ...races.map(racesCase),
    ...clusters.map((each) => ({ ...fuzzCase(each, each.name), problems: each.problems })),
  ];
  const hasFailure =
    run.problems.length > 0 || checks.some(({ problems }) => problems?.some(isError));
  return [
    ...checks,
    ...mutants.map((each) => mutantCase(each, run, hasFailure)),
    ...sampledMutants.map(sampledMutantCase),
    ...(negativeControls.total === 0 ? [] : [negativeControlsCase(negativeControls)]),
    ...run.problems.map(runProblemCase),
    // A check that could not run is a gap, and reporters list those themselves.
    ...skipped
      .filter(({ cause }) => cause !== undefined)
      .map(({ what, reason }): ReportCase => {
        return { group: leftOutGroup, name: what, verdict: 'skipped', message: reason };
      }),
    ...(run.bail?.unfinished ?? []).map(({ name }): ReportCase => {
      return { group: leftOutGroup, name, verdict: 'skipped', message: '--bail ended the run' };
    }),
    ...staleAcceptances(run).map(unusedAcceptanceCase),
  ];
}

const modelVerdicts = {
  ok: 'passed',
  violation: 'failed',
  error: 'error',
  unknown: 'error',
  skipped: 'skipped',
} as const;

function modelCase(model: ModelCheck): ReportCase {
  const { name, room: group, problems, warnings = [], schedules, failedBinding } = model;
  const verdict = modelVerdicts[model.verdict];
  // A constraint is a deliberate bound, which the model's claims have as their scope.
  const remarks = warnings.map((each): Problem =>
    each.kind === 'constraint' ? { ...each, severity: 'note' } : each,
  );
  // A count that differs from models.json matters less than code that fails.
  const rank = ({ kind }: Problem): number => (failedBinding && kind === 'expectation' ? 1 : 0);
  const ranked = problems.toSorted((a, b) => rank(a) - rank(b));
  const seconds = model.seconds + model.replaySeconds;
  const base = { group, name, verdict, seconds, problems: [...ranked, ...remarks] };
  if (problems.length > 0) {
    // The transitions that pure code did not take fail the run, although the replay passed.
    const failed = { ...base, verdict: verdict === 'passed' ? 'failed' : verdict } as const;
    return failedBinding === undefined ? failed : { ...failed, file: failedBinding };
  }
  if (verdict !== 'passed') {
    // The error that stopped the model's task has a case of its own.
    return {
      ...base,
      message: `the verdict is ${model.verdict}`,
      isBlocked: model.verdict === 'error',
    };
  }
  const output = schedules && scheduleCoverageLine(schedules);
  return output === undefined ? base : { ...base, message: output, output };
}

function racesCase(races: RacesCheck): ReportCase {
  const { name, binding: file, seconds, schedules } = races;
  const verdict = modelVerdicts[races.verdict];
  const base = {
    group: 'races',
    name,
    verdict,
    seconds,
    problems: [...races.problems, ...races.warnings],
  };
  if (verdict !== 'passed') return { ...base, file };
  const output = schedules && scheduleCoverageLine(schedules);
  return output === undefined ? base : { ...base, message: output, output };
}

function proofCase(proof: ProofCheck): ReportCase {
  const { name, room: group, verdict, seconds, failures } = proof;
  const base = { group, name, verdict: modelVerdicts[verdict], seconds, problems: failures };
  return failures.length === 0 ? { ...base, ...proofCaseText(proof) } : base;
}

/** `summary` is the message of a check without an error. */
function tieredCase(check: HarnessCheck | CombinationsCheck, summary: string): ReportCase {
  const { name, room: group, verdict, problems, seconds } = check;
  const base = { group, name, verdict: modelVerdicts[verdict], seconds, problems };
  return problems.some(isError) ? base : { ...base, message: summary };
}

const mutantVerdicts = {
  killed: 'passed',
  survived: 'failed',
  error: 'error',
  skipped: 'skipped',
} as const;

/** A failed check leaves mutants without a verdict, which is no further failure. */
function mutantCase(mutant: MutantReport, run: VerifyRun, hasOtherFailure: boolean): ReportCase {
  const { id, title, file, model, verdict, reason, seconds } = mutant;
  const base = {
    group: `mutants of ${model}`,
    name: `${id}: ${title} (${file})`,
    verdict: mutantVerdicts[verdict],
    seconds,
  };
  if (verdict === 'killed') return base;
  const isBlocked = verdict === 'error' && hasOtherFailure;
  if (!hasOwnProblem(mutant, run)) return { ...base, isBlocked, message: `${verdict}: ${reason}` };
  const hasSurvived = verdict === 'survived';
  const next = hasSurvived
    ? 'Extend the model or its properties until they detect this mutant.'
    : 'Correct it in mutants.json.';
  const problem = {
    ...plainError('mutant', mutantSentence(mutant), isBlocked ? undefined : next),
    // A mutant that was not judged says nothing about its file.
    places: hasSurvived ? [{ file }] : [],
    repeat: verifyOnlyCommand(model),
  };
  return { ...base, isBlocked, problems: [problem] };
}

/** A survivor is a gap, whose own case fails if the project is strict about it. */
function sampledMutantCase({ id, model, verdict, reason, seconds }: SampledMutant): ReportCase {
  const base = { group: `sampled mutants of ${model}`, name: id, seconds };
  if (verdict === 'killed') return { ...base, verdict: 'passed' };
  return { ...base, verdict: 'skipped', message: `survived: ${reason}` };
}

function negativeControlsCase({ rejected, total }: VerifyRun['knownBad']): ReportCase {
  const message = `${rejected} of ${total} negative controls rejected`;
  const verdict = rejected === total ? 'passed' : 'failed';
  return { group: 'verify', name: 'known-bad cases', verdict, message };
}

function runProblemCase(runProblem: RunProblem): ReportCase {
  const name = runProblem.caseName ?? quoting(otherProblemJson(runProblem).text).summary;
  return { group: 'verify', name, verdict: 'error', problems: [runProblem.problem] };
}

function unusedAcceptanceCase(key: string): ReportCase {
  const summary = unusedAcceptanceText(key);
  const problem: Problem = { kind: 'unused-acceptance', severity: 'warning', summary, places: [] };
  return { group: 'verify', name: `accepted gap ${key}`, verdict: 'passed', problems: [problem] };
}
