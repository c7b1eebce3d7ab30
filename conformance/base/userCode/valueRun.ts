/**
 * Guards the run of a binding that is given as a value. Its `start` may write before it asks for a scratch
 * store, and another binding of the same process may have none, so the files that define it must tell them apart.
 */
import { isFile } from '../io/isFile.ts';
import { userLinesOf } from '../runtime/callSites.ts';
import { GuardedRun, type StoreHints } from '../runtime/guardedRun.ts';
import { thread } from '../runtime/storeHost.ts';
import { importsAdapter, readSourceFacts, sourcesOf, wrapsExternalStore } from './scratchImport.ts';

/** Without its files, a binding may have any scratch store that the process has declared. */
const cautiousHints: StoreHints = { postgres: true, dynamodb: true, external: false };

/** The frames from here on are those of the file's importers, which may import other bindings too. */
const loaderFrame = /^\s+at (?:async |.*\bnode(?::|_modules))/m;

function readHints(start: () => unknown): StoreHints {
  const [stack = ''] = thread.definitions.get(start)?.stack?.split(loaderFrame, 1) ?? [];
  const lines = userLinesOf({ stack });
  const entries = lines.map((line) => line.replace(/:\d+$/, '')).filter(isFile);
  if (entries.length === 0) return cautiousHints;
  const files = sourcesOf(...entries);
  const external = files.some(wrapsExternalStore);
  const imports = (adapter: string): boolean => files.some((path) => importsAdapter(path, adapter));
  // One file may define a binding on a scratch store, and another that empties an external one.
  const calls = (method: string): boolean => String(start).includes(`.${method}(`);
  const wrapsPostgres = (): boolean => readSourceFacts(entries).externalFiles().length > 0;
  return {
    postgres: calls('pool') || (imports('postgres') && !(external && wrapsPostgres())),
    dynamodb: calls('client') || (imports('dynamodb') && !external),
    external,
  };
}

export function guardedRunOf(binding: object): GuardedRun {
  const { start } = binding as { readonly start?: () => unknown };
  if (typeof start !== 'function') return new GuardedRun(undefined);
  return new GuardedRun(() => {
    try {
      return readHints(start);
    } catch {
      // The runner has loaded these files, perhaps with a tsconfig that Bisim cannot read.
      return cautiousHints;
    }
  });
}

export function inGuardedRun<T>(binding: object, work: () => Promise<T>): Promise<T> {
  const run = guardedRunOf(binding);
  return run.during(work).finally(() => run.end());
}
