/** Tests how an endpoint charges a table and its partitions for capacity. */
import { beforeEach, expect, it } from 'vitest';
import { SimulatedClock } from '../../../bench/lessons/simulatedClock.ts';
import { TableBuckets } from '../../../src/services/admission/tableBuckets.ts';
import { Tolls } from '../../../src/services/admission/tolls.ts';
import type { Payer, TollsOptions } from '../../../src/services/admission/tolls.ts';

const payer: Payer = { id: 't', kind: 'write', partitions: 4, units: 10, isOnDemand: true };
let clock: SimulatedClock;
let tolls: Tolls;

beforeEach(() => {
  clock = new SimulatedClock();
  const server = new TableBuckets({ run: 'first', nowMs: clock.nowMs });
  const ask: TollsOptions['ask'] = (_, asked) => Promise.resolve(server.answer(asked));
  tolls = new Tolls({ clock, ask, router: 'r', isHeld: true, servers: ['n1'] });
});

/** Sends 500 requests in 5 s, and returns how many the table admits. */
async function admitted(by: Payer, partition: 'serves' | 'refuses'): Promise<number> {
  let count = 0;
  const request = async (): Promise<void> => {
    const toll = tolls.at(1, 'write', await tolls.take(by, 1));
    count += 1;
    if (partition === 'refuses') tolls.refused(by, { group: 1, units: 1, toll });
  };
  for (let i = 0; i < 500; i += 1) {
    request().catch(() => undefined);
    await clock.pass(10);
  }
  return count;
}

it('refunds a table exactly what it paid for requests that a partition rejects', async () => {
  expect(await admitted(payer, 'refuses')).toBe(500);
  expect(await admitted(payer, 'serves')).toBeLessThan(110);
});

it('keeps the debt to a partition until a served request has carried it there', async () => {
  tolls.owe(payer, 1, 9);
  await admitted(payer, 'refuses');
  expect([1, 2].map(() => tolls.counted(1, 'write', 1).cost)).toEqual([10_000, 1_000]);
});

it('admits more for an on-demand table once its warm throughput is raised', async () => {
  expect(await admitted(payer, 'serves')).toBeLessThan(110);
  expect(await admitted({ ...payer, units: 1_000 }, 'serves')).toBeGreaterThan(480);
});
