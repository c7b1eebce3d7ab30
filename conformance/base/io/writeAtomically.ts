/** Replaces files so that a reader sees the old content or the new, and a failure leaves nothing behind. */
import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';

type Content = string | Uint8Array;

const temporaryFor = (path: string): string => `${path}.${randomUUID()}.part`;

/** `content` may be a function that writes the temporary file. */
export async function writeAtomically(
  path: string,
  content: Content | ((temporary: string) => Promise<void>),
): Promise<void> {
  const temporary = temporaryFor(path);
  try {
    if (typeof content === 'function') await content(temporary);
    else await writeFile(temporary, content, { flag: 'wx' });
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw error;
  }
}

export function writeAtomicallySync(path: string, content: Content, mode?: number): void {
  const temporary = temporaryFor(path);
  try {
    writeFileSync(temporary, content, { flag: 'wx', mode });
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}
