/**
 * Enumerates the disk states in which a crash can leave the log. The workload is stopped before
 * each disk operation, and each unsynced sector or directory change either survives or is lost. If
 * there are too many combinations, they are sampled. A failure message gives the workload, the
 * operation and the combination. `checkRecovery` checks the invariants in each state.
 */
import * as fc from 'fast-check';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { groups, options, RecoveredEntries, runWorkload } from './logModel.ts';
import type { WorkloadOutcome, Workload } from './logModel.ts';

/** Up to this many unsynced changes, every combination is checked. */
const exhaustiveBits = 8;
/** The number of samples taken when there are more than 2 ** `exhaustiveBits` combinations. */
const sampleCount = 60;

const bitsOf = (mask: number, bits: number): boolean[] =>
  Array.from({ length: bits }, (_, bit) => ((mask >> bit) & 1) === 1);

/** Returns patterns that say which unsynced changes survive: all of them if few, else a sample. */
async function survivalPatterns(changeCount: number): Promise<boolean[][]> {
  if (changeCount <= exhaustiveBits) {
    return Array.from({ length: 2 ** changeCount }, (_, mask) => bitsOf(mask, changeCount));
  }
  return fc.sample(fc.array(fc.boolean(), { minLength: changeCount, maxLength: changeCount }), {
    numRuns: sampleCount,
  });
}

export interface RecoveryVerdict {
  readonly isQuarantined: boolean;
  /** Describes the violated invariant, if any. */
  readonly fault?: string;
}

/**
 * Opens the log twice and checks these invariants:
 * - Every recovered entry equals the one that was written.
 * - A group that is up (not quarantined because of damage) has every acknowledged entry, and none
 *   that was never submitted.
 * - A crash is never classified as corruption, and reopening does not change any group's mode.
 */
export async function checkRecovery(
  disk: SimulatedDisk,
  { acknowledged, submitted }: Pick<WorkloadOutcome, 'acknowledged' | 'submitted'>,
): Promise<RecoveryVerdict> {
  let isQuarantined = false;
  const modes: string[] = [];
  for (const attempt of ['first', 'second']) {
    const recovered = new RecoveredEntries();
    const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    const fault = (problem: string): RecoveryVerdict => ({
      isQuarantined,
      fault: `when opened for the ${attempt} time: ${problem}`,
    });
    isQuarantined ||= log.mode !== 'up';
    if (recovered.invalidCount > 0) return fault(`${recovered.invalidCount} entries are wrong`);
    if (log.reason === 'corrupt') return fault('a crash is called corruption');
    for (const group of groups) {
      if (log.modeOf(group) !== 'up') continue;
      const recoveredSlot = recovered.lastSlotOf(group);
      const [acknowledgedSlot = 0, submittedSlot = 0] = [
        acknowledged.get(group),
        submitted.get(group),
      ];
      if (
        recoveredSlot === undefined ||
        recoveredSlot < acknowledgedSlot ||
        recoveredSlot > submittedSlot
      ) {
        return fault(
          `group ${group} holds ${recoveredSlot} of ${acknowledgedSlot} acknowledged and ${submittedSlot} submitted`,
        );
      }
    }
    modes.push(groups.map((group) => log.modeOf(group)).join(' '));
    await log.close();
  }
  if (modes[0] !== modes[1]) return { isQuarantined, fault: `modes differ: ${modes.join(' / ')}` };
  return { isQuarantined };
}

/** The numbers of crash states that recovered as up or quarantined, and the first violation. */
export interface EnumerationResult {
  readonly up: number;
  readonly quarantined: number;
  readonly faults: readonly string[];
}

/** Checks at least `statesMin` crash states, stopping at the first fault. */
export async function enumerateStates(
  statesMin: number,
  setup: { readonly make?: () => SimulatedDisk; readonly workloads: fc.Arbitrary<Workload> },
): Promise<EnumerationResult> {
  const make = setup.make ?? (() => new SimulatedDisk());
  const counts = { up: 0, quarantined: 0 };
  while (counts.up + counts.quarantined < statesMin) {
    const [workload = []] = await fc.sample(setup.workloads, { numRuns: 1 });
    // A first run without a crash counts the disk operations.
    const { operations } = await runWorkload(make(), workload, -1);
    for (let stopBefore = 0; stopBefore <= operations; stopBefore += 1) {
      const outcome = await runWorkload(make(), workload, stopBefore);
      for (const survives of await survivalPatterns(outcome.disk.pendingChangeCount)) {
        let index = 0;
        const disk = outcome.disk.afterCrash(() => survives[index++] === true);
        const { isQuarantined, fault } = await checkRecovery(disk, outcome);
        counts[isQuarantined ? 'quarantined' : 'up'] += 1;
        if (fault === undefined) continue;
        const where = `${JSON.stringify(workload)} stopped before operation ${stopBefore}, surviving changes ${survives.map(Number).join('')}`;
        return { ...counts, faults: [`${fault}: ${where}`] };
      }
    }
  }
  return { ...counts, faults: [] };
}
