/**
 * What storage nodes tell the metadata service, and what that answers to routers, as bytes. What must hold:
 * each is read back as it was written, or `Malformed` is thrown; an answer that tells nothing new is known
 * by its first two numbers.
 */
import type { Owner } from '../../protocol/split.ts';
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';

/** Who has a range of places, and which node leads it. */
export interface Route extends Owner {
  /** '': nobody, as far as is known. */
  readonly leader: string;
  /** The leader of the greater epoch, and in that of the greater round, is the newer one. */
  readonly epoch: number;
  readonly round: number;
}

/** One of a table that a node leads, or leads no more. */
export interface RouteNews {
  readonly table: string;
  readonly route: Route;
}

export function writeRoute(to: ByteWriter, rest: ByteWriter, route: Route): void {
  rest.text(route.from).optional(route.until);
  rest.text(route.leader).count(route.epoch).count(route.round);
  to.count(route.group).count(route.generation).blob(rest.take());
}

/** `group`, `generation`: read before. */
export function readRest(bytes: ByteReader, group: number, generation: number): Route {
  const [from, until] = [bytes.text(), bytes.optional()];
  const [leader, epoch, round] = [bytes.text(), bytes.count(), bytes.count()];
  return { group, generation, from, until, leader, epoch, round };
}

/** What a node's news begin with: which process of the node tells, and up to which change of its own. */
export interface NewsHead {
  readonly process: string;
  readonly last: number;
  /** All that it leads is in it: what else was known to be led by the node is not. */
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

/** So far an instance of the service has heard a node: what comes later is to be told. */
export type Heard = Pick<NewsHead, 'process' | 'last'>;

export const writeHeard = (to: ByteWriter, { process, last }: Heard): ByteWriter =>
  to.text(process).count(last);

export function readHeard(from: ByteReader): Heard {
  const heard = { process: from.text(), last: from.count() };
  from.end();
  return heard;
}

/** Answers to what routers ask for, one after the other; `undefined`: nothing is known of that table. */
export const nothingKnown = 0;

/** Refuses what could be no key of a table. */
export function checkAsked(key: Buffer, least: number): void {
  if (key.length < least) throw new Malformed('malformed table key');
}
