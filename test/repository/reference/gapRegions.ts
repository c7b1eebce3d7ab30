/** Generates the tables of gap-ids.md. */
import {
  gapClassOf,
  strictVersions,
  type GapKind,
} from '../../../conformance/base/verdict/gaps/gapKind.ts';
import { gapTables } from '../../toolkit/base/verdict/gapTables.ts';
import { code, prose, table, type Regions } from './markdown.ts';

function classText(kind: GapKind): string {
  const { strictSince = strictVersions[0] } = kind;
  const gapClass = gapClassOf(kind);
  return gapClass === 'fact' && strictSince !== strictVersions[0]
    ? `fact, since ${strictSince}`
    : gapClass;
}

export function gapRegions(): Regions {
  const sections = gapTables.flatMap(({ title, kinds }) => {
    const rows = Object.entries(kinds).map(([id, kind]) => [
      code(id),
      classText(kind),
      prose(kind.meaning),
    ]);
    return [`## ${title}`, table(['Id', 'Class', 'Meaning'], rows)];
  });
  return { gaps: sections.join('\n\n') };
}
