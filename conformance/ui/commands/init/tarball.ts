/**
 * Packs the running copy of bisim into a tarball, however it was installed. `npm pack` is not used,
 * because it would rebuild the running command in a clone, and npm may not be installed.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { UsageError } from '../../../base/errors/usageError.ts';

const blockBytes = 512;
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

/** A POSIX ustar entry. Its owner and time are fixed, so that equal files give an equal tarball. */
function tarEntry(path: string, content: Buffer): Buffer[] {
  const header = Buffer.alloc(blockBytes);
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0');
  const slash = path.lastIndexOf('/');
  const fields = {
    name: [0, path.slice(slash + 1)],
    mode: [100, octal(0o644, 7)],
    user: [108, octal(0, 7)],
    group: [116, octal(0, 7)],
    size: [124, octal(content.length, 11)],
    time: [136, octal(Date.UTC(2000, 0) / 1000, 11)],
    checksum: [148, ' '.repeat(8)],
    type: [156, '0'],
    magic: [257, 'ustar'],
    version: [263, '00'],
    folder: [345, path.slice(0, slash)],
  } as const;
  for (const [offset, text] of Object.values(fields)) header.write(text, offset);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(`${octal(checksum, 6)}\0`, fields.checksum[0]);
  const padding = (blockBytes - (content.length % blockBytes)) % blockBytes;
  return [header, content, Buffer.alloc(padding)];
}

/** An npm tarball of the package in the folder `root`. */
export function packTarball(root: string): Buffer {
  completeBuild(root);
  rejectStaleBundles(root);
  const entries = packedFiles(root).flatMap((path) =>
    tarEntry(`package/${path}`, readFileSync(join(root, path))),
  );
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(2 * blockBytes)]));
}
