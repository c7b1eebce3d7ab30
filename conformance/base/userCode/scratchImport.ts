/**
 * Tells from their text whether modules use a scratch database. An application's modules run before the
 * binding that imports them, so their statements come before the call of `scratchDatabase`.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { urlsIn } from '../postgres/confinement/childEnvironment.ts';
import type { SourceFacts } from '../postgres/confinement/loadedCode.ts';
import { directImports, isProjectFile } from './codeClosure.ts';
import { wrappersOfPostgres } from './externalClients.ts';
import { candidatesOf } from './resolveImport.ts';
import { findScratchCall, sourceName } from './scratchCall.ts';

const stringOrComment = /('[^'\n]*'|"[^"\n]*"|`[^`]*`)|\/\/.*|\/\*[^]*?\*\//g;

const codeOf = (path: string): string => readFileSync(path, 'utf8').replace(stringOrComment, '$1');

const importsAdapter = (path: string, name: string): boolean =>
  new RegExp(`['"\`]bisim/${name}['"\`]`).test(codeOf(path));

export const namesScratchDatabase = (path: string): boolean =>
  importsAdapter(path, 'postgres') && /\bscratchDatabase\b/.test(codeOf(path));

/** The option may also be a variable, or a shorthand. */
const externalOption = /[{,]\s*['"]?external['"]?\s*(?:[,}]|:(?!\s*false\b))/;

function wrapsExternalStore(path: string): boolean {
  const code = codeOf(path);
  return externalOption.test(code) && /\binterleave\b/.test(code);
}

/** The source files that the entries may import, directly or not, beginning with themselves. */
export function sourcesOf(...entries: string[]): string[] {
  const files = new Set(entries.map((entry) => realpathSync(entry)));
  for (const path of files)
    if (sourceName.test(path)) for (const each of projectImports(path)) files.add(each);
  return [...files].filter((path) => sourceName.test(path));
}

export const mayWrapExternalStore = (entry: string): boolean =>
  sourcesOf(entry).some(wrapsExternalStore);

export function readSourceFacts(entries: readonly string[]): SourceFacts {
  const files = sourcesOf(...entries);
  const namesScratch = files.some(namesScratchDatabase);
  const urlTexts = namesScratch ? entries.flatMap((entry) => findScratchCall(entry) ?? []) : [];
  const text = urlTexts.join(' ');
  const variables = ['DATABASE_URL', ...(text.match(/\w+/g) ?? [])];
  let externalFiles: string[] | undefined;
  return {
    hasScratch: urlTexts.length > 0,
    externalFiles: () =>
      (externalFiles ??= namesScratch
        ? wrappersOfPostgres(files.filter(wrapsExternalStore), files)
        : []),
    realUrls() {
      const { PGDATABASE: database } = process.env;
      const urls = urlsIn([text, ...variables.map((name) => process.env[name])].join(' '));
      return database ? [...urls, `postgres:///${database}`] : urls;
    },
  };
}

/** Whether a binding has a scratch store or an external one, as far as its sources show. */
export const usesDatabase = (entry: string): boolean =>
  sourcesOf(entry).some(
    (path) =>
      wrapsExternalStore(path) ||
      importsAdapter(path, 'postgres') ||
      importsAdapter(path, 'dynamodb'),
  );

/** The config, and those of its bindings of which it imports a module itself. Empty if there is nothing to guard. */
export function entriesBegunBy(config: string): string[] {
  const imported = new Set(sourcesOf(config).slice(1));
  if (imported.size === 0) return [];
  const named = filesNamedBy(config);
  if (!sourcesOf(config, ...named).some(namesScratchDatabase)) return [];
  const isBegun = (entry: string): boolean => sourcesOf(entry).some((path) => imported.has(path));
  return [config, ...named.filter(isBegun)];
}

const projectImports = (path: string): string[] =>
  directImports(path)
    .map((each) => realpathSync(each))
    .filter(isProjectFile);

/** The source files whose paths a config has as strings, such as its bindings. */
function filesNamedBy(config: string): string[] {
  return [...codeOf(config).matchAll(stringOrComment)]
    .map(([quoted]) => quoted.slice(1, -1))
    .filter((name) => sourceName.test(name))
    .flatMap((name) => candidatesOf(config, name));
}
