/**
 * Loads LevelDB on first use, so that whatever needs no disk also works without its native addon.
 *
 * The package has its own copy of `classic-level` with the prebuilt addons (see
 * scripts/rolldown.config.js), because pnpm refuses a dependency that has an install script. An
 * installed `classic-level` of the same version comes first, since it may have been compiled for
 * this machine.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { ClassicLevel } from 'classic-level';

export interface LevelDb {
  readonly ClassicLevel: typeof ClassicLevel;
  /** The file from which a child process can load the same library. */
  readonly path: string;
}

const require = createRequire(import.meta.url);
let loaded: LevelDb | undefined;

/** Throws an error that says how to install LevelDB if no copy of it works here. */
export function loadLevelDb(): LevelDb {
  return (loaded ??= loadFirstWorkingCopy());
}

function installedCopy(version: string): string | undefined {
  try {
    const installed = require('classic-level/package.json') as { version: string };
    return installed.version === version ? require.resolve('classic-level') : undefined;
  } catch {
    return undefined;
  }
}

function loadFirstWorkingCopy(): LevelDb {
  const manifestPath = require.resolve('bisim/package.json');
  const manifest = require(manifestPath) as { devDependencies: { 'classic-level': string } };
  const version = manifest.devDependencies['classic-level'];
  const ownCopy = join(dirname(manifestPath), 'dist/bundle-triad/leveldb/index.cjs');
  let cause: unknown;
  for (const path of [installedCopy(version), ownCopy]) {
    if (path === undefined) continue;
    try {
      return { ClassicLevel: (require(path) as LevelDb).ClassicLevel, path };
    } catch (error) {
      cause ??= error;
    }
  }
  const [reason] = (cause as Error).message.split('\n');
  throw new Error(
    `a region on disk needs LevelDB's native addon, which cannot be loaded: ${reason}\n` +
      `Install it beside bisim: npm install classic-level@${version} (with pnpm: pnpm add ` +
      `--allow-build=classic-level classic-level@${version}). Allow its install script, which ` +
      'compiles the addon if none is prebuilt for this platform.',
    { cause },
  );
}
