/** Finds the files that an import may load, without loading them. */
import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type * as jiti from 'jiti';
import { isFile } from '../io/isFile.ts';
import { readManifestField } from './installedPackages.ts';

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
  conditions: readonly string[] = ['import'],
): string | undefined {
  const { createJiti } = createRequire(import.meta.url)('jiti') as typeof jiti;
  const resolver = createJiti(importer, { fsCache: false });
  const url = resolver.esmResolve(name, { try: true, conditions: ['node', ...conditions] });
  const path = url && fileURLToPath(url);
  return path && isFile(path) ? realpathSync(path) : undefined;
}
