/**
 * Loads one of triad's prebuilt bundles (see scripts/rolldown.config.js). A bundle starts several times
 * faster than the separate modules that it was built from.
 */
import { statSync } from 'node:fs';

/** The TypeScript projects in `src`, whose .compiled files show when they were last compiled. */
const projects = ['.', 'api', 'item', 'protocol', 'recorded', 'services', 'storage', 'platform'];

const modifiedMs = (path: string): number | undefined =>
  statSync(new URL(path, import.meta.url), { throwIfNoEntry: false })?.mtimeMs;

/** Falls back to `importModule` if the bundle is missing or the sources were compiled after it. */
export function importBundle<T>(name: string, importModule: () => Promise<T>): Promise<T> {
  const bundle = `../../bundle-triad/${name}`;
  // An installed package has no .compiled files, and so always uses the bundle.
  const compiledMs = Math.max(...projects.map((each) => modifiedMs(`../${each}/.compiled`) ?? 0));
  return (modifiedMs(bundle) ?? -1) >= compiledMs
    ? (import(new URL(bundle, import.meta.url).href) as Promise<T>)
    : importModule();
}
