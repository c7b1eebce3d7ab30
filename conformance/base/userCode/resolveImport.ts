/** Finds the files that an import may load, without loading them. */
import { existsSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type * as jiti from 'jiti';
import { isFile } from '../io/isFile.ts';
import { readText } from '../io/utf8.ts';
import { packageNameOf, readManifestField } from './installedPackages.ts';
import {
  addedConditions,
  nodeConditions,
  preloadedModules,
  type ImportKind,
} from './nodeOptions.ts';

/** The file extensions that jiti and Node try when they resolve an import. */
const extensions = ['js', 'mjs', 'cjs', 'ts', 'tsx', 'mts', 'cts', 'mtsx', 'ctsx', 'json', 'node'];

/** Returns every file that a path may resolve to. The loader decides which of them runs. */
export function candidatesOf(importer: string, path: string): string[] {
  const base = resolve(dirname(importer), path);
  const manifest = join(base, 'package.json');
  const main = readManifestField(manifest, 'main');
  return main === undefined
    ? filesAt(base)
    : [...filesAt(base), manifest, ...filesAt(resolve(base, main))];
}

const tsxSourceOf = (path: string): string => path.replace(/\.js$/, '.tsx');

/** `./view.js` may stand for `view.tsx`, which jiti does not try. */
export function withTsxSource(importer: string, specifier: string): string {
  if (!/^\..*\.js$/.test(specifier)) return specifier;
  const exists = (path: string): boolean => existsSync(resolve(dirname(importer), path));
  const source = tsxSourceOf(specifier);
  return exists(source) && !exists(specifier) ? source : specifier;
}

function filesAt(base: string): string[] {
  const source = base.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
  const withExtensions = extensions.flatMap((extension) => [
    `${base}.${extension}`,
    join(base, `index.${extension}`),
  ]);
  // A missing file is the usual case, and `isFile` pays for an exception on it.
  return [base, source, tsxSourceOf(base), ...withExtensions].filter(
    (path) => existsSync(path) && isFile(path),
  );
}

/** The real path that the `exports`, `main` or `imports` of a package.json give to a name. */
export function packageEntry(
  importer: string,
  name: string,
  kind: ImportKind = 'import',
  customConditions: readonly string[] = [],
): string | undefined {
  const { createJiti } = createRequire(import.meta.url)('jiti') as typeof jiti;
  const resolver = createJiti(importer, { fsCache: false });
  const conditions = [...nodeConditions(kind), ...customConditions];
  const url = resolver.esmResolve(name, { try: true, conditions });
  const path = url && fileURLToPath(url);
  return path && isFile(path) ? realpathSync(path) : undefined;
}

/** The files that Node has run before the program, whose names are relative to `cwd`. */
export function preloadedFiles(cwd: string): string[] {
  return preloadedModules()
    .filter((name) => !/^(data|node):/.test(name))
    .flatMap(
      (name) => packageEntry(cwd, name.startsWith('file:') ? fileURLToPath(name) : name) ?? [],
    );
}

/** If the file that a condition selects is missing, jiti would run the package's default instead. */
function rejectMissingTarget(importer: string, name: string): void {
  if (addedConditions().length === 0 || name.startsWith('.')) return;
  try {
    createRequire(resolve(importer)).resolve(name);
  } catch (error) {
    // Node names the package, or its package.json, only if it has selected a target.
    const { code, path } = error as NodeJS.ErrnoException;
    if (code !== 'MODULE_NOT_FOUND' || path === undefined) return;
    // Another package may merely lack a build for `require`.
    const manifest = readText(isFile(path) ? path : join(path, 'package.json'));
    if (addedConditions().some((each) => manifest.includes(`"${each}":`))) throw error;
  }
}

/**
 * Makes a module's loader select among `exports` and `imports` as Node does. jiti has a copy of Node's
 * algorithm, but only the conditions `node`, `import` and `require`. Node's own resolver cannot be asked
 * about another module's `import`, and knows no TypeScript.
 */
export function withNodeConditions(loader: jiti.Jiti, importer: string): jiti.Jiti {
  const ofImport = { conditions: nodeConditions('import') };
  // jiti takes this option here too, although its types omit it.
  const ofRequire: object = { conditions: nodeConditions('require') };
  const resolvePath = (name: string, options?: object): string => {
    rejectMissingTarget(importer, name);
    return loader.resolve(name, { ...options, ...ofRequire });
  };
  const require = (name: string): unknown => {
    const isExact = name.startsWith('.') || isBuiltin(name) || packageNameOf(name) === 'bisim';
    return loader(isExact ? name : resolvePath(name));
  };
  return Object.assign(require, loader, {
    resolve: Object.assign(resolvePath, loader.resolve),
    esmResolve: (name: string, options?: string | object) =>
      loader.esmResolve(name, {
        ...(typeof options === 'string' ? { parentURL: options } : options),
        ...ofImport,
      }),
    async import(name: string) {
      rejectMissingTarget(importer, name);
      return loader.import(name, ofImport);
    },
  });
}
