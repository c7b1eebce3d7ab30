/** Builds a release from the Git history, with the dependencies that it had. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../conformance/base/cache/cacheFolder.ts';

/** Returns the folder of the build, which is kept in the cache. */
export function builtRelease(release: string): string {
  const folder = join(cacheFolder('releases'), release);
  const mark = join(folder, '.built');
  if (!existsSync(mark)) {
    console.log(`Building ${release} in ${folder}, which is needed only once.`);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const repository = join(import.meta.dirname, '../..');
    const sources = execFileSync('git', ['archive', release], {
      cwd: repository,
      maxBuffer: 1 << 30,
    });
    execFileSync('tar', ['-x', '-C', folder], { input: sources });
    execFileSync('npm', ['ci'], { cwd: folder, stdio: 'inherit' });
    writeFileSync(mark, '');
  }
  return realpathSync(folder);
}
