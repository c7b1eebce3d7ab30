/**
 * The program versions that the mixed-version tests run, from the first release to the current
 * build.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';

const repository = join(import.meta.dirname, '../..');
export const firstRelease = '8fc4b4c';
export const currentBuild = 'today';
/**
 * The last version whose nodes do not record (pin) the data format that a program must be able to
 * read.
 */
export const lastWithoutPins = 'bf46e92';
/** Oldest first. The two versions between `firstRelease` and `lastWithoutPins` write formats 1 and 3. */
export const versions = [firstRelease, '2426dc2', '1b712dc', lastWithoutPins, currentBuild];
export const lastRelease = '56a2622f';
/** The releases after the first, oldest first. They all write the same formats. */
export const laterReleases = [
  '7fb73b65',
  '8e5fea97',
  'a6af2f88',
  'e0f6f556',
  '3d5b59af',
  lastRelease,
];

/** False for a version that must be built from Git history, in a shallow clone or a source archive. */
export function isAvailable(version: string): boolean {
  if (version === firstRelease || version === currentBuild) return true;
  return spawnSync('git', ['cat-file', '-e', `${version}:src`], { cwd: repository }).status === 0;
}

/**
 * Builds a version from Git history. The first release is committed as `program/triad.mjs` instead, so
 * that the default tests also run in a shallow clone. To regenerate it, run the steps below for
 * `firstRelease` with the output options `{ file, minify: true, codeSplitting: false }`.
 */
export async function programOf(version: string): Promise<string> {
  if (version === firstRelease) return join(import.meta.dirname, 'program/triad.mjs');
  if (version === currentBuild) return join(repository, 'dist/src/main.js');
  // The build must be inside the repository, so that it finds `node_modules`.
  const folder = join(repository, 'dist/versions', version);
  // A later release prefers `../../bundle-triad`, which must not be today's bundle.
  const main = join(folder, 'dist/src/main.js');
  if (existsSync(main)) return main;
  mkdirSync(folder, { recursive: true });
  const sources = execFileSync('git', ['archive', version, 'src'], {
    cwd: repository,
    maxBuffer: 1 << 28,
  });
  execFileSync('tar', ['-x', '-C', folder], { input: sources });
  const { build } = await import('rolldown');
  // The bundler supplies its own helpers, such as that for `using`.
  const external = (id: string): boolean => !/^([./\0]|@oxc-project\/runtime)/.test(id);
  const input = join(folder, 'src/main.ts');
  await build({
    input,
    external,
    platform: 'node',
    tsconfig: false,
    logLevel: 'silent',
    output: { dir: dirname(main) },
  });
  rmSync(join(folder, 'src'), { recursive: true });
  return main;
}
