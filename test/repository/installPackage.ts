/** Runs once, before all tests. Packs and installs the package, if a selected file tests it. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { copyExample, installWithNpm, packRepository, repository } from './packedPackage.ts';

declare module 'vitest' {
  export interface ProvidedContext {
    /** `project` has the package without dev dependencies, and an example. Each test file copies it. */
    installation: { readonly tarball: string; readonly project: string };
  }
}

const usesInstallation = (path: string): boolean =>
  /test\/repository\/(package|installedPackage)\.slow\.test\.ts$/.test(path);

let folder: string | undefined;

export function setup(root: TestProject): void {
  const { state, config } = root.vitest;
  if (!state.getPaths().some(usesInstallation)) return;
  // Only cases of the full run read the API reference, so only that run is sure to count its size.
  if (!config.tagsFilter?.includes('!full')) {
    const typedoc = join(repository, 'node_modules/.bin/typedoc');
    execFileSync(typedoc, ['--options', 'scripts/typedoc.config.js'], { cwd: repository });
  }
  folder = mkdtempSync(join(tmpdir(), 'bisim-installation-'));
  const tarball = packRepository(folder);
  const project = join(folder, 'production install');
  installWithNpm(project, tarball);
  copyExample('twoPhase', join(project, 'twoPhase'));
  root.provide('installation', { tarball, project });
}

export function teardown(): void {
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}
