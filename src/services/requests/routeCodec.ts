/**
 * The binary encoding of the route updates that storage nodes send to the metadata service, and of
 * that service's replies to routers.
 *
 * Invariants: Decoding returns what was encoded, or throws `Malformed`. A router can recognize an
 * unchanged route from the first two numbers of a reply.
 */
import type { Owner } from '../../protocol/split.ts';
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';

/** The group that owns a key hash range, and the node that leads that group. */
export interface Route extends Owner {
  /** '' if no leader is known. */
  readonly leader: string;
  /** Of two leaders, the one with the higher epoch, and then the higher round, is the newer. */
  readonly epoch: number;
  readonly round: number;
}

/** Reports that a node has started or stopped leading one of a table's groups. */
export interface RouteNews {
  readonly table: string;
  readonly route: Route;
}

export function writeRoute(to: ByteWriter, rest: ByteWriter, route: Route): void {
  rest.text(route.from).optional(route.until);
  rest.text(route.leader).count(route.epoch).count(route.round);
  to.count(route.group).count(route.generation).blob(rest.take());
}

/** Reads the remainder of a route whose `group` and `generation` were already read. */
export function readRest(bytes: ByteReader, group: number, generation: number): Route {
  const [from, until] = [bytes.text(), bytes.optional()];
  const [leader, epoch, round] = [bytes.text(), bytes.count(), bytes.count()];
  return { group, generation, from, until, leader, epoch, round };
}

/**
 * The header of a batch of updates: the sending process, and the sequence number of its latest
 * change.
 */
export interface NewsHead {
  readonly process: string;
  readonly last: number;
  /**
   * Whether the batch lists every group that the node leads, and so replaces its earlier reports.
   */
  readonly isAll: boolean;
}

export function writeNews(
  to: ByteWriter,
  { process, last, isAll }: NewsHead,
  news: readonly RouteNews[],
): void {
  to.text(process).count(last).flag(isAll);
  to.list(news, (each, { table, route }) => {
    each.text(table).count(route.group).count(route.generation).text(route.from);
    each.optional(route.until).text(route.leader).count(route.epoch).count(route.round);
  });
}

export function readNews(from: ByteReader): {
  readonly head: NewsHead;
  readonly news: readonly RouteNews[];
} {
  const head = { process: from.text(), last: from.count(), isAll: from.flag() };
  const news = from.list((each) => {
    const [table, group, generation] = [each.text(), each.count(), each.count()];
    return { table, route: readRest(each, group, generation) };
  });
  from.end();
  return { head, news };
}

/**
 * The latest update that a metadata instance has received from a node, which then sends the later
 * ones.
 */
export type Heard = Pick<NewsHead, 'process' | 'last'>;

export const writeHeard = (to: ByteWriter, { process, last }: Heard): ByteWriter =>
  to.text(process).count(last);

export function readHeard(from: ByteReader): Heard {
  const heard = { process: from.text(), last: from.count() };
  from.end();
  return heard;
}

/**
 * Replies follow the order of a router's lookups. This group number means that the table is
 * unknown.
 */
export const nothingKnown = 0;

/** Rejects a lookup key that is too short to contain a table ID. */
export function checkAsked(key: Buffer, least: number): void {
  if (key.length < least) throw new Malformed('malformed table key');
}
