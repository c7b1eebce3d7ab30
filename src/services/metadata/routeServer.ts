/**
 * An instance of the metadata service. Storage nodes report which group owns which range of key
 * hashes, and routers look the routes up. Each instance holds all routes in memory and nothing on
 * disk. Leaders push changes within 0.1 seconds and refill a restarted instance within two; the
 * higher generation wins.
 *
 * Invariants:
 * - A lookup costs the same whether or not the router has cached the route.
 * - No read or write waits for this service.
 */
import { ByteReader, ByteWriter } from '../../world/bytes.ts';
import type { Address, Link, Listener, Wire } from '../../world/wire.ts';
import { readHello } from '../requests/hello.ts';
import type { Hello } from '../requests/hello.ts';
import { readNews, writeHeard } from '../requests/routeCodec.ts';
import type { Heard } from '../requests/routeCodec.ts';
import { Routes } from './routes.ts';

interface RouteServerOptions {
  readonly region: string;
  readonly address: Address;
  readonly wire: Wire;
}

const unheard: Heard = { process: '', last: 0 };

export class RouteServer {
  readonly routes = new Routes();
  readonly #o: RouteServerOptions;
  readonly #heard = new Map<string, Heard>();
  #listener: Listener | undefined;
  #asked = 0;
  #news = 0;

  constructor(o: RouteServerOptions) {
    this.#o = o;
  }

  /** The number of route lookups. Routers make one per request. */
  get asked(): number {
    return this.#asked;
  }

  /** The number of routing updates that nodes have sent. */
  get news(): number {
    return this.#news;
  }

  /** The nodes that have reported which groups they lead. */
  get nodes(): readonly string[] {
    return [...this.#heard.keys()].sort();
  }

  async start(): Promise<void> {
    const events = {
      frame: (content: Buffer, link: Link) => this.#greet(readHello(content), link),
      closed: () => undefined,
    };
    this.#listener = await this.#o.wire.listen(this.#o.address, events);
  }

  #greet({ role, region, from }: Hello, link: Link): void {
    const { identity } = link;
    if (region !== this.#o.region) return link.close(`it belongs to region '${region}'`);
    if (role !== 'peer') return link.heardBy((content) => this.#answer(content, link));
    if (identity !== undefined && (identity.role !== 'node' || identity.name !== from))
      return link.close(`it is not ${from}`);
    link.heardBy((content) => this.#hear(from, content));
    link.send(writeHeard(new ByteWriter(), this.#heard.get(from) ?? unheard).take());
  }

  #hear(node: string, content: Buffer): void {
    const { head, news } = readNews(new ByteReader(content));
    if (head.isAll) this.routes.leave(node);
    for (const each of news) this.routes.hear(each);
    this.#news += news.length;
    this.#heard.set(node, { process: head.process, last: head.last });
  }

  #answer(content: Buffer, link: Link): void {
    const asked = new ByteReader(content);
    // A new writer per frame, so that the answers before a malformed lookup cannot leak to another
    // router.
    const answers = new ByteWriter();
    for (; asked.left > 0; this.#asked += 1) this.routes.answer(asked.blob(), answers);
    link.send(answers.take());
  }

  async close(): Promise<void> {
    await this.#listener?.close();
  }
}
