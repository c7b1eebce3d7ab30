import { expect, it } from 'vitest';
import { SimulatedClock } from '../../../bench/lessons/simulatedClock.ts';
import { Caches } from '../../../bench/lessons/simulatedStorage.ts';
import { placedAfter } from '../../../src/storage/placement.ts';
import type { Told } from '../../../src/services/node/routeNews.ts';
import { led, leftMax, MetadataWorld, table, whole } from './metadataWorld.ts';

const [first, second] = [placedAfter + 1, placedAfter + 2];
const parent = led(first, { until: 'M', generation: 2 });
const child = led(second, { from: 'M', generation: 2 });

it('receives all routes from a leader once, and then only the changes', async () => {
  const world = new MetadataWorld();
  const one = await world.serve(0);
  const others = Array.from({ length: 100 }, (_, i) =>
    led(placedAfter + 10 + i, { table: `${i}`.padStart(16, '0') }),
  );
  const replicas = new Map([led(first), ...others].map((each) => [each.group, each]));
  world.tell('n1', replicas);
  await world.goOn(3_000);
  expect([one.server.news, one.server.routes.partitions]).toEqual([101, 101]);
  replicas.set(first, parent).set(second, child);
  await world.goOn(500);
  expect([one.server.news, one.server.routes.partitions]).toEqual([103, 102]);
  const two = await world.serve(1);
  await world.goOn(3_000);
  expect([two.server.news, two.server.routes.digest]).toEqual([102, one.server.routes.digest]);
});

it('receives all routes again if it has missed more changes than a node retains', async () => {
  const world = new MetadataWorld();
  const left = leftMax + 50;
  const replicas = new Map<number, Told>([[first, led(first)]]);
  for (let i = 0; i < left; i += 1) {
    const group = placedAfter + 10 + i;
    replicas.set(group, led(group, { table: `${i}`.padStart(16, '0') }));
  }
  const one = await world.serve(0);
  world.tell('n1', replicas);
  await world.goOn(3_000);
  const ledBySomebody = (): number =>
    [...one.server.routes.all()].filter(({ route }) => route.leader !== '').length;
  expect([one.server.news, ledBySomebody()]).toEqual([left + 1, left + 1]);
  const heal = world.cutOff('n1');
  for (const group of [...replicas.keys()].slice(1)) replicas.delete(group);
  await world.goOn(500);
  heal();
  await world.goOn(10_000);
  expect([one.server.news, ledBySomebody()]).toEqual([left + 2, 1]);
});

it('is queried once for each request of a router, which learns newer routes', async () => {
  const world = new MetadataWorld();
  const servers = [(await world.serve(0)).server, (await world.serve(1)).server];
  world.tell('n1', new Map([parent, child].map((each) => [each.group, each])));
  const router = world.router();
  const learned: unknown[] = [];
  router.learn = (_, { group, from }) => void learned.push([group, from]);
  await world.goOn(3_000);
  const stale = { ...whole, group: first };
  const now = { ...child.calls.range!, table: undefined };
  router.ask(table, 'Z', stale);
  await world.goOn(1_000);
  learned.length = 0;
  const served = (): number => servers.reduce((sum, { asked }) => sum + asked, 0);
  const before = served();
  for (let i = 0; i < 1_000; i += 1) router.ask(table, i % 2 === 0 ? 'Z' : 'N', now);
  router.ask(table, 'Z', stale);
  router.ask('unknown'.padEnd(16), 'Z', stale);
  await world.goOn(100);
  expect(served() - before).toBe(1_002);
  expect(router.counts.answered).toBe(router.counts.asked);
  expect(learned).toEqual([[second, 'M']]);
});

it.each([0, 0.5, 0.9975])(
  'is queried equally often at a cache hit rate of %d',
  async (hits) => {
    const world = new MetadataWorld();
    const servers = [(await world.serve(0)).server, (await world.serve(1)).server];
    const served = (): number => servers.reduce((sum, { asked }) => sum + asked, 0);
    let reads = 0;
    // The cache's clock is frozen, so no record expires: a request misses only if its table is new.
    const caches = new Caches(world.router(), new SimulatedClock(), async (of) => {
      if (of === 'metadata') reads += 1;
    });
    await caches.getItem(0, 'opens the link');
    await world.goOn(100);
    const [before, requests] = [served(), 2_000];
    let found = 0;
    for (let i = 0; i < requests; i += 1) {
      const readsBefore = reads;
      await caches.getItem(i % 400 < 400 * hits ? 0 : 1 + i, `${i}`);
      if (reads === readsBefore) found += 1;
      await world.goOn(1);
    }
    await world.goOn(100);
    expect([found / requests, served() - before]).toEqual([hits, requests]);
  },
);

it('is skipped while it is down, and queried again once another instance responds', async () => {
  const world = new MetadataWorld();
  const router = world.router();
  const askFor = async (ms: number): Promise<void> => {
    for (let i = 0; i < ms / 10; i += 1) {
      router.ask(table, 'Z', whole);
      await world.goOn(10);
    }
  };
  await askFor(2_000);
  expect(router.counts).toEqual({ called: 200, asked: 0, answered: 0 });
  const instances = [await world.serve(0), await world.serve(1)];
  await askFor(3_000);
  const { answered } = router.counts;
  expect(answered).toBeGreaterThan(100);
  instances.find(({ server }) => server.asked > 0)!.end();
  await askFor(3_000);
  expect(router.counts.answered).toBeGreaterThan(answered + 100);
});
