/** What a watched run tells its watcher about the files that it uses. Each `FileUse` is a line of JSON. */
import fs from 'node:fs';

/** Any thread can write to it, and even one that then never yields is heard. */
export const fileUseDescriptor = 4;

export interface FileRead {
  readonly kind: 'read';
  readonly path: string;
  /** Taken just before the read. It differs once a file is written, or a folder gains or loses a name. */
  readonly stamp: string;
  readonly changeMs: number;
}

export type FileUse =
  | FileRead
  | { readonly kind: 'write' | 'remove'; readonly path: string }
  | { readonly kind: 'adapter'; readonly words: readonly string[]; readonly cwd: string };

/** For a folder of which the code has only asked whether it exists. */
export const presentStamp = '/present';
/** Leaves out an editor's temporary files. */
const lastingName = /^[^.#].*(?<!~)$/;

/** Taken before they are observed. */
const { readdirSync, statSync } = fs;

export function inspect(path: string, isProbe = false): FileRead {
  const missing: FileRead = { kind: 'read', path, stamp: '/missing', changeMs: 0 };
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return missing;
    const stamp = isProbe && !stats.isFile() ? presentStamp : stampOf(path, stats);
    return { kind: 'read', path, stamp, changeMs: stats.ctimeMs };
  } catch {
    return missing;
  }
}

function stampOf(path: string, stats: fs.Stats): string {
  if (stats.isFile()) return `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;
  const names = stats.isDirectory() ? readdirSync(path) : [];
  return names.filter((name) => lastingName.test(name)).join('/');
}
