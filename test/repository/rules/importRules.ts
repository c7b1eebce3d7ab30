/**
 * Checks which directories may import which. `protocol`, `item` and `platform` import no other
 * directory, imports point toward lower layers, the toolkit knows nothing about the database, and
 * no two directories import each other.
 */
import type { FileSet, Violation } from './fileSet.ts';
import { importsOf, isCode } from './fileSet.ts';
import { runtimeImports } from './runtimeImports.ts';

const mayImport: Readonly<Record<string, readonly string[]>> = {
  main: ['services', 'recorded', 'api', 'platform'],
  recorded: ['protocol', 'storage'],
  api: ['services', 'item', 'platform'],
  services: ['protocol', 'item', 'storage', 'platform'],
  storage: ['protocol', 'item', 'platform'],
  protocol: [],
  item: [],
  platform: [],
  conformance: [],
  bench: ['*'],
  test: ['*'],
  scripts: [],
  root: [],
};

const topLevelNames = ['specs', 'src', 'conformance', 'test', 'bench', 'docs', 'scripts'];

/** Returns the directory that a path belongs to: a folder of src, or a top-level folder. */
export function directoryOf(path: string): string {
  const [topFolder = '', second = '', third] = path.split('/');
  if (topFolder === 'src') return third === undefined ? second.replace(/\.[jt]s$/, '') : second;
  return second === '' || topFolder.startsWith('.') ? 'root' : topFolder;
}

/** For the mutual-import rule, each group and top-level file of the toolkit counts separately. */
function importUnitOf(path: string): string {
  const directory = directoryOf(path);
  if (directory !== 'conformance') return directory;
  return path.split('/').slice(0, 2).join('/');
}

/** Only the listed top-level folders may exist. */
export function onlyKnownTopLevelFolders(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const path of files.keys()) {
    const [topFolder = '', rest] = path.split('/');
    if (rest === undefined || topFolder.startsWith('.') || topLevelNames.includes(topFolder))
      continue;
    violations.push({
      path,
      message: `the top-level folder ${topFolder}/ is not in the architecture`,
    });
  }
  return violations;
}

/** Imports between directories must be listed in `mayImport`, and only tests may import tests. */
export function importsFollowTheArchitecture(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    if (!isCode(path)) continue;
    const directory = directoryOf(path);
    const allowed = mayImport[directory];
    if (!allowed) {
      violations.push({ path, message: `the directory ${directory} is not in the architecture` });
      continue;
    }
    for (const { target, relative } of importsOf(path, text)) {
      if (!relative) continue;
      const targetDirectory = directoryOf(target);
      if (targetDirectory === directory || allowed.includes('*') === true) {
        if (targetDirectory !== 'test' || directory === 'test') continue;
      } else if (allowed.includes(targetDirectory)) continue;
      if (directory === 'root' && /^(conformance|test\/repository)\//.test(target)) continue;
      violations.push({
        path,
        message: `${directory} may not import ${targetDirectory} (${target})`,
      });
    }
  }
  return violations;
}

/**
 * The packages that pure directories may import. They are pure too: exact arithmetic and parsing.
 */
const pureImports: Readonly<Record<string, readonly string[]>> = {
  protocol: [],
  item: ['big.js', 'chevrotain'],
};

interface Manifest {
  readonly bin?: Record<string, string>;
  readonly exports?: Record<string, { readonly default?: string }>;
  readonly dependencies?: Record<string, string>;
  readonly peerDependencies?: Record<string, string>;
  readonly devDependencies?: Record<string, string>;
}

/** The files of triad that an installed package loads outside the bundles. See scripts/packageFiles.js. */
function unbundledSources(files: FileSet, { bin = {}, exports = {} }: Manifest): Set<string> {
  const entries = [...Object.values(bin), ...Object.values(exports).map((to) => to.default ?? '')];
  const reached = new Set([
    ...entries.map((path) => path.replace(/^(?:\.\/)?dist\/(.*)\.js$/, '$1.ts')),
    ...[...files.keys()].filter((path) => path.startsWith('src/recorded/')),
  ]);
  for (const path of reached) {
    if (!path.startsWith('src/') || !isCode(path)) continue;
    for (const target of runtimeImports(files, path)) reached.add(target);
  }
  return reached;
}

/**
 * The toolkit and the database may import only packages that are installed with them, and pure
 * directories only pure ones. Code that ships only in triad's bundles may also import development
 * dependencies, which the bundles inline.
 */
export function packagesAreDeclared(files: FileSet): Violation[] {
  const manifest = JSON.parse(files.get('package.json') ?? '{}') as Manifest;
  const installed = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies });
  const inlinable = [...installed, ...Object.keys(manifest.devDependencies ?? {})];
  const unbundled = unbundledSources(files, manifest);
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    const directory = directoryOf(path);
    if (!isCode(path) || ['test', 'bench', 'scripts', 'root'].includes(directory)) continue;
    const purePackages = pureImports[directory];
    const declared = path.startsWith('src/') && !unbundled.has(path) ? inlinable : installed;
    for (const { target, relative } of importsOf(path, text)) {
      if (relative) continue;
      // A template becomes part of a user's project, which depends on this package.
      if (path.startsWith('conformance/templates/') && /^bisim(\/|$)/.test(target)) continue;
      // Only its types are used. scripts/packageFiles.js fails if a packed file still imports it.
      if (target === 'typescript' && path === 'conformance/base/userCode/compiler/typescript.ts')
        continue;
      if (purePackages?.includes(target) === false) {
        violations.push({ path, message: `a pure directory may not import ${target}` });
      } else if (!isDeclared(target, declared, directory)) {
        violations.push({ path, message: `${target} is neither node: nor a declared dependency` });
      }
    }
  }
  return violations;
}

function isDeclared(target: string, declared: readonly string[], directory: string): boolean {
  if (target.startsWith('node:')) return true;
  if (directory === 'main' && /^bisim(\/recorder|\/history|\/store|\/internal\/\w+)?$/.test(target))
    return true;
  if (directory === 'recorded' && /^bisim(\/recorder)?$/.test(target)) return true;
  return declared.some((name) => target === name || target.startsWith(`${name}/`));
}

/** No two directories may import each other, including the toolkit's subdirectories. */
export function noMutualImports(files: FileSet): Violation[] {
  const imports = new Map<string, string>();
  for (const [path, text] of files) {
    if (!isCode(path)) continue;
    for (const { target, relative } of importsOf(path, text)) {
      if (!relative) continue;
      const [from, to] = [importUnitOf(path), importUnitOf(target)];
      if (from !== to) imports.set(`${from} -> ${to}`, path);
    }
  }
  const violations: Violation[] = [];
  for (const [edge, path] of imports) {
    const [from = '', to = ''] = edge.split(' -> ');
    const reverseImporter = imports.get(`${to} -> ${from}`);
    if (reverseImporter === undefined || from > to) continue;
    violations.push({ path, message: `${from} and ${to} import each other (${reverseImporter})` });
  }
  return violations;
}
