/** The sections of the HTML report that say what a run established, and what it did not. */
import { preventsPass } from '../../../base/verdict/conclude.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import {
  establishedOf,
  gapAdvice,
  gapSentence,
  type Concluded,
} from '../../../report/text/conclusionText.ts';
import { markup, truncateText, type Markup } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';
import { sourceSections } from './sourceSection.ts';
import { badge, table } from './tables.ts';
import { baselineLines } from '../../../report/text/baselineText.ts';

const textMax = 4_000;
/** A longer list starts collapsed, unless it explains why the run did not pass. */
const expandedRowsMax = 12;

export function conclusionSections(report: Concluded): Section[] {
  return [
    ...gapSections(report),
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

function gapSections({ gaps = [], strict = false }: Concluded): Section[] {
  if (gaps.length === 0) return [];
  const isSettled = gaps.every(({ accepted }) => accepted !== undefined);
  return [
    {
      id: 'gaps',
      title: 'Gaps',
      count: gaps.length,
      pieces: gaps.map((gap) => gapRow(gap, strict)),
      frame: (rows) => table(['Gap', 'Status', 'What was not established'], rows, 'conclusion'),
      pluralNoun: 'gaps',
      ...(isSettled && gaps.length > expandedRowsMax && { isCollapsed: true }),
    },
  ];
}

function gapRow(gap: Gap, strict: boolean): Markup {
  const unaccepted = gap.isNote ? 'note' : 'open';
  const settlement = gap.accepted === undefined ? unaccepted : 'accepted';
  return markup`<tr><th scope="row" class="code">${gap.id}</th><td>${preventsPass(gap, strict) ? badge('unknown') : badge('skipped', settlement)}</td>
<td><div class="lines">${truncateText(gapSentence(gap), textMax)}</div><div class="lines muted">${truncateText(gapAdvice(gap), textMax)}</div></td></tr>
`;
}
