/**
 * Tells from their text whether modules use a scratch database. An application's modules run before the
 * binding that imports them, so their statements come before the call of `scratchDatabase`.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { directImports, isProjectFile } from './codeClosure.ts';
import { candidatesOf } from './resolveImport.ts';

const sourceName = /\.[cm]?[jt]sx?$/;
const stringOrComment = /('[^'\n]*'|"[^"\n]*"|`[^`]*`)|\/\/.*|\/\*[^]*?\*\//g;

const codeOf = (path: string): string => readFileSync(path, 'utf8').replace(stringOrComment, '$1');

const importsAdapter = (path: string, name: string): boolean =>
  new RegExp(`['"\`]bisim/${name}['"\`]`).test(codeOf(path));

export const namesScratchDatabase = (path: string): boolean =>
  /\bscratchDatabase\b/.test(codeOf(path));

/** The option may also be a variable, or a shorthand. */
const externalOption = /[{,]\s*['"]?external['"]?\s*(?:[,}]|:(?!\s*false\b))/;

function wrapsExternalStore(path: string): boolean {
  const code = codeOf(path);
  return externalOption.test(code) && /\binterleave\b/.test(code);
}

/** The source files that the entries may import, directly or not, beginning with themselves. */
function sourcesOf(...entries: string[]): string[] {
  const files = new Set(entries.map((entry) => realpathSync(entry)));
  for (const path of files)
    if (sourceName.test(path)) for (const each of projectImports(path)) files.add(each);
  return [...files].filter((path) => sourceName.test(path));
}

export const mayWrapExternalStore = (entry: string): boolean =>
  sourcesOf(entry).some(wrapsExternalStore);

/** A doubt keeps the real database closed: the call need not be reached, and another file may re-export it. */
export function mayDeclareScratch(...entries: string[]): boolean {
  const files = sourcesOf(...entries);
  return files.some(namesScratchDatabase) && files.some((path) => importsAdapter(path, 'postgres'));
}

/** Whether a binding has a scratch store or an external one, as far as its sources show. */
export const usesDatabase = (entry: string): boolean =>
  sourcesOf(entry).some(
    (path) =>
      wrapsExternalStore(path) ||
      importsAdapter(path, 'postgres') ||
      importsAdapter(path, 'dynamodb'),
  );

/** Whether a config imports a module of a binding that may have a scratch database, or may declare one itself. */
export function mayBeginScratchCode(config: string): boolean {
  const imported = new Set(sourcesOf(config).slice(1));
  if (imported.size === 0) return false;
  const isBegun = (entry: string): boolean => sourcesOf(entry).some((path) => imported.has(path));
  return mayDeclareScratch(config, ...filesNamedBy(config).filter(isBegun));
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
