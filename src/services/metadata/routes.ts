/**
 * The routing map of a region: for every table, which group owns each range of key hashes and which
 * node leads that group. Spec: `Hear` in specs/routing/Routing.tla.
 *
 * Invariant: a delayed update never replaces a newer route.
 */
import { crc32 } from 'node:zlib';
import { hear } from '../../protocol/routing.ts';
import type { Owner } from '../../protocol/split.ts';
import { tableIdLength } from '../../storage/placement.ts';
import { ByteReader, ByteWriter } from '../../platform/bytes.ts';
import {
  checkLookupKey,
  unknownTableGroup,
  readRouteDetails,
  writeRoute,
} from '../requests/routeCodec.ts';
import type { Route, RouteUpdate } from '../requests/routeCodec.ts';
import { noLeaf, PrefixTree } from './prefixTree.ts';

/** Sorts after every key hash. */
const afterAllHashes = '\u007f';

const ownerOfRoute = ({ group, from, until, generation }: Route): Owner => {
  return { group, from, until, generation };
};

const isNewer = (one: Route, other: Route): boolean =>
  one.epoch === other.epoch ? one.round >= other.round : one.epoch > other.epoch;

export class Routes {
  readonly #tree = new PrefixTree();
  readonly #writer = new ByteWriter();
  readonly #scratchWriter = new ByteWriter();
  #digest = 0;
  #leaderlessKeys: ReadonlySet<string> = new Set();

  get partitions(): number {
    return this.#tree.size;
  }

  get bytes(): number {
    return this.#tree.bytes;
  }

  /** A checksum of all routes. Instances with the same routes have the same digest. */
  get digest(): number {
    return this.#digest >>> 0;
  }

  /** Applies a routing update, and returns whether it changed the map. */
  applyUpdate({ table, route }: RouteUpdate): boolean {
    const known = this.#overlapping(table, route);
    const leaders = new Map<number, Route>();
    for (const each of [...known, route]) {
      const last = leaders.get(each.group);
      if (last === undefined || isNewer(each, last)) leaders.set(each.group, each);
    }
    const next = hear(known.map(ownerOfRoute), ownerOfRoute(route)).map((owner): Route => {
      const { leader, epoch, round } = leaders.get(owner.group)!;
      return { ...owner, leader, epoch, round };
    });
    const startHashes = new Set(next.map(({ from }) => from));
    const obsolete = known.filter(({ from }) => !startHashes.has(from));
    for (const { from } of obsolete) this.#remove(Buffer.from(table + from));
    return next.map((each) => this.#set(table, each)).includes(true) || obsolete.length > 0;
  }

  /** Marks the routes that a node led as leaderless, until a node reports that it leads them. */
  clearLeader(node: string): void {
    for (const update of [...this.all()]) {
      const { table, route } = update;
      if (route.leader === node) this.#set(table, { ...route, leader: '' });
    }
  }

  /**
   * Drops the routes that were leaderless at both this call and the previous one, since their table
   * was presumably deleted. If such a group does get a leader, the leader reports the route again.
   */
  evictLeaderless(): void {
    const leaderless = [...this.all()].flatMap(({ table, route: { from, leader } }) =>
      leader === '' ? table + from : [],
    );
    const before = this.#leaderlessKeys;
    this.#leaderlessKeys = new Set(leaderless.filter((key) => !before.has(key)));
    for (const key of leaderless) if (before.has(key)) this.#remove(Buffer.from(key));
  }

  *all(): Generator<RouteUpdate> {
    yield* this.#between('', afterAllHashes);
  }

  /**
   * Writes the route for `key` (a table ID followed by a key hash), or a marker if the table is
   * unknown.
   */
  writeRouteFor(key: Buffer, to: ByteWriter): void {
    checkLookupKey(key, tableIdLength);
    const leaf = this.#tree.floor(key);
    const isSameTable = leaf !== noLeaf && this.#tree.sharesPrefix(leaf, key, tableIdLength);
    if (isSameTable) to.raw(this.#tree.value(leaf));
    else to.count(unknownTableGroup);
  }

  /** The routes that overlap the range, including the last one that starts at or before it. */
  #overlapping(table: string, { from, until }: Owner): readonly Route[] {
    const before = this.#tree.floor(Buffer.from(table + from));
    const isSameTable = before !== noLeaf && this.#tree.key(before).toString().startsWith(table);
    const first = isSameTable ? this.#tree.key(before).toString() : table + from;
    return [...this.#between(first, table + (until ?? afterAllHashes))].map(({ route }) => route);
  }

  *#between(from: string, until: string): Generator<RouteUpdate> {
    for (const leaf of this.#tree.range(Buffer.from(from), Buffer.from(until))) {
      const bytes = new ByteReader(this.#tree.value(leaf));
      const [group, generation] = [bytes.count(), bytes.count()];
      const route = readRouteDetails(new ByteReader(bytes.blob()), group, generation);
      yield { table: this.#tree.key(leaf).toString('latin1', 0, tableIdLength), route };
    }
  }

  #set(table: string, route: Route): boolean {
    writeRoute(this.#writer, this.#scratchWriter, route);
    const [key, value] = [Buffer.from(table + route.from), this.#writer.take()];
    const leaf = this.#tree.floor(key);
    const exists = leaf !== noLeaf && this.#tree.key(leaf).equals(key);
    if (exists && this.#tree.value(leaf).equals(value)) return false;
    if (exists) this.#digest ^= crc32(this.#tree.value(leaf), crc32(key));
    this.#digest ^= crc32(value, crc32(key));
    this.#tree.set(key, value);
    return true;
  }

  #remove(key: Buffer): void {
    const leaf = this.#tree.floor(key);
    if (leaf === noLeaf || !this.#tree.key(leaf).equals(key)) return;
    this.#digest ^= crc32(this.#tree.value(leaf), crc32(key));
    this.#tree.delete(key);
  }
}
