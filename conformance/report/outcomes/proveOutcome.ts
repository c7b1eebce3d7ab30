/** Converts the result of `bisim prove` to the outcome that every reporter consumes. */
import { basename } from 'node:path';
import { formatSeconds } from '../../base/text/quantities.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Outcome, ReportCase } from './outcome.ts';
import { proofFindings, type ProofContext } from '../../checks/prove/proofFindings.ts';
import {
  obligationCounts,
  proofCaseText,
  proofEnding,
  proofText,
  solverText,
} from '../text/proofText.ts';
import { obligationTitle, scopeText } from '../../checks/prove/proofSummary.ts';
import type { ProofReport, ProveReport } from '../../results/schemas/proveReport.ts';
import { proofProblems, type ProofSource } from '../../checks/prove/proofProblems.ts';
import { counterexampleOf } from '../views/problemView.ts';
import type { Problem } from '../../results/problem.ts';

const caseVerdicts = {
  proved: 'passed',
  refuted: 'failed',
  undecided: 'error',
  skipped: 'skipped',
} as const;

function problemCase(group: string, proofName: string, problem: Problem): ReportCase {
  const { kind, detail } = problem;
  const common = { group, problems: [problem] };
  if (detail?.type !== 'obligation')
    return { ...common, name: `${proofName}: ${kind}`, verdict: 'error' };
  const { status, seconds } = detail.obligation;
  return {
    ...common,
    name: obligationTitle(detail.obligation),
    verdict: caseVerdicts[status],
    seconds,
  };
}

/** One case for the whole proof, and one for each of its problems. */
function proofCases(
  group: string,
  name: string,
  proof: ProofReport,
  problems: readonly Problem[],
): ReportCase[] {
  const overall: ReportCase = {
    group,
    name,
    verdict: caseVerdicts[proof.result],
    seconds: proof.seconds,
    ...proofCaseText(proof),
  };
  return [overall, ...problems.map((each) => problemCase(group, name, each))];
}

interface ProveOutcomeOptions
  extends Pick<ProofContext, 'sourceGaps'>, Omit<ProofSource, 'subject'> {
  readonly policy?: GapPolicy;
  /** Whether the user named the properties. */
  readonly hasPropertyFlag?: boolean;
}

export function proveOutcome(
  files: { readonly spec: string; readonly cfg: string },
  proof: ProofReport,
  { origin, policy, hasPropertyFlag, sourceGaps, sourceAt }: ProveOutcomeOptions = {},
): Outcome {
  const module = basename(files.spec, '.tla');
  const findings = proofFindings(proof, {
    subject: module,
    sourceGaps,
    scopeReason: 'requested with --any, --fixed or --finite',
    propertiesChosenBy: hasPropertyFlag === true ? '--property' : undefined,
  });
  const { verdict, exitCode, ...conclusion } = conclude(findings, policy);
  const report: ProveReport = {
    schema: 'bisim.prove.1',
    // A proof's findings have no errors, and an interrupt ends it by an exception.
    verdict: verdict as ProveReport['verdict'],
    exitCode,
    ...files,
    ...proof,
    ...conclusion,
  };
  const name = proof.invariants.join(' /\\ ');
  const problems = proofProblems(proof, { subject: module, origin, sourceAt });
  return {
    exitCode: report.exitCode,
    report,
    text: proofText(report, problems),
    ending: proofEnding(report, problems),
    cases: proofCases(module, name, proof, problems),
    page: {
      title: `bisim prove ${module}`,
      facts: [
        ['Scope', scopeText(proof)],
        ['Obligations', obligationCounts(proof)],
        ['Solver', solverText(proof)],
        ['Seconds', formatSeconds(proof.seconds)],
      ],
      proofs: [{ name, ...proof }],
      counterexamples: problems.flatMap((each) => counterexampleOf(each) ?? []),
    },
  };
}
