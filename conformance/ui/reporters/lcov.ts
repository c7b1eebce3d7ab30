/** Writes the coverage of the code as an LCOV tracefile. A count is 1 for anything that ran. */
import { type Concluded } from '../../report/text/conclusionText.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';

export function formatLcov({ code }: Concluded): string {
  const records = groupedBy(code?.blocks ?? [], ({ file }) => file).flatMap((blocks) => {
    const lines = new Map<number, boolean>();
    const hits = { FN: [] as boolean[], BR: [] as boolean[] };
    const rows = blocks.flatMap(({ id, parent, line, endLine, text, ran, excuse }, i) => {
      // Inner blocks come later, and so decide their lines.
      for (let each = line; each <= endLine; each += 1)
        if (ran || !excuse) lines.set(each, ran);
        else lines.delete(each);
      if (!ran && excuse) return [];
      hits[parent ? 'BR' : 'FN'].push(ran);
      if (parent) return `BRDA:${line},0,${i},${Number(ran)}`;
      return [`FN:${line},${text}:${id}`, `FNDA:${Number(ran)},${text}:${id}`];
    });
    for (const [line, ran] of lines) rows.push(`DA:${line},${Number(ran)}`);
    for (const [kind, all] of Object.entries({ ...hits, L: [...lines.values()] }))
      rows.push(`${kind}F:${all.length}`, `${kind}H:${all.filter(Boolean).length}`);
    return [`SF:${blocks[0]!.file}`, ...rows, 'end_of_record'];
  });
  return `${['TN:', ...records].join('\n')}\n`;
}
