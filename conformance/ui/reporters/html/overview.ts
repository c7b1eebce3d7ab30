/**
 * The first screen of the report of `bisim verify`: a table with a row per protocol, what was not
 * checked, and a history that the linearizability checker accepted.
 */
import { showValue } from '../../../base/text/showValue.ts';
import { kv } from '../../../checks/linearize/models/kv.ts';
import { compactTimeline } from '../../../report/timeline/timelineHtml.tsx';
import { formatInteger } from '../../../base/text/quantities.ts';
import { checkRunHistory, sampleLabel } from '../../../checks/linearize/historyView.ts';
import {
  figureTitles,
  type Figure,
  type Omission,
  type ProtocolView,
} from '../../../report/views/reportPage.ts';
import { type HistorySample } from '../../../results/history/evidence.ts';
import { Markup, markup, noMarkup, truncateText } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';
import { badge } from './tables.ts';

type Column = keyof ProtocolView['figures'];

interface ColumnGroup {
  readonly title: string;
  readonly meaning: string;
  readonly columns: readonly Column[];
}

const columnGroups: readonly ColumnGroup[] = [
  {
    title: 'Exhaustive',
    meaning: 'within the bounds of each TLA+ model',
    columns: ['models', 'states', 'checkers', 'replayed', 'schedules'],
  },
  { title: 'Proved', meaning: '', columns: ['proofs'] },
  { title: 'Sampled', meaning: 'not exhaustive', columns: ['sampled'] },
  { title: 'Planted bugs', meaning: '', columns: ['mutants'] },
];

const textMax = 600;
const keyLengthMax = 40;

export const protocolId = (index: number): string => `p${index}`;

function figureMarkup({ value, note, isShort }: Figure, index: number): Markup {
  const valueMarkup = markup`<span class="${isShort ? 'badge warn' : 'amount'}">${value}</span>`;
  const noteMarkup = note ? markup` <span class="muted">${note}</span>` : noMarkup;
  return markup`${index === 0 ? '' : ', '}<span class="figure">${valueMarkup}${noteMarkup}</span>`;
}

function protocolRow(protocol: ProtocolView, id: string, groups: readonly ColumnGroup[]): Markup {
  const { title, note, kind, verdict, cacheNote, figures } = protocol;
  const cells = groups.flatMap(({ title: group, columns }) =>
    columns.map(
      (column, index) =>
        markup`<td class="${column}-cell${index === 0 ? ' starts' : ''}" data-label="${group}: ${figureTitles[column].toLowerCase()}">${figures[column].map(figureMarkup)}</td>`,
    ),
  );
  const muted = (text: string | undefined): Markup =>
    text ? markup` <span class="muted">${truncateText(text, textMax)}</span>` : noMarkup;
  return markup`<tr><th scope="row"><a href="#${id}">${title}</a>${muted(note)}</th>
<td class="verdict-cell">${badge(kind, verdict)}${muted(cacheNote)}</td>${cells}</tr>
`;
}

export function protocolTable(protocols: readonly ProtocolView[]): Markup {
  if (protocols.length === 0) return noMarkup;
  const isUsed = (column: Column): boolean =>
    protocols.some(({ figures }) => figures[column].length > 0);
  const groups = columnGroups
    .map((group) => ({ ...group, columns: group.columns.filter(isUsed) }))
    .filter(({ columns }) => columns.length > 0);
  const groupHeads = groups.map(
    ({ title, meaning, columns }) =>
      markup`<th scope="colgroup" colspan="${columns.length}" class="starts"><b>${title}</b> ${meaning}</th>`,
  );
  const columnHeads = groups.flatMap(({ columns }) =>
    columns.map(
      (column, index) =>
        markup`<th scope="col" class="${column}-cell${index === 0 ? ' starts' : ''}">${figureTitles[column]}</th>`,
    ),
  );
  const rows = protocols.map((protocol, index) => protocolRow(protocol, protocolId(index), groups));
  // A narrow window has no table header, so this line qualifies the labels of the cells instead.
  const meanings = groups.flatMap(({ title, meaning }) => (meaning ? `${title}: ${meaning}.` : []));
  return markup`<p class="meanings muted">${meanings.join(' ')}</p><table class="protocols" aria-label="Results by protocol"><thead><tr><td colspan="2"></td>${groupHeads}</tr>
<tr><th scope="col">Protocol</th><th scope="col">Verdict</th>${columnHeads}</tr></thead><tbody>
${rows}</tbody></table>`;
}

function omissionItem({ text, command, note }: Omission): Markup {
  const commandMarkup = command && markup` Run <code>${command}</code>`;
  const noteMarkup = note && markup`<span class="path">${note}</span>`;
  return markup`<li>${text}${commandMarkup}${noteMarkup}</li>\n`;
}

export function omissionSection(omissions: readonly Omission[]): Section {
  return {
    id: 'omissions',
    title: 'Not checked',
    pieces: omissions.map(omissionItem),
    frame: (items) => markup`<ul class="problems">${items}</ul>`,
    pluralNoun: 'entries',
  };
}

export function sampleFigure(sample: HistorySample, width: number): Markup {
  const { source, operations, historyLength } = sample;
  const count = formatInteger(historyLength);
  const size = operations.length < historyLength ? `${operations.length} of its ${count}` : 'Its';
  const key = truncateText(showValue(operations[0]?.key ?? null), keyLengthMax);
  const timeline = compactTimeline(operations, checkRunHistory(operations), {
    model: kv,
    describe: sampleLabel,
    width,
  });
  return markup`<section id="sample" aria-labelledby="sample-title">
<h2 id="sample-title">A linearizable client history <span class="count">from ${truncateText(source, textMax)}</span></h2>
<p>${size} calls, on the key <code>${key}</code>. Each takes effect at its dot, and that order explains every result.</p>
${Markup.trusted(timeline)}</section>
`;
}
