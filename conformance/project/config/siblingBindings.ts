/**
 * Discovers the binding of a new spec, in the folders of the bindings that the config names. A file
 * is loaded only if its text suggests that it is such a binding.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const isSource = (name: string): boolean =>
  /\.[cm]?[jt]s$/.test(name) && !/\.(test|spec|types|d)\.[cm]?[jt]s$/.test(name);

/**
 * Finds other files in the folders of `configuredPaths` that bind the given spec. Bindings of pure
 * functions take precedence over bindings of a running system.
 */
export function findSiblingBindings(configuredPaths: readonly string[], spec: string): string[] {
  const pureBindings = siblingsMatching(configuredPaths, [spec], /\bdefineBinding\b/);
  return pureBindings.length > 0
    ? pureBindings
    : siblingsMatching(configuredPaths, [spec], /\bdefineRunningBinding\b/);
}

/** Finds the files beside these bindings that define one for any of the specs, and are not `used`. */
export function unusedSiblingBindings(
  configuredPaths: readonly string[],
  specs: readonly string[],
  used: readonly string[],
): string[] {
  return siblingsMatching(configuredPaths, specs, /\bdefine(Running)?Binding\s*[(<]/, used);
}

function siblingsMatching(
  configuredPaths: readonly string[],
  specs: readonly string[],
  definition: RegExp,
  excluded = configuredPaths,
): string[] {
  const folders = [...new Set(configuredPaths.map((path) => dirname(path)))];
  const siblings = folders
    .flatMap((folder) =>
      readdirSync(folder)
        .filter(isSource)
        .map((name) => join(folder, name)),
    )
    .filter((path) => !excluded.includes(path));
  return siblings.filter((path) => {
    const text = readFileSync(path, 'utf8');
    return definition.test(text) && specs.some((spec) => text.includes(spec));
  });
}
