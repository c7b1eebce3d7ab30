/**
 * Tests the simulator's checks of a log. If a record declares a position durable, that position must
 * really be on the disk, and a group that may own a torn record must be quarantined.
 */
import { describe, expect, it } from 'vitest';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { checksum } from '../../../src/storage/log/record.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { checkDurabilityClaims, checkQuarantine } from '../../simulation/logWatch.ts';
import { tear } from '../services/node/tear.ts';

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

describe('a write of groups 1, 2, 3 and 4 that has lost its first two records', () => {
  const options = { segmentBytesMax: 1 << 20, pendingMax: 16 };
  const body = Buffer.from('entry');

  /** Only the second lost record is named by a successor, so the owner of the first is unknown. */
  async function openTornLog(): Promise<{ disk: SimulatedDisk; log: LogFile }> {
    const disk = new SimulatedDisk();
    const log = await LogFile.open(disk, options);
    const write = (groups: readonly number[]): Promise<unknown> =>
      Promise.all(groups.map((group) => log.append({ group, kind: 1, body, sum: checksum(body) })));
    await write([1, 2, 3, 5]);
    await write([1, 2, 3, 4]);
    await log.close();
    for (const position of [6, 5]) await tear(disk, (header) => header.position === position);
    return { disk, log: await LogFile.open(disk, options) };
  }

  it('needs no quarantine for the groups whose later records point past them', async () => {
    const { disk, log } = await openTornLog();
    expect(log.damage).toMatchObject([
      { position: 5, reason: 'torn' },
      { position: 6, group: 2 },
    ]);
    expect([3, 4].map((group) => log.modeOf(group))).toEqual(['up', 'up']);
    const machine = { id: 'n1', disk, tornTails: new Set<number>() };
    expect(checkQuarantine(machine, log, [1, 2, 3, 4, 6])).toBeUndefined();
  });

  it.each([
    { group: 1, role: 'wrote the record' },
    { group: 5, role: 'is not in the config, and has only earlier records' },
    { group: 6, role: 'has no records' },
  ])('is reported if a group stays up that $role', async ({ group }) => {
    const { disk, log } = await openTornLog();
    const faultyLog = {
      damage: log.damage,
      modeOf: (each: number) => (each === group ? 'up' : log.modeOf(each)),
    };
    const machine = { id: 'n1', disk, tornTails: new Set<number>() };
    expect(checkQuarantine(machine, faultyLog, [1, 2, 3, 4, 6])).toContain(`group ${group} `);
  });
});
