/**
 * Formats the result of an inductive proof (`bisim prove`) as plain text. A proof consists of
 * obligations, statements such as "this action preserves this lemma", which an SMT solver checks.
 */
import type { NamedArgument } from '../../tla/value/stepText.ts';
import { behaviourText } from './behaviourText.ts';
import { formatColumns } from './columns.ts';
import { counted, formatInteger, formatSeconds } from '../../base/text/quantities.ts';
import { detailLines, type Diagnostic } from '../../base/errors/diagnostic.ts';
import type { Ending, ReportCase } from '../outcomes/outcome.ts';
import { fixedValue, vacuityGaps } from '../../checks/prove/proofFindings.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import type {
  ObligationReport,
  ProofCounterexample,
  ProofProblem,
  ProofReport,
  ProveReport,
  SourceLocation,
} from '../../results/schemas/proveReport.ts';
import type { Suggestion } from '../../results/schemas/suggestion.ts';
import { toStepViews } from '../views/stepView.ts';

const maxCounterexamples = 3;

export function locationText({ file, line, column }: SourceLocation): string {
  return `${file}:${line}:${column}`;
}

/** The statement that an obligation must prove. */
export function obligationTitle({ kind, action, goal }: ObligationReport): string {
  switch (kind) {
    case 'definedness':
      if (goal !== undefined && action !== undefined) return `${goal} is defined after ${action}`;
      return `${goal ?? action} is defined`;
    case 'initiation':
      return `${action ?? 'Init'} establishes ${goal}`;
    case 'consecution':
      return `${action} preserves ${goal}`;
    case 'implication':
      return action === undefined ? `the invariant implies ${goal}` : `${action} satisfies ${goal}`;
  }
}

export function solverText({ solver }: ProofReport): string {
  return `${solver.name} ${solver.version}${solver.build === 'wasm' ? ' (WebAssembly)' : ''}`;
}

/**
 * The scope of a proof, such as `for any Member that ASSUME allows, with Limit fixed`. An open
 * constant ranges over all allowed values, and a restored definition is the spec's original instead
 * of the cfg's override. Assumptions that the spec does not state come last. Empty if the spec has
 * no constants.
 */
export function scopeText({ constants, assumed = [] }: ProofReport): string {
  const names = (isOpen: boolean, isRestored = false): string =>
    constants
      .filter((each) => each.isOpen === isOpen && (each.isRestored ?? false) === isRestored)
      .map(({ name }) => name)
      .join(', ');
  const [open, restored, fixed] = [names(true), names(true, true), names(false)];
  return [
    open && `for any ${open} that ASSUME allows`,
    restored && `with the original ${restored}`,
    fixed && `with ${fixed} fixed`,
    assumed.length > 0 && `assuming that ${assumed.join(', and that ')}`,
  ]
    .filter(Boolean)
    .join(', ');
}

function importTexts({ imports = [] }: ProofReport): string[] {
  return imports.map(({ name, obligations, cached }) => {
    if (obligations === 0) return `no obligation from ${name}`;
    return `${counted(obligations, 'obligation')} from ${name} (${cached ? 'cached' : 'proved again'})`;
  });
}

const statusWord = (status: string): string => (status === 'undecided' ? 'inconclusive' : status);

/** The result in one line. */
export function proofSummary(proof: ProofReport): string {
  if (proof.result !== 'proved') return statusWord(proof.result);
  const imported = proof.imports ? `; imported ${importTexts(proof).join(', ')}` : '';
  return `proved ${scopeText(proof)}`.trimEnd() + imported;
}

export function constantText(constant: ProofReport['constants'][number]): string {
  const { isOpen, description, reason } = constant;
  if (isOpen) return description;
  return `fixed: ${fixedValue(constant)}${reason === undefined ? '' : ` (${reason})`}`;
}

export function obligationCounts({ obligations }: ProofReport): string {
  const count = (wanted: string): number =>
    obligations.filter(({ status }) => status === wanted).length;
  const others = ['refuted', 'undecided', 'skipped']
    .filter((status) => count(status) > 0)
    .map((status) => `${formatInteger(count(status))} ${statusWord(status)}`);
  return [
    `${formatInteger(count('proved'))} of ${formatInteger(obligations.length)} proved`,
    ...others,
  ].join(', ');
}

/** Why a proof may be vacuous in part. */
export function proofWarnings(proof: ProofReport): string[] {
  return vacuityGaps(proof).map(({ text }) => text);
}

/** The texts of the test case for a whole proof. JUnit shows only the details of a passed case. */
export function proofCaseText(proof: ProofReport): Pick<ReportCase, 'message' | 'details'> {
  const message = proofSummary(proof);
  return { message, details: [message, ...separationAdvice(proof)].join('\n') };
}

export function problemText({ message, location, next }: ProofProblem): string {
  const text = location === undefined ? message : `${locationText(location)}: ${message}`;
  return next === undefined ? text : `${text}\nnext: ${next}`;
}

const suspectHeadings = {
  cycle: 'quantifiers whose instances lead to further instances without end',
  nonlinear: 'nonlinear arithmetic',
  instances: 'the number of instances of these quantifiers',
} as const;

function suspectLines({ suspects }: ObligationReport): string[] {
  if (suspects === undefined) return [];
  return [
    `  likely cause: ${suspectHeadings[suspects.cause]}`,
    ...suspects.items.map(({ location, text }) => `    ${locationText(location)}: ${text}`),
  ];
}

function failureLine(obligation: ObligationReport): string {
  const { location, status, reason } = obligation;
  const text =
    status === 'refuted'
      ? reason
      : `inconclusive whether ${obligationTitle(obligation)}: ${reason}`;
  return [`${locationText(location)}: ${text}`, ...suspectLines(obligation)].join('\n');
}

export function failureText(obligation: ObligationReport, sourceAt?: SourceAt): string {
  const { counterexample } = obligation;
  if (counterexample === undefined) return failureLine(obligation);
  const source = counterexample.culprit && sourceAt?.(counterexample.culprit.location);
  const text = behaviourText(toCounterexampleView(counterexample, source));
  return counterexample.confirmed ? text : `${failureLine(obligation)}\n${text}`;
}

/** Returns the refuted obligations, followed by the undecided ones. */
export function failedObligations({ obligations }: ProofReport): ObligationReport[] {
  return ['refuted', 'undecided'].flatMap((wanted) =>
    obligations.filter(({ status }) => status === wanted),
  );
}

/** Names what a timeout left open. The obligations that the solver had not begun are listed by action. */
export function openObligationsText({ obligations, problems }: ProofReport): string {
  if (!problems.some(({ kind }) => kind === 'timeout')) return '';
  const begun: string[] = [];
  const notBegun = new Map<string, string[]>();
  for (const obligation of obligations.filter(({ status }) => status === 'skipped')) {
    const { kind, action = 'the invariant', goal, location, lastRlimit } = obligation;
    const title = obligationTitle(obligation);
    if (lastRlimit !== undefined)
      begun.push(
        `${locationText(location)}: still open whether ${title}, at the resource limit of ${formatInteger(lastRlimit)}`,
      );
    else
      notBegun.set(action, [
        ...(notBegun.get(action) ?? []),
        kind === 'definedness' ? title : goal!,
      ]);
  }
  const others = [...notBegun].map(
    ([action, goals]) => `not yet tried for ${action}: ${goals.join(', ')}`,
  );
  return [...begun, ...others].join('\n');
}

export type SourceAt = (location: SourceLocation) => Diagnostic | undefined;

/** Everything that prevents the proof, as paragraphs. */
export function failureParagraphs(proof: ProofReport, sourceAt?: SourceAt): string[] {
  const failed = failedObligations(proof);
  const shownInFull = failed
    .filter(({ counterexample }) => counterexample)
    .slice(0, maxCounterexamples);
  const others = failed.filter((each) => !shownInFull.includes(each)).map(failureLine);
  return [
    ...shownInFull.map((each) => failureText(each, sourceAt)),
    others.join('\n'),
    openObligationsText(proof),
    ...proof.problems.map(problemText),
  ].filter(Boolean);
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

export function nextSteps(proof: ProofReport): string[] {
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
      'Raise --rlimit, name the lemmas that are needed with --uses, or keep constants --fixed.',
    ];
  }
  const solverChosenConstants = (first.chosenConstants ?? []).join(',');
  const restrictionAdvice = `If the spec is not meant for these constants, add an ASSUME or pass --fixed ${solverChosenConstants}.`;
  return solverChosenConstants === '' ? [] : [restrictionAdvice];
}

function counterexampleAdvice({ obligations, suggestion }: ProofReport): string[] {
  const reachabilities = obligations.flatMap(({ counterexample }) =>
    counterexample?.confirmed ? [counterexample.reachability] : [],
  );
  if (reachabilities.length === 0 || suggestion?.definitions.length) return [];
  if (reachabilities.includes('reachable')) return ['Correct the spec, or else the invariant.'];
  return [`Add the missing lemmas${suggestion ? '' : ', or pass --suggest to search for them'}.`];
}

export function proofEnding(report: ProveReport): Ending {
  const { invariants, properties, cached } = report;
  const invariant = invariants.join(' /\\ ');
  if (report.verdict !== 'ok') {
    const refuted = report.obligations.find(({ status }) => status === 'refuted');
    const summary = refuted?.counterexample?.title ?? `the proof of ${invariant} is incomplete`;
    return { summary, next: [...nextSteps(report), ...counterexampleAdvice(report)] };
  }
  const implied = properties.length === 0 ? '' : ` and implies ${properties.join(', ')}`;
  const statement = `${invariant} is inductive${implied} ${scopeText(report)}`.trimEnd();
  return { summary: `proved that ${statement}${cached ? ', cached' : ''}` };
}

export function proofText(report: ProveReport, sourceAt?: SourceAt): string {
  const { constants, lemmas, obligations, notes, instance, result, otherInstances = [] } = report;
  const { intermediateLemmas } = report;
  // Invariants and properties that were not proved are gaps.
  const unused = report.unused.filter((entry) => !/^(INVARIANT|PROPERTY) /.test(entry));
  const cleanCount = otherInstances.filter((each) => each.result === 'proved').length;
  const summary = {
    Constants: formatColumns(
      constants.map((each) => [each.name, constantText(each)]),
      { indent: '' },
    ),
    Lemmas: lemmas.length === 0 ? [] : [lemmas.join(', ')],
    'Intermediate lemmas': intermediateLemmas ? [intermediateLemmas.join(', ')] : [],
    Obligations: obligations.length === 0 ? [] : [obligationCounts(report)],
    Imported: importTexts(report),
    Instance:
      instance === 'proved' && result !== 'proved'
        ? ['holds for the cfg’s constants (--finite)']
        : [],
    'Other values':
      cleanCount === 0 || result !== 'proved'
        ? []
        : [`no counterexample in ${cleanCount} of ${otherInstances.length} further instances`],
    'Not used': unused.length === 0 ? [] : [unused.join(', ')],
    Notes: notes,
  };
  const rows = Object.entries(summary).flatMap(([label, lines]) =>
    lines.map((line, index) => [index === 0 ? label : '', line]),
  );
  const paragraphs = [
    `bisim prove: ${report.spec} with ${report.cfg}, ${solverText(report)}, ${formatSeconds(report.seconds)} s`,
    formatColumns(rows, { indent: '' }).join('\n'),
    ...failureParagraphs(report, sourceAt),
    report.suggestion && suggestionText(report.suggestion),
  ];
  return `${paragraphs.filter(Boolean).join('\n\n')}\n`;
}

const adviceByReachability: Readonly<Record<ProofCounterexample['reachability'], string>> = {
  reachable: 'This behaviour starts in an initial state, so no additional lemma can exclude it.',
  unreachable: 'State 1 is unreachable: add a lemma that excludes it.',
  unknown: 'State 1 may be unreachable. If so, add a lemma that excludes it.',
};

const formatAssignments = (values: readonly NamedArgument[]): string =>
  values.map(({ name, value }) => `${name} = ${value}`).join(', ');

/** Describes the innermost false conjunct, or the expression that has no value. */
function culpritLine(culprit: NonNullable<ProofCounterexample['culprit']>, path?: string): string {
  const { text, location, bindings, undefinedReason } = culprit;
  const fault = undefinedReason === undefined ? 'is false' : `has no value: ${undefinedReason}`;
  const bindingsText = bindings.length === 0 ? '' : ` for ${formatAssignments(bindings)}`;
  return `${text || 'an expression'} ${fault}${bindingsText} (${path ?? location.file}:${location.line}:${location.column})`;
}

/** Converts a failed proof obligation to a behaviour, for the text and HTML reports. */
export function toCounterexampleView(
  counterexample: ProofCounterexample,
  source?: Diagnostic,
): BehaviourView {
  const { title, culprit, unconfirmedReason, reachability } = counterexample;
  const constants = Object.entries(counterexample.constants)
    .filter(([name, value]) => name !== value)
    .map(([name, value]) => ({ name, value }));
  const lines = [
    unconfirmedReason !== undefined && `not confirmed by the engine: ${unconfirmedReason}`,
    culprit !== undefined && culpritLine(culprit, source?.file),
    ...(source ? detailLines(source) : []),
    constants.length > 0 && `Constants: ${formatAssignments(constants)}`,
    counterexample.confirmed &&
      counterexample.steps.length > 0 &&
      adviceByReachability[reachability],
  ];
  const label = counterexample.confirmed ? 'a state that the lemmas allow' : "the solver's state";
  return {
    title,
    reason: lines.filter((line) => line !== false).join('\n'),
    steps: toStepViews(counterexample.steps).map((step, i) =>
      i === 0 && reachability !== 'reachable' ? { ...step, label } : step,
    ),
  };
}

const resultPhrases: Readonly<Record<Suggestion['result'], string>> = {
  proved: 'is',
  finite: "is proved only for the cfg's constants (--finite). In general,",
  unproved: 'is not proved:',
  incomplete: 'excludes only some counterexamples:',
  violated: 'is false:',
};

export const definitionsText = (definitions: Suggestion['definitions']): string =>
  definitions.map(({ name, body }) => `${name} == ${body}`).join('\n');

function largerInstanceText(instance: Suggestion['largerInstance']): string {
  if (instance === undefined) return '';
  const count = formatInteger(instance.states);
  const constants = Object.entries(instance.constants).map(([name, value]) => ({ name, value }));
  return `,\nand in ${instance.truncated ? `${count} sampled` : `all ${count}`} with ${formatAssignments(constants)}`;
}

export function suggestionText({
  result,
  detail,
  definitions,
  states,
  truncated,
  largerInstance,
  assumptions = [],
}: Suggestion): string {
  const invariant = definitions.at(-1)?.name;
  if (invariant === undefined) return `No lemmas to suggest: ${detail}.`;
  const evidence = truncated
    ? `${formatInteger(states)} sampled reachable states (the search was truncated)`
    : `all ${formatInteger(states)} reachable states of the cfg's model`;
  return [
    `Suggested ${definitions.length > 1 ? 'lemmas' : 'invariant'}, true in ${evidence}${largerInstanceText(largerInstance)}:`,
    [...assumptions.map((each) => `ASSUME ${each}`), definitionsText(definitions)].join('\n'),
    `${invariant} ${resultPhrases[result]} ${detail}.\nnext: Paste the definitions at the end of the spec, and pass --invariant ${invariant}.`,
  ].join('\n\n');
}

/** Why a proof of `verify` did not pass. */
export function proofProblem(proof: ProofReport & { readonly name: string }): string {
  return `${proof.name}: ${[...failureParagraphs(proof), ...separationAdvice(proof), ...proofWarnings(proof)].join('\n')}`;
}
