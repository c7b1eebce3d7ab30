/** Each proof as a grid with a row for each action and a column for each lemma and property. */
import { constantText, obligationCounts, obligationTitle } from '../proofText.ts';
import type { ShownProof } from '../reportPage.ts';
import type { ObligationReport } from '../schemas/proveReport.ts';
import { suggestionText } from '../suggestionText.ts';
import type { Markup } from './markup.ts';
import { markup, none, shortened } from './markup.ts';
import type { Section } from './section.ts';
import { badge } from './tables.ts';

/** Worst first: a cell with several obligations shows the first mark that applies. */
const marks = [
  { label: 'refuted', symbol: '✗', tone: 'bad' },
  { label: 'undecided', symbol: '?', tone: 'warn' },
  { label: 'skipped', symbol: '–', tone: 'dull' },
  { label: 'proved', symbol: '✓', tone: 'good' },
  { label: 'proved without the solver', symbol: '·', tone: 'good' },
] as const;

function labelOf({ status, queries }: ObligationReport): string {
  return queries === 0 ? 'proved without the solver' : status;
}

function cell(obligations: readonly ObligationReport[]): Markup {
  const mark = marks.find(({ label }) => obligations.some((each) => labelOf(each) === label));
  if (mark === undefined) return markup`<td></td>`;
  const title = obligations.map((each) => `${obligationTitle(each)}: ${labelOf(each)}`).join('\n');
  return markup`<td class="${mark.tone}" title="${title}" aria-label="${mark.label}">${mark.symbol}</td>`;
}

function grid({ obligations, lemmas, properties, satisfiability }: ShownProof): Markup {
  const rowOf = ({ action, kind }: ObligationReport): string =>
    action ?? (kind === 'definedness' ? '(defined)' : '(implied)');
  const goals = [
    ...new Set([undefined, ...lemmas, ...properties, ...obligations.map(({ goal }) => goal)]),
  ];
  const head = goals.map(
    (goal) => markup`<th scope="col"><span>${goal ?? '(defined)'}</span></th>`,
  );
  const rows = [...new Set(obligations.map(rowOf))].map((row) => {
    const inRow = obligations.filter((each) => rowOf(each) === row);
    const cells = goals.map((goal) => cell(inRow.filter((each) => each.goal === goal)));
    const { answer = 'sat' } =
      satisfiability.find(({ kind, name }) => kind === 'action' && name === row) ?? {};
    const finding = answer === 'unsat' ? 'never enabled' : 'not shown enabled';
    const warning = answer === 'sat' ? none : markup` <span class="badge warn">${finding}</span>`;
    return markup`<tr><th scope="row" class="code">${row}${warning}</th>${cells}</tr>\n`;
  });
  const legend = marks.map(
    ({ label, symbol, tone }) =>
      markup`<span><span class="badge ${tone}">${symbol}</span> ${label}</span>`,
  );
  return markup`<div class="scroll"><table class="proof"><thead><tr><td></td>${head}</tr></thead><tbody>
${rows}</tbody></table></div><p class="proof-legend">${legend}</p>`;
}

function proofArticle(proof: ShownProof): Markup {
  const facts = [
    ...proof.constants.map((constant) => [constant.name, constantText(constant)] as const),
    ...proof.unused.map((entry) => ['Not used', entry] as const),
    ...proof.notes.map((note) => ['Note', note] as const),
  ].map(([label, text]) => markup`<div><dt>${label}</dt><dd>${shortened(text, 400)}</dd></div>`);
  const suggestion = proof.suggestion
    ? markup`<pre class="scroll">${suggestionText(proof.suggestion)}</pre>`
    : none;
  return markup`<article><h3>${proof.name} ${badge(proof.result)} <span class="muted">${obligationCounts(proof)}</span></h3>
<dl class="facts">${facts}</dl>${proof.obligations.length === 0 ? none : grid(proof)}${suggestion}</article>\n`;
}

export function proofSection(proofs: readonly ShownProof[]): Section {
  const pieces = proofs.map(proofArticle);
  const frame = (articles: readonly Markup[]): Markup => markup`${articles}`;
  return { id: 'proofs', title: 'Proofs', count: proofs.length, pieces, frame, unit: 'proofs' };
}
