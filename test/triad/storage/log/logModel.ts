/**
 * A reference model for the log tests: groups with consecutively numbered entries, and workloads
 * that write them. An image covers its group up to a slot, and replaces all earlier entries.
 */
import * as fc from 'fast-check';
import type { GroupRetention, LogEntry } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum } from '../../../../src/storage/log/record.ts';
import type { SimulatedDisk } from '../../../simulation/disk.ts';

export const groups = [0, 1, 2];
export const options = { segmentBytesMax: 2_000, pendingMax: 100 };
export const entryKind = 1;
export const imageKind = 2;

/** One workload step: the sizes of entries to append as a batch, or another log operation. */
export type WorkloadStep = readonly number[] | 'reopen' | 'truncate' | 'crash';
export type Workload = readonly WorkloadStep[];

/** Builds a group's entry for a slot. The body is determined by group, slot and size. */
export function entryOf(group: number, slot: number, size: number, kind = entryKind): LogEntry {
  const body = Buffer.alloc(size, (group * 83 + slot) % 251);
  body.writeUInt32LE(slot, 0);
  body.writeUInt32LE(group, 4);
  return { group, kind, slot, body, sum: checksum(body) };
}

/** Collects and checks the entries that a log delivers while it is opened. */
export class RecoveredEntries {
  invalidCount = 0;
  readonly upTo = new Map<number, number>();
  /** The groups whose first entry, or an image, was recovered. */
  readonly #groupsWithStart = new Set<number>();

  readonly onRecord = ({ group, kind, slot = -1, body, sum }: LogEntry): void => {
    const expected = entryOf(group, slot, body.length, kind);
    if (sum !== expected.sum || Buffer.compare(body, expected.body) !== 0) this.invalidCount += 1;
    const previousSlot = this.upTo.get(group);
    if (kind === imageKind) {
      if (slot < (previousSlot ?? 0)) this.invalidCount += 1;
      this.#groupsWithStart.add(group);
    } else if (previousSlot === undefined && slot === 1) this.#groupsWithStart.add(group);
    else if (previousSlot !== undefined && slot !== previousSlot + 1) this.invalidCount += 1;
    this.upTo.set(group, slot);
  };

  /** Returns a group's last recovered slot, or undefined if the start of its log is missing. */
  lastSlotOf(group: number): number | undefined {
    const lastSlot = this.upTo.get(group);
    if (lastSlot === undefined) return 0;
    return this.#groupsWithStart.has(group) ? lastSlot : undefined;
  }
}

/** The state at the power loss, with each group's last acknowledged and last submitted slot. */
export interface WorkloadOutcome {
  readonly disk: SimulatedDisk;
  readonly acknowledged: ReadonlyMap<number, number>;
  readonly submitted: ReadonlyMap<number, number>;
  readonly operations: number;
}

export const powerLossMessage = 'power is gone';

class WorkloadRunner {
  readonly acknowledged = new Map(groups.map((group) => [group, 0]));
  readonly submitted = new Map(groups.map((group) => [group, 0]));
  disk: SimulatedDisk;
  #log: LogFile | undefined;
  #rotation = 0;

  constructor(disk: SimulatedDisk) {
    this.disk = disk;
  }

  async open(): Promise<LogFile> {
    this.#log ??= await LogFile.open(this.disk, options);
    return this.#log;
  }

  async perform(step: WorkloadStep): Promise<void> {
    if (step === 'crash') {
      await this.#crash();
      return;
    }
    if (step === 'reopen') {
      await this.#log?.close();
      this.#log = undefined;
    }
    const log = await this.open();
    if (step === 'truncate') await log.truncate((group) => this.#retentionOf(group));
    else if (step !== 'reopen') await Promise.all(step.map((size) => this.#append(log, size)));
  }

  /**
   * Cuts the power during a batch of appends, then reopens the log. Quarantined groups restart from
   * an image, as if supplied by their peers. The others continue from their recovered entries.
   */
  async #crash(): Promise<void> {
    const log = await this.open();
    const { hook } = this.disk;
    this.disk.hook = (operation) => {
      if (operation.startsWith('sync')) throw new Error('power is gone for a while');
      hook(operation);
    };
    const appended = [600, 20, 700].map((size) => this.#append(log, size));
    const outcomes = await Promise.allSettled(appended);
    const failure = outcomes.find(({ status }) => status === 'rejected');
    if (failure?.status === 'rejected' && !String(failure.reason).includes('for a while'))
      throw failure.reason;
    let randomState = this.#rotation * 7 + 3;
    this.disk = this.disk.afterCrash(() => (randomState = (randomState * 29 + 17) % 257) % 2 === 0);
    this.disk.hook = hook;
    const recovered = new RecoveredEntries();
    this.#log = await LogFile.open(this.disk, { ...options, onRecord: recovered.onRecord });
    for (const group of groups)
      await this.#resumeGroup(this.#log, group, recovered.lastSlotOf(group));
  }

  async #resumeGroup(log: LogFile, group: number, lastSlot: number | undefined): Promise<void> {
    if (log.modeOf(group) === 'up') {
      if (lastSlot === undefined) throw new Error(`group ${group} is up and lacks its beginning`);
      this.submitted.set(group, lastSlot);
      if (lastSlot < (this.acknowledged.get(group) ?? 0))
        throw new Error(`group ${group} lost entries`);
    } else {
      await log.begin(entryOf(group, this.submitted.get(group) ?? 0, 16, imageKind));
    }
    this.acknowledged.set(group, this.submitted.get(group) ?? 0);
  }

  async #append(log: LogFile, size: number): Promise<void> {
    const group = this.#rotation % groups.length;
    // The rotation skips ahead at times, so that the groups' entries do not simply alternate.
    this.#rotation += this.#rotation % 4 === 1 ? 2 : 1;
    const slot = (this.submitted.get(group) ?? 0) + 1;
    this.submitted.set(group, slot);
    await log.append(entryOf(group, slot, size));
    this.acknowledged.set(group, slot);
  }

  #retentionOf(group: number): GroupRetention {
    const slot = this.submitted.get(group) ?? 0;
    const image = entryOf(group, slot, 16, imageKind);
    return { archived: slot, snapshot: slot, needed: slot + 1, image };
  }
}

/**
 * Runs the workload and cuts the power before disk operation `stopBefore`, or never if it is -1.
 */
export async function runWorkload(
  disk: SimulatedDisk,
  workload: Workload,
  stopBefore: number,
): Promise<WorkloadOutcome> {
  let operations = 0;
  const runner = new WorkloadRunner(disk);
  disk.hook = () => {
    if (operations === stopBefore) throw new Error(powerLossMessage);
    operations += 1;
  };
  try {
    for (const step of workload) await runner.perform(step);
    await (await runner.open()).close();
  } catch (error) {
    if (!String(error).includes(powerLossMessage)) throw error;
  }
  const { acknowledged, submitted } = runner;
  runner.disk.hook = () => undefined;
  return { disk: runner.disk, acknowledged, submitted, operations };
}

export const fixedWorkload: Workload = [
  [100],
  [40, 700],
  [1_200, 8, 8],
  'reopen',
  [300, 16],
  [900, 500],
  'truncate',
  [8, 60, 20],
];

const size = fc.oneof(fc.integer({ min: 8, max: 100 }), fc.integer({ min: 8, max: 3_000 }));
const batch = fc.array(size, { minLength: 1, maxLength: 5 });

export const workloads: fc.Arbitrary<Workload> = fc.array(
  fc.oneof(
    { weight: 5, arbitrary: batch },
    { weight: 2, arbitrary: fc.constantFrom(...(['reopen', 'truncate', 'crash'] as const)) },
  ),
  { minLength: 2, maxLength: 7 },
);
