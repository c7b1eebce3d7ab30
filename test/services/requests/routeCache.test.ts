import { expect, it } from 'vitest';
import { owns, split } from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { RouteCache } from '../../../src/services/requests/routeCache.ts';

it('finds the owner of a key hash by following redirects, however often the groups have split', () => {
  const splitPoints = ['V', 'P', 'K', 'C', 'X', 'M'];
  const first: Range = { table: 't', group: 1, from: '', until: null, generation: 1, child: null };
  const ranges = new Map([[1, first]]);
  for (const [i, at] of splitPoints.entries()) {
    const range = [...ranges.values()].find((each) => owns(each, at))!;
    const { generation } = range;
    const { parent, child } = split(range, { generation, at, group: i + 2, members: [] })!;
    ranges.set(parent.group, parent).set(child.group, child);
  }
  for (const keyHash of ['A', 'D', 'L', 'N', 'Q', 'W', 'Z']) {
    const routes = new RouteCache();
    routes.registerTable(['t'], [{ from: '', group: 1 }]);
    const visited: number[] = [];
    for (let at = 1; visited.length < ranges.size; at = routes.ownerOf('t', keyHash)!.group) {
      visited.push(at);
      if (owns(ranges.get(at)!, keyHash)) break;
      routes.learn(ranges.get(at)!);
    }
    expect(visited.length).toBe(new Set(visited).size);
    expect(owns(ranges.get(visited.at(-1)!)!, keyHash)).toBe(true);
  }
});
