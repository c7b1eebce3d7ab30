/**
 * Finds and hashes the installed packages that code imports. Their content is hashed, and not a
 * lockfile, because each directory may have its own, and `node_modules` need not match it.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { hashFiles, hashParts } from '../cache/contentHash.ts';
import { readText } from '../io/utf8.ts';

/** Beyond this size, hashing may take longer than the check that it could save. */
const bytesMax = 64 << 20;

/** The built-in modules through which code can read inputs that are not imports. */
export const ioModules =
  '(?:node:)?(?:fs|fs/promises|child_process|cluster|worker_threads|net|tls|dgram|dns|http|https|http2|module|vm|sqlite|os|process)';
const ioImportPattern = new RegExp(
  `(?:\\bfrom|\\b(?:import|require)\\s*\\()\\s*['"]${ioModules}['"]`,
);

export const packageNameOf = (specifier: string): string =>
  /^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? '';

/** The real folder of the package that `specifier` names in `folder`, if it is installed. */
export function findPackage(folder: string, specifier: string): string | undefined {
  const path = join(folder, 'node_modules', packageNameOf(specifier));
  if (existsSync(path)) return realpathSync(path);
  return folder === dirname(folder) ? undefined : findPackage(dirname(folder), specifier);
}

/** A string in a package.json. Undefined if the file is missing or malformed, which Node reports. */
export function readManifestField(
  path: string,
  field: 'main' | 'name' | 'type' | 'version',
): string | undefined {
  try {
    const value = (JSON.parse(readText(path)) as Record<string, unknown>)[field];
    return typeof value === 'string' ? value : undefined;
  } catch {
    return undefined;
  }
}

/** The nearest package.json decides whether a `.js` file is CommonJS or an ES module. */
export function moduleTypeOf(folder: string): string | undefined {
  const manifest = join(folder, 'package.json');
  if (existsSync(manifest)) return readManifestField(manifest, 'type');
  return folder === dirname(folder) ? undefined : moduleTypeOf(dirname(folder));
}

/** A linked package, such as a workspace member, may import any file of its repository. */
export function isLinked(packageFolder: string): boolean {
  return !/[\\/]node_modules[\\/]/.test(packageFolder);
}

/** `opaque` says why the packages' behaviour may change although their content does not. */
export type PackagesHash =
  | { readonly hash: string; readonly scripts: readonly string[] }
  | { readonly opaque: string };

/** Hashes the packages in these folders, and all that they depend on. */
export function hashPackages(folders: Iterable<string>, root: string): PackagesHash {
  const reached = new Set(folders);
  const hashes: string[] = [];
  const scripts: (readonly string[])[] = [];
  let bytesLeft = bytesMax;
  for (const folder of reached) {
    if (isLinked(folder)) return { opaque: `${relative(root, folder)} is a linked package` };
    const files = listPackageFiles(folder);
    bytesLeft -= files.reduce((sum, { size }) => sum + size, 0);
    if (bytesLeft < 0) return { opaque: 'the imported packages are too large to hash' };
    const result = hashPackage(folder, files);
    if ('reader' in result)
      return { opaque: `${relative(root, result.reader)} can read files or reach other programs` };
    hashes.push(result.hash);
    scripts.push(files.map(({ path }) => path).filter(isScript));
    for (const name of dependenciesOf(folder)) {
      const dependency = findPackage(folder, name);
      if (dependency !== undefined) reached.add(dependency);
    }
  }
  return { hash: hashParts(hashes), scripts: scripts.flat() };
}

const isScript = (path: string): boolean => /\.[cm]?js$/.test(path);

interface PackageFile {
  readonly path: string;
  readonly size: number;
  readonly changedMs: number;
}

/** Leaves out nested packages, which are reached as dependencies, and files that never run. */
function listPackageFiles(folder: string): PackageFile[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listPackageFiles(path);
    if (/\.(d\.[cm]?ts|map|md)$/.test(entry.name)) return [];
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() === true ? [{ path, size: stats.size, changedMs: stats.ctimeMs }] : [];
  });
}

/** `reader` is a file that imports a module for input and output. */
type PackageHash = { readonly hash: string } | { readonly reader: string };

/** A project's bindings share most of their packages. */
const hashedPackages = new Map<string, { listing: string; result: PackageHash }>();

function hashPackage(folder: string, files: readonly PackageFile[]): PackageHash {
  const listing = JSON.stringify(files);
  const known = hashedPackages.get(folder);
  if (known?.listing === listing) return known.result;
  const paths = files.map(({ path }) => path);
  const reader = paths.find(
    (path) => isScript(path) && ioImportPattern.test(readFileSync(path, 'latin1')),
  );
  const result = reader === undefined ? { hash: hashFiles(folder, paths) } : { reader };
  hashedPackages.set(folder, { listing, result });
  return result;
}

function dependenciesOf(folder: string): string[] {
  const path = join(folder, 'package.json');
  try {
    const manifest = JSON.parse(readText(path)) as Record<string, object | undefined>;
    const fields = ['dependencies', 'optionalDependencies', 'peerDependencies'];
    return fields.flatMap((field) => Object.keys(manifest[field] ?? {}));
  } catch {
    // Node also loads a folder that has no manifest.
    return [];
  }
}
