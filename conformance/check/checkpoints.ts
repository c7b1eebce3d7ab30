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
import { UsageError } from '../sources/usageError.ts';
import type { TlcVerdict } from '../tlc/result.ts';
import type { Checkpoints } from '../tlc/flags.ts';
import { outFolder } from './outFolder.ts';

/** TLC's default checkpoint interval. */
const minutesDefault = 30;
const factsName = 'bisim-checkpoint.json';
const lockStaleMs = 30_000;

interface OpenCheckpoints {
  readonly flags: Checkpoints;
  /** Deletes the checkpoints if the verdict shows that the search finished. */
  ended(verdict: TlcVerdict): Promise<void>;
  release(): Promise<void>;
}

/**
 * Locks the directory. If `minutes` is undefined, it must already contain a checkpoint to resume.
 */
export async function openCheckpoints(o: {
  folder: string;
  minutes: number | undefined;
  key: string;
}): Promise<OpenCheckpoints> {
  const { folder, minutes, key } = o;
  if (minutes !== undefined) await outFolder(folder);
  else await requireFolder(folder);
  const unlock = await locked(folder);
  try {
    const recover = await newest(folder, key);
    if (recover === undefined && minutes === undefined) {
      throw new UsageError(
        'no-checkpoint',
        `${folder} has no checkpoint to resume`,
        'Correct --recover, or add --checkpoint MINUTES to begin a search that writes them there.',
      );
    }
    await writeFile(join(folder, factsName), `${JSON.stringify({ search: key })}\n`);
    const flags = { folder, minutes: minutes ?? minutesDefault };
    return {
      flags: recover === undefined ? flags : { ...flags, recover },
      async ended(verdict) {
        if (verdict !== 'ok' && verdict !== 'violation') return;
        for (const made of await runFolders(folder)) {
          await rm(made, { recursive: true, force: true });
        }
        await rm(join(folder, factsName), { force: true });
      },
      release: unlock,
    };
  } catch (error) {
    await unlock();
    throw error;
  }
}

async function requireFolder(folder: string): Promise<void> {
  const found = await stat(folder).catch(() => undefined);
  if (found?.isDirectory()) return;
  throw new UsageError(
    'no-checkpoint',
    `there is no folder ${folder} to recover from`,
    'Correct --recover, or add --checkpoint MINUTES to begin a search that writes them there.',
  );
}

async function locked(folder: string): Promise<() => Promise<void>> {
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
async function runFolders(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  return entries
    .filter((entry) => entry.isDirectory() && /^\d\d(-\d\d){5}(\.\d+)?$/.test(entry.name))
    .map(({ name }) => join(folder, name))
    .sort();
}

/** Returns the directory of the latest run that wrote a checkpoint. */
async function newest(folder: string, key: string): Promise<string | undefined> {
  for (const run of (await runFolders(folder)).reverse()) {
    const names = await readdir(run);
    if (!names.some((name) => name.endsWith('.chkpt'))) continue;
    await refuseOtherSearch(folder, key);
    return run;
  }
  return undefined;
}

async function refuseOtherSearch(folder: string, key: string): Promise<void> {
  const text = await readFile(join(folder, factsName), 'utf8').catch(() => '{}');
  let search: unknown;
  try {
    ({ search } = JSON.parse(text) as { search?: unknown });
  } catch {
    search = undefined;
  }
  if (search === key) return;
  throw new UsageError(
    'other-checkpoint',
    `${folder} holds the checkpoint of another spec, cfg or jar`,
    'Name another folder, or remove this one to begin again.',
  );
}
