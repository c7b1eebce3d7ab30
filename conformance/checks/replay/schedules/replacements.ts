/**
 * Finds the actions that replace the instance of the code, as `s.service = new Service(s.store)`
 * does. An open call would go on in the old instance, which no real restart allows.
 *
 * Such an action is left out of all races, so the test is narrow. The binding itself, and not the
 * code, must overwrite or remove an object that `start` returned in a field, or in a collection
 * in a field. That object must have an async method, in which a call could be open.
 */
import { types } from 'node:util';
import { captureSite, isBelowBinding, placesOf } from '../../../base/runtime/callSites.ts';

/** The action that is running. `isBeginning`: Bisim has called it, and it has not yet awaited. */
type RunningAction = () => { readonly name: string; readonly isBeginning: boolean } | undefined;
type Accessor = (...args: never[]) => unknown;

export class Replacements {
  /** The files whose functions Bisim has called as actions. */
  readonly #bindingFiles = new Set<string>();
  readonly #actionsByFile = new Map<string, Set<string>>();

  has(action: string): boolean {
    return [...this.#bindingFiles].some((file) => this.#actionsByFile.get(file)?.has(action));
  }

  /** Intercepts the uses of the instances in what `start` has returned. */
  watch(subject: unknown, running: RunningAction): void {
    const onUse = (accessor: Accessor, isReplacement: boolean): void => {
      const action = running();
      const [place] = placesOf(captureSite(accessor));
      if (action === undefined || place === undefined) return;
      if (action.isBeginning && !isBelowBinding()) this.#bindingFiles.add(place.file);
      if (!isReplacement) return;
      const actions = this.#actionsByFile.get(place.file) ?? new Set();
      this.#actionsByFile.set(place.file, actions.add(action.name));
    };
    if (!isCollection(subject)) return;
    const collections = [subject, ...dataFieldsOf(subject).values()].filter(isCollection);
    for (const collection of collections) {
      if (collection instanceof Map) watchEntries(collection, onUse);
      else watchFields(collection, onUse);
    }
  }
}

type OnUse = (accessor: Accessor, isReplacement: boolean) => void;

function watchFields(owner: object, onUse: OnUse): void {
  for (const [key, initial] of dataFieldsOf(owner)) {
    if (!hasAsyncMethod(initial)) continue;
    let value = initial;
    const get = (): unknown => {
      onUse(get, false);
      return value;
    };
    const set = (next: unknown): void => {
      onUse(set, next !== value);
      value = next;
    };
    Object.defineProperty(owner, key, { get, set });
  }
}

function watchEntries(map: Map<unknown, unknown>, onUse: OnUse): void {
  const keys = new Set([...map].filter(([, value]) => hasAsyncMethod(value)).map(([key]) => key));
  if (keys.size === 0) return;
  for (const name of ['get', 'set', 'delete'] as const) {
    const original: Accessor = map[name].bind(map);
    const method = (...args: unknown[]): unknown => {
      if (keys.has(args[0])) onUse(method, name !== 'get');
      return Reflect.apply(original, map, args);
    };
    Object.defineProperty(map, name, { value: method, configurable: true });
  }
}

/** To look into a proxy, such as a wrapped store, could run the user's code. */
const isOrdinaryObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !types.isProxy(value);

function isCollection(value: unknown): value is object {
  if (!isOrdinaryObject(value) || !Object.isExtensible(value)) return false;
  const prototype = Object.getPrototypeOf(value) as object | null;
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain || Array.isArray(value) || value instanceof Map;
}

function dataFieldsOf(owner: object): Map<string, unknown> {
  const fields = Object.entries(Object.getOwnPropertyDescriptors(owner));
  const writable = fields.filter(([, field]) => field.writable && field.configurable);
  return new Map(writable.map(([key, field]) => [key, field.value]));
}

function hasAsyncMethod(value: unknown): boolean {
  if (!isOrdinaryObject(value)) return false;
  const isOwn = [...dataFieldsOf(value).values()].some((field) => types.isAsyncFunction(field));
  return isOwn || hasAsyncMethod(Object.getPrototypeOf(value));
}
