/**
 * Tests the simulator's durability check: if a log record declares a position durable, that
 * position must really be on the disk.
 */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import { checkDurabilityClaims } from '../../simulation/logWatch.ts';

it.each([
  { ignoresSyncs: false, violation: undefined },
  {
    ignoresSyncs: true,
    violation: expect.stringMatching(/n1 calls position \d+ durable, and it is not/),
  },
])(
  'reports a violation only if the disk ignores fsync, even with a write in flight (ignores fsync: $ignoresSyncs)',
  ({ ignoresSyncs, violation }) =>
    withRegionFixture(async ({ region, seconds }) => {
      const { client } = region.clientOn('c0', 10_000);
      const machine = region.machine('n1');
      await client.put('key', 'first');
      machine.disk.ignoresSyncs = ignoresSyncs;
      await client.put('key', 'second');
      await seconds(0.1);
      machine.state.isStalled = true;
      void client.put('key', 'third');
      await seconds(0.1);
      expect(machine.disk.pendingChangeCount).toBeGreaterThan(0);
      expect(checkDurabilityClaims(machine)).toEqual(violation);
    }),
);
