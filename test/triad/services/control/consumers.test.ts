/**
 * Tests how `triad top` aggregates the consumption that nodes have counted. A `cost` is in
 * thousandths of a capacity unit.
 */
import { expect, it } from 'vitest';
import { Consumption } from '../../../../src/services/admission/consumption.ts';
import { usageByTable } from '../../../../src/services/control/consumers.ts';
import { topText } from '../../../../src/services/control/status/topText.ts';
import { partitionPrefix } from '../../../../src/storage/placement.ts';

const [musicTableId, gamesTableId] = ['a'.repeat(16), 'b'.repeat(16)];
const tableNamesById = new Map([
  [musicTableId, 'music'],
  [gamesTableId, 'games'],
]);

it('sums recent consumption, lists the hottest first, and skips nodes that do not respond', () => {
  let nowMs = 500;
  const consumption = new Consumption(() => nowMs);
  const consume = (
    table: string,
    group: number,
    kind: 'read' | 'write',
    requestCount: number,
  ): void => {
    const key = partitionPrefix(table, 'key');
    for (let i = 0; i < requestCount; i += 1)
      consumption.recordAdmitted({ group, key, kind, cost: 2_000 });
  };
  consume(musicTableId, 7, 'read', 10);
  consume(gamesTableId, 8, 'write', 20);
  consume(gamesTableId, 9, 'write', 100);
  consumption.recordTableThrottling(gamesTableId, 'write', 30);
  nowMs += 1_000;
  const tables = usageByTable([{ partitions: consumption.all }, undefined], tableNamesById);
  expect(tables).toEqual([
    {
      name: 'games',
      read: 0,
      write: 24,
      throttled: 3,
      partitions: [
        { group: 9, read: 0, write: 20, throttled: 0 },
        { group: 8, read: 0, write: 4, throttled: 0 },
      ],
    },
    {
      name: 'music',
      read: 2,
      write: 0,
      throttled: 0,
      partitions: [{ group: 7, read: 2, write: 0, throttled: 0 }],
    },
  ]);
  expect(topText({ region: 'shop', tables }).split('\n').slice(0, 4)).toEqual([
    'shop, per second                       reads      writes   throttled',
    'games                                      0          24           3',
    '  partition 9                              0          20           0',
    '  partition 8                              0           4           0',
  ]);
  expect(
    consumption.metrics.split('\n').filter((line) => line.startsWith('triad_consumed')),
  ).toEqual([
    `triad_consumed_units_total{table="${musicTableId}",group="7",op="read"} 20`,
    `triad_consumed_units_total{table="${gamesTableId}",group="8",op="write"} 40`,
    `triad_consumed_units_total{table="${gamesTableId}",group="9",op="write"} 200`,
  ]);
  expect(consumption.metrics).toContain(
    `triad_throttled_requests_total{table="${gamesTableId}",group="0",op="write"} 30`,
  );
  nowMs += 11_000;
  expect(usageByTable([{ partitions: consumption.all }], tableNamesById)[0]).toMatchObject({
    write: 0,
  });
});

it('stops reporting a table that was last throttled long ago and may be deleted', () => {
  let nowMs = 0;
  const consumption = new Consumption(() => nowMs);
  for (const table of ['gone', 'lately', 'new']) {
    consumption.recordTableThrottling(table, 'write', 1);
    nowMs += 2_000_000;
  }
  expect(consumption.all.map(({ table }) => table)).toEqual(['lately', 'new']);
});
