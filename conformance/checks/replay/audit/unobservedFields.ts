/**
 * Finds the variables that a view takes from elsewhere, although the code has a field of that name:
 * in its state, or in an object directly inside it.
 */
import { inspect } from 'node:util';
import type { CodeView } from '../../../project/binding/binding.ts';
import { isObject } from '../../../base/collections/isObject.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { type Awaitable, isPromise } from '../running/callTimeLimit.ts';

type Field = readonly [name: string, value: unknown];

const fieldOf = (holder: object, key: string): unknown =>
  Object.getOwnPropertyDescriptor(holder, key)?.value;

function textOf(value: unknown): string {
  const parts = value instanceof Map ? (Object.fromEntries(value) as object) : value;
  return inspect(parts instanceof Set ? [...parts] : parts, { depth: 4, sorted: true });
}

export class UnobservedFields {
  /** The variables of which no field has been read. */
  readonly #unread: Set<string>;
  /** The first value that the view gave each of those. */
  readonly #firstValues = new Map<string, string>();
  /** A view may well skip a field for as long as its variable keeps the initial value. */
  readonly #changed = new Set<string>();
  /** A field that never has its variable's value may be something else, such as a limit. */
  readonly #matched = new Set<string>();

  constructor(variables: readonly string[]) {
    this.#unread = new Set(variables);
  }

  get gaps(): Gap[] {
    return [...this.#changed]
      .filter((name) => this.#unread.has(name) && this.#matched.has(name))
      .map((name) => {
        const text = `the code has a field ${name}, but the binding reports ${name} without reading it`;
        return gap('unobserved-field', text, { name });
      });
  }

  /** Calls `view` with a stand-in for `state` that records what is read. */
  probe(state: unknown, view: (state: unknown) => Awaitable<CodeView>): Awaitable<void> {
    const fields = this.#fieldsIn(state, 1);
    if (fields.length === 0) return;
    const compare = (values: CodeView): void => {
      for (const [name, field] of fields) {
        const value = values[name];
        if (!this.#unread.has(name)) continue;
        const text = textOf(value);
        if (textOf(field) === text) this.#matched.add(name);
        if (!this.#firstValues.has(name)) this.#firstValues.set(name, text);
        if (this.#firstValues.get(name) !== text) this.#changed.add(name);
      }
    };
    // A view that needs the state itself, to clone it or to look it up, cannot be judged.
    const giveUp = (): void => this.#markRead(fields);
    try {
      const values = view(this.#standIn(state as object, 1));
      return isPromise(values) ? values.then(compare, giveUp) : compare(values);
    } catch {
      return giveUp();
    }
  }

  #fieldsIn(holder: unknown, depth: number): Field[] {
    if (!isObject(holder) || ArrayBuffer.isView(holder) || this.#unread.size === 0) return [];
    const own = [...this.#unread].filter((name) => Object.hasOwn(holder, name));
    const keys = depth === 0 ? [] : Object.keys(holder);
    return [
      ...own.map((name): Field => [name, fieldOf(holder, name)]),
      ...keys.flatMap((key) => this.#fieldsIn(fieldOf(holder, key), depth - 1)),
    ];
  }

  #markRead(fields: readonly Field[]): void {
    for (const [name] of fields) this.#unread.delete(name);
  }

  #standIn(holder: object, depth: number): object {
    const get = (_: object, key: string | symbol): unknown => {
      const value: unknown = Reflect.get(holder, key);
      const isField = typeof key === 'string' && Object.is(fieldOf(holder, key), value);
      // What a method or a getter reads is not visible.
      const isOpaque = !isField || typeof value === 'function';
      this.#markRead(isOpaque ? this.#fieldsIn(holder, depth) : [[key, value]]);
      if (typeof value === 'function') return value.bind(holder);
      const leadsToField = depth > 0 && this.#fieldsIn(value, depth - 1).length > 0;
      return leadsToField ? this.#standIn(value as object, depth - 1) : value;
    };
    // A proxy of a frozen object could return only its own values.
    const facade = Object.isFrozen(holder)
      ? (Object.setPrototypeOf({ ...holder }, Object.getPrototypeOf(holder) as object) as object)
      : holder;
    return new Proxy(facade, { get });
  }
}
