/** Gives a user's project the packages of a build, without a registry. */
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

/** Links each package that `build` has installed and `folder` lacks. */
export function linkPackages(build: string, folder: string): void {
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  for (const name of readdirSync(join(build, 'node_modules'))) {
    const link = join(folder, 'node_modules', name);
    if (name.startsWith('.') || existsSync(link)) continue;
    symlinkSync(join(build, 'node_modules', name), link);
  }
}
