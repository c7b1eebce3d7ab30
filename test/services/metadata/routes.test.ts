import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hear } from '../../../src/protocol/routing.ts';
import { ownerOf, split } from '../../../src/protocol/split.ts';
import type { Owners, Range } from '../../../src/protocol/split.ts';
import { Routes } from '../../../src/services/metadata/routes.ts';
import type { RouteNews } from '../../../src/services/requests/routeCodec.ts';

const tables = ['a'.repeat(16), 'b'.repeat(16)];
const places = ['-', 'A', 'B', 'C', 'D', 'E', 'F', 'G', 'Z'];

/**
 * Returns every route update that a table's groups publish while the table splits at these key
 * hashes.
 */
function saidBy(table: string, ats: readonly string[]): readonly RouteNews[] {
  const first: Range = { table, group: 1, from: '', until: null, generation: 1, child: null };
  const ranges = [first];
  const said = [first];
  for (const [i, at] of ats.entries()) {
    for (const [j, range] of ranges.entries()) {
      const { generation } = range;
      const halves = split(range, { generation, at, group: i + 2, members: [] });
      if (halves === undefined) continue;
      ranges.splice(j, 1, halves.parent, halves.child);
      said.push(halves.parent, halves.child);
      break;
    }
  }
  return said.map(({ group, from, until, generation }) => {
    return { table, route: { group, from, until, generation, leader: 'n1', epoch: 1, round: 1 } };
  });
}

const told = fc
  .tuple(
    ...tables.map((table) => fc.array(fc.constantFrom(...places)).map((at) => saidBy(table, at))),
  )
  .chain((updates) =>
    fc.tuple(fc.constant(updates.flat()), fc.shuffledSubarray(updates.flat(), { minLength: 0 })),
  );

it('agrees with the spec on the owner of each key hash, and has a digest independent of order', () => {
  fc.assert(
    fc.property(told, ([all, some]) => {
      const [late, inOrder] = [new Routes(), new Routes()];
      const model = new Map<string, Owners>(tables.map((table) => [table, []]));
      for (const news of some) {
        late.hear(news);
        model.set(news.table, hear(model.get(news.table)!, news.route));
      }
      for (const table of tables) {
        const known = [...late.all()].filter((each) => each.table === table);
        for (const place of places) {
          const owner = ownerOf(
            known.map(({ route }) => route),
            place,
          );
          const wanted = ownerOf(model.get(table)!, place);
          expect([owner?.group, owner?.generation]).toEqual([wanted?.group, wanted?.generation]);
        }
      }
      for (const news of all) inOrder.hear(news);
      for (const news of all.toReversed()) late.hear(news);
      expect(late.digest).toBe(inOrder.digest);
    }),
  );
});

it('keeps the leader of the newest ballot, and has none once that node leaves', () => {
  const routes = new Routes();
  const [news] = saidBy(tables[0]!, []);
  const leader = (): string => [...routes.all()][0]!.route.leader;
  const ledBy = (name: string, round: number): boolean =>
    routes.hear({ ...news!, route: { ...news!.route, leader: name, round } });
  expect([ledBy('n2', 3), ledBy('n1', 2), ledBy('n2', 3)]).toEqual([true, false, false]);
  expect(leader()).toBe('n2');
  routes.leave('n2');
  expect(leader()).toBe('');
  ledBy('n3', 4);
  expect(leader()).toBe('n3');
});

it('evicts a route without a leader, unless it gets a leader again in the meantime', () => {
  const routes = new Routes();
  const [gone, back] = tables.map((table) => saidBy(table, [])[0]!);
  const tell = (news: RouteNews, leader: string, round: number): boolean =>
    routes.hear({ ...news, route: { ...news.route, leader, round } });
  for (const news of [gone!, back!]) tell(news, 'n1', 1);
  const { digest } = routes;
  routes.forgetLeft();
  for (const news of [gone!, back!]) tell(news, '', 1);
  routes.forgetLeft();
  expect(routes.partitions).toBe(2);
  tell(back!, 'n1', 1);
  routes.forgetLeft();
  expect([...routes.all()].map(({ table }) => table)).toEqual([back!.table]);
  tell(gone!, 'n1', 1);
  expect(routes.digest).toBe(digest);
});
