/**
 * Checks which directories may import which. `protocol`, `item` and `platform` import no other
 * directory, imports point toward lower layers, the toolkit knows nothing about the database, and
 * no two directories import each other.
 */
import type { FileSet, Violation } from './fileSet.ts';
import { importsOf, isCode } from './fileSet.ts';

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
  // Vitest's config reads this list, which imports nothing.
  if (path === 'test/repository/testTiers.ts') return path;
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

/**
 * The toolkit and the database may import only declared packages, and pure directories only pure
 * ones.
 */
export function packagesAreDeclared(files: FileSet): Violation[] {
  const manifest = JSON.parse(files.get('package.json') ?? '{}') as {
    dependencies?: Record<string, string>;
    peerDependencies?: Record<string, string>;
  };
  const { dependencies, peerDependencies } = manifest;
  const declared = Object.keys({ ...dependencies, ...peerDependencies });
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    const directory = directoryOf(path);
    if (!isCode(path) || ['test', 'bench', 'scripts', 'root'].includes(directory)) continue;
    const purePackages = pureImports[directory];
    for (const { target, relative } of importsOf(path, text)) {
      if (relative) continue;
      // A template becomes part of a user's project, which depends on this package.
      if (path.startsWith('conformance/templates/') && /^bisim(\/|$)/.test(target)) continue;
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
  // An installed triad runs from bundles that include these packages. See scripts/rolldown.config.js.
  if (['services', 'api'].includes(directory) && target === 'prom-client') return true;
  if (directory === 'item' && target === 'chevrotain') return true;
  if (directory === 'main' && /^bisim(\/recorder|\/history)?$/.test(target)) return true;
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
