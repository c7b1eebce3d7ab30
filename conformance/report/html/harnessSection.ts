/** For each harness: its runs, what they covered, and the behaviours that it did not follow. */
import { countsSummary, runsSummary } from '../harnessText.ts';
import type { HarnessReport } from '../schemas/harnessReport.ts';
import type { Markup } from './markup.ts';
import { markup, none } from './markup.ts';
import type { Section } from './section.ts';
import { badge, table } from './tables.ts';

function deviationList({ deviations }: HarnessReport): Markup {
  if (deviations.length === 0) return none;
  const rows = deviations.map(
    ({ behaviour, step, action, reason }) =>
      markup`<tr><th scope="row">${behaviour}</th><td class="n">${step}</td><td class="code">${action}</td><td class="why">${reason}</td></tr>\n`,
  );
  return markup`<details><summary>Behaviours not followed to their end: ${deviations.length}</summary>${table(['Behaviour', 'Step', 'Action', 'Reason'], rows)}</details>`;
}

function article(report: HarnessReport): Markup {
  return markup`<article><h3>${report.name} ${badge(report.verdict)} <span class="muted">${runsSummary(report)}</span></h3>
<p>Covered: ${countsSummary(report.counts)}</p>${deviationList(report)}</article>\n`;
}

export function harnessSection(reports: readonly HarnessReport[]): Section {
  const frame = (articles: readonly Markup[]): Markup => markup`${articles}`;
  const [pieces, count] = [reports.map(article), reports.length];
  return { id: 'harnesses', title: 'Whole system', count, pieces, frame, unit: 'harnesses' };
}
