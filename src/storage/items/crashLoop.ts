/**
 * Detects a crash loop that a damaged item store causes, by counting consecutive crashes soon after
 * startup. LevelDB aborts the process if a damaged table file makes it write keys out of order, and
 * does so again at every start.
 *
 * Invariant: A store is declared damaged only if it also fails in a child process that does nothing
 * but open and compact it, so that an unrelated bug never costs a node its items.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Disk } from '../../platform/disk.ts';
import { loadLevelDb } from '../../platform/levelDb.ts';
import { runIsolated } from '../../platform/runIsolated.ts';
import { readWhole, replaceFile } from '../wholeFile.ts';

const counterFileName = 'items-opened';
/** A start counts as successful after this much uptime. */
const stableUptimeMs = 60_000;
/**
 * Probing a store in a child process is slow, so it is done only at multiples of this many crashes.
 */
const crashesPerProbe = 3;
const corruptExitCode = 9;

const probeScript = `
  const [, library, folder] = process.argv;
  const { ClassicLevel } = require(library);
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' };
  const level = new ClassicLevel(folder, { ...encodings, createIfMissing: false });
  const isCorrupt = (error) => /Corruption/.test(error.message + error.cause) || error.code === 'LEVEL_CORRUPTION';
  level.open()
    .then(() => level.compactRange(Buffer.of(0), Buffer.of(255)))
    // If the compaction failed, this write reports the error.
    .then(() => level.del(Buffer.of(255)))
    .then(() => level.close())
    .catch((error) => process.exit(isCorrupt(error) ? ${corruptExitCode} : 0));
`;

/**
 * Returns whether opening and compacting the store crashes a child process or reports corruption.
 */
export async function isUnusable(folder: string): Promise<boolean> {
  const { code, signal } = await runIsolated(probeScript, [loadLevelDb().path, folder]);
  return code === corruptExitCode || ['SIGABRT', 'SIGSEGV', 'SIGBUS'].includes(signal ?? '');
}

export interface CountedStart {
  /** Whether the store should be probed in a child process before it is opened. */
  readonly isSuspect: boolean;
  /** Resets the crash count. Call it on a clean shutdown. */
  readonly resetCount: () => Promise<void>;
}

/** Counts this start as a crash until the node has run long enough or shuts down cleanly. */
export async function countStart(disk: Disk, clock: Clock): Promise<CountedStart> {
  const crashes = (await readWhole(disk, counterFileName))?.[0] ?? 0;
  await replaceFile(disk, counterFileName, Buffer.of(Math.min(255, crashes + 1)));
  let isCounted = true;
  const resetCount = async (): Promise<void> => {
    timer.cancel();
    if (!isCounted) return;
    isCounted = false;
    await disk.remove(counterFileName);
  };
  // If the disk rejects the removal, the next start continues the count.
  const timer = clock.after(stableUptimeMs, () => void resetCount().catch(() => undefined));
  return { isSuspect: crashes > 0 && crashes % crashesPerProbe === 0, resetCount };
}
