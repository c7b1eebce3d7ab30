// Downloads the TLA+ CommunityModules: SequencesExt, Functions, Graphs and others that many specs
// extend.
//
// Invariants: the archive has the pinned SHA-256. Only its .tla files are extracted, because its
// Java code is built for a different TLC version.

import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { zipEntries } from '../../base/io/zipEntries.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';

export interface ModulesPin {
  readonly release: string;
  readonly sha256: string;
}

const pin: ModulesPin = {
  release: '202505152026',
  sha256: '044e8ecdfbca92d51d7eb4469422c2a7da1fe25dc8ad39c4a90e6622d6da4d99',
};
const releaseBaseUrl = 'https://github.com/tlaplus/CommunityModules/releases/download';

interface ModulesOptions {
  readonly environment?: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal;
  readonly pin?: ModulesPin;
}

/** The names of the CommunityModules. A spec that imports one of them needs the download. */
const moduleNames = new Set([
  'BagsExt',
  'Bitwise',
  'Combinatorics',
  'CSV',
  'DifferentialEquations',
  'DyadicRationals',
  'FiniteSetsExt',
  'Folds',
  'Functions',
  'Graphs',
  'GraphViz',
  'HTML',
  'IOUtils',
  'Json',
  'Relation',
  'SequencesExt',
  'ShiViz',
  'Statistics',
  'SVG',
  'TLCExt',
  'UndirectedGraphs',
  'VectorClocks',
]);

export const isCommunityModule = (name: string): boolean => moduleNames.has(name);

/** Returns the cache folder that contains the modules. The first call downloads them. */
export async function communityModules(options: ModulesOptions = {}): Promise<string> {
  const { environment = process.env, signal } = options;
  const { release, sha256 } = options.pin ?? pin;
  const folder = cacheFolder('modules', environment);
  const modulesFolder = join(folder, `community-${sha256.slice(0, 16)}`);
  if (await isFolder(modulesFolder)) return modulesFolder;
  makeFolder(folder);
  const base = environment['BISIM_COMMUNITY_RELEASES'] ?? releaseBaseUrl;
  const url = `${base}/${release}/CommunityModules-deps.jar`;
  const temporary = join(folder, randomUUID());
  const jar = `${temporary}.jar`;
  try {
    const { download } = await import('./download.ts');
    await download({ url, target: jar, sha256, signal });
    const modules = zipEntries(await readFile(jar), (name) => /^\w+\.tla$/.test(name));
    await mkdir(temporary);
    for (const [name, text] of modules) await writeFile(join(temporary, name), text);
    await rename(temporary, modulesFolder);
  } catch (error) {
    // Another process may have installed the modules first.
    if (!(await isFolder(modulesFolder))) throw downloadError(url, error);
  } finally {
    await rm(temporary, { recursive: true, force: true });
    await rm(jar, { force: true });
  }
  return modulesFolder;
}

const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );

function downloadError(url: string, cause: unknown): EnvironmentError {
  const { message } = cause as Error;
  const code = cause instanceof EnvironmentError ? cause.code : 'download';
  return new EnvironmentError(
    code,
    `The CommunityModules could not be downloaded: ${message}`,
    `On a machine with network access, download ${url} and unpack its .tla files; then pass their folder with --library FOLDER instead of --community.`,
    cause,
  );
}
