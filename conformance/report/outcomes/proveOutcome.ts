/** Converts the result of `bisim prove` to the outcome that every reporter consumes. */
import { basename } from 'node:path';
import { formatSeconds } from '../../base/text/quantities.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Outcome, ReportCase } from './outcome.ts';
import { proofFindings, type ProofContext } from '../../checks/prove/proofFindings.ts';
import {
  failedObligations,
  failureText,
  obligationCounts,
  obligationTitle,
  openObligationsText,
  problemText,
  proofCaseText,
  proofEnding,
  proofText,
  scopeText,
  separationAdvice,
  toCounterexampleView,
  solverText,
  type SourceAt,
} from '../text/proofText.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import type {
  ObligationReport,
  ProofReport,
  ProveReport,
} from '../../results/schemas/proveReport.ts';
import type { FailureOrigin } from '../../results/failureOrigin.ts';

const caseVerdicts = {
  proved: 'passed',
  refuted: 'failed',
  undecided: 'error',
  skipped: 'skipped',
} as const;

function obligationCase(group: string, obligation: ObligationReport): ReportCase {
  const { file, line } = obligation.location;
  return {
    group,
    name: obligationTitle(obligation),
    verdict: caseVerdicts[obligation.status],
    seconds: obligation.seconds,
    message: obligation.reason ?? obligation.status,
    details: failureText(obligation),
    file,
    line,
  };
}

/** One case for the whole proof, and one for each failure, with its location in the spec. */
function proofCases(group: string, name: string, proof: ProofReport): ReportCase[] {
  const problems = proof.problems.map((problem): ReportCase => {
    const { kind, message, location } = problem;
    const sourcePosition = location && { file: location.file, line: location.line };
    return {
      group,
      name: `${name}: ${kind}`,
      verdict: 'error',
      message,
      details: problemText(problem),
      ...sourcePosition,
    };
  });
  const overall: ReportCase = {
    group,
    name,
    verdict: caseVerdicts[proof.result],
    seconds: proof.seconds,
    ...proofCaseText(proof),
  };
  return [
    overall,
    ...failedObligations(proof).map((each) => obligationCase(group, each)),
    ...problems,
  ];
}

export function confirmedCounterexamples(
  proof: ProofReport,
  model?: FailureOrigin,
): BehaviourView[] {
  // The explorer checks these invariants through a cfg, which cannot list an unnamed conjunct such
  // as Inv!2.
  const { lemmas, intermediateLemmas = [] } = proof;
  const names = new Set([
    ...lemmas,
    ...intermediateLemmas,
    ...proof.invariants,
    ...proof.properties,
  ]);
  const invariants = [...names].filter((name) => /^\w+$/.test(name));
  return proof.obligations.flatMap(({ counterexample, chosenConstants = [] }) => {
    if (!counterexample?.confirmed) return [];
    const constants = Object.fromEntries(
      Object.entries(counterexample.constants).filter(([name]) => chosenConstants.includes(name)),
    );
    const origin = model && { ...model, constants, invariants, isUnconstrained: true };
    return [{ ...toCounterexampleView(counterexample), origin }];
  });
}

interface ProveOutcomeOptions extends Pick<ProofContext, 'sourceGaps'> {
  readonly origin?: FailureOrigin;
  readonly sourceAt?: SourceAt;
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
    propertiesReason: hasPropertyFlag === true ? 'requested with --property' : undefined,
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
  const undecided = proof.obligations.filter(({ status }) => status === 'undecided');
  return {
    exitCode: report.exitCode,
    report,
    text: proofText(report, sourceAt),
    ending: proofEnding(report),
    cases: proofCases(module, name, proof),
    page: {
      title: `bisim prove ${module}`,
      facts: [
        ['Scope', scopeText(proof)],
        ['Obligations', obligationCounts(proof)],
        ['Solver', solverText(proof)],
        ['Seconds', formatSeconds(proof.seconds)],
      ],
      problems: [
        ...proof.problems.map(problemText),
        ...undecided.map((each) => failureText(each)),
        ...[openObligationsText(proof)].filter(Boolean),
        ...separationAdvice(proof),
      ],
      proofs: [{ name, ...proof }],
      counterexamples: confirmedCounterexamples(proof, origin),
    },
  };
}
