/**
 * A section of the HTML report, as a list of pieces. A report that exceeds its size limit omits
 * whole pieces, never part of one, and says how many it omitted.
 */
import type { Markup } from './markup.ts';
import { markup } from './markup.ts';

export interface Section {
  readonly id: string;
  readonly title: string;
  /** The number of items, which is shown next to the title. */
  readonly count: number;
  readonly pieces: readonly Markup[];
  /** Wraps the pieces that fit. By default they are concatenated. */
  readonly frame?: (pieces: readonly Markup[]) => Markup;
  /** The plural noun for the pieces, used in the note about omitted ones. */
  readonly pluralNoun: string;
}

/** Renders a section with as many of its pieces as fit in `budget` bytes. */
export function renderWithinBudget(
  { id, title, count, pieces, frame, pluralNoun }: Section,
  budget: number,
): { readonly html: Markup; readonly bytes: number; readonly omittedCount: number } {
  let bytes = 0;
  const included: Markup[] = [];
  for (const piece of pieces) {
    if (bytes + piece.bytes > budget) break;
    bytes += piece.bytes;
    included.push(piece);
  }
  const omittedCount = pieces.length - included.length;
  const note =
    omittedCount === 0
      ? undefined
      : markup`<p class="cut">${omittedCount} of ${pieces.length} ${pluralNoun} left out: this file is capped in size. The JSON report has them all.</p>`;
  const html = markup`<section id="${id}" aria-labelledby="${id}-title">
<h2 id="${id}-title">${title} <span class="count">${count}</span></h2>
${included.length === 0 && omittedCount > 0 ? undefined : (frame?.(included) ?? included)}${note}
</section>
`;
  return { html, bytes: html.bytes, omittedCount };
}
