/** Reads the parts of a project's config that apply to every command, and not only to `verify`. */
import { readFileSync } from 'node:fs';
import type { Config, LoadedConfig } from '../../config.ts';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { isUnchanged, stamped } from '../../base/cache/contentHash.ts';
import { hashToolkitFile } from '../../base/installation/toolkitHash.ts';
import { nearestConfig } from '../../base/io/configNames.ts';
import { gapKinds } from '../../base/verdict/gapKinds.ts';

export type ProjectSettings = Pick<
  Config,
  'libraries' | 'community' | 'gaps' | 'specDirectories' | 'races' | 'clusters' | 'checker'
> &
  Pick<LoadedConfig, 'declinesCommunity'>;

/**
 * Loading a config loads the whole toolkit, which takes a
 * third of a quick command's time, so the result is cached for configs that are plain data.
 */
export async function readProjectSettings(path: string): Promise<ProjectSettings> {
  const version = stamped([path]);
  const text = readFileSync(path, 'utf8');
  if (!isPlainData(text)) return loadProjectSettings(path);
  const cache = new Cache();
  const key = cacheKey(['settings', hashToolkitFile('config'), ...Object.keys(gapKinds), text]);
  const cached = (await cache.getJson(key)) as ProjectSettings | undefined;
  if (cached !== undefined) return cached;
  const settings = await loadProjectSettings(path);
  if (isUnchanged(version, () => readFileSync(path, 'utf8') === text))
    await cache.putJson(key, settings);
  return settings;
}

/** The `checker` of the project that the first of these folders belongs to, or else the second, and so on. */
export async function readConfiguredChecker(
  folders: readonly string[],
): Promise<Config['checker']> {
  const path = folders.map((folder) => nearestConfig(folder)).find((each) => each !== undefined);
  return path === undefined ? undefined : (await readProjectSettings(path)).checker;
}

let isIsolating = false;

/** For a process that watches files: from now on, no config is evaluated in its own thread. */
export function isolateConfigs(): void {
  isIsolating = true;
}

async function loadProjectSettings(path: string): Promise<ProjectSettings> {
  if (!isIsolating) return evaluateSettings(path);
  return (await import('./isolatedSettings.ts')).isolatedSettings(path);
}

export async function evaluateSettings(path: string): Promise<ProjectSettings> {
  const { loadConfig } = await import('../../config.ts');
  const { config, declinesCommunity } = await loadConfig(path, cacheFolder('transpiled'));
  return { ...config, ...(declinesCommunity && { declinesCommunity }) };
}

const commentOrString =
  /\/\/.*|\/\*[^]*?\*\/|'(?:[^'\\\n]|\\[^])*'|"(?:[^"\\\n]|\\[^])*"|`(?:[^`\\$]|\\[^])*`/g;
const defineConfigFile =
  /^\s*import\s*\{\s*defineConfig\s*\}\s*from\s*"bisim"\s*;?\s*export\s+default\s+defineConfig\(([^]*)\)\s*;?\s*$/;
const literalToken = /""|\b\w+\s*:|\b(?:true|false|\d+)\b|[[\]{},:\s]/g;

/**
 * Whether a config is only a `defineConfig` call with literals, so that it always evaluates to the
 * same value.
 */
export function isPlainData(text: string): boolean {
  const textWithoutStrings = text.replace(commentOrString, (token) => {
    if (token.startsWith('/')) return ' ';
    return token.slice(1, -1) === 'bisim' ? '"bisim"' : '""';
  });
  const data = defineConfigFile.exec(textWithoutStrings)?.[1];
  return data !== undefined && data.replaceAll('"bisim"', '""').replace(literalToken, '') === '';
}
