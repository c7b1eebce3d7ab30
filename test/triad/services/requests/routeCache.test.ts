import { expect, it } from 'vitest';
import { owns, split } from '../../../../src/protocol/split.ts';
import type { Range } from '../../../../src/protocol/split.ts';
import { RouteCache } from '../../../../src/services/requests/routeCache.ts';

it('finds the owner of a key hash by following redirects, however often the groups have split', () => {
  const splitPoints = ['V', 'P', 'K', 'C', 'X', 'M'];
  const initialRange: Range = {
    table: 't',
    group: 1,
    from: '',
    until: null,
    generation: 1,
    child: null,
  };
  const ranges = new Map([[1, initialRange]]);
  for (const [i, at] of splitPoints.entries()) {
    const range = [...ranges.values()].find((each) => owns(each, at))!;
    const { generation } = range;
    const { parent, child } = split(range, { generation, at, group: i + 2, members: [] })!;
    ranges.set(parent.group, parent).set(child.group, child);
  }
  for (const keyHash of ['A', 'D', 'L', 'N', 'Q', 'W', 'Z']) {
    const routes = new RouteCache();
    routes.registerTable(['t'], [{ from: '', group: 1 }]);
    const visitedGroups: number[] = [];
    for (
      let group = 1;
      visitedGroups.length < ranges.size;
      group = routes.ownerOf('t', keyHash)!.group
    ) {
      visitedGroups.push(group);
      if (owns(ranges.get(group)!, keyHash)) break;
      routes.learnRange(ranges.get(group)!);
    }
    expect(visitedGroups.length).toBe(new Set(visitedGroups).size);
    expect(owns(ranges.get(visitedGroups.at(-1)!)!, keyHash)).toBe(true);
  }
});
