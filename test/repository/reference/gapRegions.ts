/** Generates the tables of gap-ids.md. */
import { gapClassOf } from '../../../conformance/base/verdict/gaps/gapKind.ts';
import { gapTables } from '../../toolkit/base/verdict/gapTables.ts';
import { code, prose, table, type Regions } from './markdown.ts';

export function gapRegions(): Regions {
  const sections = gapTables.flatMap(({ title, kinds }) => {
    const rows = Object.entries(kinds).map(([id, kind]) => [
      code(id),
      gapClassOf(kind),
      prose(kind.meaning),
    ]);
    return [`## ${title}`, table(['Id', 'Class', 'Meaning'], rows)];
  });
  return { gaps: sections.join('\n\n') };
}
