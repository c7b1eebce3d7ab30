/** Generates the tables of gap-ids.md. */
import { gapTables } from '../../toolkit/base/verdict/gapTables.ts';
import { code, prose, table, type Regions } from './markdown.ts';

export function gapRegions(): Regions {
  const sections = gapTables.flatMap(({ title, kinds }) => {
    const rows = Object.entries(kinds).map(([id, kind]) => [
      code(id),
      kind.class,
      prose(kind.meaning),
    ]);
    return [`## ${title}`, table(['Id', 'Class', 'Meaning'], rows)];
  });
  return { gaps: sections.join('\n\n') };
}
