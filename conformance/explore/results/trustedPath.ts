// A result file never causes code to run by itself. Without a spec or binding on the command line,
// only the current project's config and the bindings that it lists are loaded.

import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { loadConfig } from '../../config.ts';
import { projectRoot } from '../../model/specFiles.ts';
import { cacheFolder } from '../../sources/cacheFolder.ts';
import { configNames } from '../../sources/configNames.ts';
import { shellWord } from '../../sources/shellWord.ts';
import { UsageError } from '../../sources/usageError.ts';

function configOf(folder: string): string | undefined {
  const root = projectRoot(folder);
  return configNames.map((name) => join(root, name)).find((path) => existsSync(path));
}

async function isListed(binding: string, configPath: string | undefined): Promise<boolean> {
  if (configPath === undefined) return false;
  const { root, config } = await loadConfig(configPath, cacheFolder('transpiled'));
  const listed = config.rooms.flatMap((room) => room.binding ?? []);
  return listed.some((path) => resolve(root, path) === binding);
}

/** Returns the binding if the project lists it, and otherwise the spec. */
export async function trustedPath(
  { spec, binding }: { spec: string; binding: string | undefined },
  { file, cwd }: { file: string; cwd: string },
): Promise<string> {
  const own = configOf(cwd);
  if (binding !== undefined && (await isListed(binding, own))) return binding;
  requireOwnConfig(spec, { file, cwd, trusted: [cwd] });
  return spec;
}

/** Opening a module runs the config of its project, which must be that of a trusted directory. */
export function requireOwnConfig(
  path: string,
  { file, cwd, trusted }: { file: string; cwd: string; trusted: readonly string[] },
): void {
  const config = configOf(dirname(path));
  if (config === undefined || trusted.some((folder) => configOf(folder) === config)) return;
  const flag = path.endsWith('.tla') ? '' : '--config ';
  throw new UsageError(
    'untrusted-result',
    `${file} refers to another project, and opening it would run ${config}`,
    `If you trust that project, add ${flag}${shellWord(relative(cwd, path))} to the command.`,
  );
}
