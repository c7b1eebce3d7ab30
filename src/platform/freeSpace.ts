/**
 * Reports the size of a folder's file system, and the space that is available to unprivileged
 * users.
 */
import { statfs } from 'node:fs/promises';

export interface Space {
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

export async function freeSpace(folder: string): Promise<Space> {
  const { bavail, blocks, bsize } = await statfs(folder);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}
