/**
 * Tells from their text whether modules use a scratch database. An application's modules run before the
 * binding that imports them, so their statements come before the call of `scratchDatabase`.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { directImports, isProjectFile } from './codeClosure.ts';
import { candidatesOf } from './resolveImport.ts';

const stringOrComment = /('[^'\n]*'|"[^"\n]*"|`[^`]*`)|\/\/.*|\/\*[^]*?\*\//g;
const sourceName = /\.[cm]?[jt]sx?$/;

const codeOf = (path: string): string => readFileSync(path, 'utf8').replace(stringOrComment, '$1');

export function namesScratchDatabase(path: string): boolean {
  const code = codeOf(path);
  return /\bscratchDatabase\b/.test(code) && /['"`]bisim\/postgres['"`]/.test(code);
}

/** Whether one of the files, or a file of the project that they import, names `scratchDatabase`. */
export function reachesScratchDatabase(entries: readonly string[]): boolean {
  const files = new Set(entries);
  for (const path of files) {
    if (!sourceName.test(path)) continue;
    if (namesScratchDatabase(path)) return true;
    for (const each of projectImports(path)) files.add(each);
  }
  return false;
}

export const projectImports = (path: string): string[] =>
  directImports(path)
    .map((each) => realpathSync(each))
    .filter(isProjectFile);

/** The source files whose paths a config has as strings, such as its bindings. */
export function filesNamedBy(config: string): string[] {
  return [...codeOf(config).matchAll(stringOrComment)]
    .map(([quoted]) => quoted.slice(1, -1))
    .filter((name) => sourceName.test(name))
    .flatMap((name) => candidatesOf(config, name));
}
