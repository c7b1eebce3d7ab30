/**
 * Finds the actions that replace the instance of the code, as `s.service = new Service(s.store)`
 * does. An open call would go on in the old instance, which no real restart allows.
 *
 * Such an action is left out of all races, so the test is narrow. The file that defines the
 * binding must overwrite or remove an object that `start` returned in a field, or in a collection
 * in a field. That object must have an async method, in which a call could be open.
 */
import { types } from 'node:util';
import { captureSite, placesOf } from '../../../base/runtime/callSites.ts';
import { thread } from '../../../base/runtime/storeHost.ts';
import { filesLoadedFor } from '../../../base/userCode/loadModule.ts';

type Accessor = (...args: never[]) => unknown;

export class Replacements {
  readonly #actions = new Set<string>();

  has(action: string): boolean {
    return this.#actions.has(action);
  }

  /** Intercepts the replacement of the instances in what `start` has returned. */
  watch(binding: object, subject: unknown, runningAction: () => string | undefined): void {
    const onReplacement = (accessor: Accessor): void => {
      const action = runningAction();
      const [place] = placesOf(captureSite(accessor));
      if (action === undefined || place === undefined) return;
      if (isBindingFile(place.file, binding)) this.#actions.add(action);
    };
    if (!isCollection(subject)) return;
    const collections = [subject, ...dataFieldsOf(subject).values()].filter(isCollection);
    for (const collection of collections) {
      if (collection instanceof Map) watchEntries(collection, onReplacement);
      else watchFields(collection, onReplacement);
    }
  }
}

/** A binding may be a plain object, which only the module that exports it gives away. */
const isBindingFile = (file: string, binding: object): boolean =>
  thread.bindingFiles?.has(file) === true || file === filesLoadedFor(binding)[0];

type OnReplacement = (accessor: Accessor) => void;

function watchFields(owner: object, onReplacement: OnReplacement): void {
  for (const [key, initial] of dataFieldsOf(owner)) {
    if (!hasAsyncMethod(initial)) continue;
    let value = initial;
    const set = (next: unknown): void => {
      if (next !== value) onReplacement(set);
      value = next;
    };
    Object.defineProperty(owner, key, { get: () => value, set });
  }
}

function watchEntries(map: Map<unknown, unknown>, onReplacement: OnReplacement): void {
  const keys = new Set([...map].filter(([, value]) => hasAsyncMethod(value)).map(([key]) => key));
  if (keys.size === 0) return;
  for (const name of ['set', 'delete'] as const) {
    const original: Accessor = map[name].bind(map);
    const method = (...args: unknown[]): unknown => {
      if (keys.has(args[0])) onReplacement(method);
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
