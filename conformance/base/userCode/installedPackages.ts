/** Finds the installed packages that code imports, and their files. */
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../errors/attempt.ts';
import { isFile } from '../io/isFile.ts';
import { readText } from '../io/utf8.ts';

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
  const value = attempt(() => (JSON.parse(readText(path)) as Record<string, unknown>)[field]);
  return typeof value === 'string' ? value : undefined;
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

/** The files of the packages in these folders and of all that they depend on, by package. */
export function listPackages(folders: readonly string[]): Map<string, string[]> {
  const reached = new Set(folders);
  for (const folder of reached) {
    for (const name of dependenciesOf(folder).filter((each) => each !== 'bisim')) {
      const dependency = findPackage(folder, name);
      if (dependency !== undefined) reached.add(dependency);
    }
  }
  return new Map([...reached].map((folder) => [folder, listPackageFiles(folder)]));
}

/** Leaves out nested packages, which are reached as dependencies, and files that never run. */
function listPackageFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (/^(node_modules|\.git)$|\.(d\.[cm]?ts|map|md)$/.test(entry.name)) return [];
    if (entry.isDirectory()) return listPackageFiles(path);
    return entry.isFile() || isFile(path) ? path : [];
  });
}

function dependenciesOf(folder: string): string[] {
  const path = join(folder, 'package.json');
  try {
    const manifest = JSON.parse(readText(path)) as Record<string, object | undefined>;
    const fields = ['dependencies', 'optionalDependencies', 'peerDependencies'];
    // Prisma's client requires what was generated for it, which no manifest names.
    const generated = folder.includes('@prisma') ? ['.prisma'] : [];
    return [...fields.flatMap((field) => Object.keys(manifest[field] ?? {})), ...generated];
  } catch {
    // Node also loads a folder that has no manifest.
    return [];
  }
}
