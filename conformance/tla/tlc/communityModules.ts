// Downloads the TLA+ CommunityModules: SequencesExt, Functions, Graphs and others that many specs
// extend.
//
// Invariants: the archive has the pinned SHA-256. Only its .tla files are extracted, because its
// Java code is built for a different TLC version.

import { randomUUID } from 'node:crypto';
import { mkdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { zipEntries } from '../../base/io/zipEntries.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { printNotice } from './java.ts';
import { terminationSignal } from '../../base/io/signals.ts';
import { withoutLogin } from './withoutLogin.ts';

export interface ModulesPin {
  readonly release: string;
  readonly sha256: string;
}

const pin: ModulesPin = {
  release: '202505152026',
  sha256: '044e8ecdfbca92d51d7eb4469422c2a7da1fe25dc8ad39c4a90e6622d6da4d99',
};
const releaseBaseUrl = 'https://github.com/tlaplus/CommunityModules/releases/download';

export interface ModulesOptions {
  readonly environment?: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal | undefined;
  readonly pin?: ModulesPin;
  /** For a download that the user did not ask for, as in "Queue.tla needs SequencesExt". */
  readonly reason?: string;
}

/** The cache folder of the modules, which exists only once it has all of them. */
export function communityFolder(options: ModulesOptions = {}): string {
  const { sha256 } = options.pin ?? pin;
  return join(cacheFolder('modules', options.environment), `community-${sha256.slice(0, 16)}`);
}

/** Returns the cache folder that contains the modules. The first call downloads them. */
export async function communityModules(options: ModulesOptions = {}): Promise<string> {
  const { environment = process.env, reason } = options;
  const { release, sha256 } = options.pin ?? pin;
  const modulesFolder = communityFolder(options);
  if (await isFolder(modulesFolder)) return modulesFolder;
  const base = environment['BISIM_COMMUNITY_RELEASES'] || releaseBaseUrl;
  const url = `${base}/${release}/CommunityModules-deps.jar`;
  if (/^(off|no|false|0)$/i.test(environment['BISIM_COMMUNITY'] ?? ''))
    throw downloadError(url, reason, new Error('BISIM_COMMUNITY is off'));
  const folder = dirname(modulesFolder);
  makeFolder(folder);
  if (reason !== undefined)
    printNotice(
      `${reason}. Downloading the CommunityModules to ${modulesFolder}. Set BISIM_COMMUNITY=off to decline.`,
    );
  const temporary = join(folder, randomUUID());
  try {
    const { download } = await import('./download.ts');
    // Callers that expect a short parse pass no signal, but Ctrl-C must end a download too.
    const signal = AbortSignal.any([
      terminationSignal(),
      ...(options.signal ? [options.signal] : []),
    ]);
    const jar = await download({ url, sha256, signal });
    const modules = zipEntries(jar, (name) => /^\w+\.tla$/.test(name));
    await mkdir(temporary);
    for (const [name, text] of modules) await writeFile(join(temporary, name), text);
    await rename(temporary, modulesFolder);
  } catch (error) {
    // Another process may have installed the modules first.
    if (!(await isFolder(modulesFolder))) throw downloadError(url, reason, error);
  } finally {
    await rm(temporary, { recursive: true, force: true });
  }
  return modulesFolder;
}

const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );

function downloadError(url: string, reason: string | undefined, cause: unknown): EnvironmentError {
  const { message } = cause as Error;
  const code = cause instanceof EnvironmentError ? cause.code : 'download';
  const subject =
    reason === undefined ? 'The CommunityModules' : `${reason} from the CommunityModules, which`;
  return new EnvironmentError(
    code,
    `${subject} could not be downloaded: ${message}`,
    `On a machine with network access, download ${withoutLogin(url)} and unzip it. Put its .tla files beside the spec, or name their folder with --library FOLDER or under \`libraries\` in the config${reason === undefined ? ', instead of asking for `community`' : ''}.`,
    cause,
  );
}
