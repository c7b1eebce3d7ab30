/**
 * Enumerates the disk states in which a crash can leave the log. The workload is stopped before
 * each disk operation, and each unsynced sector or directory change either survives or is lost. If
 * there are too many combinations, they are sampled. A failure message gives the workload, the
 * operation and the combination. `checkRecovery` checks the invariants in each state.
 */
import fc from 'fast-check';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { groups, options, Recovered, runWorkload } from './logModel.ts';
import type { Outcome, Workload } from './logModel.ts';

const exhaustiveBits = 8;
/** The number of samples taken when there are more than 2 ** `exhaustiveBits` combinations. */
const drawn = 60;

const bitsOf = (mask: number, bits: number): boolean[] =>
  Array.from({ length: bits }, (_, bit) => ((mask >> bit) & 1) === 1);

/** Returns patterns that say which unsynced changes survive: all of them if few, else a sample. */
function fatesOf(bits: number): boolean[][] {
  if (bits <= exhaustiveBits) {
    return Array.from({ length: 2 ** bits }, (_, mask) => bitsOf(mask, bits));
  }
  return fc.sample(fc.array(fc.boolean(), { minLength: bits, maxLength: bits }), drawn);
}

export interface Judged {
  readonly isQuarantined: boolean;
  /** Describes the violated invariant, if any. */
  readonly fault?: string;
}

/**
 * Opens the log twice and checks these invariants:
 * - Every recovered entry equals the one that was written.
 * - A group that is up has every acknowledged entry, and none that was never submitted.
 * - A crash is never classified as corruption, and reopening does not change any group's mode.
 */
export async function checkRecovery(
  disk: SimulatedDisk,
  { acknowledged, submitted }: Pick<Outcome, 'acknowledged' | 'submitted'>,
): Promise<Judged> {
  let isQuarantined = false;
  const modes: string[] = [];
  for (const time of ['first', 'second']) {
    const recovered = new Recovered();
    const log = await LogFile.open(disk, { ...options, onRecord: recovered.onRecord });
    const fault = (what: string): Judged => ({
      isQuarantined,
      fault: `opened a ${time} time: ${what}`,
    });
    isQuarantined ||= log.mode !== 'up';
    if (recovered.wrong > 0) return fault(`${recovered.wrong} entries are wrong`);
    if (log.reason === 'corrupt') return fault('a crash is called corruption');
    for (const group of groups) {
      if (log.modeOf(group) !== 'up') continue;
      const upTo = recovered.of(group);
      const [least = 0, most = 0] = [acknowledged.get(group), submitted.get(group)];
      if (upTo === undefined || upTo < least || upTo > most) {
        return fault(`group ${group} holds ${upTo} of ${least} acknowledged and ${most} submitted`);
      }
    }
    modes.push(groups.map((group) => log.modeOf(group)).join(' '));
    await log.close();
  }
  if (modes[0] !== modes[1]) return { isQuarantined, fault: `modes differ: ${modes.join(' / ')}` };
  return { isQuarantined };
}

export interface Enumerated {
  readonly up: number;
  readonly quarantined: number;
  readonly faults: readonly string[];
}

/** Checks at least `statesMin` crash states, stopping at the first fault. */
export async function enumerateStates(
  statesMin: number,
  o: { readonly make?: () => SimulatedDisk; readonly workloads: fc.Arbitrary<Workload> },
): Promise<Enumerated> {
  const make = o.make ?? (() => new SimulatedDisk());
  const seen = { up: 0, quarantined: 0 };
  while (seen.up + seen.quarantined < statesMin) {
    const [workload = []] = fc.sample(o.workloads, 1);
    const { operations } = await runWorkload(make(), workload, -1);
    for (let stop = 0; stop <= operations; stop += 1) {
      const outcome = await runWorkload(make(), workload, stop);
      for (const fate of fatesOf(outcome.disk.uncertain)) {
        let at = 0;
        const disk = outcome.disk.crashed(() => fate[at++] === true);
        const { isQuarantined, fault } = await checkRecovery(disk, outcome);
        seen[isQuarantined ? 'quarantined' : 'up'] += 1;
        if (fault === undefined) continue;
        const where = `${JSON.stringify(workload)} stopped before operation ${stop}, fates ${fate.map(Number).join('')}`;
        return { ...seen, faults: [`${fault}: ${where}`] };
      }
    }
  }
  return { ...seen, faults: [] };
}
