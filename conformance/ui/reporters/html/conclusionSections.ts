/** The sections of the HTML report that say what a run established, and what it did not. */
import { h } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { preventsPass } from '../../../base/verdict/conclude.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import {
  establishedOf,
  gapAdvice,
  gapSentence,
  type Concluded,
} from '../../../report/text/conclusionText.ts';
import { Markup, markup, noMarkup, truncateText } from '../../../report/viewer/markup.ts';
import { QuotingText } from '../../../report/viewer/quotingText.tsx';
import type { ProtocolView } from '../../../report/views/reportPage.ts';
import type { Section } from './section.ts';
import { sourceSections } from './sourceSection.ts';
import { badge, table } from './tables.ts';
import { baselineLines } from '../../../report/text/baselineText.ts';

const textMax = 4_000;
/** A longer list starts collapsed, unless it explains why the run did not pass. */
const expandedRowsMax = 12;

export function conclusionSections(
  report: Concluded,
  protocols: readonly ProtocolView[] = [],
): Section[] {
  return [
    ...gapSections(report, protocols),
    ...baselineSections(report),
    ...establishedSections(report),
    ...sourceSections(report.code),
  ];
}

function baselineSections(report: Concluded): Section[] {
  const pieces = baselineLines(report).map((line) => markup`<div class="lines">${line}</div>`);
  return pieces.length === 0
    ? []
    : [{ id: 'baseline', title: 'Baseline', pieces, pluralNoun: 'lines' }];
}

function establishedSections(report: Concluded): Section[] {
  const pieces = establishedOf(report).map(({ subject, bounds = '', lines }) => {
    const claims = lines.map((line) => markup`<div>${truncateText(line, textMax)}</div>`);
    return markup`<tr><th scope="row">${subject}</th><td>${claims}</td><td class="why">${truncateText(bounds, textMax)}</td></tr>
`;
  });
  if (pieces.length === 0) return [];
  return [
    {
      id: 'established',
      title: 'Established',
      count: pieces.length,
      pieces,
      frame: (rows) => table(['For', 'What holds', 'With'], rows, 'conclusion'),
      pluralNoun: 'rows',
      ...(pieces.length > expandedRowsMax && { isCollapsed: true }),
    },
  ];
}

/** With several protocols, the first row of each has a heading. */
function gapRows(
  { gaps = [], strict = false }: Concluded,
  protocols: readonly ProtocolView[],
): Markup[] {
  if (protocols.length < 2) return gaps.map((gap) => gapRow(gap, strict));
  const groups = Map.groupBy(gaps, ({ subject = '' }) =>
    protocols.find(({ subjects }) => subjects.includes(subject)),
  );
  return [...protocols, undefined].flatMap((protocol) => {
    const heading = markup`<tr><th scope="rowgroup" colspan="3" class="protocol-name">${protocol?.title ?? 'The whole run'}</th></tr>`;
    return (groups.get(protocol) ?? []).map(
      (gap, index) => markup`${index === 0 ? heading : noMarkup}${gapRow(gap, strict)}`,
    );
  });
}

function gapSections(report: Concluded, protocols: readonly ProtocolView[]): Section[] {
  const { gaps = [] } = report;
  if (gaps.length === 0) return [];
  const isSettled = gaps.every(({ accepted }) => accepted !== undefined);
  return [
    {
      id: 'gaps',
      title: 'Gaps',
      count: gaps.length,
      pieces: gapRows(report, protocols),
      frame: (rows) => table(['Gap', 'Status', 'What was not established'], rows, 'conclusion'),
      pluralNoun: 'gaps',
      ...(isSettled && gaps.length > expandedRowsMax && { isCollapsed: true }),
    },
  ];
}

function gapRow(gap: Gap, strict: boolean): Markup {
  const unaccepted = gap.isNote ? 'note' : 'open';
  const settlement = gap.accepted === undefined ? unaccepted : 'accepted';
  const sentence = h(QuotingText, { text: truncateText(gapSentence(gap), textMax) });
  return markup`<tr><th scope="row" class="code">${gap.id}</th><td>${preventsPass(gap, strict) ? badge('unknown') : badge('skipped', settlement)}</td>
<td>${Markup.trusted(renderToString(sentence))}<div class="lines muted">${truncateText(gapAdvice(gap), textMax)}</div></td></tr>
`;
}
