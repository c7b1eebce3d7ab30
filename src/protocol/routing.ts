/**
 * Routes a request to the group that owns its key hash (the field `place`) while groups split.
 * Spec: specs/routing/Routing.tla, from which the functions take their names.
 *
 * Invariants:
 * - Routing tables converge on the true owners, even if updates arrive late or out of order.
 * - Every request queries the metadata service, even if the router's cache had the answer, so that
 *   the service's load does not jump when caches are cold.
 */
import { learn, ownerOf, owns } from './split.ts';
import type { Owner, Owners, Range } from './split.ts';

/**
 * A router's state for one table: its cache, and how many requests (`called`) and metadata queries
 * (`asked`) it has made.
 */
export interface State {
  readonly cache: Owners;
  readonly called: number;
  readonly asked: number;
}

/**
 * A write in flight. `place` is its key hash, and `group` its destination, or 0 if that is not
 * known yet.
 */
export interface Call {
  readonly place: string;
  readonly group: number;
}

export interface CallStep {
  readonly state: State;
  readonly call: Call;
  readonly outputs: readonly { readonly kind: 'ask'; readonly place: string }[];
}

export const init: State = { cache: [], called: 0, asked: 0 };

const learnOwner = (routes: Owners, owner: Owner): Owners =>
  learn(routes, { ...owner, table: '', child: null });

const groupAt = ({ cache }: State, keyHash: string): number => ownerOf(cache, keyHash)?.group ?? 0;

/**
 * Merges a group's possibly outdated update into the routing table of an instance of the metadata
 * service (MemDS).
 */
export const hear = (metadataRoutes: Owners, owner: Owner): Owners =>
  learnOwner(metadataRoutes, owner);

/**
 * Merges what a group has told a router: its own range and its successor's (`child`, the group
 * whose range follows). Key hashes that the group once owned beyond the successor's initial range
 * are also routed to the successor, which redirects further.
 */
export function mergeRedirect(routes: Owners, range: Range): Owners {
  const { group, generation, child } = range;
  return learn(routes, range).map((owner) => {
    const isStale = owner.group === group && owner.generation < generation;
    return isStale && child !== null ? { ...owner, group: child.group } : owner;
  });
}

/** Sends a write to the cached owner, and queries the metadata service regardless. */
export function call(state: State, keyHash: string): CallStep {
  const { cache, called, asked } = state;
  return {
    state: { cache, called: called + 1, asked: asked + 1 },
    call: { place: keyHash, group: groupAt(state, keyHash) },
    outputs: [{ kind: 'ask', place: keyHash }],
  };
}

/** Merges a metadata instance's answer, which may be long out of date. */
export function answer(state: State, owner: Owner | undefined): State {
  return owner === undefined ? state : { ...state, cache: learnOwner(state.cache, owner) };
}

/**
 * Falls back to the initial owners in the table's record when the metadata service does not answer.
 */
export function lookUp(state: State, initialOwners: Owners): State {
  return { ...state, cache: initialOwners.reduce(learnOwner, state.cache) };
}

/**
 * Whether a group accepts a write. Only the key hash matters; the request carries no routing
 * version.
 */
export const serve = (range: Range, { place: keyHash }: Pick<Call, 'place'>): boolean =>
  owns(range, keyHash);

/**
 * A group that does not own the key hash redirects the write to the group whose range follows its
 * own.
 */
export function redirect(
  state: State,
  { call, range }: { readonly call: Call; readonly range: Range },
): { readonly state: State; readonly call: Call } | undefined {
  if (owns(range, call.place)) return undefined;
  // v8 ignore next -- in the models, every group that refuses has a child; see routing.test.ts
  const group = range.child?.group ?? 0;
  return {
    state: { ...state, cache: mergeRedirect(state.cache, range) },
    call: { ...call, group },
  };
}

export const invariants = {
  /** There is exactly one metadata query per request. */
  ConstantWorkInv: ({ called, asked }: State): boolean => called === asked,
};
