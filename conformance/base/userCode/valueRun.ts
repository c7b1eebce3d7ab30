/**
 * Guards the run of a binding that is given as a value. Its `start` may write before it asks for a scratch
 * store, and another binding of the same process may have none, so the files that define it must tell them apart.
 */
import { isFile } from '../io/isFile.ts';
import { userLinesOf } from '../runtime/callSites.ts';
import { GuardedRun, type StoreHints } from '../runtime/guardedRun.ts';
import { thread } from '../runtime/storeHost.ts';
import { hasUnresolvedImport } from './codeClosure.ts';
import { leadsTo, wrappersOfPostgres } from './externalClients.ts';
import {
  importsAdapter,
  readSourceFacts,
  sourcesOf,
  withoutProse,
  wrapsExternalStore,
} from './scratchImport.ts';
import { testFunctionFinder } from './testFunctions.ts';

interface Definition {
  readonly start: () => unknown;
  readonly actions?: object;
}

const calls = ({ start }: Definition, method: string): boolean =>
  withoutProse(String(start)).includes(`.${method}(`);

/** Without its files, a binding may have any scratch store that the process has declared. */
const cautiousHints = (binding: Definition): StoreHints => ({
  postgres: calls(binding, 'pool') || 'unknown',
  dynamodb: true,
  external: false,
});

/** The frames from here on are those of the file's importers, which may import other bindings too. */
const loaderFrame = /^\s+at (?:async |.*\bnode(?::|_modules))/m;

/** A variant, as in `{ ...base, start }`, has the files of its base. */
function definingFiles({ start, actions = start }: Definition): string[] {
  const site = thread.definitions.get(start) ?? thread.definitions.get(actions);
  const [stack = ''] = site?.stack?.split(loaderFrame, 1) ?? [];
  return userLinesOf({ stack })
    .map((line) => line.replace(/:\d+$/, ''))
    .filter(isFile);
}

function postgresHint(binding: Definition, files: readonly string[]): StoreHints['postgres'] {
  const isImported = files.some((path) => importsAdapter(path, 'postgres'));
  const isIncomplete = !thread.definitions.has(binding.start) || files.some(hasUnresolvedImport);
  const callsPool = calls(binding, 'pool');
  if (wrappersOfPostgres(files.filter(wrapsExternalStore), files).length === 0)
    return callsPool || isImported || (isIncomplete && 'unknown');
  if (!isImported) return callsPool && isIncomplete;
  // These files may define a binding on a scratch store, and another that empties an external one.
  const withoutKeys = withoutProse(String(binding.start)).replaceAll(/[{,]\s*[\w$]+\s*:/g, ' ');
  const names = withoutKeys.match(/[\w$]+/g) ?? [];
  return callsPool || leadsTo('scratchDatabase', names, files);
}

function readHints(binding: Definition): StoreHints {
  const entries = definingFiles(binding);
  if (entries.length === 0) return cautiousHints(binding);
  const files = sourcesOf(...entries);
  const external = files.some(wrapsExternalStore);
  const mayImportTables = (path: string): boolean =>
    importsAdapter(path, 'dynamodb') || hasUnresolvedImport(path);
  return {
    postgres: postgresHint(binding, files),
    dynamodb: calls(binding, 'client') || (!external && files.some(mayImportTables)),
    external,
    ...(external && { sources: readSourceFacts(entries) }),
  };
}

export function guardedRunOf(binding: object): GuardedRun {
  const { start } = binding as Partial<Definition>;
  if (typeof start !== 'function') return new GuardedRun(undefined);
  const hints = (): StoreHints => {
    try {
      return readHints(binding as Definition);
    } catch {
      // The runner has loaded these files, perhaps with a tsconfig that Bisim cannot read.
      return cautiousHints(binding as Definition);
    }
  };
  return new GuardedRun(hints, testFunctionFinder());
}

export function inGuardedRun<T>(binding: object, work: () => Promise<T>): Promise<T> {
  const run = guardedRunOf(binding);
  return run.during(work).finally(() => run.end());
}
