/**
 * Interns values as small integers. Equal values get equal IDs, so the checkers compare and index
 * only integers. Null and undefined have ID 0. Equality is structural and ignores field order,
 * except that a class instance equals only itself.
 */

import { noteRetained } from '../../base/limits/heapLimit.ts';
import { HistoryError } from '../../base/errors/historyError.ts';

/**
 * Values are interned recursively. Deeper ones are rejected so that they cannot overflow the stack.
 */
const depthMax = 500;

export class Interner {
  readonly #primitives = new Map<unknown, number>();
  readonly #structures = new Map<string, number>();
  readonly #byIdentity = new Map<object, number>();
  readonly #values: unknown[] = [null];
  #depth = 0;

  get size(): number {
    return this.#values.length;
  }

  intern(value: unknown): number {
    if (value === null || value === undefined) return 0;
    if (typeof value === 'object') return this.#internObject(value);
    const existingId = this.#primitives.get(value);
    if (existingId !== undefined) return existingId;
    const id = this.#add(value);
    this.#primitives.set(value, id);
    return id;
  }

  value(id: number): unknown {
    return this.#values[id];
  }

  #add(value: unknown): number {
    noteRetained(typeof value === 'string' ? 128 + value.length : 128);
    return this.#values.push(value) - 1;
  }

  #internObject(value: object): number {
    const identityId = this.#byIdentity.get(value);
    if (identityId !== undefined) return identityId;
    if (this.#depth >= depthMax) {
      throw new HistoryError(`a value is nested more than ${depthMax} levels deep`);
    }
    this.#depth += 1;
    const structuralKey = this.#structuralKey(value);
    this.#depth -= 1;
    if (structuralKey === undefined) {
      const id = this.#add(value);
      this.#byIdentity.set(value, id);
      return id;
    }
    const existingId = this.#structures.get(structuralKey);
    if (existingId !== undefined) return existingId;
    noteRetained(4 * structuralKey.length);
    const id = this.#add(value);
    this.#structures.set(structuralKey, id);
    return id;
  }

  /**
   * Returns a key that is built from the IDs of the parts, and is the same for equal structures.
   * Returns undefined for an object that is compared by identity.
   */
  #structuralKey(value: object): string | undefined {
    if (Array.isArray(value)) return `[${value.map((part) => this.intern(part)).join()}]`;
    if (value instanceof Set) {
      return `{${[...value]
        .map((part) => this.intern(part))
        .sort(ascending)
        .join()}}`;
    }
    if (value instanceof Map) {
      const parts = [...value].map(([k, v]) => `${this.intern(k)}:${this.intern(v)}`);
      return `<${parts.sort().join()}>`;
    }
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype !== null && prototype !== Object.prototype) return undefined;
    const parts = Object.entries(value).map(([k, v]) => `${this.intern(k)}=${this.intern(v)}`);
    return `(${parts.sort().join()})`;
  }
}

function ascending(a: number, b: number): number {
  return a - b;
}

/** Compares two values with the interner's structural equality. */
export function sameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' && typeof b !== 'object') return (a ?? null) === (b ?? null);
  const table = new Interner();
  return table.intern(a) === table.intern(b);
}
