/**
 * What can delay a table's writes when tables share logs, connections and admission control. The
 * simulator does not model contention for CPU.
 */
import { expect, it, vi } from 'vitest';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { SeededRandom } from '../seededRandom.ts';

const rate = 50;
const burstTimes = 5;
// A few seconds have too few puts for a 99th percentile. In 70 seconds, a burst uses up nearly all
// burst capacity.
const [turnSeconds, share] = process.env['BISIM_LONG'] === '1' ? [70, 0.99] : [4, 0.5];

const create = (TableName: string): object => ({
  TableName,
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: rate },
});

interface Loaded {
  readonly tookUs: number[];
  throttled: number;
}

async function load(calm: Calm, TableName: string, perSecond: number): Promise<Loaded> {
  const { endpoints, region } = calm;
  const random = new SeededRandom(TableName.length);
  const loaded: Loaded = { tookUs: [], throttled: 0 };
  const put = async (): Promise<void> => {
    const beganUs = region.events.nowUs;
    const Item = { k: { S: String(random.below(1_000)) } };
    const { error } = await endpoints.ask('PutItem', { TableName, Item });
    if (error === undefined) loaded.tookUs.push(region.events.nowUs - beganUs);
    else if (error === 'ProvisionedThroughputExceeded') loaded.throttled += 1;
    else endpoints.fail(error);
  };
  const puts: Promise<void>[] = [];
  while (puts.length < perSecond * turnSeconds) {
    await endpoints.wait(random.around(1_000_000 / perSecond));
    puts.push(put());
  }
  await Promise.all(puts);
  return loaded;
}

/**
 * Loads both tables. Returns the put latency of the steady table, and the fraction of the bursting
 * table's puts that were throttled.
 */
async function beside(calm: Calm, perSecond: number): Promise<{ latencyUs: number; throttled: number }> {
  const [own, other] = await Promise.all([
    load(calm, 'steady', rate),
    load(calm, 'bursting', perSecond),
  ]);
  expect(own.throttled).toBe(0);
  const latencyUs = own.tookUs.sort((a, b) => a - b)[Math.floor(share * own.tookUs.length)]!;
  return { latencyUs, throttled: other.throttled / (perSecond * turnSeconds) };
}

async function spendSavings({ endpoints, seconds }: Calm): Promise<void> {
  const Item = { k: { S: 'large' }, text: { S: 'x'.repeat(100_000) } };
  while ((await endpoints.ask('PutItem', { TableName: 'bursting', Item })).error === undefined)
    await seconds(0.1);
}

it('slows a table by less than 10% while another table bursts or is throttled', () =>
  inCalmRegion(async (calm) => {
    const { endpoints } = calm;
    for (const endpoint of endpoints.all) {
      endpoint.more = () => ({ admission: { isHeld: true } });
      endpoint.kill();
      endpoint.start();
    }
    for (const name of ['steady', 'bursting']) await endpoints.insist('CreateTable', create(name));
    await calm.seconds(5);
    const usual = await beside(calm, rate);
    const admitted = await beside(calm, burstTimes * rate);
    await spendSavings(calm);
    const refused = await beside(calm, burstTimes * rate);
    console.log(`quantile ${share}: ${usual.latencyUs} µs; during a burst ${admitted.latencyUs}, ${refused.latencyUs}`);
    expect(admitted.throttled).toBe(0);
    expect(refused.throttled).toBeGreaterThan(0.6);
    expect(Math.max(admitted.latencyUs, refused.latencyUs) / usual.latencyUs).toBeLessThan(1.1);
  }));

it('refreshes the record of a table in use before a request has to wait for it', () =>
  inCalmRegion(async ({ endpoints, first, seconds }) => {
    await endpoints.insist('CreateTable', create('steady'));
    const { tables } = first.context;
    await tables.get('steady');
    for (let i = 0; i < 40; i += 1) {
      await seconds(0.1);
      expect(tables.known('steady')).toBeDefined();
    }
    // The record of an idle table is not refreshed.
    await seconds(3);
    expect(tables.known('steady')).toBeUndefined();
  }));

it('does not cache a table record from a response that its own update has overtaken', () =>
  inCalmRegion(async ({ endpoints, first, seconds }) => {
    await endpoints.insist('CreateTable', create('steady'));
    const { tables, items } = first.context;
    await tables.get('steady');
    const get = items.get.bind(items);
    const slow = vi.spyOn(items, 'get').mockImplementation(async (...asked) => {
      const text = await get(...asked);
      await seconds(0.3);
      return text;
    });
    const late = tables.find('steady');
    await seconds(0.05);
    slow.mockRestore();
    await tables.update('steady', (table) => ({ ...table, isProtected: true }));
    expect((await late)?.isProtected).toBe(false);
    expect((await tables.get('steady')).isProtected).toBe(true);
  }));
