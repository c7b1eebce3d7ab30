import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

/**
 * The possible file names of a project's config. They are in a separate module so that callers can
 * look for the file without loading the config reader.
 */
export const configNames = ['bisim.config.ts', 'bisim.config.js', 'bisim.config.mjs'];

export function configIn(folder: string): string | undefined {
  return configNames.map((name) => join(folder, name)).find((path) => existsSync(path));
}

/** The config in `start` or in the nearest of its ancestors that has one. */
export function nearestConfig(start: string): string | undefined {
  const folder = resolve(start);
  return (
    configIn(folder) ?? (folder === dirname(folder) ? undefined : nearestConfig(dirname(folder)))
  );
}

/** Each config has its own baseline: that of `bisim.config.ts` is `bisim.baseline.json`. */
export const baselinePathOf = (configPath: string): string =>
  `${configPath.replace(/(\.config)?\.\w+$/, '')}.baseline.json`;
