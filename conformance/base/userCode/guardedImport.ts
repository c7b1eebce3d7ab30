/** Keeps an import of the user's code away from real databases, if that code has a scratch database. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { LoadedCode } from '../postgres/confinement/loadedCode.ts';
import { connectionGuard } from '../postgres/ownConnections.ts';
import { commandScope } from '../runtime/storeHost.ts';
import type { ImportScope } from '../runtime/storeScopes.ts';
import { mayBeginScratchCode, mayDeclareScratch, namesScratchDatabase } from './scratchImport.ts';

const codeByModule = new WeakMap<object, LoadedCode>();
const codeByConfig = new Map<string, LoadedCode>();

export async function guardedImport(
  path: string,
  isConfig: boolean,
  evaluate: () => Promise<unknown>,
): Promise<unknown> {
  if (!existsSync(path)) return evaluate();
  const entry = resolve(path);
  const code = new LoadedCode(() =>
    isConfig ? mayBeginScratchCode(entry) : mayDeclareScratch(entry),
  );
  // In the user's own process no scratch database can run, but a config may import the application of one.
  if (commandScope() === undefined && !code.mayHaveScratch) return evaluate();
  const guard = connectionGuard();
  if (isConfig) {
    // A config declares no database itself, but the modules that it imports may begin lasting work.
    code.isDeclared = code.mayHaveScratch;
    codeByConfig.set(entry, code);
  }
  if (code.isDeclared || namesScratchDatabase(entry)) guard.prepare();
  const module = await guard.guardImport(code, isConfig, evaluate);
  codeByModule.set(Object(module) as object, code);
  return module;
}

/** Returns undefined if the module has no scratch database. */
export function importScopeOf(module: object): ImportScope | undefined {
  const code = codeByModule.get(module);
  if (code?.isDeclared !== true) return undefined;
  return (work) => connectionGuard().inBackgroundOf(code, work);
}

/** Throws if work that the import of a config began has been stopped since. */
export function checkConfigImport(path: string): void {
  const error = codeByConfig.get(resolve(path))?.error;
  if (error !== undefined) throw error;
}
