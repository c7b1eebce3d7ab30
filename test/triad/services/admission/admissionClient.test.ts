/**
 * Tests how an endpoint charges a table and its partitions for capacity. A `Payer` describes a
 * table's read or write capacity. Debt is cost that became known only after a request was served,
 * and is added to a later charge. A charge's `cost` is in thousandths of a capacity unit.
 */
import { beforeEach, expect, it } from 'vitest';
import { SimulatedClock } from '../../../../bench/lessons/simulatedClock.ts';
import { TableBuckets } from '../../../../src/services/admission/tableBuckets.ts';
import { AdmissionClient } from '../../../../src/services/admission/admissionClient.ts';
import type {
  Payer,
  AdmissionClientOptions,
} from '../../../../src/services/admission/admissionClient.ts';

const onDemandTable: Payer = { id: 't', kind: 'write', partitions: 4, units: 10, isOnDemand: true };
let clock: SimulatedClock;
let admission: AdmissionClient;

beforeEach(() => {
  clock = new SimulatedClock();
  const server = new TableBuckets({ run: 'first', nowMs: clock.nowMs });
  const requestTokens: AdmissionClientOptions['requestFromServer'] = (_, tokenRequest) =>
    Promise.resolve(server.handleRequest(tokenRequest));
  admission = new AdmissionClient({
    clock,
    requestFromServer: requestTokens,
    router: 'r',
    isEnforced: true,
    servers: ['n1'],
  });
});

/**
 * Sends 500 one-unit requests in 5 s, and returns how many the table admits. `partitionResponse` says
 * whether the partition then serves or rejects them.
 */
async function countAdmitted(
  table: Payer,
  partitionResponse: 'serves' | 'refuses',
): Promise<number> {
  let admittedCount = 0;
  const request = async (): Promise<void> => {
    const charge = await admission.take(table, 1);
    admittedCount += 1;
    admission.complete(
      table,
      { paid: charge.cost, credit: 0 },
      partitionResponse === 'serves' ? 1 : 0,
    );
  };
  for (let i = 0; i < 500; i += 1) {
    request().catch(() => undefined);
    await clock.advance(10);
  }
  return admittedCount;
}

it('refunds a table exactly what it paid for requests that a partition rejects', async () => {
  expect(await countAdmitted(onDemandTable, 'refuses')).toBe(500);
  expect(await countAdmitted(onDemandTable, 'serves')).toBeLessThan(110);
});

it('adds the cost that a partition did not measure to its next charge, once', () => {
  admission.addGroupDebt(1, 'write', 9_000);
  const charge = { cost: 1_000, share: 0, isEnforced: false };
  const costs = [2, 1, 1].map((group) => admission.includeDebt(group, 'write', charge).cost);
  expect(costs).toEqual([1_000, 10_000, 1_000]);
});

it('admits more for an on-demand table once its warm throughput is raised', async () => {
  expect(await countAdmitted(onDemandTable, 'serves')).toBeLessThan(110);
  expect(await countAdmitted({ ...onDemandTable, units: 1_000 }, 'serves')).toBeGreaterThan(480);
});
