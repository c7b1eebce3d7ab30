/** What a record calls durable is compared with the platter. */
import { expect, it } from 'vitest';
import { inCalmRegion } from '../calmRegion.ts';
import { falseRecord } from '../logWatch.ts';

it.each([
  { forgets: false, found: undefined },
  { forgets: true, found: expect.stringMatching(/n1 calls position \d+ durable, and it is not/) },
])('judges a log under way to a disk that forgets: $forgets', ({ forgets, found }) =>
  inCalmRegion(async ({ region, seconds }) => {
    const { client } = region.clientOn('c0', 10_000);
    const machine = region.machine('n1');
    await client.put('key', 'first');
    machine.disk.forgets = forgets;
    await client.put('key', 'second');
    await seconds(0.1);
    machine.state.isStalled = true;
    void client.put('key', 'third');
    await seconds(0.1);
    expect(machine.disk.uncertain).toBeGreaterThan(0);
    expect(falseRecord(machine)).toEqual(found);
  }),
);
