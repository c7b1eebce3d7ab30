/**
 * Tests that `WarmThroughput`, the rate that DynamoDB reports a table can serve at once, tracks the
 * traffic of an on-demand table. The clock is simulated.
 */
import { expect, it, onTestFinished } from 'vitest';
import { SimulatedClock } from '../../../bench/lessons/simulatedClock.ts';
import { Meter } from '../../../src/api/capacity/metering.ts';
import { runWarming } from '../../../src/api/capacity/warming.ts';
import type { Table } from '../../../src/api/table/table.ts';
import { warmThroughput } from '../../../src/api/table/throughputLimits.ts';
import { TableBuckets } from '../../../src/services/admission/tableBuckets.ts';
import { AdmissionClient } from '../../../src/services/admission/admissionClient.ts';
import type { AdmissionClientOptions } from '../../../src/services/admission/admissionClient.ts';
import { stubContext } from './stubContext.ts';

function simulateTable(isThrottled: boolean, settings: Partial<Table> = {}) {
  const clock = new SimulatedClock();
  const server = new TableBuckets({ run: 'first', nowMs: clock.nowMs });
  const requestFromServer: AdmissionClientOptions['requestFromServer'] = (_, request) =>
    Promise.resolve(server.handleRequest(request));
  let table = { id: 't', name: 't', status: 'ACTIVE', global: [{ id: 'i' }], ...settings } as Table;
  const context = stubContext({
    clock,
    admission: new AdmissionClient({
      clock,
      requestFromServer,
      router: 'r',
      isEnforced: isThrottled,
      servers: ['n1'],
    }),
    items: { groupsOf: () => [1] },
    tables: {
      all: async () => [table],
      update: async (_: string, change: (before: Table) => Table) => (table = change(table)),
    },
  });
  const abortController = new AbortController();
  void runWarming(context, abortController.signal);
  onTestFinished(() => abortController.abort());
  /**
   * Requests `units` write units per second from the table, and 1.5 times as many from the index.
   */
  const write = async (units: number, seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      const meter = new Meter(context, { table, kind: 'write' });
      meter.admit(units).then(
        () => meter.complete(units),
        () => undefined,
      );
      new Meter(context, { table, index: table.global![0]!, kind: 'write' }).charge(1.5 * units);
      await clock.advance(1_000);
    }
  };
  const warmRates = () => ({
    read: warmThroughput(table, 'read'),
    write: warmThroughput(table, 'write'),
    index: warmThroughput(table.global![0]!, 'write'),
  });
  return { write, warmRates };
}

it('warm throughput rises to the rate that an unthrottled table and its index sustain, and stays there', async () => {
  const { write, warmRates } = simulateTable(/* isThrottled */ false);
  await write(2_000, 30);
  expect(warmRates()).toEqual({ read: 12_000, write: 4_000, index: 4_000 });
  await write(5_400, 30);
  expect(warmRates()).toEqual({ read: 12_000, write: 5_400, index: 8_100 });
  await write(10, 30);
  expect(warmRates()).toEqual({ read: 12_000, write: 5_400, index: 8_100 });
});

it(
  'warm throughput rises to twice the peak of a throttled table, but only after the scaling delay',
  { tags: 'full' },
  async () => {
    const { write, warmRates } = simulateTable(/* isThrottled */ true);
    await write(3_500, 29 * 60);
    expect(warmRates().write).toBe(4_000);
    await write(3_500, 2 * 60);
    expect(warmRates().write / 7_000).toBeCloseTo(1, 0);
    expect(warmRates().write).toBeGreaterThanOrEqual(7_000);
  },
);

it('warm throughput ignores what a provisioned table consumes', async () => {
  const { write, warmRates } = simulateTable(/* isThrottled */ false, {
    throughput: { read: 5, write: 5 },
  });
  await write(5_400, 30);
  expect(warmRates().write).toBe(5);
});
