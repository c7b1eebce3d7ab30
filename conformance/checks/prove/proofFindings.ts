/** The claims and gaps of a proof. */
import {
  gap,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
  type GapDetails,
} from '../../base/verdict/findings.ts';
import type { ObligationReport, ProofReport } from '../../results/schemas/proveReport.ts';
import { entryText, isPropertyEntry, type CfgEntry } from './proofSummary.ts';

export interface ProofContext {
  readonly subject: string;
  /** How the user chose the constants that stay fixed. */
  readonly scopeReason: string;
  /** Set if the user named the properties, and so left out the cfg's others on purpose. */
  readonly propertiesChosenBy?: '--property' | 'models.json' | undefined;
  /** In `verify`, a proof passes only if the solver also showed that every action can be enabled. */
  readonly needsEveryAction?: boolean;
  /** The gaps that follow from the text of the spec and cfg. */
  readonly sourceGaps?: readonly Gap[] | undefined;
}

type Constant = ProofReport['constants'][number];

/** Removes the spaces that the cfg's parser puts after `{` and before `,` and `}`, except in strings. */
export const fixedValue = ({ description }: Constant): string =>
  description.replaceAll(/("(?:\\.|[^"\\])*")|(?<=\{) | (?=[,}])/g, '$1');

function boundsOf({ constants, assumed = [] }: ProofReport): string {
  const open = constants.filter(({ isOpen, isRestored }) => isOpen && isRestored !== true);
  const fixed = constants.filter((each) => !each.isOpen && fixedValue(each) !== each.name);
  return [
    ...(open.length === 0
      ? []
      : [`any ${open.map(({ name }) => name).join(', ')} that ASSUME allows`]),
    ...fixed.map((each) => `${each.name} = ${fixedValue(each)}`),
    ...assumed.map((each) => `the assumption that ${each}`),
  ].join('; ');
}

function violationOf({ counterexample, reason = '' }: ObligationReport): string {
  if (counterexample?.reachability === 'reachable') return reason;
  const state = counterexample?.reachability === 'unreachable' ? 'is' : 'may be';
  return `${reason} (a counterexample to induction, whose first state ${state} unreachable)`;
}

function propertyClaims(proof: ProofReport): Pick<Claim, 'name' | 'evidence' | 'violation'>[] {
  const { result, invariants, intermediateLemmas = [], properties, obligations } = proof;
  const names = [...new Set([...invariants, ...intermediateLemmas, ...properties])];
  const refuted = obligations.filter(({ status }) => status === 'refuted');
  // A lemma, or the definedness of an action, is part of the claim that the invariant is inductive.
  const ownerOf = ({ goal = '' }: ObligationReport): string | undefined =>
    names.includes(goal) ? goal : invariants.at(-1);
  return names.map((name) => {
    const failure = refuted.find((each) => ownerOf(each) === name);
    if (failure !== undefined) return { name, evidence: 1, violation: violationOf(failure) };
    const needed = obligations.filter(
      ({ kind, goal = '' }) =>
        kind !== 'implication' || goal === name || intermediateLemmas.includes(goal),
    );
    return { name, evidence: result === 'proved' ? needed.length : 0 };
  });
}

function undecidedGap({ problems, obligations }: ProofReport): Gap {
  const has = (kind: string): boolean => problems.some((each) => each.kind === kind);
  if (has('timeout')) return gap('unfinished', 'the proof did not end within its time limit');
  if (has('vacuous'))
    return gap('nothing-checked', 'the hypotheses of the proof may be contradictory', {
      next: 'Correct the assumptions, the initial predicate, the invariant or the guards.',
    });
  if (has('untranslatable')) return gap('undecided', 'the spec has no translation for the solver');
  const count = obligations.filter(({ status }) => status !== 'proved').length;
  const next = 'Raise --rlimit tenfold, or pass --finite if the model’s constants are enough.';
  const nextIn = { verify: 'Raise "rlimit" in the proof’s entry in models.json.' };
  return gap('undecided', 'the solver neither proved nor refuted a part of the proof', {
    count,
    next,
    nextIn,
  });
}

const undecidedActionAdvice: GapDetails = {
  next: 'Use smaller constants in the cfg, or raise --rlimit.',
  nextIn: {
    verify:
      'Use smaller constants in the cfg, or raise "rlimit" in the proof’s entry in models.json.',
  },
};

/**
 * An action that is never enabled preserves every invariant, so it may hide a mistake in the spec.
 * So may an assumption that excludes the constants of the cfg.
 */
export function vacuityGaps({ satisfiability, instance, result }: ProofReport): Gap[] {
  const gaps = satisfiability
    .filter(({ kind, answer }) => kind === 'action' && answer !== 'sat')
    .map(({ name, location, answer }) => {
      const isDisabled = answer === 'unsat';
      const summary = `${name} ${isDisabled ? 'is never enabled' : 'was not shown to be enabled'}`;
      const text = `${location.file}:${location.line}:${location.column}: ${summary}`;
      return gap('action-never-taken', text, {
        name,
        location,
        summary,
        ...(!isDisabled && undecidedActionAdvice),
      });
    });
  const addOutside = (text: string): void => void gaps.push(gap('cfg-outside-proof', text));
  if (instance === 'excluded')
    addOutside('the cfg’s constants violate an ASSUME, so the result does not cover them');
  if (instance === 'refuted' && result === 'proved')
    addOutside('the proof holds for the original definitions, but not with the cfg’s overrides');
  return gaps;
}

function scopeGaps({ constants, otherInstances = [] }: ProofReport, accepted: string): Gap[] {
  const fixed = constants.flatMap((constant) => {
    const { name, reason, isGeneralizable } = constant;
    const text = `the proof holds only for ${name} = ${fixedValue(constant)}`;
    const next = `Rewrite what keeps ${name} fixed, or pass --fixed ${name} if only that value is used.`;
    if (reason !== undefined) return gap('fixed-constant', `${text} (${reason})`, { name, next });
    return isGeneralizable === true ? gap('fixed-constant', text, { name, accepted }) : [];
  });
  const others = otherInstances.flatMap(({ constants: values, result }) => {
    if (result === 'proved' || result === 'undecided') return [];
    const instance = Object.entries(values)
      .map(([name, value]) => `${name} = ${value}`)
      .join(', ');
    const next =
      'Put that value into the cfg to see the counterexample, and add a lemma that excludes it.';
    return gap('fixed-constant', `there is a counterexample to induction for ${instance}`, {
      next,
    });
  });
  return [...fixed, ...others];
}

function unprovedGap(
  entry: CfgEntry,
  { invariants, properties }: ProofReport,
  chosenBy: ProofContext['propertiesChosenBy'],
): Gap {
  const { name } = entry;
  const text = `the cfg's ${entryText(entry)} was not proved`;
  if (chosenBy !== undefined) {
    const accepted = chosenBy === '--property' && { accepted: 'requested with --property' };
    return gap('unproved-property', text, { name, ...accepted });
  }
  const others = properties.length > 0 ? properties : invariants;
  const advice = 'Write it as a conjunction of []P and [][A]_v. Or leave it to bisim check, and';
  return gap('unchecked-property', text, {
    name,
    next: `${advice} pass --property ${others.join()}.`,
    nextIn: {
      verify: `${advice} add "properties": ${JSON.stringify(others)} to the proof’s entry in models.json.`,
    },
  });
}

function propertyGaps(
  proof: ProofReport,
  { propertiesChosenBy, sourceGaps = [] }: ProofContext,
): Gap[] {
  const { unusedEntries = [], obligations } = proof;
  const isLiveness = ({ name }: CfgEntry): boolean =>
    sourceGaps.some((each) => each.id === 'unproved-property' && each.name === name);
  const unproved = unusedEntries
    .filter((entry) => isPropertyEntry(entry) && !isLiveness(entry))
    .map((entry) => unprovedGap(entry, proof, propertiesChosenBy));
  const next = 'Look for a misspelt value or a premise that is always false.';
  const trivial = obligations
    .filter(({ isTrivial }) => isTrivial === true)
    .map(({ goal: name, location }) =>
      gap('ineffective-formula', `${name} is true in every state`, { name, location, next }),
    );
  return [...unproved, ...trivial];
}

export function proofFindings(proof: ProofReport, context: ProofContext): Findings {
  const { subject, scopeReason, needsEveryAction = false } = context;
  const common = { subject, scope: 'proved', bounds: boundsOf(proof) } as const;
  const claims = propertyClaims(proof).map((each): Claim => ({
    kind: 'property',
    ...common,
    ...each,
  }));
  const gaps = vacuityGaps(proof);
  if (proof.result === 'undecided') gaps.unshift(undecidedGap(proof));
  if (proof.result !== 'proved') return withSubject({ claims, gaps }, subject);

  gaps.push(
    ...(context.sourceGaps ?? []),
    ...scopeGaps(proof, scopeReason),
    ...propertyGaps(proof, context),
  );
  for (const { kind, name, answer } of proof.satisfiability) {
    if (kind !== 'action') continue;
    const fails = needsEveryAction && answer === 'unsat';
    const failure = fails && { violation: `${name} is never enabled` };
    claims.push({ kind, name, ...common, evidence: Number(answer === 'sat'), ...failure });
    if (needsEveryAction && answer === 'unknown')
      gaps.push(gap('undecided', `verify requires that ${name} can be enabled`, { name }));
  }
  return withSubject({ claims, gaps }, subject);
}
