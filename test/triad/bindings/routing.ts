/**
 * Checks src/protocol/routing.ts against specs/routing/Routing.tla. The simulation has the groups
 * of one table, which split, the instances of the metadata service, and the routers, which cache
 * the group that owns each key hash. Each action returns the next state, or undefined if it is
 * disabled.
 *
 * The fields and parameters have the spec's names:
 * - A `place` (`p`) is a key hash, and a `call` is a write through router `r`.
 * - A range's `generation` is its version. Group 0 means that no route is known.
 * - `memds` holds the routing table of each metadata instance `m`.
 * - `news` holds the range updates in flight to those instances.
 * - `asks` holds the unanswered metadata queries.
 * - A router's `called` and `asked` count its writes and its queries.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import * as routing from '../../../src/protocol/routing.ts';
import { ownerOf } from '../../../src/protocol/split.ts';
import type { Owner, Owners } from '../../../src/protocol/split.ts';
import {
  firstRange,
  toOwner,
  readPage,
  redirectPage,
  split,
  withRouter,
} from './routing/environment.ts';
import type { Router, World } from './routing/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type RouterArgs = { readonly r: string };
type KeyHashArgs = RouterArgs & { readonly p: number };

/** A group and its range of key hashes, as the spec represents them. */
interface OwnerValue {
  readonly group: number;
  readonly from: number;
  readonly until: number;
  readonly generation: number;
}
type RouteValue = Pick<OwnerValue, 'group' | 'generation'>;

const noRoute: RouteValue = { group: 0, generation: 0 };
const keyHashOf = (p: number): string => `${p}`;
const namesIn = (value: TlaValue | undefined): string[] =>
  [...(value as ReadonlySet<string>)].sort();

function boundsOf(constants: Constants): World['bounds'] {
  const count = constants.PlacesMax as number;
  return {
    keyHashes: Array.from({ length: count }, (_, i) => keyHashOf(i + 1)),
    groupsMax: constants.GroupsMax as number,
    callsMax: constants.CallsMax as number,
    readers: new Set(namesIn(constants.Readers)),
  };
}

/** Returns the number that follows the last key hash, which the code represents as null. */
const endOf = ({ keyHashes }: World['bounds']): number => keyHashes.length + 1;

function decodeOwner({ from, until, ...route }: OwnerValue, bounds: World['bounds']): Owner {
  return {
    ...route,
    from: keyHashOf(from),
    until: until === endOf(bounds) ? null : keyHashOf(until),
  };
}

const ownerValue = ({ from, until, group, generation }: Owner, bounds: World['bounds']) => ({
  group,
  generation,
  from: Number(from),
  until: until === null ? endOf(bounds) : Number(until),
});

/** Merges adjacent key hashes with the same group and generation into one range. */
function decodeOwners(routes: readonly RouteValue[], bounds: World['bounds']): Owners {
  const owners: OwnerValue[] = [];
  for (const [i, { group, generation }] of routes.entries()) {
    const last = owners.at(-1);
    const isSame = last?.group === group && last.generation === generation && last.until === i + 1;
    if (isSame) owners[owners.length - 1] = { ...last, until: i + 2 };
    else if (group !== 0) owners.push({ group, generation, from: i + 1, until: i + 2 });
  }
  return owners.map((owner) => decodeOwner(owner, bounds));
}

/** Converts a routing table to the spec's form: the group and generation of each key hash. */
const routesOf = (owners: Owners, { keyHashes }: World['bounds']): RouteValue[] =>
  keyHashes.map((place) => {
    const { group, generation } = ownerOf(owners, place) ?? noRoute;
    return { group, generation };
  });

/** Metadata instance `m` receives the range that group `g` had in generation `n`. */
function receiveRangeUpdate(
  world: World,
  { m, g, n }: { m: string; g: number; n: number },
): World | undefined {
  const { news, memds } = world;
  const announcement = news.find(
    ({ to, owner }) => to === m && owner.group === g && owner.generation === n,
  );
  if (announcement === undefined) return undefined;
  return {
    ...world,
    news: news.filter((each) => each !== announcement),
    memds: { ...memds, [m]: routing.hear(memds[m]!, announcement.owner) },
  };
}

/** Router `r` starts a write, and queries the metadata service even if it has a cached route. */
function startWrite(world: World, { r, p }: KeyHashArgs): World | undefined {
  const { state, call: current } = world.routers[r]!;
  if (current !== undefined || state.called >= world.bounds.callsMax) return undefined;
  const next = routing.call(state, keyHashOf(p));
  const isLookupPending = (place: string): boolean =>
    world.asks.some((ask) => ask.router === r && ask.place === place);
  const asks = next.outputs.flatMap(({ place }) =>
    isLookupPending(place) ? [] : { router: r, place },
  );
  const afterStart = withRouter(world, r, { state: next.state, call: next.call });
  return { ...afterStart, asks: [...world.asks, ...asks] };
}

/** Metadata instance `m` answers a router's query. A write that was waiting for a route is sent. */
function answerQuery(
  world: World,
  { m, r, p }: KeyHashArgs & { readonly m: string },
): World | undefined {
  const place = keyHashOf(p);
  const asks = world.asks.filter((ask) => ask.router !== r || ask.place !== place);
  if (asks.length === world.asks.length) return undefined;
  const router = world.routers[r]!;
  const state = routing.answer(router.state, ownerOf(world.memds[m]!, place));
  const isWaiting = router.call?.group === 0 && router.call.place === place;
  const write = isWaiting ? { place, group: ownerOf(state.cache, place)?.group ?? 0 } : router.call;
  return { ...withRouter(world, r, { state, call: write }), asks };
}

/** The router gets no answer, and falls back on the initial group named in the table's record. */
function lookUp(world: World, r: string): World | undefined {
  const { state: before, call: waitingWrite } = world.routers[r]!;
  if (waitingWrite?.group !== 0) return undefined;
  const state = routing.lookUp(before, [firstRange(world.bounds)]);
  const group = ownerOf(state.cache, waitingWrite.place)?.group ?? 0;
  return withRouter(world, r, { state, call: { ...waitingWrite, group } });
}

/** The group that received the write owns its key hash, and acknowledges it. */
function serve(world: World, r: string): World | undefined {
  const { call: write } = world.routers[r]!;
  const range = write && world.ranges.get(write.group);
  if (range === undefined || !routing.serve(range, write!)) return undefined;
  const acked = { ...world.acked, [write!.place]: range.group };
  return { ...withRouter(world, r, { call: undefined }), acked };
}

/** The group that received the write does not own its key hash, and redirects the router. */
function redirect(world: World, r: string): World | undefined {
  const { state, call: write } = world.routers[r]!;
  const range = write && world.ranges.get(write.group);
  const next = range && routing.redirect(state, { call: write, range });
  return next && withRouter(world, r, next);
}

/** A scan as the spec represents it. `seen` holds the key hashes read so far. */
interface ReadValue {
  readonly from: number;
  readonly group: number;
  readonly seen: ReadonlySet<number>;
}

function decodeRouter(
  values: Readonly<Record<string, TlaValue>>,
  r: string,
  bounds: World['bounds'],
) {
  const variable = <T>(name: string): T =>
    (values[name] as unknown as Readonly<Record<string, T>>)[r]!;
  const { place, group } = variable<{ readonly place: number; readonly group: number }>('calls');
  const read = variable<ReadValue>('reads');
  const from = read.from === endOf(bounds) ? null : keyHashOf(read.from);
  const cache = decodeOwners(variable('caches'), bounds);
  return {
    state: { cache, called: variable<number>('called'), asked: variable<number>('asked') },
    call: place === 0 ? undefined : { place: keyHashOf(place), group },
    read: { from, group: read.group },
    seen: [...read.seen].map(keyHashOf),
  };
}

export const routingBinding = defineBinding<World>({
  name: 'routing',
  spec: 'specs/routing/Routing.tla',
  init: (constants) => {
    const bounds = boundsOf(constants);
    const first = firstRange(bounds);
    const instances = namesIn(constants.Instances);
    const router: Router = {
      state: routing.init,
      call: undefined,
      seen: [],
      read: { from: first.from, group: 0 },
    };
    return {
      ranges: new Map([[first.group, first]]),
      news: instances.map((to) => ({ to, owner: toOwner(first) })),
      memds: Object.fromEntries(instances.map((m) => [m, []])),
      routers: Object.fromEntries(namesIn(constants.Routers).map((r) => [r, router])),
      asks: [],
      acked: Object.fromEntries(bounds.keyHashes.map((p) => [p, 0])),
      bounds,
    };
  },
  decode: (values, constants) => {
    const bounds = boundsOf(constants);
    // A group's sibling is the group whose range follows its own, which the code calls its `child`.
    const siblings = values.siblings as unknown as readonly OwnerValue[];
    const ranges = (values.owners as unknown as readonly OwnerValue[]).flatMap((owner, i) => {
      const { [i]: next = owner } = siblings;
      const child = next.group === 0 ? null : { ...decodeOwner(next, bounds), members: [] };
      return owner.group === 0 ? [] : { ...decodeOwner(owner, bounds), table: '', child };
    });
    const news = values.news as unknown as ReadonlySet<{ to: string; owner: OwnerValue }>;
    const asks = values.asks as unknown as ReadonlySet<{ router: string; place: number }>;
    const memds = values.memds as unknown as Readonly<Record<string, readonly RouteValue[]>>;
    const acked = values.acked as unknown as readonly number[];
    return {
      ranges: new Map(ranges.map((range) => [range.group, range])),
      news: [...news].map(({ to, owner }) => ({ to, owner: decodeOwner(owner, bounds) })),
      memds: Object.fromEntries(
        Object.entries(memds).map(([m, routes]) => [m, decodeOwners(routes, bounds)]),
      ),
      routers: Object.fromEntries(
        namesIn(constants.Routers).map((r) => [r, decodeRouter(values, r, bounds)]),
      ),
      asks: [...asks].map(({ router, place }) => ({ router, place: keyHashOf(place) })),
      acked: Object.fromEntries(acked.map((group, i) => [keyHashOf(i + 1), group])),
      bounds,
    };
  },
  view: ({ ranges, news, memds, routers, asks, acked, bounds }) => {
    const groups = Array.from({ length: bounds.groupsMax }, (_, i) => ranges.get(i + 1));
    const mapRouters = <T>(select: (router: Router) => T): Record<string, T> =>
      Object.fromEntries(Object.entries(routers).map(([r, router]) => [r, select(router)]));
    return {
      owners: groups.map((range) => (range ? ownerValue(range, bounds) : noRoute)),
      siblings: groups.map((range) => (range?.child ? ownerValue(range.child, bounds) : noRoute)),
      news: new Set(news.map(({ to, owner }) => ({ to, owner: ownerValue(owner, bounds) }))),
      memds: Object.fromEntries(
        Object.entries(memds).map(([m, owners]) => [m, routesOf(owners, bounds)]),
      ),
      caches: mapRouters(({ state }) => routesOf(state.cache, bounds)),
      calls: mapRouters(({ call: write }) => {
        return { place: Number(write?.place ?? 0), group: write?.group ?? 0 };
      }),
      called: mapRouters(({ state }) => state.called),
      asked: mapRouters(({ state }) => state.asked),
      asks: new Set(asks.map(({ router, place }) => ({ router, place: Number(place) }))),
      acked: bounds.keyHashes.map((place) => acked[place]!),
      reads: mapRouters(({ read: { from, group }, seen }) => {
        const next = from === null ? endOf(bounds) : Number(from);
        return { from: next, group, seen: new Set(seen.map(Number)) };
      }),
    };
  },
  actions: {
    Split: (world, { g, at, c }: { g: number; at: number; c: number }) =>
      split(world, { g, at: keyHashOf(at), c }),
    Hear: receiveRangeUpdate,
    Call: startWrite,
    Answer: answerQuery,
    LookUp: (world, { r }: RouterArgs) => lookUp(world, r),
    Serve: (world, { r }: RouterArgs) => serve(world, r),
    Redirect: (world, { r }: RouterArgs) => redirect(world, r),
    ReadPage: (world, { r }: RouterArgs) => readPage(world, r),
    RedirectPage: (world, { r }: RouterArgs) => redirectPage(world, r),
  },
});
