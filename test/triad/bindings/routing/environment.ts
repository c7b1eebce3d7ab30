/**
 * Simulates the actions of specs/routing/Routing.tla that surround the routers: groups that split
 * and notify every instance of the metadata service, and clients that read a range page by page.
 * Each returns the next state, or undefined if it is disabled. `r` names a router, and a `place` is
 * a key hash.
 */
import { ownerOf, owns, split as splitRange } from '../../../../src/protocol/split.ts';
import type { Owner, Owners, Range } from '../../../../src/protocol/split.ts';
import { redirect } from '../../../../src/protocol/routing.ts';
import type { Call, State } from '../../../../src/protocol/routing.ts';
import { ownsKeyRange } from '../../../../src/services/node/serving/keyOwnership.ts';
import { itemKeyPrefix, tableIdLength } from '../../../../src/storage/placement.ts';

/**
 * A range read in progress. `from` is where it continues, or null once it has finished. `group` is
 * the group that it was redirected to, or 0 if it was not redirected.
 */
interface Read {
  readonly from: string | null;
  readonly group: number;
}

export interface Router {
  readonly state: State;
  /** The write in progress, if any. */
  readonly call: Call | undefined;
  readonly read: Read;
  /** The key hashes that the range read has returned so far. */
  readonly seen: readonly string[];
}

export interface World {
  /** The range of each existing group, by group number. */
  readonly ranges: ReadonlyMap<number, Range>;
  /** The range updates in flight to the metadata instances. */
  readonly news: readonly { readonly to: string; readonly owner: Owner }[];
  readonly memds: Readonly<Record<string, Owners>>; // Each metadata instance's routing table.
  readonly routers: Readonly<Record<string, Router>>;
  /** The metadata queries that have not been answered yet. */
  readonly asks: readonly { readonly router: string; readonly place: string }[];
  /** For each key hash, the group that holds the last acknowledged write. */
  readonly acked: Readonly<Record<string, number>>;
  readonly bounds: {
    readonly keyHashes: readonly string[];
    readonly groupsMax: number;
    readonly callsMax: number;
    readonly readers: ReadonlySet<string>;
  };
}

export const toOwner = ({ group, from, until, generation }: Owner): Owner => {
  return { group, from, until, generation };
};

/** Group `g` splits at key hash `at`, and the upper part becomes group `c`. */
export function split(
  world: World,
  { g, at, c }: { readonly g: number; readonly at: string; readonly c: number },
): World | undefined {
  const { ranges, memds, acked } = world;
  const range = ranges.get(g);
  // Groups are numbered consecutively.
  if (range === undefined || c !== ranges.size + 1) return undefined;
  const request = { generation: range.generation, at, group: c, members: [] };
  const halves = splitRange(range, request);
  if (halves === undefined) return undefined;
  const { parent, child } = halves;
  const notifications = Object.keys(memds).flatMap((to) =>
    [parent, child].map((owner) => ({ to, owner: toOwner(owner) })),
  );
  const ackedAfterSplit = Object.entries(acked).map(([keyHash, group]) => {
    return [keyHash, group === g && keyHash >= at ? c : group] as const;
  });
  return {
    ...world,
    ranges: new Map([...ranges, [g, parent], [c, child]]),
    news: [...world.news, ...notifications],
    acked: Object.fromEntries(ackedAfterSplit),
  };
}

export const firstRange = (bounds: World['bounds']): Range => {
  return {
    table: '',
    group: 1,
    from: bounds.keyHashes[0]!,
    until: null,
    generation: 1,
    child: null,
  };
};

export function withRouter(world: World, r: string, change: Partial<Router>): World {
  const { routers } = world;
  return { ...world, routers: { ...routers, [r]: { ...routers[r]!, ...change } } };
}

/**
 * Returns the range of the group that the next page is requested from, or undefined if the router
 * is not reading.
 */
function nextPageRange(world: World, r: string): Range | undefined {
  const { state, read } = world.routers[r]!;
  if (read.from === null || !world.bounds.readers.has(r)) return undefined;
  const cachedGroup = ownerOf(state.cache, read.from)?.group ?? firstRange(world.bounds).group;
  return world.ranges.get(read.group === 0 ? cachedGroup : read.group);
}

/** Returns the first key with this hash. Null yields a key after all hashes. */
const keyAt = (keyHash: string | null): string =>
  itemKeyPrefix + '0'.repeat(tableIdLength) + (keyHash ?? '\u007f');

/**
 * Reads one page. In production a request ends where the router's cached range ends. Here the page
 * extends to the furthest end that the group accepts.
 */
export function readPage(world: World, r: string): World | undefined {
  const { read, seen } = world.routers[r]!;
  const range = nextPageRange(world, r);
  if (range === undefined) return undefined;
  const ends = [...world.bounds.keyHashes.filter((keyHash) => keyHash > read.from!), null];
  const until = ends.findLast((end) => ownsKeyRange(range, keyAt(read.from), keyAt(end)));
  if (until === undefined) return undefined;
  const page = world.bounds.keyHashes.filter(
    (keyHash) => keyHash >= read.from! && owns(range, keyHash),
  );
  return withRouter(world, r, { read: { from: until, group: 0 }, seen: [...seen, ...page] });
}

/** Redirects a page request in the same way as a write. */
export function redirectPage(world: World, r: string): World | undefined {
  const { state, read } = world.routers[r]!;
  const range = nextPageRange(world, r);
  const call = { place: read.from!, group: read.group };
  const next = range && redirect(state, { call, range });
  if (next === undefined) return undefined;
  return withRouter(world, r, {
    state: next.state,
    read: { from: read.from, group: next.call.group },
  });
}
