/**
 * Observes the calls that a loaded module, such as a binding, makes into the project's other modules.
 * A tap temporarily replaces their exported functions, and the methods of their exported classes and
 * objects. It needs no inspector, and leaves the optimized code of the toolkit alone.
 *
 * It does not see closures, functions that were copied while the module loaded, installed packages,
 * or modules that Node or Vitest loaded. A call that it has not seen may therefore have happened.
 */
import { isToolkit } from './codeClosure.ts';
import { isLinked } from './installedPackages.ts';
import { loadedModulesOf } from './loadModule.ts';

type Callable = (...args: unknown[]) => unknown;

export interface CodeCall {
  readonly name: string;
  readonly receiver: unknown;
  readonly args: readonly unknown[];
  /** Whether the innermost caller is in the entry module. Slow, and valid only during the call. */
  readonly isFromEntry: () => boolean;
}

/** Is told of each outermost call, and must make it with `run`. */
export type CallListener = (call: CodeCall, run: () => unknown) => unknown;

export interface CodeTap {
  /** The real paths of the entry module and of the tapped ones. */
  readonly entry: string;
  readonly files: readonly string[];
  /** The names of the tapped functions. */
  readonly names: ReadonlySet<string>;
  readonly remove: () => void;
}

/** Returns undefined unless the loader evaluated the module that exports `value`. */
export function tapCode(value: object, listener: CallListener): CodeTap | undefined {
  const loaded = loadedModulesOf(value);
  if (loaded === undefined) return undefined;
  const { entry, exportsByFile } = loaded;
  const files = [...exportsByFile.keys()].filter(
    (path) => path !== entry && isLinked(path) && !isToolkit(path),
  );
  let isInCall = false;
  const tapped = (name: string, original: Callable): Callable => {
    const apply = (_: unknown, receiver: unknown, args: unknown[]): unknown => {
      const run = (): unknown => Reflect.apply(original, receiver, args);
      if (isInCall) return run();
      const isFromEntry = (): boolean => callerOf(apply).includes(entry);
      isInCall = true;
      try {
        return listener({ name, receiver, args, isFromEntry }, run);
      } finally {
        isInCall = false;
      }
    };
    return new Proxy<Callable>(original, { apply });
  };
  const holders = new Set(files.flatMap((path) => holdersIn(exportsByFile.get(path))));
  const replaced = [...holders].flatMap((holder) =>
    dataProperties(holder).flatMap(([name, original]) => {
      if (typeof original !== 'function' || name === 'constructor' || isClass(original)) return [];
      const isSet = Reflect.set(holder, name, tapped(name, original as Callable));
      return isSet ? { holder, name, original } : [];
    }),
  );
  const remove = (): void => {
    for (const { holder, name, original } of replaced) Reflect.set(holder, name, original);
  };
  return { entry, files, names: new Set(replaced.map(({ name }) => name)), remove };
}

/** The frame of the stack that called `callee`, which must be running. */
export function callerOf(callee: (...args: never[]) => unknown): string {
  const site: { stack?: string } = {};
  Error.captureStackTrace(site, callee);
  return site.stack?.split('\n')[1] ?? '';
}

/** A module's exports, and those of them that have methods. */
function holdersIn(exports: unknown): object[] {
  if (typeof exports !== 'object' || exports === null) return [];
  const members = dataProperties(exports).flatMap(([, member]): object[] => {
    if (typeof member === 'function')
      return isClass(member) ? [member, member.prototype as object] : [];
    return member && Object.getPrototypeOf(member) === Object.prototype ? [member] : [];
  });
  return [exports, ...members];
}

function dataProperties(holder: object): [string, unknown][] {
  return Object.entries(Object.getOwnPropertyDescriptors(holder)).map(([name, { value }]) => [
    name,
    value,
  ]);
}

const isClass = (f: object): boolean => /^class\b/.test(Function.prototype.toString.call(f));
