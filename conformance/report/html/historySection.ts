/** Client histories, each with its timeline. */
import { embeddedTimeline } from '../../history/timeline/timelineHtml.tsx';
import type { ShownHistory } from '../reportPage.ts';
import { Markup, markup, none, shortened } from './markup.ts';
import type { Section } from './section.ts';
import { badge } from './tables.ts';

/** Timelines beyond this total stay static, so that the report's size cap does not drop them. */
const dataBytesMax = 7_000_000;

const staticNote = markup`<p class="cut">This timeline is static because the report is capped in size. For an interactive one, run <code>bisim linearize FILE --html PAGE</code>.</p>`;

export function historySection(histories: readonly ShownHistory[]): Section {
  let bytesLeft = dataBytesMax;
  const embed = (page: string): Markup => {
    const { picture, data } = embeddedTimeline(page);
    const bytes = Buffer.byteLength(data);
    if (bytes > bytesLeft) return markup`${Markup.trusted(picture)}${staticNote}`;
    bytesLeft -= bytes;
    return Markup.trusted(picture + data);
  };
  const failuresFirst = [...histories].sort(
    (a, b) => Number(a.verdict === 'ok') - Number(b.verdict === 'ok'),
  );
  const pieces = failuresFirst.map(({ title, verdict, reason, timeline }) => {
    const said =
      reason === undefined ? none : markup`<p class="reason">${shortened(reason, 4_000)}</p>`;
    return markup`<article class="history"><h3>${title} ${badge(verdict)}</h3>${said}
${timeline === '' ? none : embed(timeline)}</article>
`;
  });
  const frame = (parts: readonly Markup[]): Markup => markup`${parts}`;
  const [id, title] = ['histories', 'Histories'];
  return { id, title, count: histories.length, pieces, frame, unit: 'histories' };
}
