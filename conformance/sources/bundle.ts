/**
 * Finds the bundled form of the toolkit (rolldown.config.js), which loads in a third of the time. A
 * bundle that is older than the compiled modules is never used, because caches are keyed by the
 * modules.
 */
import { statSync } from 'node:fs';

const toolkit = new URL('..', import.meta.url);

/** Whether this code runs from the bundle. The bundler defines the property. */
export const isBundled = (import.meta as { bundled?: boolean }).bundled === true;

function modifiedMs(file: URL): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

/** The bundle's entry for a compiled module, or the module itself if no bundle is up to date. */
export function preferBundle(module: URL): URL {
  if (!module.href.startsWith(toolkit.href)) return module;
  const name = module.href.slice(toolkit.href.length).replaceAll('/', '-');
  const entry = new URL(`../quick/${name}`, toolkit);
  // An installed package has no .tsbuildinfo, and never changes.
  const compiledMs = modifiedMs(new URL('.tsbuildinfo', toolkit)) ?? 0;
  return (modifiedMs(entry) ?? -1) >= compiledMs ? entry : module;
}
