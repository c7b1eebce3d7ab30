import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The nearest folder, from this one up, that has one of these files. */
export function findUpwards(from: string, names: readonly string[]): string | undefined {
  if (names.some((name) => existsSync(join(from, name)))) return from;
  return from === dirname(from) ? undefined : findUpwards(dirname(from), names);
}

/** In a worktree or submodule, `.git` is a file. */
export const findGitRoot = (folder: string): string | undefined => findUpwards(folder, ['.git']);
