/** The files in which package managers record a project's packages. */
import { join } from 'node:path';
import { findUpwards } from '../../base/io/findUpwards.ts';

const lockfiles = [
  'package-lock.json',
  'npm-shrinkwrap.json',
  'yarn.lock',
  'pnpm-lock.yaml',
  'bun.lock',
];
/**
 * The files in which npm, pnpm and yarn record what they installed, which may differ from the
 * lockfile.
 */
const installRecords = [
  'node_modules/.package-lock.json',
  'node_modules/.pnpm/lock.yaml',
  'node_modules/.yarn-integrity',
  'node_modules/.yarn-state.yml',
];

/** The files that change when the project installs a package. */
export function packageFilesOf(root: string): string[] {
  const folder = installationFolder(root) ?? root;
  return [...lockfiles, ...installRecords].map((name) => join(folder, name));
}

/** Many libraries commit no lockfile, but npm still keeps one in `node_modules`. */
function installationFolder(root: string): string | undefined {
  return findUpwards(root, lockfiles) ?? findUpwards(root, installRecords);
}
