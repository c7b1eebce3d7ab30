/** Generates the lists of gap-ids.md. */
import { gapTables } from '../../toolkit/base/verdict/gapTables.ts';
import { bullets, code, prose, type Regions } from './markdown.ts';

export function gapRegions(): Regions {
  const sections = gapTables.flatMap(({ title, kinds }) => {
    const items = Object.entries(kinds).map(
      ([id, kind]) => `${code(id)} (${kind.class}): ${prose(kind.meaning)}`,
    );
    return [`## ${title}`, bullets(items)];
  });
  return { gaps: sections.join('\n\n') };
}
