import { expect, it } from 'vitest';
import { owns, split } from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { PlacedTables } from '../../../src/services/requests/placedTables.ts';

it('finds the owner of a key hash by following redirects, however often the groups have split', () => {
  const ats = ['V', 'P', 'K', 'C', 'X', 'M'];
  const first: Range = { table: 't', group: 1, from: '', until: null, generation: 1, child: null };
  const ranges = new Map([[1, first]]);
  for (const [i, at] of ats.entries()) {
    const range = [...ranges.values()].find((each) => owns(each, at))!;
    const { generation } = range;
    const { parent, child } = split(range, { generation, at, group: i + 2, members: [] })!;
    ranges.set(parent.group, parent).set(child.group, child);
  }
  for (const place of ['A', 'D', 'L', 'N', 'Q', 'W', 'Z']) {
    const tables = new PlacedTables();
    tables.place(['t'], [{ from: '', group: 1 }]);
    const asked: number[] = [];
    for (let at = 1; asked.length < ranges.size; at = tables.ownerOf('t', place)!.group) {
      asked.push(at);
      if (owns(ranges.get(at)!, place)) break;
      tables.learn(ranges.get(at)!);
    }
    expect(asked.length).toBe(new Set(asked).size);
    expect(owns(ranges.get(asked.at(-1)!)!, place)).toBe(true);
  }
});
