import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The nearest directory, from this one up, with a `.git`, which is a file in a worktree or submodule. */
export function findGitRoot(directory: string): string | undefined {
  if (existsSync(join(directory, '.git'))) return directory;
  const parent = dirname(directory);
  return parent === directory ? undefined : findGitRoot(parent);
}
