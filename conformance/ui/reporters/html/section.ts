/**
 * A section of the HTML report, as a list of pieces. A report that exceeds its size limit omits
 * whole pieces, never part of one, and says how many it omitted.
 */
import { markup, type Markup } from '../../../report/viewer/markup.ts';

export interface Section {
  readonly id: string;
  readonly title: string;
  /** The number of items, which is shown next to the title. */
  readonly count?: number;
  /** The id of the protocol whose details contain the section. */
  readonly scope?: string;
  /** If present, the reader can collapse and expand the section. */
  readonly isCollapsed?: boolean;
  readonly pieces: readonly Markup[];
  /** Wraps the pieces that fit. By default they are concatenated. */
  readonly frame?: (pieces: readonly Markup[]) => Markup;
  /** The plural noun for the pieces, used in the note about omitted ones. */
  readonly pluralNoun: string;
}

/** Renders a section with as many of its pieces as fit in `budget` bytes. */
export function renderWithinBudget(
  { id: kind, title, count, scope, isCollapsed, pieces, frame, pluralNoun }: Section,
  budget: number,
): Markup {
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
  const id = scope === undefined ? kind : `${scope}-${kind}`;
  const heading = markup`${title} <span class="count">${count}</span>`;
  const content = markup`${included.length === 0 && omittedCount > 0 ? undefined : (frame?.(included) ?? included)}${note}`;
  return isCollapsed === undefined
    ? markup`<section id="${id}" data-section="${kind}" aria-labelledby="${id}-title">
<h2 id="${id}-title">${heading}</h2>
${content}
</section>
`
    : markup`<details class="part"${isCollapsed ? undefined : markup` open`}><summary>${heading}</summary><div id="${id}" data-section="${kind}">
${content}
</div></details>
`;
}
