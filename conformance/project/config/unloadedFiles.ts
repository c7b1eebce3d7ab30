/** Finds the files under a config's `code` that no check has loaded. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';

export const testFile = /(^|\/)(tests?|__tests__|__mocks__)\/|\.(test|spec)\.\w+$/;
const sourceFile = /(?<!\.d)\.[cm]?[jt]sx?$/;
/** An unindented line that is neither an import, a list of exports, nor the declaration of a type. */
const lineOfCode = /^(?!import\b|(export )?(type|interface|declare)\b|export [{*])[\w@(]/m;

/** All paths are relative to `root`. Tests, and files that hold only types, are left out. */
export function unloadedFiles(
  root: string,
  folders: readonly string[],
  loaded: ReadonlySet<string>,
): string[] {
  const paths = new Set(folders.flatMap((folder) => sourcesUnder(resolve(root, folder))));
  return [...paths]
    .map((path) => relative(root, path).replaceAll(sep, '/'))
    .filter((file) => !loaded.has(file) && !testFile.test(file))
    .filter((file) => lineOfCode.test(readFileSync(join(root, file), 'utf8')))
    .sort();
}

function sourcesUnder(path: string): string[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats?.isFile() && sourceFile.test(path) ? [path] : [];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => !entry.isSymbolicLink() && !/^(\.|node_modules$)/.test(entry.name))
    .flatMap(({ name }) => sourcesUnder(join(path, name)));
}
