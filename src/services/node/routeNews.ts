/**
 * Publishes the key ranges of the groups that this node leads to the instances of the metadata
 * service.
 *
 * Invariants:
 * - The data sent is proportional to what has changed.
 * - An instance that has missed changes which are no longer retained gets all current routes.
 * - Nothing waits for an instance.
 */
import { placedAfter } from '../../storage/placement.ts';
import { ByteReader, ByteWriter } from '../../world/bytes.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import { randomName } from '../../world/random.ts';
import type { Address, Link, Wire } from '../../world/wire.ts';
import type { Replica } from '../replica/replica.ts';
import { writeHello } from '../requests/hello.ts';
import { readHeard, writeNews } from '../requests/routeCodec.ts';
import type { Heard, RouteNews as News } from '../requests/routeCodec.ts';

/** The parts of a replica that determine its route. */
export interface Told {
  readonly group: number;
  readonly lasting: Pick<Replica['lasting'], 'phase' | 'ballot'>;
  readonly calls: Pick<Replica['calls'], 'range'>;
}

export interface RouteNewsOptions {
  readonly instances: readonly Address[];
  readonly region: string;
  readonly node: string;
  readonly replicas: ReadonlyMap<number, Told>;
  readonly wire: Wire;
  readonly clock: Clock;
  /** How many changes are retained for groups that this node no longer leads. */
  readonly leftMax?: number;
}

const usualLeftMax = 10_000;

const lookMs = 100;
const dialMs = 2_000;

interface Change {
  readonly sequence: number;
  readonly news: News;
  /** Undefined if this node no longer leads the group. */
  readonly range: Replica['calls']['range'];
}

class Instance {
  readonly #o: RouteNewsOptions;
  readonly #address: Address;
  #link: Link | undefined;
  #heard: Heard | undefined;
  #dialMs = 0;

  constructor(o: RouteNewsOptions, address: Address) {
    this.#o = o;
    this.#address = address;
  }

  /**
   * The last change of this process that the instance has received. Undefined until the instance
   * has replied to the greeting.
   */
  told(process: string): number | undefined {
    return this.#heard && (this.#heard.process === process ? this.#heard.last : 0);
  }

  /** Sends updates and, on success, records the instance's new position. */
  tell(content: Uint8Array, heard: Heard): void {
    if (this.#link?.send(content) === true) this.#heard = heard;
  }

  /** Connects if there is no connection, at most once per retry interval. */
  dial(): void {
    const { wire, clock, region, node } = this.#o;
    const nowMs = clock.nowMs();
    if (this.#link !== undefined || nowMs < this.#dialMs) return;
    this.#dialMs = nowMs + dialMs;
    const events = {
      frame: (content: Buffer, link: Link) => {
        if (link === this.#link) this.#heard = readHeard(new ByteReader(content));
      },
      closed: (link: Link) => {
        if (link !== this.#link) return;
        this.#link = undefined;
        this.#heard = undefined;
      },
    };
    wire.connect(this.#address, events).then(
      (link) => {
        // Another attempt has connected first, or the publisher was closed.
        if (this.#link !== undefined || this.#dialMs === Infinity) return link.close();
        this.#link = link;
        link.send(writeHello({ role: 'peer', region, from: node }));
      },
      () => undefined,
    );
  }

  close(): void {
    this.#dialMs = Infinity;
    this.#link?.close();
  }
}

export class RouteNews {
  readonly #o: RouteNewsOptions;
  readonly #process = randomName();
  readonly #instances: readonly Instance[];
  readonly #timer: Timer;
  readonly #writer = new ByteWriter();
  /** The latest change of each group, oldest first. */
  readonly #changes = new Map<number, Change>();
  readonly #left = new Set<number>();
  #last = 0;
  /** Changes up to this sequence number may have been evicted. */
  #forgotten = 0;

  constructor(o: RouteNewsOptions) {
    this.#o = o;
    this.#instances = o.instances.map((address) => new Instance(o, address));
    this.#timer = o.clock.every(lookMs, () => this.#look());
  }

  #look(): void {
    for (const [group, replica] of this.#o.replicas) if (group > placedAfter) this.#see(replica);
    for (const [group, { range }] of this.#changes)
      if (range !== undefined && !this.#leads(group)) this.#leave(group);
    for (const instance of this.#instances) {
      instance.dial();
      this.#tell(instance);
    }
  }

  #leads(group: number): boolean {
    return this.#o.replicas.get(group)?.lasting.phase === 'leader';
  }

  #see({ group, lasting, calls }: Told): void {
    if (lasting.phase !== 'leader') return;
    const { range } = calls;
    const { epoch, round } = lasting.ballot;
    const known = this.#changes.get(group);
    const isKnown = known?.range === range && known?.news.route.round === round;
    if (range === undefined || (isKnown && known.news.route.epoch === epoch)) return;
    const { table, from, until, generation } = range;
    const route = { group, from, until, generation, leader: this.#o.node, epoch, round };
    this.#note(group, { news: { table, route }, range });
    this.#left.delete(group);
  }

  #leave(group: number): void {
    const { table, route } = this.#changes.get(group)!.news;
    this.#note(group, { news: { table, route: { ...route, leader: '' } }, range: undefined });
    this.#left.add(group);
    if (this.#left.size <= (this.#o.leftMax ?? usualLeftMax)) return;
    const [oldest] = this.#left;
    this.#forgotten = this.#changes.get(oldest!)!.sequence;
    this.#changes.delete(oldest!);
    this.#left.delete(oldest!);
  }

  #note(group: number, change: Omit<Change, 'sequence'>): void {
    this.#last += 1;
    this.#changes.delete(group);
    this.#changes.set(group, { ...change, sequence: this.#last });
  }

  #tell(instance: Instance): void {
    const told = instance.told(this.#process);
    if (told === undefined || told >= this.#last) return;
    const isAll = told <= this.#forgotten;
    const changes = [...this.#changes.values()].filter(({ sequence, range }) =>
      isAll ? range !== undefined : sequence > told,
    );
    const heard = { process: this.#process, last: this.#last };
    writeNews(
      this.#writer,
      { ...heard, isAll },
      changes.map(({ news }) => news),
    );
    instance.tell(this.#writer.take(), heard);
  }

  close(): void {
    this.#timer.cancel();
    for (const instance of this.#instances) instance.close();
  }
}
