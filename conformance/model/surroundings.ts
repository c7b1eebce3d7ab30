/**
 * What a result of code depends on beside the binding and the spec: the toolkit's own sources,
 * the lockfile, what is installed of it and how it is patched, and Node.
 * A change of any makes a cached result void.
 */
import { existsSync, readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hashParts } from '../sources/contentHash.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';

const lockfiles = ['package-lock.json', 'npm-shrinkwrap.json', 'yarn.lock', 'pnpm-lock.yaml'];
/** Where npm, pnpm and yarn note what they installed: a lockfile may be ahead of that, or behind. */
const installed = ['.package-lock.json', '.pnpm/lock.yaml', '.yarn-integrity', '.yarn-state.yml'];
const patchFolders = ['patches', '.yarn/patches'];

export function surroundings(root: string): string {
  const lockfile = nearest(root, lockfiles);
  return hashParts([
    hashRooms(),
    lockfile === undefined ? '' : readFileSync(lockfile),
    ...(lockfile === undefined ? [] : packageParts(dirname(lockfile))),
    process.version,
    process.arch,
  ]);
}

/** Name and content of each file in the lockfile's folder that tells what its packages are now. */
function packageParts(folder: string): (string | Buffer)[] {
  const stat = (name: string): Stats | undefined =>
    statSync(join(folder, name), { throwIfNoEntry: false });
  const patches = patchFolders
    .filter((name) => stat(name)?.isDirectory() === true)
    .flatMap((name) =>
      readdirSync(join(folder, name), { recursive: true, encoding: 'utf8' }).map((inner) =>
        join(name, inner),
      ),
    );
  return [...installed.map((name) => join('node_modules', name)), ...patches.sort()]
    .filter((name) => stat(name)?.isFile() === true)
    .flatMap((name) => [name, readFileSync(join(folder, name))]);
}

/** Of the part of the toolkit that turns TLC's output into results and graphs, and judges its claims. */
export function graphReader(): string {
  return hashRooms('tlc', 'spec', 'value', 'graph', 'model', 'check');
}

/** Without a lockfile nobody knows which packages a binding runs on. */
export function hasLockfile(root: string): boolean {
  return nearest(root, lockfiles) !== undefined;
}

function nearest(from: string, names: readonly string[]): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const found = names.map((name) => join(folder, name)).find((path) => existsSync(path));
    if (found !== undefined || folder === dirname(folder)) return found;
  }
}
