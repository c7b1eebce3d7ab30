/** Unpacks what a release wrote into a folder where `bisim` is the current build. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { linkPackages } from './packages.ts';

export const repository = join(import.meta.dirname, '../..');

/** Returns a temporary folder with the repository's packages installed, which lasts for the test file. */
export function installation(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-released-')));
  afterAll(() => rmSync(folder, { recursive: true }));
  linkPackages(repository, folder);
  symlinkSync(repository, join(folder, 'node_modules/bisim'));
  return folder;
}

export function unpack(archive: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xzf', join(import.meta.dirname, archive), '-C', folder]);
}
