/**
 * Formats the result of an inductive proof (`bisim prove`) as plain text. A proof consists of
 * obligations, statements such as "this action preserves this lemma", which an SMT solver checks.
 */
import type { NamedArgument } from '../../tla/value/stepText.ts';
import { behaviourStepLines, behaviourText } from './behaviourText.ts';
import { formatColumns } from './columns.ts';
import { formatInteger, formatSeconds } from '../../base/text/quantities.ts';
import { detailLines, locationPrefix, type Excerpt } from '../../base/errors/diagnostic.ts';
import type { Ending, ReportCase } from '../outcomes/outcome.ts';
import { fixedValue, vacuityGaps } from '../../checks/prove/proofFindings.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import type {
  ObligationReport,
  ProofCounterexample,
  ProofReport,
  ProveReport,
} from '../../results/schemas/proveReport.ts';
import type { Suggestion } from '../../results/schemas/suggestion.ts';
import { toStepViews } from '../views/stepView.ts';
import {
  definitionsText,
  entryText,
  importTexts,
  isPropertyEntry,
  locationText,
  obligationTitle,
  proofSummary,
  scopeText,
  statusWord,
} from '../../checks/prove/proofSummary.ts';
import {
  obligationSummary,
  proofProblems,
  separationAdvice,
} from '../../checks/prove/proofProblems.ts';
import type { Problem } from '../../results/problem.ts';
import type { ProblemParts } from './problemText.ts';

const maxCounterexamples = 3;

export function solverText({ solver }: ProofReport): string {
  return `${solver.name} ${solver.version}${solver.build === 'wasm' ? ' (WebAssembly)' : ''}`;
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

/** The texts of the test case for a whole proof. JUnit shows only the output of a passed case. */
export function proofCaseText(proof: ProofReport): Pick<ReportCase, 'message' | 'output'> {
  const message = proofSummary(proof);
  return { message, output: [message, ...separationAdvice(proof)].join('\n') };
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
  return `${locationText(obligation.location)}: ${obligationSummary(obligation)}`;
}

export function obligationParts(obligation: ObligationReport, source?: Excerpt): ProblemParts {
  const { counterexample } = obligation;
  const view = counterexample && toCounterexampleView(counterexample, source);
  if (view && counterexample.confirmed)
    return { heading: view.title, body: [view.reason, ...behaviourStepLines(view)] };
  const body = [...suspectLines(obligation), ...(view ? [behaviourText(view)] : [])];
  return { heading: failureLine(obligation), body };
}

export function obstacleParts(
  summary: string,
  { location = {}, open }: { location?: Excerpt | undefined; open: readonly ObligationReport[] },
): ProblemParts {
  return { heading: locationPrefix(location) + summary, body: openObligationLines(open) };
}

/** Names what a timeout left open. The obligations that the solver had not begun are listed by action. */
function openObligationLines(open: readonly ObligationReport[]): string[] {
  const begun: string[] = [];
  const notBegun = new Map<string, string[]>();
  for (const obligation of open) {
    const { kind, action = 'the invariant', goal, location, lastRlimit } = obligation;
    const title = obligationTitle(obligation);
    if (lastRlimit !== undefined)
      begun.push(
        `${locationText(location)}: still open whether ${title}, at the solver’s work limit (rlimit) of ${formatInteger(lastRlimit)}`,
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
  return [...begun, ...others];
}

/** Everything that prevents a proof, as paragraphs. Only the first counterexamples are shown in full. */
export function failureParagraphs(problems: readonly Problem[]): string[] {
  const inFull: string[] = [];
  const inBrief: string[] = [];
  const obstacles: string[] = [];
  for (const { summary, detail, next = [] } of problems) {
    if (detail?.type === 'obstacle') {
      const { heading, body } = obstacleParts(summary, detail);
      obstacles.push(body.join('\n'), [heading, ...next.map((each) => `next: ${each}`)].join('\n'));
    } else if (detail?.type === 'obligation') {
      const { obligation, culpritSource } = detail;
      const { counterexample } = obligation;
      if (counterexample === undefined || inFull.length === maxCounterexamples) {
        inBrief.push(failureLine(obligation), ...suspectLines(obligation));
        continue;
      }
      const { heading, body } = obligationParts(obligation, culpritSource);
      inFull.push(heading + (counterexample.confirmed ? ': ' : '\n') + body.join('\n'));
    }
  }
  return [...inFull, inBrief.join('\n'), ...obstacles].filter(Boolean);
}

export function proofEnding(report: ProveReport, [first]: readonly Problem[]): Ending {
  const { invariants, properties, cached } = report;
  const invariant = invariants.join(' /\\ ');
  if (report.verdict !== 'ok') {
    const summary =
      first?.kind === 'refuted' ? first.summary : `the proof of ${invariant} is incomplete`;
    // The advice on an obstacle is part of its paragraph.
    return { summary, next: first?.detail?.type === 'obligation' ? first.next : [] };
  }
  const implied = properties.length === 0 ? '' : ` and implies ${properties.join(', ')}`;
  const statement = `${invariant} is inductive${implied} ${scopeText(report)}`.trimEnd();
  return { summary: `proved that ${statement}${cached ? ', cached' : ''}` };
}

/** A conjunct without a name has TLA+'s selector, such as `Inv!2`, which failures and --uses share. */
function lemmaLines(lemmas: readonly string[]): string[] {
  if (lemmas.length === 0) return [];
  const selector = lemmas.map((name) => /^(.+)!(\d+)$/.exec(name)).find(Boolean);
  const example = selector ? `; ${selector[0]} is conjunct ${selector[2]} of ${selector[1]}` : '';
  return [`${lemmas.join(', ')} (the parts of the invariant${example})`];
}

function obligationLines(proof: ProofReport): string[] {
  const { obligations } = proof;
  const example = obligations.find(({ kind }) => kind === 'consecution') ?? obligations[0];
  if (example === undefined) return [];
  return [`${obligationCounts(proof)} (each is a statement such as "${obligationTitle(example)}")`];
}

export function proofText(report: ProveReport, problems: readonly Problem[]): string {
  const { constants, lemmas, notes, instance, result, otherInstances = [] } = report;
  const { intermediateLemmas, unusedEntries = [] } = report;
  // Invariants and properties that were not proved are gaps.
  const unused = unusedEntries.filter((entry) => !isPropertyEntry(entry)).map(entryText);
  const cleanCount = otherInstances.filter((each) => each.result === 'proved').length;
  const summary = {
    Constants: formatColumns(
      constants.map((each) => [each.name, constantText(each)]),
      { indent: '' },
    ),
    Lemmas: lemmaLines(lemmas),
    'Intermediate lemmas': intermediateLemmas ? [intermediateLemmas.join(', ')] : [],
    Obligations: obligationLines(report),
    Imported: importTexts(report),
    'Partial result':
      instance === 'proved' && result !== 'proved'
        ? ['holds for the model’s own constants (--finite)']
        : [],
    'Other values':
      cleanCount === 0 || result !== 'proved'
        ? []
        : [
            `no counterexample in ${cleanCount} of ${otherInstances.length} other settings of the fixed constants`,
          ],
    'Not used':
      unused.length === 0
        ? []
        : [`${unused.join(', ')} (a proof ignores these entries of the cfg)`],
    Notes: notes,
  };
  const rows = Object.entries(summary).flatMap(([label, lines]) =>
    lines.map((line, index) => [index === 0 ? label : '', line]),
  );
  const files = report.cfg === report.spec ? report.spec : `${report.spec} with ${report.cfg}`;
  const paragraphs = [
    `bisim prove: ${files}, solver ${solverText(report)}, ${formatSeconds(report.seconds)} s`,
    formatColumns(rows, { indent: '' }).join('\n'),
    ...failureParagraphs(problems),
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
  source?: Excerpt,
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
  return `${proof.name}: ${[...failureParagraphs(proofProblems(proof)), ...separationAdvice(proof), ...proofWarnings(proof)].join('\n')}`;
}
