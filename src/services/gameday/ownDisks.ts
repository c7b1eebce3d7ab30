/**
 * Gives each node its own file system in an image file, so that a power-off loses unsynced writes.
 * The file system is shut down without flushing its journal or cache, as xfstests does, and is then
 * mounted again. This needs Linux and root.
 *
 * Invariant: only the images that this class created are ever mounted or shut down.
 */
import { execFile } from 'node:child_process';
import { cp, mkdir, rename, rm, rmdir, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BadConfig } from '../region/regionConfig.ts';

/** The image is a sparse file, so it occupies only the space that has been written. */
const imageBytes = 4 * 2 ** 30;
const toolTimeoutMs = 120_000;

async function run(tool: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(tool, args, { timeout: toolTimeoutMs });
}

/** Returns why this machine cannot give nodes their own disks, or undefined if it can. */
export async function whyNoDisks(): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs root, on Linux';
  const requirements = [
    ['xfs_io (from xfsprogs)', () => run('xfs_io', '-V')],
    ['mkfs.ext4 (from e2fsprogs)', () => run('mkfs.ext4', '-V')],
    ['loop devices', () => run('losetup', '--find')],
  ] as const;
  for (const [requirement, probe] of requirements) {
    if (
      await probe().then(
        () => false,
        () => true,
      )
    )
      return `it needs ${requirement}`;
  }
  return undefined;
}

export class OwnDisks {
  readonly #folder: string;
  readonly #created = new Set<string>();
  readonly #mounted = new Set<string>();

  /** `folder` is the absolute path of a region that has not started yet. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  #image(node: string): string {
    return join(this.#folder, `${node}.disk`);
  }

  async create(node: string): Promise<void> {
    await mkdir(join(this.#folder, node));
    await writeFile(this.#image(node), '', { flag: 'wx', mode: 0o600 });
    this.#created.add(node);
    await truncate(this.#image(node), imageBytes);
    await run('mkfs.ext4', '-q', '-E', 'lazy_journal_init=1', this.#image(node));
    await this.#mount(node).catch((cause: Error) => {
      throw new BadConfig(`--disks: ${cause.message.trim()}`, { cause });
    });
  }

  async #mount(node: string): Promise<void> {
    // Without `noauto_da_alloc`, ext4 would hide a missing fsync before a rename.
    const options = 'loop,noauto_da_alloc,noinit_itable';
    await run('mount', '-t', 'ext4', '-o', options, this.#image(node), join(this.#folder, node));
    this.#mounted.add(node);
  }

  async #unmount(node: string): Promise<void> {
    if (!this.#mounted.has(node)) return;
    await run('umount', join(this.#folder, node));
    this.#mounted.delete(node);
  }

  /** Shuts the file system down, so that no further write reaches the image. */
  async cutPower(node: string): Promise<void> {
    const path = join(this.#folder, node);
    // If the image had been unmounted externally, the command would shut down the machine's own
    // file system.
    const [mountStats, parentStats] = await Promise.all([stat(path), stat(this.#folder)]);
    if (!this.#mounted.has(node) || mountStats.dev === parentStats.dev)
      throw new Error(`${path} is not mounted`);
    await run('xfs_io', '-x', '-c', 'shutdown', path);
  }

  /** Remounts the file system. Call it after `cutPower`, once no process has a file open there. */
  async remount(node: string): Promise<void> {
    await this.#unmount(node);
    await this.#mount(node);
  }

  /**
   * Copies each disk's contents to a plain folder for its node, which leaves an ordinary region.
   */
  async close(): Promise<void> {
    const results = await Promise.allSettled(
      [...this.#created].map((node) => this.#convertToFolder(node)),
    );
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  async #convertToFolder(node: string): Promise<void> {
    const path = join(this.#folder, node);
    if (this.#mounted.has(node)) {
      await this.remount(node);
      const filter = (source: string): boolean => source !== join(path, 'lost+found');
      await cp(path, `${path}.kept`, { recursive: true, filter }).finally(() =>
        this.#unmount(node),
      );
      await rmdir(path);
      await rename(`${path}.kept`, path);
    }
    await rm(this.#image(node));
    this.#created.delete(node);
  }
}
