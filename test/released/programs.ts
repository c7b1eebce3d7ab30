/** The two programs that the mixed-version tests run: the last release, and the current build. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

const repository = join(import.meta.dirname, '../..');
const releasesFolder = join(repository, 'dist/releases');
export const currentBuild = 'today';
export const lastRelease = 'bc2104fab';

/** False in a shallow clone or a source archive. */
export const hasLastRelease: boolean =
  spawnSync('git', ['cat-file', '-e', `${lastRelease}:src`], { cwd: repository }).status === 0;

/** Builds a release with its own scripts and manifest, so that it reports its own version. */
function buildRelease(commit: string, folder: string): void {
  mkdirSync(releasesFolder, { recursive: true });
  const draft = mkdtempSync(`${folder}-`);
  try {
    const sources = execFileSync('git', ['archive', commit], {
      cwd: repository,
      maxBuffer: 1 << 30,
    });
    execFileSync('tar', ['-x', '-C', draft], { input: sources });
    symlinkSync(join(repository, 'node_modules'), join(draft, 'node_modules'));
    execFileSync(process.execPath, ['scripts/build.js', '--modules', 'src'], { cwd: draft });
    rmSync(join(draft, 'test'), { recursive: true });
    // Another test file may have finished the same build meanwhile.
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Returns the entry point of a version. A release is built from the Git history, once. */
export function programOf(version: string): string {
  const folder = version === currentBuild ? repository : join(releasesFolder, version);
  if (!existsSync(folder)) buildRelease(version, folder);
  return join(folder, 'dist/src/main.js');
}
