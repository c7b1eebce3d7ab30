/**
 * Keeps the user's place in the browser's history. The URL has the current path, so that it can be
 * shared. The entry's state has all branches, so that they outlive a reload, and Back undoes a step.
 */
import { attempt } from '../../../base/errors/attempt.ts';
import type { PathStep, StepKey } from '../api.ts';

/**
 * A path identified by its step keys, which outlive node ids. It is stored in the URL's fragment.
 */
export interface Route {
  /**
   * The index of the scenario (a saved path) in which the path begins. A scenario may contain steps
   * that the spec cannot take.
   */
  readonly scenario?: number | undefined;
  /** How many of the scenario's steps come before `keys`. All, if undefined. */
  readonly from?: number | undefined;
  readonly keys: readonly StepKey[];
}

function fragmentOf({ scenario, from, keys }: Route, current: number): string {
  const fields = new URLSearchParams();
  if (scenario !== undefined) fields.set('scenario', String(scenario));
  if (from !== undefined) fields.set('from', String(from));
  if (keys.length > 0) fields.set('path', keys.join('.'));
  fields.set('at', String(current + 1));
  return `#${fields}`;
}

export function parseFragment(fragment: string): { route: Route; current: number } | undefined {
  const fields = new URLSearchParams(fragment.slice(1));
  if (!['scenario', 'path', 'at'].some((name) => fields.has(name))) return undefined;
  const count = (name: string): number | undefined =>
    /^\d{1,9}$/.test(fields.get(name) ?? '') ? Number(fields.get(name)) : undefined;
  const keys = fields.get('path')?.split('.').filter(Boolean) ?? [];
  return {
    route: { scenario: count('scenario'), from: count('from'), keys },
    current: (count('at') ?? Infinity) - 1,
  };
}

/** What is needed to list a branch, and to load it again. */
export interface KnownBranch {
  /** It retains steps that an edit of the spec made impossible, so that undoing the edit restores them. */
  readonly route: Route;
  readonly steps: readonly Pick<PathStep, 'key' | 'action'>[];
  /** The index of the first step that differs from the branch it was made from. */
  readonly forkIndex: number;
}

export interface Place {
  readonly branches: readonly KnownBranch[];
  readonly branch: KnownBranch;
  /** An index into the branch's steps, or -1 before the initial state. */
  readonly current: number;
}

/** Browsers limit how often a page may change its URL, and a held key would exceed that. */
const delayMs = 100;

function write(method: 'pushState' | 'replaceState', { branches, branch, current }: Place): void {
  const stored = branches.map(({ route, steps, forkIndex }) => ({
    route,
    forkIndex,
    steps: steps.map(({ key, action }) => ({ key, action })),
  }));
  const state = { branches: stored, branch: stored[branches.indexOf(branch)], current };
  // A browser may refuse a large state or a frequent change. The page works without either.
  attempt(() => window.history[method](state, '', fragmentOf(branch.route, current)));
}

export class BrowserHistory {
  #pending: { readonly place: Place; readonly timer: ReturnType<typeof setTimeout> } | undefined;

  /** The place that the current entry has stored. A typed or shared URL has none. */
  arrive(): Place | undefined {
    this.#cancel();
    return (window.history.state as Place | null) ?? undefined;
  }

  push(place: Place): void {
    this.#flush();
    write('pushState', place);
  }

  replace(place: Place): void {
    this.#cancel();
    this.#pending = { place, timer: setTimeout(() => this.#flush(), delayMs) };
  }

  #flush(): void {
    if (this.#pending) write('replaceState', this.#pending.place);
    this.#cancel();
  }

  #cancel(): void {
    clearTimeout(this.#pending?.timer);
    this.#pending = undefined;
  }
}
