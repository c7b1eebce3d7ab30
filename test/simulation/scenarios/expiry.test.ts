/** Expiry of items by time to live, with wrong clocks and unavailable partitions. */
import { expect, it, vi } from 'vitest';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const TableName = 'sessions';
const hourMs = 3_600_000;

const plain = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
});

const living = (name: string): object => ({
  TableName: name,
  TimeToLiveSpecification: { Enabled: true, AttributeName: 'until' },
});

/** Creates the table with one item for each lifetime, measured by the second endpoint's clock. */
async function fill({ endpoints, second }: Calm, livesMs: readonly number[]): Promise<void> {
  await endpoints.insist('CreateTable', plain(TableName));
  for (const [i, lifeMs] of livesMs.entries()) {
    const until = { N: String(Math.floor((second.context.nowMs() + lifeMs) / 1_000)) };
    await endpoints.insist('PutItem', { TableName, Item: { k: { S: `${i}` }, until } });
  }
}

const switchOn = ({ endpoints }: Calm): Promise<unknown> =>
  endpoints.insist('UpdateTimeToLive', living(TableName));

const count = async ({ endpoints }: Calm): Promise<unknown> =>
  (await endpoints.insist('Scan', { TableName, ConsistentRead: true }))['Count'];

it('keeps unexpired items when the endpoint clocks are ahead of the region', () =>
  inCalmRegion(async (calm) => {
    await fill(calm, [-5_000, hourMs / 2]);
    for (const endpoint of calm.endpoints.all) {
      endpoint.kill();
      endpoint.aheadMs = hourMs;
      endpoint.more = (life) => ({ regionMs: () => Promise.resolve(life.wallMs()) });
      endpoint.start();
    }
    await switchOn(calm);
    await calm.seconds(5);
    expect(await count(calm)).toBe(1);
  }));

it('scans a table once a minute when the clocks of two endpoints disagree', () =>
  inCalmRegion(async (calm) => {
    calm.first.aheadMs = 90_000;
    await fill(calm, []);
    await switchOn(calm);
    await calm.seconds(5);
    const looks = new Set<number | undefined>();
    for (let second = 0; second < 70; second += 1) {
      const [table] = await calm.first.context.tables.readAll();
      looks.add(table!.timeToLive!.lookedMs);
      await calm.seconds(1);
    }
    expect(looks.size).toBe(2);
  }));

it('deletes expired items in other partitions while one is unavailable', () =>
  inCalmRegion(async (calm) => {
    const livesMs = Array.from({ length: 12 }, () => -5_000);
    await fill(calm, livesMs);
    const { id, parts } = (await calm.first.context.tables.findMade(TableName))!;
    const away = parts![0]!.group;
    const spies = calm.endpoints.all.map(({ context: { items } }) => {
      const range = items.range.bind(items);
      return vi.spyOn(items, 'range').mockImplementation((asked) => {
        const isAway = asked.from.includes(id) && items.groupOf(asked.from) === away;
        return isAway ? Promise.reject(new Unavailable('away')) : range(asked);
      });
    });
    await switchOn(calm);
    await calm.seconds(5);
    for (const spy of spies) spy.mockRestore();
    const left = await count(calm);
    expect(left).toBeGreaterThan(0);
    expect(left).toBeLessThan(livesMs.length);
    await calm.seconds(60);
    expect(await count(calm)).toBe(0);
  }));

it('scans every table even if no scan finishes, at no more than the rate of four scans', () =>
  inCalmRegion(async ({ endpoints, first, second, seconds }) => {
    second.kill();
    const names = Array.from({ length: 6 }, (_, i) => `endless${i}`);
    const { items } = first.context;
    const range = items.range.bind(items);
    const pages: string[] = [];
    vi.spyOn(items, 'range').mockImplementation(async (asked) => {
      if (!asked.isEventual) return range(asked);
      pages.push(asked.from);
      return { items: [], isCut: true };
    });
    for (const name of names) await endpoints.insist('CreateTable', plain(name));
    for (const name of names) await endpoints.insist('UpdateTimeToLive', living(name));
    await seconds(3);
    pages.length = 0;
    await seconds(1);
    expect(new Set(pages).size).toBe(names.length);
    expect(pages.length).toBeLessThan(210);
  }));
