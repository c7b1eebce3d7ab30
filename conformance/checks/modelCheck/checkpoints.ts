/**
 * Manages a directory of TLC checkpoints that outlives the run.
 *
 * Invariants:
 * - A checkpoint is resumed only with the same spec, cfg and jar.
 * - Two runs never write to the same directory at once.
 * - Other files in the directory are never touched.
 */
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../base/errors/attempt.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { TlcVerdict } from '../../tla/tlc/result.ts';
import type { Checkpoints } from '../../tla/tlc/flags.ts';
import { ensureOutputFolder } from './outFolder.ts';

/** TLC's default checkpoint interval. */
const defaultIntervalMinutes = 30;
const metadataFileName = 'bisim-checkpoint.json';
const lockStaleMs = 30_000;

interface OpenCheckpoints {
  /** The checkpoint options to pass to TLC. */
  readonly flags: Checkpoints;
  /** Deletes the checkpoints if the verdict shows that the search finished. */
  onSearchEnd(verdict: TlcVerdict): Promise<void>;
  release(): Promise<void>;
}

/**
 * Locks the directory. `minutes` is the checkpoint interval; if it is undefined, the directory must
 * already contain a checkpoint to resume. Each of `keys` identifies the spec, cfg and jar.
 */
export async function openCheckpoints(options: {
  folder: string;
  minutes: number | undefined;
  keys: readonly string[];
}): Promise<OpenCheckpoints> {
  const { folder, minutes, keys } = options;
  if (minutes !== undefined) await ensureOutputFolder(folder);
  else await requireFolder(folder);
  const unlock = await lockFolder(folder);
  try {
    const checkpointToResume = await findLatestCheckpoint(folder, keys);
    if (checkpointToResume === undefined && minutes === undefined) {
      throw new UsageError(
        'no-checkpoint',
        `${folder} has no checkpoint to resume`,
        'Correct --recover, or add --checkpoint MINUTES to begin a search that writes them there.',
      );
    }
    await writeFile(join(folder, metadataFileName), `${JSON.stringify({ search: keys[0] })}\n`);
    const flags = { folder, minutes: minutes ?? defaultIntervalMinutes };
    return {
      flags: checkpointToResume === undefined ? flags : { ...flags, recover: checkpointToResume },
      async onSearchEnd(verdict) {
        if (verdict !== 'ok' && verdict !== 'violation') return;
        for (const runFolder of await listRunFolders(folder)) {
          await rm(runFolder, { recursive: true, force: true });
        }
        await rm(join(folder, metadataFileName), { force: true });
      },
      release: unlock,
    };
  } catch (error) {
    await unlock();
    throw error;
  }
}

async function requireFolder(folder: string): Promise<void> {
  const stats = await stat(folder).catch(() => undefined);
  if (stats?.isDirectory()) return;
  throw new UsageError(
    'no-checkpoint',
    `there is no folder ${folder} to recover from`,
    'Correct --recover, or add --checkpoint MINUTES to begin a search that writes them there.',
  );
}

async function lockFolder(folder: string): Promise<() => Promise<void>> {
  try {
    // Imported lazily, because it installs signal handlers that would terminate a server that
    // imports the toolkit.
    const { lock } = await import('proper-lockfile');
    return await lock(folder, { stale: lockStaleMs });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ELOCKED') throw cause;
    throw new UsageError(
      'busy',
      `another run is writing checkpoints to ${folder}`,
      'Wait for it, or name another folder by --recover.',
      cause,
    );
  }
}

/**
 * Lists the directories of earlier runs, oldest first. TLC names them YY-MM-DD-HH-MM-SS, with
 * milliseconds in 1.8.
 */
async function listRunFolders(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  return entries
    .filter((entry) => entry.isDirectory() && /^\d\d(-\d\d){5}(\.\d+)?$/.test(entry.name))
    .map(({ name }) => join(folder, name))
    .sort();
}

/** Returns the directory of the latest run that wrote a checkpoint. */
async function findLatestCheckpoint(
  folder: string,
  keys: readonly string[],
): Promise<string | undefined> {
  for (const runFolder of (await listRunFolders(folder)).reverse()) {
    const names = await readdir(runFolder);
    if (!names.some((name) => name.endsWith('.chkpt'))) continue;
    await requireSameSearch(folder, keys);
    return runFolder;
  }
  return undefined;
}

async function requireSameSearch(folder: string, keys: readonly string[]): Promise<void> {
  const text = await readFile(join(folder, metadataFileName), 'utf8').catch(() => '{}');
  const search = attempt(() => (JSON.parse(text) as { search?: unknown }).search);
  if (keys.some((key) => key === search)) return;
  throw new UsageError(
    'other-checkpoint',
    `${folder} holds the checkpoint of another spec, cfg or jar`,
    'Name another folder, or remove this one to begin again.',
  );
}
