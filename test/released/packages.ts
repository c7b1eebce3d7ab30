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

/** The script of each command that users' programs call, relative to `node_modules`. */
export const commandScripts: Readonly<Record<string, string>> = {
  bisim: 'bisim/dist/conformance/cli.js',
  vitest: 'vitest/vitest.mjs',
  jest: 'jest/bin/jest.js',
  mocha: 'mocha/bin/mocha.js',
};
