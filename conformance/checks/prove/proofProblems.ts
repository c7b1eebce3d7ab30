/** Why a proof did not succeed, and what to do about it. */
import type { Excerpt } from '../../base/errors/diagnostic.ts';
import type { FailureOrigin } from '../../results/failureOrigin.ts';
import type { Problem } from '../../results/problem.ts';
import type {
  ObligationReport,
  ProofProblem,
  ProofReport,
  SourceLocation,
} from '../../results/schemas/proveReport.ts';
import { failedObligations, obligationTitle } from './proofSummary.ts';

export interface ProofSource {
  readonly subject?: string | undefined;
  /** The model of the proof. With it, the explorer can open a counterexample. */
  readonly origin?: FailureOrigin | undefined;
  /** The proof is an entry of models.json, so the advice names its fields instead of flags. */
  readonly isListed?: boolean | undefined;
  /** Quotes the spec. */
  readonly sourceAt?: ((location: SourceLocation) => Excerpt | undefined) | undefined;
}

/** The failed obligations, those with a counterexample first, and then whatever else prevents the proof. */
export function proofProblems(proof: ProofReport, source: ProofSource = {}): Problem[] {
  const rank = ({ counterexample }: ObligationReport): number => (counterexample ? 0 : 1);
  const failed = failedObligations(proof).sort((a, b) => rank(a) - rank(b));
  const next = [...nextSteps(proof, source), ...counterexampleAdvice(proof, source)];
  return [
    ...failed.map((each) => ({ ...obligationProblem(each, proof, source), next })),
    ...proof.problems.map((each) => obstacleProblem(each, proof, source)),
  ];
}

/** `verify` also requires that every action can be enabled. For `prove`, these are only gaps. */
export function disabledActionProblems(
  { satisfiability }: ProofReport,
  subject: string,
): Problem[] {
  return satisfiability
    .filter(({ kind, answer }) => kind === 'action' && answer !== 'sat')
    .map(({ name, location, answer }) => ({
      kind: 'vacuous',
      severity: 'error',
      subject,
      summary: `${name} ${answer === 'unsat' ? 'is never' : 'was not shown to be'} enabled`,
      places: [location],
      detail: { type: 'obstacle', location, open: [] },
    }));
}

export function obligationSummary(obligation: ObligationReport): string {
  const { status, reason = status } = obligation;
  return status === 'refuted'
    ? reason
    : `inconclusive whether ${obligationTitle(obligation)}: ${reason}`;
}

function obligationProblem(
  obligation: ObligationReport,
  proof: ProofReport,
  { subject, origin, sourceAt }: ProofSource,
): Problem {
  const { status, location, counterexample } = obligation;
  const culprit = counterexample?.culprit?.location;
  return {
    kind: status,
    severity: 'error',
    subject,
    summary: counterexample?.confirmed ? counterexample.title : obligationSummary(obligation),
    places: culprit === undefined ? [location] : [location, culprit],
    detail: { type: 'obligation', obligation, culpritSource: culprit && sourceAt?.(culprit) },
    origin: origin && counterexampleOrigin(obligation, proof, origin),
  };
}

function counterexampleOrigin(
  { counterexample, chosenConstants = [] }: ObligationReport,
  proof: ProofReport,
  model: FailureOrigin,
): FailureOrigin | undefined {
  if (!counterexample?.confirmed) return undefined;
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
  const constants = Object.fromEntries(
    Object.entries(counterexample.constants).filter(([name]) => chosenConstants.includes(name)),
  );
  return { ...model, constants, invariants, isUnconstrained: true };
}

function obstacleProblem(
  { kind, message, location, next }: ProofProblem,
  { obligations }: ProofReport,
  { subject, origin }: ProofSource,
): Problem {
  const open = kind === 'timeout' ? obligations.filter(({ status }) => status === 'skipped') : [];
  const place = location ?? (origin && { file: origin.spec });
  return {
    kind,
    severity: 'error',
    subject,
    summary: message,
    places: place === undefined ? [] : [place],
    detail: { type: 'obstacle', location, open },
    next: next === undefined ? [] : [next],
  };
}

const separationOutcomes: Readonly<Record<ProofReport['result'], string>> = {
  proved: 'The proof then succeeds.',
  refuted: 'The proof then still fails, for another reason.',
  undecided: 'The proof is then inconclusive.',
};

/** Names the ASSUME that keeps apart the constants that overlap in a counterexample. */
export function separationAdvice({ separation }: ProofReport): string[] {
  if (separation === undefined) return [];
  const formula = separation.assumptions.join(' /\\ ');
  return [
    `No ASSUME keeps these constants apart. If they are meant to be, add \`ASSUME ${formula}\` to the spec, or pass that formula to --assume ("assume" in models.json). ${separationOutcomes[separation.result]}`,
  ];
}

export function nextSteps(proof: ProofReport, { isListed }: ProofSource = {}): string[] {
  if (proof.separation !== undefined) return separationAdvice(proof);
  const [first] = failedObligations(proof);
  if (first === undefined || proof.problems.length > 0) return [];
  if (first.counterexample === undefined) {
    return [
      ...(first.suspects?.cause === 'cycle'
        ? [
            'Break the cycle: add a lemma that states the needed consequence without one of these quantifiers.',
          ]
        : []),
      isListed
        ? 'In models.json, raise the proof’s "rlimit", or name the lemmas that are needed in "uses".'
        : 'Raise --rlimit, name the lemmas that are needed with --uses, or keep constants --fixed.',
    ];
  }
  const solverChosenConstants = (first.chosenConstants ?? []).join(',');
  const fixing = isListed
    ? `remove ${solverChosenConstants} from "any" in models.json`
    : `pass --fixed ${solverChosenConstants}`;
  const restrictionAdvice = `If the spec is not meant for these constants, add an ASSUME or ${fixing}.`;
  return solverChosenConstants === '' ? [] : [restrictionAdvice];
}

function counterexampleAdvice(
  { obligations, suggestion }: ProofReport,
  { isListed }: ProofSource,
): string[] {
  const reachabilities = obligations.flatMap(({ counterexample }) =>
    counterexample?.confirmed ? [counterexample.reachability] : [],
  );
  if (reachabilities.length === 0 || suggestion?.definitions.length) return [];
  if (reachabilities.includes('reachable')) return ['Correct the spec, or else the invariant.'];
  if (suggestion) return ['Add the missing lemmas.'];
  const how = isListed ? 'run bisim prove with' : 'pass';
  return [`Add the missing lemmas, or ${how} --suggest to search for them.`];
}
