/** Removes a folder recursively. A missing folder is not an error. */
import { rm } from 'node:fs/promises';

export const removeFolder = (path: string): Promise<void> =>
  rm(path, { recursive: true, force: true });
