/**
 * Packs the running copy of bisim into a tarball, however it was installed. `npm pack` is not used,
 * because it would rebuild the running command in a clone, and npm may not be installed.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packTar } from 'modern-tar';
import { UsageError } from '../../../base/errors/usageError.ts';

const alwaysPacked = ['package.json', 'README.md', 'LICENSE'];

/**
 * Converts an entry of `files` in package.json to a pattern. It also matches everything below a
 * folder that the entry names.
 */
const globPattern = (glob: string): RegExp =>
  new RegExp(`^${glob.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}(?:/|$)`);

/**
 * In a clone, scripts/packageFiles.js has listed what a folder of `dist` contributes, each name on a
 * line that starts with `!/`. An installed package has nothing else, and no such lists.
 */
function packedNames(folder: string): string[] {
  const list = join(folder, '.npmignore');
  if (!existsSync(list)) return readdirSync(folder);
  return readFileSync(list, 'utf8').match(/(?<=^!\/).+/gm) ?? [];
}

function filesAt(root: string, path: string): string[] {
  const fullPath = join(root, path);
  if (!existsSync(fullPath)) return [];
  if (!statSync(fullPath).isDirectory()) return [path];
  return packedNames(fullPath).flatMap((name) => filesAt(root, `${path}/${name}`));
}

function packedFiles(root: string): string[] {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    files: string[];
  };
  const paths = [...alwaysPacked, ...files].flatMap((glob) => {
    const pattern = globPattern(glob);
    return filesAt(root, glob.replace(/\/[^/]*\*.*/, '')).filter((path) => pattern.test(path));
  });
  return [...new Set(paths)].sort();
}

/** Whether a file of `dist` is as new as the compiled toolkit. In an installed package, all are. */
function isFresh(root: string, path: string): boolean {
  const modifiedMs = (file: string): number =>
    statSync(join(root, 'dist', file), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return modifiedMs(path) >= modifiedMs('conformance/.compiled');
}

/** A clone builds the declarations and the lists of files, which come last, when it is first packed. */
function completeBuild(root: string): void {
  const script = join(root, 'scripts/build.js');
  if (isFresh(root, '.npmignore') || !existsSync(script)) return;
  // A build that fails prints why, and leaves the lists stale.
  spawnSync(process.execPath, [script, '--modules', '--package'], { stdio: ['ignore', 2, 2] });
}

/** An installed package trusts its bundles, so it would run old code under the new code's cache keys. */
function rejectStaleBundles(root: string): void {
  if (isFresh(root, '.npmignore') && isFresh(root, 'bundle/index.js')) return;
  throw new UsageError(
    'no-package',
    `${root} cannot be packed: its bundles are older than its build`,
    'Run npm run bundle there.',
  );
}

/** The time is fixed, so that equal files give an equal tarball. */
const mtime = new Date(Date.UTC(2000, 0));

/** An npm tarball of the package in the folder `root`. */
export async function packTarball(root: string): Promise<Buffer> {
  completeBuild(root);
  rejectStaleBundles(root);
  const entries = packedFiles(root).map((path) => {
    const body = readFileSync(join(root, path));
    return { header: { name: `package/${path}`, size: body.length, mode: 0o644, mtime }, body };
  });
  return gzipSync(await packTar(entries));
}
