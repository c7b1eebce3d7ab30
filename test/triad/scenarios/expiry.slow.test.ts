/**
 * Expiry of items by time to live, with wrong clocks and unavailable partitions. `first` and
 * `second` are the region's two endpoints. `aheadMs` offsets an endpoint's wall clock.
 */
import { expect, it, vi } from 'vitest';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

const TableName = 'sessions';
const hourMs = 3_600_000;

const tableDefinition = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
});

const enableTtlRequest = (name: string): object => ({
  TableName: name,
  TimeToLiveSpecification: { Enabled: true, AttributeName: 'until' },
});

/** Creates the table with one item for each lifetime, measured by the second endpoint's clock. */
async function createItems(
  { endpoints, second }: RegionFixture,
  lifetimesMs: readonly number[],
): Promise<void> {
  await endpoints.askUntilDone('CreateTable', tableDefinition(TableName));
  for (const [i, lifetimeMs] of lifetimesMs.entries()) {
    const until = { N: String(Math.floor((second.context.nowMs() + lifetimeMs) / 1_000)) };
    await endpoints.askUntilDone('PutItem', { TableName, Item: { k: { S: `${i}` }, until } });
  }
}

const enableTtl = ({ endpoints }: RegionFixture): Promise<unknown> =>
  endpoints.askUntilDone('UpdateTimeToLive', enableTtlRequest(TableName));

const countItems = async ({ endpoints }: RegionFixture): Promise<unknown> =>
  (await endpoints.askUntilDone('Scan', { TableName, ConsistentRead: true }))['Count'];

it('keeps unexpired items when the endpoint clocks are ahead of the region', () =>
  withRegionFixture(async (fixture) => {
    await createItems(fixture, [-5_000, hourMs / 2]);
    for (const endpoint of fixture.endpoints.all) {
      endpoint.kill();
      endpoint.aheadMs = hourMs;
      endpoint.extraOptions = (proc) => ({ regionMs: () => Promise.resolve(proc.wallMs()) });
      endpoint.start();
    }
    await enableTtl(fixture);
    await fixture.seconds(5);
    expect(await countItems(fixture)).toBe(1);
  }));

it('scans a table once a minute when the clocks of two endpoints disagree', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    fixture.first.aheadMs = 90_000;
    await createItems(fixture, []);
    await enableTtl(fixture);
    await fixture.seconds(5);
    const scanTimes = new Set<number | undefined>();
    for (let second = 0; second < 70; second += 1) {
      const [table] = await fixture.first.context.tables.readAll();
      // `lookedMs` is the start of the latest scan for expired items.
      scanTimes.add(table!.timeToLive!.lookedMs);
      await fixture.seconds(1);
    }
    expect(scanTimes.size).toBe(2);
  }),
);

it('deletes expired items in other partitions while one is unavailable', () =>
  withRegionFixture(async (fixture) => {
    const lifetimesMs = Array.from({ length: 12 }, () => -5_000);
    await createItems(fixture, lifetimesMs);
    const { id, parts } = (await fixture.first.context.tables.findWhenCreated(TableName))!;
    const unavailableGroup = parts![0]!.group;
    const spies = fixture.endpoints.all.map(({ context: { items } }) => {
      const range = items.range.bind(items);
      return vi.spyOn(items, 'range').mockImplementation((request) => {
        const isUnavailable =
          request.from.includes(id) && items.groupOf(request.from) === unavailableGroup;
        return isUnavailable ? Promise.reject(new Unavailable('away')) : range(request);
      });
    });
    await enableTtl(fixture);
    await fixture.seconds(5);
    for (const spy of spies) spy.mockRestore();
    const remaining = await countItems(fixture);
    expect(remaining).toBeGreaterThan(0);
    expect(remaining).toBeLessThan(lifetimesMs.length);
    await fixture.seconds(60);
    expect(await countItems(fixture)).toBe(0);
  }));

it('scans every table even if no scan finishes, and reads no more pages than four concurrent scans would', () =>
  withRegionFixture(async ({ endpoints, first, second, seconds }) => {
    second.kill();
    const names = Array.from({ length: 6 }, (_, i) => `endless${i}`);
    const { items } = first.context;
    const range = items.range.bind(items);
    const requestedPages: string[] = [];
    vi.spyOn(items, 'range').mockImplementation(async (request) => {
      if (!request.isEventual) return range(request);
      requestedPages.push(request.from);
      // Every page says that more items follow, so the scan never finishes.
      return { items: [], isCut: true };
    });
    for (const name of names) await endpoints.askUntilDone('CreateTable', tableDefinition(name));
    for (const name of names)
      await endpoints.askUntilDone('UpdateTimeToLive', enableTtlRequest(name));
    await seconds(3);
    requestedPages.length = 0;
    await seconds(1);
    expect(new Set(requestedPages).size).toBe(names.length);
    expect(requestedPages.length).toBeLessThan(210);
  }));
