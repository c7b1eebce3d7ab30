/**
 * Builds a "twin": a copy of the code that runs a mutant side by side with the original. Each
 * function that the binding imports is called in both versions, and the first whose results differ
 * is recorded. This also finds differences in parts of a result that the binding drops, such as
 * messages.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { AnyBinding } from '../../binding/loadBinding.ts';
import type { CodeClosure } from '../../sources/codeClosure.ts';
import { isToolkit } from '../edit.ts';

const twinStateKey = 'bisim.mutants.differs';

/** The state that the staged wrappers of this thread share. */
export function twinState(): TwinState {
  const shared = globalThis as { [name: symbol]: TwinState | undefined };
  return (shared[Symbol.for(twinStateKey)] ??= {
    firstDifference: '',
    isPaused: false,
    sameResult,
  });
}

export interface TwinState {
  /** The first function whose results differ, or the empty string. */
  firstDifference: string;
  /** Suppresses comparison while the initial states are built. */
  isPaused: boolean;
  readonly sameResult: typeof sameResult;
}

interface TwinOptions {
  /** The mutated file, by its real path, and its mutated text. */
  readonly file: string;
  readonly mutated: string;
  readonly closure: CodeClosure;
  readonly root: string;
  /** The folder of a staged copy of the real code. */
  readonly real: string;
}

interface Twin {
  readonly closure: CodeClosure;
  readonly replacements: ReadonlyMap<string, string>;
}

export function buildTwin({ file, mutated, closure, root, real }: TwinOptions): Twin {
  const replacements = new Map([[file, mutated]]);
  const files = [...closure.files];
  for (const path of importedByEntry(closure)) {
    const text = replacements.get(path) ?? readFileSync(path, 'utf8');
    const names = exportedFunctions(text);
    if (names.length === 0) continue;
    const extension = extname(path);
    const mutatedPath = join(
      dirname(path),
      `${basename(path, extension)}.bisimMutated${extension}`,
    );
    files.push(mutatedPath);
    replacements.set(mutatedPath, text);
    replacements.set(
      path,
      wrapperSource(basename(mutatedPath), join(real, relative(root, path)), names),
    );
  }
  return { closure: { ...closure, files: files.sort() }, replacements };
}

const fromClause = /(?<!['"`])\bfrom\s*['"](\.[^'"\n]+)['"]/g;

/** Files of the closure that the binding itself imports. */
function importedByEntry({ entry, files }: CodeClosure): string[] {
  const text = readFileSync(entry, 'utf8');
  const named = [...text.matchAll(fromClause)].map(([, name = '']) => {
    const base = resolve(dirname(entry), name);
    const candidates = [base, base.replace(/\.([cm]?)js$/, '.$1ts'), `${base}.ts`, `${base}.js`];
    return candidates.find((path) => files.includes(path));
  });
  return [
    ...new Set(named.filter((path): path is string => path !== undefined && !isToolkit(path))),
  ];
}

const exported = /^export\s+(?:async\s+)?(?:function\s*\*?|const)\s+([A-Za-z_$][\w$]*)/gm;

function exportedFunctions(text: string): string[] {
  return [...new Set([...text.matchAll(exported)].map(([, name = '']) => name))];
}

/**
 * Returns the source of a module that calls both versions of each function. Classes and other
 * values are re-exported from the mutated code.
 */
function wrapperSource(mutated: string, real: string, names: readonly string[]): string {
  return [
    `import * as real from ${JSON.stringify(real)};`,
    `import * as mutated from ${JSON.stringify(`./${mutated}`)};`,
    `export * from ${JSON.stringify(`./${mutated}`)};`,
    `const seen = globalThis[Symbol.for('${twinStateKey}')];`,
    'let depth = 0;',
    'function both(name) {',
    '  const ours = mutated[name];',
    "  if (typeof ours !== 'function' || /^class\\b/.test(String(ours))) return ours;",
    '  return function (...args) {',
    '    const result = ours.apply(this, args);',
    "    if (seen.firstDifference !== '' || seen.isPaused || depth > 0) return result;",
    '    depth += 1;',
    '    try {',
    '      if (!seen.sameResult(result, real[name].apply(this, args))) seen.firstDifference = name;',
    '    } catch {',
    '      seen.firstDifference = name;',
    '    } finally {',
    '      depth -= 1;',
    '    }',
    '    return result;',
    '  };',
    '}',
    ...names.map((name) => `export const ${name} = both(${JSON.stringify(name)});`),
    '',
  ].join('\n');
}

function sameStates(a: unknown, b: unknown): boolean {
  const [ours, theirs] = [a, b].map((states): readonly unknown[] =>
    Array.isArray(states) ? states : [states],
  ) as [readonly unknown[], readonly unknown[]];
  const isSubset = (some: readonly unknown[], all: readonly unknown[]): boolean =>
    some.every((item) => all.some((other) => sameResult(item, other)));
  return isSubset(ours, theirs) && isSubset(theirs, ours);
}

/** Wraps the mutated binding so that every call is also made on the original. */
export function sideBySide(real: AnyBinding, mutated: AnyBinding, twin: TwinState): AnyBinding {
  const recordDifference = (name: string, a: unknown, b: unknown): void => {
    if (twin.firstDifference === '' && !sameResult(a, b)) twin.firstDifference = name;
  };
  const actions = Object.entries(mutated.actions).map(([name, action]) => {
    const other = real.actions[name];
    const callBoth: typeof action = (state, args, choice, constants) => {
      const result = action(state, args, choice, constants);
      recordDifference(name, result, other?.(state, args, choice, constants));
      return result;
    };
    return [name, callBoth] as const;
  });
  return {
    ...mutated,
    init: (constants) => {
      // Initial states are a set, so order and repetition do not matter.
      twin.isPaused = true;
      const states = mutated.init(constants);
      const others = real.init(constants);
      twin.isPaused = false;
      if (!sameStates(states, others)) recordDifference('init', states, others);
      return states;
    },
    view: (state) => {
      const view = mutated.view(state);
      recordDifference('view', view, real.view(state));
      return view;
    },
    actions: Object.fromEntries(actions),
  };
}

type Pairs = Map<object, object>;

/**
 * Compares a result of the original with one of a copy. Each has its own classes, so instances are
 * compared by class name and contents. Opaque values (functions, private fields) are never equal.
 */
function sameResult(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(a, b) || deepEqual(a, b, new Map());
}

function deepEqual(a: unknown, b: unknown, inProgress: Pairs): boolean {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b)) return false;
  // The values are cyclic, and this pair is already being compared further up the stack.
  if (inProgress.get(a) === b) return true;
  inProgress.set(a, b);
  if (Array.isArray(a)) return Array.isArray(b) && sameKeys(a, b, inProgress);
  const members = membersOf(a);
  const others = membersOf(b);
  if (members === undefined || others === undefined) {
    return members === others && sameClass(a, b) && sameKeys(a, b, inProgress);
  }
  return a instanceof Map === b instanceof Map && sameMembers(members, others, inProgress);
}

function membersOf(value: object): readonly unknown[] | undefined {
  return value instanceof Map || value instanceof Set ? [...value] : undefined;
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

function sameKeys(a: object, b: object, inProgress: Pairs): boolean {
  const keys = Reflect.ownKeys(a);
  return (
    keys.length === Reflect.ownKeys(b).length &&
    keys.every(
      (twinStateKey) =>
        Object.hasOwn(b, twinStateKey) &&
        deepEqual(Reflect.get(a, twinStateKey), Reflect.get(b, twinStateKey), inProgress),
    )
  );
}

/** Ignores order, but tries the same position first. */
function sameMembers(a: readonly unknown[], b: readonly unknown[], inProgress: Pairs): boolean {
  if (a.length !== b.length) return false;
  const unmatched = [...b];
  return a.every((member, at) => {
    const matches = (item: unknown): boolean => deepEqual(member, item, new Map(inProgress));
    const index = matches(unmatched[at]) ? at : unmatched.findIndex(matches);
    if (index < 0) return false;
    unmatched.splice(index, 1, alreadyMatched);
    return true;
  });
}

const alreadyMatched = Symbol('gone');

function sameClass(a: object, b: object): boolean {
  const [ours, theirs] = [classesOf(a), classesOf(b)];
  return (
    ours.length === theirs.length &&
    ours.every(
      (item, at) =>
        item.name === theirs[at]?.name && hasNoHiddenState(item) && hasNoHiddenState(theirs[at]),
    )
  );
}

/** The classes of an instance, most derived first. A plain object has none. */
function classesOf(value: object): (() => unknown)[] {
  const found: (() => unknown)[] = [];
  let prototype = Object.getPrototypeOf(value) as { constructor: () => unknown } | null;
  for (
    ;
    prototype !== null && prototype !== Object.prototype;
    prototype = Object.getPrototypeOf(prototype) as typeof prototype
  ) {
    found.push(prototype.constructor);
  }
  return found;
}

/** Built-in classes (dates, buffers) and private fields hold state that no key exposes. */
const hasNoHiddenState = (item: () => unknown): boolean =>
  !/\[native code\]|#\w/.test(String(item));
