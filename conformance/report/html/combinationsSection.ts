/** For each `combinations` entry: its uncovered pairs and triples, and its generated models. */
import { grouped } from '../columns.ts';
import { combinationsSummary, modelLabel, tupleSummary } from '../combinationsText.ts';
import type {
  CombinationsReport,
  GeneratedModel,
  TupleCoverage,
} from '../schemas/combinationsReport.ts';
import type { Markup } from './markup.ts';
import { markup, none, shortened } from './markup.ts';
import type { Section } from './section.ts';
import { badge, table } from './tables.ts';

function tupleList(title: string, coverage: TupleCoverage): Markup {
  if (coverage.total === 0) return none;
  const lines = coverage.list.map((tuple) => tuple.join('; ')).join('\n');
  return markup`<details><summary>${title}: ${tupleSummary(coverage)}</summary><pre class="scroll">${lines}</pre></details>`;
}

function modelRow(model: GeneratedModel): Markup {
  const { status, distinct, depth, reason = '' } = model;
  return markup`<tr><th scope="row" class="code">${modelLabel(model)}</th><td>${badge(status)}</td>
<td class="n">${grouped(distinct)}</td><td class="n">${depth}</td><td class="why">${shortened(reason, 600)}</td></tr>\n`;
}

function article(report: CombinationsReport): Markup {
  const { name, verdict, narrowest, listed, generated } = report;
  const models = table(['Model', 'Search', 'States', 'Depth', 'Reason'], generated.map(modelRow));
  return markup`<article><h3>${name} ${badge(verdict)} <span class="muted">${combinationsSummary([report])}</span></h3>
<p>Narrowest model: ${narrowest.join('; ')}</p><p>Compared with: ${listed.join(', ') || 'no listed model'}</p>
${tupleList('Pairs', report.pairs)}${tupleList('Triples', report.triples)}
<details><summary>Generated models: ${grouped(generated.length)}</summary>${models}</details></article>\n`;
}

export function combinationsSection(reports: readonly CombinationsReport[]): Section {
  const pieces = reports.map(article);
  const frame = (articles: readonly Markup[]): Markup => markup`${articles}`;
  const count = reports.length;
  return { id: 'combinations', title: 'Combinations', count, pieces, frame, unit: 'entries' };
}
