/**
 * The sections of the HTML report that have one article per item: proofs, `combinations` entries,
 * harnesses and histories.
 */
import { embeddedTimeline } from '../../../report/timeline/timelineHtml.tsx';
import { formatInteger } from '../../../base/text/quantities.ts';
import { combinationsSummary, tupleSummary } from '../../../report/text/combinationsText.ts';
import { modelLabel, type CombinationsFacts } from '../../../results/model/combinations.ts';
import { countsSummary, runsSummary } from '../../../report/text/harnessText.ts';
import { constantText, obligationCounts, suggestionText } from '../../../report/text/proofText.ts';
import { obligationTitle } from '../../../checks/prove/proofSummary.ts';
import type { HarnessView, ProofView } from '../../../report/views/reportPage.ts';
import type { HistoryView } from '../../../results/history/evidence.ts';
import type { GeneratedModel, TupleCoverage } from '../../../results/schemas/combinationsReport.ts';
import type { ObligationReport } from '../../../results/schemas/proveReport.ts';
import { Markup, markup, noMarkup, truncateText } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';
import { badge, factList, table } from './tables.ts';
import type { HarnessFacts } from '../../../results/verify/verifyRun.ts';

/**
 * The symbol for each status of a proof obligation, worst first. A cell with several obligations
 * shows the first symbol that applies.
 */
const statusSymbols = {
  refuted: { label: 'refuted', symbol: '✗', tone: 'bad' },
  undecided: { label: 'inconclusive', symbol: '?', tone: 'warn' },
  skipped: { label: 'skipped', symbol: '–', tone: 'dull' },
  proved: { label: 'proved', symbol: '✓', tone: 'good' },
  simplified: { label: 'proved without the solver', symbol: '·', tone: 'good' },
};

function obligationCell(obligations: readonly ObligationReport[]): Markup {
  const symbols = obligations.map(
    ({ status, queries }) =>
      statusSymbols[status === 'proved' && queries === 0 ? 'simplified' : status],
  );
  const worst = Object.values(statusSymbols).find((each) => symbols.includes(each));
  if (worst === undefined) return markup`<td></td>`;
  const titles = obligations.map((each, i) => `${obligationTitle(each)}: ${symbols[i]!.label}`);
  return markup`<td class="${worst.tone}" title="${titles.join('\n')}" aria-label="${worst.label}">${worst.symbol}</td>`;
}

function obligationGrid({ obligations, lemmas, properties, satisfiability }: ProofView): Markup {
  // An obligation without an action says that a lemma is defined, or that the invariant implies a
  // property.
  const rowOf = ({ action, kind }: ObligationReport): string =>
    action ?? (kind === 'definedness' ? '(defined)' : '(implied)');
  const goals = [
    ...new Set([undefined, ...lemmas, ...properties, ...obligations.map(({ goal }) => goal)]),
  ];
  const head = goals.map(
    (goal) => markup`<th scope="col"><span>${goal ?? '(defined)'}</span></th>`,
  );
  const rows = [...new Set(obligations.map(rowOf))].map((row) => {
    const rowObligations = obligations.filter((each) => rowOf(each) === row);
    const cells = goals.map((goal) =>
      obligationCell(rowObligations.filter((each) => each.goal === goal)),
    );
    const { answer = 'sat' } =
      satisfiability.find(({ kind, name }) => kind === 'action' && name === row) ?? {};
    const finding = answer === 'unsat' ? 'never enabled' : 'not shown enabled';
    const warning =
      answer === 'sat' ? noMarkup : markup` <span class="badge warn">${finding}</span>`;
    return markup`<tr><th scope="row" class="code">${row}${warning}</th>${cells}</tr>\n`;
  });
  const legend = Object.values(statusSymbols).map(
    ({ label, symbol, tone }) =>
      markup`<span><span class="badge ${tone}">${symbol}</span> ${label}</span>`,
  );
  return markup`<div class="scroll"><table class="proof"><thead><tr><td></td>${head}</tr></thead><tbody>
${rows}</tbody></table></div><p class="proof-legend">${legend}</p>`;
}

function proofArticle(proof: ProofView): Markup {
  const facts = [
    ...proof.constants.map((constant) => [constant.name, constantText(constant)] as const),
    ...(proof.assumed ?? []).map((text) => ['Assumed', text] as const),
    ...proof.unused.map((entry) => ['Not used', entry] as const),
    ...proof.notes.map((note) => ['Note', note] as const),
  ];
  const suggestion = proof.suggestion
    ? markup`<pre class="scroll">${suggestionText(proof.suggestion)}</pre>`
    : noMarkup;
  return markup`<article><h3>${proof.name} ${badge(proof.result)} <span class="muted">${obligationCounts(proof)}</span></h3>
${factList(facts)}${proof.obligations.length === 0 ? noMarkup : obligationGrid(proof)}${suggestion}</article>\n`;
}

/** Shows each proof as a grid, with a row per action and a column per lemma or property. */
export function proofSection(proofs: readonly ProofView[]): Section {
  const pieces = proofs.map(proofArticle);
  return { id: 'proofs', title: 'Proofs', count: proofs.length, pieces, pluralNoun: 'proofs' };
}

function tupleList(title: string, coverage: TupleCoverage): Markup {
  if (coverage.total === 0) return noMarkup;
  const lines = coverage.list.map((tuple) => tuple.join('; ')).join('\n');
  return markup`<details><summary>${title}: ${tupleSummary(coverage)}</summary><pre class="scroll">${lines}</pre></details>`;
}

function modelRow(model: GeneratedModel): Markup {
  const { status, distinct, depth, reason = '' } = model;
  return markup`<tr><th scope="row" class="code">${modelLabel(model)}</th><td>${badge(status)}</td>
<td class="n">${formatInteger(distinct)}</td><td class="n">${depth}</td><td class="why">${truncateText(reason, 600)}</td></tr>\n`;
}

function combinationsArticle(report: CombinationsFacts): Markup {
  const { name, verdict, narrowest, listed, generated } = report;
  const models = table(['Model', 'Search', 'States', 'Depth', 'Reason'], generated.map(modelRow));
  return markup`<article><h3>${name} ${badge(verdict)} <span class="muted">${combinationsSummary([report])}</span></h3>
<p>Narrowest model: ${narrowest.join('; ')}</p><p>Compared with: ${listed.join(', ') || 'no listed model'}</p>
${tupleList('Pairs', report.pairs)}${tupleList('Triples', report.triples)}
<details><summary>Generated models: ${formatInteger(generated.length)}</summary>${models}</details></article>\n`;
}

/**
 * Shows the uncovered pairs and triples, and the generated models, of each `combinations` entry.
 */
export function combinationsSection(reports: readonly CombinationsFacts[]): Section {
  const pieces = reports.map(combinationsArticle);
  const count = reports.length;
  return { id: 'combinations', title: 'Combinations', count, pieces, pluralNoun: 'entries' };
}

function deviationList({ deviations }: HarnessFacts): Markup {
  if (deviations.length === 0) return noMarkup;
  const rows = deviations.map(
    ({ behaviour, step, action, reason }) =>
      markup`<tr><th scope="row">${behaviour}</th><td class="n">${step}</td><td class="code">${action}</td><td class="why">${reason}</td></tr>\n`,
  );
  return markup`<details><summary>Behaviours not followed to their end: ${deviations.length}</summary>${table(['Behaviour', 'Step', 'Action', 'Reason'], rows)}</details>`;
}

function harnessArticle(report: HarnessView): Markup {
  const { counts, histories, division } = report;
  const covered = countsSummary({
    ...counts,
    ...(histories && { 'histories checked': histories }),
  });
  return markup`<article><h3>${report.name} ${badge(report.verdict)} <span class="muted">${runsSummary(report)}</span></h3>
${division && markup`<p>${division}</p>`}${covered && markup`<p>Covered: ${covered}</p>`}${deviationList(report)}</article>\n`;
}

/** Shows each harness's runs, their coverage, and the behaviours that the system did not follow. */
export function harnessSection(reports: readonly HarnessView[]): Section {
  const [pieces, count] = [reports.map(harnessArticle), reports.length];
  return { id: 'harnesses', title: 'Whole system', count, pieces, pluralNoun: 'harnesses' };
}

/**
 * Timelines beyond this total size are static, so that the report's size cap does not drop them.
 */
const dataBytesMax = 7_000_000;

const staticNote = markup`<p class="cut">This timeline is static because the report is capped in size. For an interactive one, run <code>bisim linearize FILE --html PAGE</code>.</p>`;

export function historySection(histories: readonly HistoryView[]): Section {
  let bytesLeft = dataBytesMax;
  const embed = (view: HistoryView): Markup => {
    const { picture, data } = embeddedTimeline(view);
    const bytes = Buffer.byteLength(data);
    if (bytes > bytesLeft) return markup`${Markup.trusted(picture)}${staticNote}`;
    bytesLeft -= bytes;
    return Markup.trusted(picture + data);
  };
  const failuresFirst = [...histories].sort(
    (a, b) => Number(a.verdict === 'ok') - Number(b.verdict === 'ok'),
  );
  const pieces = failuresFirst.map((view) => {
    const { title, verdict, reason, timeline } = view;
    const reasonMarkup = reason && markup`<p class="reason">${truncateText(reason, 4_000)}</p>`;
    return markup`<article class="history"><h3>${title} ${badge(verdict === 'ok' || verdict === 'violation' ? verdict : 'unknown', verdict)}</h3>${reasonMarkup}
${timeline === undefined ? noMarkup : embed(view)}</article>
`;
  });
  const [id, title] = ['histories', 'Histories'];
  return { id, title, count: histories.length, pieces, pluralNoun: 'histories' };
}
