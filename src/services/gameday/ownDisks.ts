/**
 * A file system for each node, in an image file, so that a power-off loses what was not synced: it is shut
 * down without writing its journal or its cache, as the file systems' own tests do it, and mounted again.
 * Linux alone, as root. What must hold: nothing is mounted or shut down but the images that were made here.
 */
import { execFile } from 'node:child_process';
import { cp, mkdir, rename, rm, rmdir, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BadConfig } from '../region/regionConfig.ts';

/** The file is sparse: it takes what was written to it. */
const imageBytes = 4 * 2 ** 30;
const toolMs = 120_000;

async function run(tool: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(tool, args, { timeout: toolMs });
}

/** Why this machine cannot give nodes disks of their own; undefined: it can. */
export async function whyNoDisks(): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs root, on Linux';
  const needs = [
    ['xfs_io (from xfsprogs)', () => run('xfs_io', '-V')],
    ['mkfs.ext4, of e2fsprogs', () => run('mkfs.ext4', '-V')],
    ['loop devices', () => run('losetup', '--find')],
  ] as const;
  for (const [what, attempt] of needs) {
    if (
      await attempt().then(
        () => false,
        () => true,
      )
    )
      return `it needs ${what}`;
  }
  return undefined;
}

export class OwnDisks {
  readonly #folder: string;
  readonly #made = new Set<string>();
  readonly #mounted = new Set<string>();

  /** `folder`: of a region that has not begun, as an absolute path. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  #image(node: string): string {
    return join(this.#folder, `${node}.disk`);
  }

  async make(node: string): Promise<void> {
    await mkdir(join(this.#folder, node));
    await writeFile(this.#image(node), '', { flag: 'wx', mode: 0o600 });
    this.#made.add(node);
    await truncate(this.#image(node), imageBytes);
    await run('mkfs.ext4', '-q', '-E', 'lazy_journal_init=1', this.#image(node));
    await this.#mount(node).catch((cause: Error) => {
      throw new BadConfig(`--disks: ${cause.message.trim()}`, { cause });
    });
  }

  async #mount(node: string): Promise<void> {
    // Else ext4 syncs for a program that renames a file and has forgotten to.
    const options = 'loop,noauto_da_alloc,noinit_itable';
    await run('mount', '-t', 'ext4', '-o', options, this.#image(node), join(this.#folder, node));
    this.#mounted.add(node);
  }

  async #unmount(node: string): Promise<void> {
    if (!this.#mounted.has(node)) return;
    await run('umount', join(this.#folder, node));
    this.#mounted.delete(node);
  }

  /** From now on nothing reaches the image. */
  async cut(node: string): Promise<void> {
    const path = join(this.#folder, node);
    // Had somebody unmounted it, the machine's own file system would be shut down.
    const [own, around] = await Promise.all([stat(path), stat(this.#folder)]);
    if (!this.#mounted.has(node) || own.dev === around.dev)
      throw new Error(`${path} is not mounted`);
    await run('xfs_io', '-x', '-c', 'shutdown', path);
  }

  /** After `cut`, once no process has a file open there. */
  async restore(node: string): Promise<void> {
    await this.#unmount(node);
    await this.#mount(node);
  }

  /** What each disk holds becomes the node's plain folder: the region is one like any other. */
  async close(): Promise<void> {
    const ends = await Promise.allSettled([...this.#made].map((node) => this.#dissolve(node)));
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
  }

  async #dissolve(node: string): Promise<void> {
    const path = join(this.#folder, node);
    if (this.#mounted.has(node)) {
      await this.restore(node);
      const filter = (source: string): boolean => source !== join(path, 'lost+found');
      await cp(path, `${path}.kept`, { recursive: true, filter }).finally(() =>
        this.#unmount(node),
      );
      await rmdir(path);
      await rename(`${path}.kept`, path);
    }
    await rm(this.#image(node));
    this.#made.delete(node);
  }
}
