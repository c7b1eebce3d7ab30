// Gets the CommunityModules of TLA+: SequencesExt, Functions, Graphs and the others that many specs extend. What must hold:
// the archive has the pinned SHA-256, and of it only the .tla files are kept: its Java code is made for another TLC.

import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { zipEntries } from '../sources/zipEntries.ts';
import { EnvironmentError } from './environmentError.ts';
import { makeFolder } from '../sources/makeFolder.ts';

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

/** The modules by whose names one tells that a spec needs these. */
const names = new Set([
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

export const isCommunityModule = (name: string): boolean => names.has(name);

/** The folder that holds them; fetched the first time. */
export async function communityModules(o: ModulesOptions = {}): Promise<string> {
  const { environment = process.env, signal } = o;
  const { release, sha256 } = o.pin ?? pin;
  const folder = cacheFolder('modules', environment);
  const kept = join(folder, `community-${sha256.slice(0, 16)}`);
  if (await isFolder(kept)) return kept;
  makeFolder(folder);
  const base = environment['BISIM_COMMUNITY_RELEASES'] ?? releaseBaseUrl;
  const url = `${base}/${release}/CommunityModules-deps.jar`;
  const aside = join(folder, randomUUID());
  const jar = `${aside}.jar`;
  try {
    const { download } = await import('./download.ts');
    await download({ url, target: jar, sha256, signal });
    const modules = zipEntries(await readFile(jar), (name) => /^\w+\.tla$/.test(name));
    await mkdir(aside);
    for (const [name, text] of modules) await writeFile(join(aside, name), text);
    await rename(aside, kept);
  } catch (error) {
    // Another run may have been the first.
    if (!(await isFolder(kept))) throw notHad(url, error);
  } finally {
    await rm(aside, { recursive: true, force: true });
    await rm(jar, { force: true });
  }
  return kept;
}

const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );

function notHad(url: string, cause: unknown): EnvironmentError {
  const { message } = cause as Error;
  const code = cause instanceof EnvironmentError ? cause.code : 'download';
  return new EnvironmentError(
    code,
    `The CommunityModules could not be downloaded: ${message}`,
    `On a machine with network access, download ${url} and unpack its .tla files; then pass their folder with --library FOLDER instead of --community.`,
    cause,
  );
}
