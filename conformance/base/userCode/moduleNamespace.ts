/**
 * Makes the exports of a compiled module behave as the namespace of an ES module does.
 *
 *     import Stock from './stock.js';
 *     export { Stock };
 *     export * from './orders.js';
 *
 * CommonJS copies the value of `Stock` and the names of `orders.js` once. In a cycle of imports, those
 * modules may not have run yet, so both would be missing for good. Here instead:
 *
 * - A re-exported name reads from its source, as soon as that has begun to load.
 * - A name that a module gains also reaches the modules that have an `export *` from it.
 * - Once the module has run, its names are sorted.
 *
 * The exports stay a plain object, because a proxy would slow every call between modules.
 */
import type { Reexports } from './compiler/reexports.ts';

export type ModuleExports = Record<string, unknown>;

/** Returns the exports of a module that has begun to load, and never loads one. */
export type FindLoaded = (specifier: string) => ModuleExports | undefined;

const namespaceByExports = new WeakMap<object, ModuleNamespace>();
/** The modules that are loading the source of an `export *` which has not begun to run, with its specifier. */
const awaitedStars = new Map<ModuleNamespace, string>();

export class ModuleNamespace {
  readonly #exports: ModuleExports;
  readonly #reexports: Reexports;
  readonly #findLoaded: FindLoaded;
  readonly #importBySpecifier = new Map<string, ModuleExports>();
  /** The source of each name that comes from an `export *`. */
  readonly #starByName = new Map<string, ModuleExports>();
  /** The names that so far only lead back here. Without a placeholder, the compiled code would copy them. */
  readonly #reservedNames = new Set<string>();
  /** The modules that have an `export *` from this one. */
  readonly #dependants = new Set<ModuleNamespace>();
  #phase: 'declaring' | 'running' | 'done' = 'declaring';

  constructor(exports: ModuleExports, reexports: Reexports, findLoaded: FindLoaded) {
    this.#exports = exports;
    this.#reexports = reexports;
    this.#findLoaded = findLoaded;
    namespaceByExports.set(exports, this);
  }

  beforeImport(specifier: string): void {
    if (this.#phase === 'declaring') this.#link();
    if (this.#reexports.starred.includes(specifier)) awaitedStars.set(this, specifier);
  }

  /** By its first import, compiled code has declared those of its exports that are not types. */
  #link(): void {
    this.#phase = 'running';
    for (const { name, specifier, member } of this.#reexports.named) {
      if (!Object.hasOwn(this.#exports, name)) continue;
      this.#forward(name, () => {
        const source = this.#sourceOf(specifier);
        return member === undefined ? source : source?.[member];
      });
    }
    for (const specifier of this.#reexports.starred) {
      const source = this.#findLoaded(specifier);
      if (source !== undefined) this.#forwardAll(source);
    }
    for (const [importer, specifier] of awaitedStars) {
      const source = importer.#findLoaded(specifier);
      if (source === undefined) continue;
      awaitedStars.delete(importer);
      importer.#forwardAll(source);
    }
  }

  afterImport(specifier: string, source: ModuleExports): void {
    awaitedStars.delete(this);
    this.#importBySpecifier.set(specifier, source);
    for (const { name, member } of this.#reexports.named.filter(
      (each) => each.specifier === specifier,
    )) {
      // A function stays the default of its module, and `mock.method` cannot replace an accessor.
      const value = member === 'default' ? this.#exports[name] : undefined;
      if (typeof value === 'function')
        Object.defineProperty(this.#exports, name, { value, writable: true });
    }
    if (this.#reexports.starred.includes(specifier)) this.#forwardAll(source);
  }

  finish(): void {
    this.#phase = 'done';
    sortKeys(this.#exports);
  }

  #sourceOf(specifier: string): ModuleExports | undefined {
    return this.#importBySpecifier.get(specifier) ?? this.#findLoaded(specifier);
  }

  /** Whether this module takes a name from `source`, directly or not, which therefore must not take it from here. */
  #takesFrom(source: ModuleExports, name: string, seen = new Set<ModuleNamespace>()): boolean {
    if (seen.has(this)) return false;
    const named = this.#reexports.named.find((each) => each.name === name && each.member === name);
    const next = named ? this.#sourceOf(named.specifier) : this.#starByName.get(name);
    if (next === undefined || next === source) return next === source;
    const namespace = namespaceByExports.get(next);
    return namespace !== undefined && namespace.#takesFrom(source, name, seen.add(this));
  }

  #forward(name: string, read: () => unknown): void {
    Object.defineProperty(this.#exports, name, {
      enumerable: true,
      configurable: true,
      get: read,
      // The compiled code still assigns its copy. Any other value is a binding's stub.
      set: (value: unknown) => {
        if (!Object.is(value, read())) this.#forward(name, () => value);
      },
    });
  }

  #forwardAll(source: ModuleExports): void {
    const namespace = namespaceByExports.get(source);
    if (namespace !== undefined) namespace.#dependants.add(this);
    const isFree = (name: string): boolean =>
      !Object.hasOwn(this.#exports, name) || this.#reservedNames.has(name);
    const offered = Object.keys(source).filter((name) => name !== 'default' && isFree(name));
    const added: string[] = [];
    for (const name of offered) {
      if (namespace === undefined || !namespace.#takesFrom(this.#exports, name)) added.push(name);
      else {
        this.#reservedNames.add(name);
        Object.defineProperty(this.#exports, name, { configurable: true });
      }
    }
    if (added.length === 0) return;
    for (const name of added) {
      this.#reservedNames.delete(name);
      this.#starByName.set(name, source);
      this.#forward(name, () => source[name]);
    }
    if (this.#phase === 'done') sortKeys(this.#exports);
    for (const dependant of this.#dependants) dependant.#forwardAll(this.#exports);
  }
}

function sortKeys(exports: ModuleExports): void {
  for (const name of Object.keys(exports).sort()) {
    const descriptor = Object.getOwnPropertyDescriptor(exports, name)!;
    if (Reflect.deleteProperty(exports, name)) Object.defineProperty(exports, name, descriptor);
  }
  // After a deletion, V8 keeps the object as a dictionary, which slows every call of an export. It
  // undoes that for a prototype whose names are enumerated.
  for (const _ in Object.create(exports)) break;
}
