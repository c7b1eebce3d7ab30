/**
 * Converts the report of `bisim verify` to the outcome that every reporter consumes: its text, a
 * case for each item that was checked, and the sections of the HTML page.
 */
import { combinationsSummary, combinationsWarnings } from '../text/combinationsText.ts';
import type { CombinationsReport } from '../../results/schemas/combinationsReport.ts';
import { fuzzCase } from './fuzzOutcome.ts';
import { countsSummary, runsSummary } from '../text/harnessText.ts';
import type { HarnessReport } from '../../results/schemas/harnessReport.ts';
import type { Outcome, ReportCase } from './outcome.ts';
import { unusedAcceptanceText, verifyText, type PageOptions } from '../text/verifyText.ts';
import { proofCaseText, proofProblem } from '../text/proofText.ts';
import { failedObligations } from '../../checks/prove/proofSummary.ts';
import { scheduleCaseText } from '../text/scheduleText.ts';
import type {
  ModelReport,
  MutantReport,
  VerifiedProof,
  VerifyReport,
  SampledMutant,
} from '../../results/schemas/verifyReport.ts';
import { otherThanGaps } from '../text/tlcOutputText.ts';
import { verifyOnlyCommand } from '../../results/verify/labels.ts';
import { verifyPage } from '../views/verifyPage.ts';
import { verifyJson } from './verifyJson.ts';
import type { Drawings, VerifyRun } from '../../results/verify/verifyRun.ts';
import { verifyCounterexamples } from '../views/verifyCounterexamples.ts';

export function verifyOutcome(
  run: VerifyRun,
  drawings: Drawings,
  options: PageOptions = {},
): Outcome {
  const report = verifyJson(run);
  const attachments = { ...drawings, counterexamples: verifyCounterexamples(run) };
  const { text, ending } = verifyText(run, options);
  const repeated = attachments.counterexamples.find(
    (it) => it.repeat && it.repeat === ending.repeat,
  );
  return {
    exitCode: report.exitCode,
    report,
    text,
    ending: { ...ending, explored: options.verbose ? undefined : repeated?.title },
    cases: casesOf(report),
    page: verifyPage(run, attachments),
  };
}

function casesOf(report: VerifyReport): ReportCase[] {
  const { models, proofs = [], combinations = [], harnesses = [], clusters = [] } = report;
  const { knownBad, otherProblems = [], skipped, unusedAcceptances = [] } = report;
  const cases = [
    ...models.map(modelCase),
    ...proofs.map(proofCase),
    ...combinations.map((each) => ({
      ...tieredCase(each, combinationsSummary([each])),
      warnings: combinationsWarnings(each),
    })),
    ...harnesses.map((it) => tieredCase(it, `${runsSummary(it)}: ${countsSummary(it.counts)}`)),
    ...clusters.map((cluster) => fuzzCase(cluster, cluster.name)),
    ...report.mutants.list.map((each) => mutantCase(each, [...models, ...proofs])),
    ...(report.sampledMutants ?? []).map(sampledMutantCase),
  ];
  return [
    ...cases.map((it) => ({ ...it, warnings: otherThanGaps(it.warnings ?? [], report.gaps) })),
    ...(knownBad.total === 0 ? [] : [negativeControlsCase(knownBad)]),
    ...otherProblems.map(({ text, diagnostic }): ReportCase => {
      const [message = ''] = text.split('\n');
      const place = diagnostic && { diagnostics: [diagnostic] };
      // CI servers track a case by its name, which therefore keeps the former term.
      const name = message.replace('reject a negative control', 'reject a known-bad case');
      return { group: 'verify', name, verdict: 'error', message, details: text, ...place };
    }),
    // A check that could not run is a gap, and reporters list those themselves.
    ...skipped
      .filter(({ cause }) => cause !== undefined)
      .map(({ what, reason }): ReportCase => {
        return { group: 'skipped', name: what, verdict: 'skipped', message: reason };
      }),
    ...unusedAcceptances.map((key): ReportCase => {
      const warnings = [unusedAcceptanceText(key)];
      return { group: 'verify', name: `accepted gap ${key}`, verdict: 'passed', warnings };
    }),
  ];
}

const modelVerdicts = {
  ok: 'passed',
  violation: 'failed',
  error: 'error',
  unknown: 'error',
  skipped: 'skipped',
} as const;

function modelCase(model: ModelReport): ReportCase {
  const { name, room: group, problems, seconds, replaySeconds, warnings = [] } = model;
  const { constraintNote, falseConjunct, failedBinding } = model;
  const verdict = modelVerdicts[model.verdict];
  const first = problems[0]?.split('\n')[0] ?? `the verdict is ${model.verdict}`;
  const base = { group, name, verdict, seconds: seconds + replaySeconds, warnings, constraintNote };
  if (verdict === 'passed')
    return { ...base, ...(model.schedules && scheduleCaseText(model.schedules)) };
  const details = [...problems, `repeat: ${verifyOnlyCommand(name)}`].join('\n');
  const location = falseConjunct
    ? { file: falseConjunct.file, line: falseConjunct.line }
    : failedBinding !== undefined && { file: failedBinding };
  return { ...base, message: first, details, ...location };
}

function proofCase(proof: VerifiedProof): ReportCase {
  const { name, room: specDirectory, verdict, seconds: time } = proof;
  const base = { group: specDirectory, name, verdict: modelVerdicts[verdict], seconds: time };
  if (verdict === 'ok') return { ...base, ...proofCaseText(proof) };
  const problem = proofProblem(proof);
  const location = [...failedObligations(proof), ...proof.problems][0]?.location;
  return {
    ...base,
    ...(location && { file: location.file, line: location.line }),
    message: problem.split('\n')[0] ?? '',
    details: `${problem}\nrepeat: ${verifyOnlyCommand(name)}`,
  };
}

/** `summary` is the message of a check that passed. */
function tieredCase(report: HarnessReport | CombinationsReport, summary: string): ReportCase {
  const { name, room: group, verdict, problems, seconds, tier } = report;
  const base = { group, name, verdict: modelVerdicts[verdict], seconds };
  if (verdict === 'ok') return { ...base, message: summary };
  const details = [...problems, `repeat: ${verifyOnlyCommand(name)} --tier ${tier}`].join('\n');
  return { ...base, message: details.split('\n')[0] ?? '', details };
}

const mutantVerdicts = {
  killed: 'passed',
  survived: 'failed',
  error: 'error',
  skipped: 'skipped',
} as const;

function mutantCase(mutant: MutantReport, checks: (ModelReport | VerifiedProof)[]): ReportCase {
  const { id, title, file, model, verdict, reason, seconds: time } = mutant;
  const base = {
    group: `mutants of ${model}`,
    name: `${id}: ${title} (${file})`,
    verdict: mutantVerdicts[verdict],
    seconds: time,
  };
  if (verdict === 'killed') return base;
  return {
    ...base,
    message: `${verdict}: ${reason}`,
    details: `repeat: ${verifyOnlyCommand(model)}`,
    isBlocked: checks.some((each) => each.name === model && each.verdict !== 'ok'),
    // A mutant that was not judged says nothing about its file.
    ...(verdict === 'survived' && { file }),
  };
}

/** A survivor is a gap, whose own case fails if the project is strict about it. */
function sampledMutantCase({ id, model, verdict, reason, seconds }: SampledMutant): ReportCase {
  const base = { group: `sampled mutants of ${model}`, name: id, seconds };
  if (verdict === 'killed') return { ...base, verdict: 'passed' };
  return { ...base, verdict: 'skipped', message: `survived: ${reason}` };
}

function negativeControlsCase({ rejected, total }: VerifyReport['knownBad']): ReportCase {
  const message = `${rejected} of ${total} negative controls rejected`;
  const verdict = rejected === total ? 'passed' : 'failed';
  return { group: 'verify', name: 'known-bad cases', verdict, message };
}
