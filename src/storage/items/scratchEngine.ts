/** A temporary item store for a single task. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { realDisk } from '../../platform/disk.ts';
import { diskEngine } from './itemEngine.ts';
import type { Engine } from './itemStore.ts';

export interface Scratch {
  readonly engine: Engine;
  /** Closes the store and deletes its folder. */
  readonly close: () => Promise<void>;
}

/**
 * `name` identifies the task in the folder's name, in case a killed process leaves the folder
 * behind.
 */
export async function scratchEngine(name: string): Promise<Scratch> {
  const folder = await mkdtemp(join(tmpdir(), `triad-${name}-`));
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  try {
    const engine = await diskEngine(await realDisk(folder), join(folder, 'items'));
    return { engine, close: () => engine.close().finally(remove) };
  } catch (error) {
    await remove();
    throw error;
  }
}
