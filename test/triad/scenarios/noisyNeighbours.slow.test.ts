/**
 * What can delay a table's writes when tables share logs, connections and admission control. The
 * simulator does not model contention for CPU.
 */
import { expect, it, vi } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { isLong } from '../../tier.ts';

const provisionedWritesPerSecond = 50;
const burstFactor = 5;
// The duration of each phase, and the latency quantile that is compared. A few seconds have too few
// puts for a 99th percentile. In 70 seconds, a burst uses up nearly all burst capacity.
const [phaseSeconds, quantile] = isLong ? [70, 0.99] : [4, 0.5];

const tableDefinition = (TableName: string): object => ({
  TableName,
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: provisionedWritesPerSecond },
});

interface LoadResult {
  readonly latenciesUs: number[];
  throttled: number;
}

async function runLoad(
  fixture: RegionFixture,
  TableName: string,
  perSecond: number,
): Promise<LoadResult> {
  const { endpoints, region } = fixture;
  const random = new SeededRandom(TableName.length);
  const result: LoadResult = { latenciesUs: [], throttled: 0 };
  const put = async (): Promise<void> => {
    const startUs = region.events.nowUs;
    const Item = { k: { S: String(random.below(1_000)) } };
    const { error } = await endpoints.ask('PutItem', { TableName, Item });
    if (error === undefined) result.latenciesUs.push(region.events.nowUs - startUs);
    else if (error === 'ProvisionedThroughputExceeded') result.throttled += 1;
    else endpoints.fail(error);
  };
  const puts: Promise<void>[] = [];
  while (puts.length < perSecond * phaseSeconds) {
    await endpoints.wait(random.exponential(1_000_000 / perSecond));
    puts.push(put());
  }
  await Promise.all(puts);
  return result;
}

/**
 * Loads both tables. Returns the put latency of the steady table, and the fraction of the bursting
 * table's puts that were throttled.
 */
async function loadBothTables(
  fixture: RegionFixture,
  perSecond: number,
): Promise<{ latencyUs: number; throttled: number }> {
  const [steady, bursting] = await Promise.all([
    runLoad(fixture, 'steady', provisionedWritesPerSecond),
    runLoad(fixture, 'bursting', perSecond),
  ]);
  expect(steady.throttled).toBe(0);
  const latencyUs = steady.latenciesUs.sort((a, b) => a - b)[
    Math.floor(quantile * steady.latenciesUs.length)
  ]!;
  return { latencyUs, throttled: bursting.throttled / (perSecond * phaseSeconds) };
}

async function exhaustBurstCapacity({ endpoints, seconds }: RegionFixture): Promise<void> {
  const Item = { k: { S: 'large' }, text: { S: 'x'.repeat(100_000) } };
  while ((await endpoints.ask('PutItem', { TableName: 'bursting', Item })).error === undefined)
    await seconds(0.1);
}

it(
  'slows a table by less than 10% while another table bursts or is throttled',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { endpoints } = fixture;
      for (const endpoint of endpoints.all) {
        endpoint.extraOptions = () => ({ admission: { isEnforced: true } });
        endpoint.kill();
        endpoint.start();
      }
      for (const name of ['steady', 'bursting'])
        await endpoints.askUntilDone('CreateTable', tableDefinition(name));
      await fixture.seconds(5);
      const baseline = await loadBothTables(fixture, provisionedWritesPerSecond);
      const admittedBurst = await loadBothTables(fixture, burstFactor * provisionedWritesPerSecond);
      await exhaustBurstCapacity(fixture);
      const throttledBurst = await loadBothTables(
        fixture,
        burstFactor * provisionedWritesPerSecond,
      );
      console.log(
        `quantile ${quantile}: ${baseline.latencyUs} µs; during a burst ${admittedBurst.latencyUs}, ${throttledBurst.latencyUs}`,
      );
      expect(admittedBurst.throttled).toBe(0);
      expect(throttledBurst.throttled).toBeGreaterThan(0.6);
      expect(
        Math.max(admittedBurst.latencyUs, throttledBurst.latencyUs) / baseline.latencyUs,
      ).toBeLessThan(1.1);
    }),
);

it('refreshes the record of a table in use before a request has to wait for it', () =>
  withRegionFixture(async ({ endpoints, first: endpoint, seconds }) => {
    await endpoints.askUntilDone('CreateTable', tableDefinition('steady'));
    const { tables } = endpoint.context;
    await tables.get('steady');
    for (let i = 0; i < 40; i += 1) {
      await seconds(0.1);
      expect(tables.cached('steady')).toBeDefined();
    }
    // The record of an idle table is not refreshed.
    await seconds(3);
    expect(tables.cached('steady')).toBeUndefined();
  }));

it('does not cache a table record from a slow read if the endpoint has updated that record in the meantime', () =>
  withRegionFixture(async ({ endpoints, first: endpoint, seconds }) => {
    await endpoints.askUntilDone('CreateTable', tableDefinition('steady'));
    const { tables, items } = endpoint.context;
    await tables.get('steady');
    const get = items.get.bind(items);
    const slowGet = vi.spyOn(items, 'get').mockImplementation(async (...args) => {
      const text = await get(...args);
      await seconds(0.3);
      return text;
    });
    const staleRead = tables.find('steady');
    await seconds(0.05);
    slowGet.mockRestore();
    await tables.update('steady', (table) => ({ ...table, isProtected: true }));
    expect((await staleRead)?.isProtected).toBe(false);
    expect((await tables.get('steady')).isProtected).toBe(true);
  }));
