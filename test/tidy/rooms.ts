/**
 * Checks which directories may import which. `protocol`, `item` and `world` import no other
 * directory, imports point toward lower layers, the toolkit knows nothing about the database, and
 * no two directories import each other.
 */
import type { FileSet, Violation } from './fileSet.ts';
import { importsOf, isCode } from './fileSet.ts';

const mayImport: Readonly<Record<string, readonly string[]>> = {
  main: ['services', 'recorded', 'api', 'world'],
  recorded: ['protocol', 'storage'],
  api: ['services', 'item', 'world'],
  services: ['protocol', 'item', 'storage', 'world'],
  storage: ['protocol', 'item', 'world'],
  protocol: [],
  item: [],
  world: [],
  conformance: [],
  bench: ['*'],
  test: ['*'],
  root: [],
};

const topLevelNames = ['specs', 'src', 'conformance', 'test', 'bench', 'docs'];

/** Returns the directory that a path belongs to: a folder of src, or a top-level folder. */
export function roomOf(path: string): string {
  const [top = '', second = '', third] = path.split('/');
  if (top === 'src') return third === undefined ? second.replace(/\.[jt]s$/, '') : second;
  return second === '' || top.startsWith('.') ? 'root' : top;
}

/**
 * For the mutual-import rule, each subdirectory and top-level file of the toolkit counts
 * separately.
 */
function pairRoomOf(path: string): string {
  const room = roomOf(path);
  if (room !== 'conformance') return room;
  return path.split('/').slice(0, 2).join('/');
}

/** Only the listed top-level folders may exist. */
export function onlyKnownTopLevelFolders(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const path of files.keys()) {
    const [top = '', rest] = path.split('/');
    if (rest === undefined || top.startsWith('.') || topLevelNames.includes(top)) continue;
    violations.push({ path, message: `the top-level folder ${top}/ is not in the architecture` });
  }
  return violations;
}

/** Imports between directories must be listed in `mayImport`, and only tests may import tests. */
export function importsFollowTheArchitecture(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    if (!isCode(path)) continue;
    const room = roomOf(path);
    const allowed = mayImport[room];
    if (!allowed) {
      violations.push({ path, message: `the directory ${room} is not in the architecture` });
      continue;
    }
    for (const { target, relative } of importsOf(path, text)) {
      if (!relative) continue;
      const other = roomOf(target);
      if (other === room || allowed.includes('*') === true) {
        if (other !== 'test' || room === 'test') continue;
      } else if (allowed.includes(other)) continue;
      if (room === 'root' && target.startsWith('conformance/')) continue;
      violations.push({ path, message: `${room} may not import ${other} (${target})` });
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
    const room = roomOf(path);
    if (!isCode(path) || ['test', 'bench', 'root'].includes(room)) continue;
    const pure = pureImports[room];
    for (const { target, relative } of importsOf(path, text)) {
      if (relative) continue;
      if (pure?.includes(target) === false) {
        violations.push({ path, message: `a pure directory may not import ${target}` });
      } else if (!isDeclared(target, declared, room)) {
        violations.push({ path, message: `${target} is neither node: nor a declared dependency` });
      }
    }
  }
  return violations;
}

function isDeclared(target: string, declared: readonly string[], room: string): boolean {
  if (target.startsWith('node:')) return true;
  // An installed triad runs from bundles that include this package. See rolldown.config.js.
  if (['services', 'api'].includes(room) && target === 'prom-client') return true;
  if (room === 'main' && /^bisim(\/recorder|\/history)?$/.test(target)) return true;
  if (room === 'recorded' && /^bisim(\/recorder)?$/.test(target)) return true;
  return declared.some((name) => target === name || target.startsWith(`${name}/`));
}

/** No two directories may import each other, including the toolkit's subdirectories. */
export function noTwoWayPair(files: FileSet): Violation[] {
  const arrows = new Map<string, string>();
  for (const [path, text] of files) {
    if (!isCode(path)) continue;
    for (const { target, relative } of importsOf(path, text)) {
      if (!relative) continue;
      const [from, to] = [pairRoomOf(path), pairRoomOf(target)];
      if (from !== to) arrows.set(`${from} -> ${to}`, path);
    }
  }
  const violations: Violation[] = [];
  for (const [arrow, path] of arrows) {
    const [from = '', to = ''] = arrow.split(' -> ');
    const back = arrows.get(`${to} -> ${from}`);
    if (back === undefined || from > to) continue;
    violations.push({ path, message: `${from} and ${to} import each other (${back})` });
  }
  return violations;
}
