/**
 * Finds the actions that replace the instance of the code, as `s.service = new Service(s.store)`
 * does. An open call would go on in the old instance, which no real restart allows.
 *
 * The file that defines the binding must overwrite or remove an object that `start` returned in a
 * field, or in a collection in a field. That object must have an async method, in which a call could
 * be open.
 *
 * A restart is left out of all races. But the code under test may be written in that file too, and
 * may replace a cache or a connection. Where the stacks allow that reading, the action is raced with
 * a doubt (`doubts.ts`). So is one that makes several store calls, between which it could lose an update.
 */
import { types } from 'node:util';
import {
  captureSite,
  functionOf,
  placesOf,
  type CallSite,
} from '../../../base/runtime/callSites.ts';
import { thread } from '../../../base/runtime/storeHost.ts';
import { filesLoadedFor, originalOf } from '../../../base/userCode/loadModule.ts';

type Accessor = (...args: never[]) => unknown;

export interface RunningAction {
  readonly action: string;
  /** Whether its function has returned a result or a promise. */
  readonly hasReturned: boolean;
}

export class Replacements {
  readonly #actions = new Set<string>();
  /** Those that leave the replacement to another function, or to a method of its owner. */
  readonly #indirectActions = new Set<string>();
  /** The actions in which the binding's file calls a store, as only the code under test would. */
  readonly #storeCallers = new Set<string>();
  /** The actions that call a store from any file. */
  readonly #storeUsers = new Set<string>();
  /** Those that do so more than once in a call. */
  readonly #repeatedStoreUsers = new Set<string>();
  readonly #binding: { readonly actions: Readonly<Record<string, unknown>> };

  constructor(binding: { readonly actions: Readonly<Record<string, unknown>> }) {
    this.#binding = binding;
  }

  /** Undefined if the action replaces nothing. */
  readingOf(action: string): 'restart' | 'restart or code' | undefined {
    if (!this.#actions.has(action)) return undefined;
    if (this.#repeatedStoreUsers.has(action)) return 'restart or code';
    const isCodeElsewhere = this.#storeUsers.size > 0 && this.#storeCallers.size === 0;
    if (isCodeElsewhere && !this.#storeUsers.has(action)) return 'restart';
    const isOnlyReplacing = !this.#indirectActions.has(action) && !this.#storeCallers.has(action);
    return isOnlyReplacing ? 'restart' : 'restart or code';
  }

  /** `sites` are those of all store calls in one call of the action. */
  noteStoreCalls(action: string, sites: readonly CallSite[]): void {
    // Reading a stack is slow, and most bindings replace nothing.
    if (this.#actions.size === 0) return;
    this.#storeUsers.add(action);
    if (sites.length > 1) this.#repeatedStoreUsers.add(action);
    if (sites.some((site) => this.#isBindingFile(placesOf(site)[0]?.file)))
      this.#storeCallers.add(action);
  }

  /** A binding may be a plain object, which only the module that exports it gives away. */
  #isBindingFile(file: string | undefined): boolean {
    if (file === undefined) return false;
    return thread.bindingFiles?.has(file) === true || file === filesLoadedFor(this.#binding)[0];
  }

  /** Intercepts the replacement of the instances in what `start` has returned. */
  watch(subject: unknown, runningAction: () => RunningAction | undefined): void {
    const { actions } = originalOf(this.#binding);
    const onReplacement: OnReplacement = (owner, accessor, spelling) => {
      const running = runningAction();
      const site = captureSite(accessor);
      const [place, caller] = placesOf(site);
      if (running === undefined || !this.#isBindingFile(place?.file)) return;
      const { action, hasReturned } = running;
      this.#actions.add(action);
      const isOtherFunction =
        hasReturned && !mayContinueAt(site, action, actions[action], spelling);
      if (isOtherFunction || this.#isBindingFile(caller?.file) || hasAsyncMethod(owner))
        this.#indirectActions.add(action);
    };
    if (!isCollection(subject)) return;
    const collections = [subject, ...dataFieldsOf(subject).values()].filter(isCollection);
    for (const collection of collections) {
      if (collection instanceof Map) watchEntries(collection, onReplacement);
      else watchFields(collection, onReplacement);
    }
  }
}

/**
 * After an await, the stack may have lost the action that called a function. A helper may also have the
 * action's name, but then the action's own text lacks the replacement.
 */
function mayContinueAt(site: CallSite, action: string, own: unknown, spelling: string): boolean {
  if (!types.isAsyncFunction(own)) return false;
  const hasItsName = [action, (own as Accessor).name].includes(functionOf(site));
  return hasItsName && [spelling, '['].some((each) => String(own).includes(each));
}

/** `spelling` is the field or the method by which code replaces the instance. */
type OnReplacement = (owner: object, accessor: Accessor, spelling: string) => void;

function watchFields(owner: object, onReplacement: OnReplacement): void {
  for (const [key, initial] of dataFieldsOf(owner)) {
    if (!hasAsyncMethod(initial)) continue;
    let value = initial;
    const set = (next: unknown): void => {
      if (next !== value) onReplacement(owner, set, key);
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
      if (keys.has(args[0])) onReplacement(map, method, name);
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
