/**
 * Finds the bundled form of the toolkit, which scripts/rolldown.config.js writes to dist/bundle and which
 * loads in a third of the time. A bundle that is older than the compiled modules is never used,
 * because cache keys contain the hash of those modules and not of the bundle.
 */
import { existsSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const toolkitUrl = new URL('../..', import.meta.url);

/** Whether this code runs from the bundle. The bundler defines the property. */
export const isBundled = (import.meta as { bundled?: boolean }).bundled === true;

function modifiedMs(file: URL): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

/** The bundle's entry for a compiled module, or the module itself if no bundle is up to date. */
export function preferBundle(module: URL): URL {
  if (!module.href.startsWith(toolkitUrl.href)) return module;
  const name = module.href.slice(toolkitUrl.href.length).replaceAll('/', '-');
  const entry = new URL(`../bundle/${name}`, toolkitUrl);
  // An installed package has no .compiled, and never changes.
  const compiledMs = modifiedMs(new URL('.compiled', toolkitUrl)) ?? 0;
  return (modifiedMs(entry) ?? -1) >= compiledMs ? entry : module;
}

/**
 * Resolves a worker's module relative to the URL `baseUrl`. Returns undefined if it is not built,
 * because Node cannot run our sources by stripping their types.
 */
export function findBuiltWorker(name: string, baseUrl: string): string | undefined {
  const path = fileURLToPath(preferBundle(new URL(name, baseUrl)));
  return existsSync(path) ? path : undefined;
}

/**
 * Like `findBuiltWorker`, for callers that cannot work without a thread. When the toolkit runs from its
 * sources, this falls back to the module in `dist`.
 */
export function resolveWorkerPath(name: string, baseUrl: string): string {
  const toolkitOffset = baseUrl.lastIndexOf('/conformance/');
  const distUrl = `${baseUrl.slice(0, toolkitOffset)}/dist${baseUrl.slice(toolkitOffset)}`;
  return findBuiltWorker(name, baseUrl) ?? fileURLToPath(new URL(name, distUrl));
}
