/**
 * What surrounds routers and the metadata service, as actions of specs/routing/Routing.tla: groups that
 * split, and tell every instance, and clients that read page after page.
 */
import { ownerOf, owns, split as splitRange } from '../../../src/protocol/split.ts';
import type { Owner, Owners, Range } from '../../../src/protocol/split.ts';
import { redirect } from '../../../src/protocol/routing.ts';
import type { Call, State } from '../../../src/protocol/routing.ts';
import { hasKeys } from '../../../src/services/node/serving/owned.ts';
import { itemMark, tableIdLength } from '../../../src/storage/placement.ts';

/** A range read under way goes on from there; null: it is at its end. `group`: as of a call. */
interface Read {
  readonly from: string | null;
  readonly group: number;
}

export interface Router {
  readonly state: State;
  /** Undefined: it is at none. */
  readonly call: Call | undefined;
  readonly read: Read;
  /** What the range read has seen. */
  readonly seen: readonly string[];
}

export interface World {
  /** Of the groups that are there, by their numbers. */
  readonly ranges: ReadonlyMap<number, Range>;
  readonly news: readonly { readonly to: string; readonly owner: Owner }[];
  readonly memds: Readonly<Record<string, Owners>>;
  readonly routers: Readonly<Record<string, Router>>;
  readonly asks: readonly { readonly router: string; readonly place: string }[];
  /** By places: the group that has the last acknowledged write. */
  readonly acked: Readonly<Record<string, number>>;
  readonly bounds: {
    readonly places: readonly string[];
    readonly groupsMax: number;
    readonly callsMax: number;
    readonly readers: ReadonlySet<string>;
  };
}

export const ownerIn = ({ group, from, until, generation }: Owner): Owner => {
  return { group, from, until, generation };
};

export function split(
  world: World,
  { g, at, c }: { readonly g: number; readonly at: string; readonly c: number },
): World | undefined {
  const { ranges, memds, acked } = world;
  const range = ranges.get(g);
  // Numbers are counted up.
  if (range === undefined || c !== ranges.size + 1) return undefined;
  const ask = { generation: range.generation, at, group: c, members: [] };
  const halves = splitRange(range, ask);
  if (halves === undefined) return undefined;
  const { parent, child } = halves;
  const told = Object.keys(memds).flatMap((to) =>
    [parent, child].map((owner) => ({ to, owner: ownerIn(owner) })),
  );
  const moved = Object.entries(acked).map(([place, group]) => {
    return [place, group === g && place >= at ? c : group] as const;
  });
  return {
    ...world,
    ranges: new Map([...ranges, [g, parent], [c, child]]),
    news: [...world.news, ...told],
    acked: Object.fromEntries(moved),
  };
}

export const firstRange = (bounds: World['bounds']): Range => {
  return { table: '', group: 1, from: bounds.places[0]!, until: null, generation: 1, child: null };
};

export function withRouter(world: World, r: string, change: Partial<Router>): World {
  const { routers } = world;
  return { ...world, routers: { ...routers, [r]: { ...routers[r]!, ...change } } };
}

/** Where a range read goes next; undefined: this router reads none. */
function pageOf(world: World, r: string): Range | undefined {
  const { state, read } = world.routers[r]!;
  if (read.from === null || !world.bounds.readers.has(r)) return undefined;
  const known = ownerOf(state.cache, read.from)?.group ?? firstRange(world.bounds).group;
  return world.ranges.get(read.group === 0 ? known : read.group);
}

/** null: after all places. */
const keyAt = (place: string | null): string =>
  itemMark + '0'.repeat(tableIdLength) + (place ?? '\u007f');

/** A request names the end that its router believes in: a page goes as far as the group lets one go. */
export function readPage(world: World, r: string): World | undefined {
  const { read, seen } = world.routers[r]!;
  const range = pageOf(world, r);
  if (range === undefined) return undefined;
  const ends = [...world.bounds.places.filter((place) => place > read.from!), null];
  const until = ends.findLast((end) => hasKeys(range, keyAt(read.from), keyAt(end)));
  if (until === undefined) return undefined;
  const page = world.bounds.places.filter((place) => place >= read.from! && owns(range, place));
  return withRouter(world, r, { read: { from: until, group: 0 }, seen: [...seen, ...page] });
}

/** As of a write. */
export function redirectPage(world: World, r: string): World | undefined {
  const { state, read } = world.routers[r]!;
  const range = pageOf(world, r);
  const call = { place: read.from!, group: read.group };
  const next = range && redirect(state, { call, range });
  if (next === undefined) return undefined;
  return withRouter(world, r, {
    state: next.state,
    read: { from: read.from, group: next.call.group },
  });
}
