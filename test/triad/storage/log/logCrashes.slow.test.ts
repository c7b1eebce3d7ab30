/**
 * Tests the log when the machine or the process crashes at every disk operation. As a negative
 * control, the enumeration must also catch disks that skip fsyncs. The last argument of
 * `runWorkload` is the disk operation before which it crashes, or -1 for none.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { enumerateStates, checkRecovery } from './crashStates.ts';
import {
  fixedWorkload,
  groups,
  options,
  RecoveredEntries,
  runWorkload,
  workloads,
} from './logModel.ts';
import { isLong, scaled } from '../../../tier.ts';

const statesMin = isLong ? scaled(1_000_000) : 1_500;
const timeout = isLong ? 14_400_000 : 120_000;

/** A disk that skips some fsyncs but reports success. */
class LyingDisk extends SimulatedDisk {
  readonly #shouldSkip: (operation: string) => boolean;

  constructor(shouldSkip: (operation: string) => boolean) {
    super();
    this.#shouldSkip = shouldSkip;
  }

  override async syncFolder(): Promise<void> {
    if (!this.#shouldSkip('syncFolder')) await super.syncFolder();
  }

  override async open(name: string, mode: 'create' | 'existing') {
    const file = await super.open(name, mode);
    return this.#shouldSkip(`sync ${name}`) ? { ...file, sync: async () => undefined } : file;
  }
}

describe('a machine crash', () => {
  it(
    'preserves every acknowledged entry of a group, unless the group is quarantined as torn',
    { tags: 'full', timeout },
    async () => {
      const { up, quarantined, faults } = await enumerateStates(statesMin, { workloads });
      expect(faults).toEqual([]);
      expect(Math.min(up, quarantined)).toBeGreaterThan(statesMin / 20);
    },
  );

  it('during recovery from an earlier crash preserves the same invariants', async () => {
    let stateCount = 0;
    const { operations } = await runWorkload(new SimulatedDisk(), fixedWorkload, -1);
    for (let stopBefore = 0; stopBefore <= operations; stopBefore += 5) {
      const outcome = await runWorkload(new SimulatedDisk(), fixedWorkload, stopBefore);
      const survives = await fc.sample(fc.boolean(), { numRuns: outcome.disk.pendingChangeCount });
      for (let secondStopBefore = 0; ; secondStopBefore += 1) {
        let index = 0;
        const disk = outcome.disk.afterCrash(() => survives[index++] === true);
        const recoveryRun = await runWorkload(disk, ['reopen'], secondStopBefore);
        if (recoveryRun.operations < secondStopBefore) break;
        const crashedAgain = disk.afterCrash(() => (stateCount += 1) % 3 === 0);
        expect((await checkRecovery(crashedAgain, outcome)).fault).toBeUndefined();
      }
    }
    expect(stateCount).toBeGreaterThan(10);
  });

  it.each([
    ['an fsync of the segments', (operation: string) => /^sync \d+\.wal$/.test(operation)],
    [
      'an fsync of files before they are renamed',
      (operation: string) => /^sync .*\.new$/.test(operation),
    ],
    ['an fsync of the folder', (operation: string) => operation === 'syncFolder'],
  ])('is found to lose entries if %s is skipped', async (_, shouldSkip) => {
    const setup = { make: () => new LyingDisk(shouldSkip), workloads: fc.constant(fixedWorkload) };
    const foundFaults = enumerateStates(5_000, setup).then(
      ({ faults }) => faults,
      (error: unknown) => [String(error)],
    );
    expect(await foundFaults).toHaveLength(1);
  });
});

describe('a killed process', () => {
  it('leaves entries that the next process recovers, and that survive a later machine crash', async () => {
    const { operations } = await runWorkload(new SimulatedDisk(), fixedWorkload, -1);
    let recoveredSlots = 0;
    for (let stopBefore = 0; stopBefore <= operations; stopBefore += 1) {
      const outcome = await runWorkload(new SimulatedDisk(), fixedWorkload, stopBefore);
      const disk = outcome.disk.killProcesses();
      const recovered = new RecoveredEntries();
      const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
      expect(log.mode).toBe('up');
      await log.close();
      const acknowledged = new Map(
        groups.map((group) => [group, recovered.lastSlotOf(group) ?? -1]),
      );
      const crashedDisk = disk.afterCrash(() => false);
      expect(await checkRecovery(crashedDisk, { ...outcome, acknowledged })).toEqual({
        isQuarantined: false,
      });
      recoveredSlots += Math.max(...acknowledged.values());
    }
    expect(recoveredSlots).toBeGreaterThan(0);
  });
});
