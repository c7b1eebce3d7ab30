/** Loads triad's bundles (rolldown.config.js), which start several times faster than its modules. */
import { statSync } from 'node:fs';

const projects = ['.', 'api', 'item', 'protocol', 'recorded', 'services', 'storage', 'platform'];

const modifiedMs = (path: string): number | undefined =>
  statSync(new URL(path, import.meta.url), { throwIfNoEntry: false })?.mtimeMs;

/** Falls back to `importModule` if the bundle is missing or the sources were compiled after it. */
export function importBundle<T>(name: string, importModule: () => Promise<T>): Promise<T> {
  const bundle = `../../quick-triad/${name}`;
  // An installed package has no .tsbuildinfo files, and so always uses the bundle.
  const compiledMs = Math.max(
    ...projects.map((each) => modifiedMs(`../${each}/.tsbuildinfo`) ?? 0),
  );
  return (modifiedMs(bundle) ?? -1) >= compiledMs
    ? (import(new URL(bundle, import.meta.url).href) as Promise<T>)
    : importModule();
}
