/**
 * A router's connection to the metadata service; spec: specs/routing/Routing.tla. Every client
 * request triggers a lookup, even if its route is cached, and newer routes are learned from the
 * replies.
 *
 * Invariant: No request waits for a lookup, or fails because a lookup failed.
 */
import type { Owner } from '../../protocol/split.ts';
import { ByteReader, ByteWriter } from '../../world/bytes.ts';
import type { Clock } from '../../world/clock.ts';
import { randomBelow } from '../../world/random.ts';
import type { Address, Link, Wire } from '../../world/wire.ts';
import { writeHello } from '../requests/hello.ts';
import { nothingKnown, readRest } from '../requests/routeCodec.ts';

export interface RouterOptions {
  /** The instances of the metadata service, each of which has all routes. */
  readonly instances: readonly Address[];
  readonly region: string;
  readonly wire: Wire;
  readonly clock: Clock;
}

/** The cached route that a request used. */
interface Asked {
  readonly table: string;
  readonly owner: Owner;
}

/**
 * Lookups are batched for this long. No request waits for them, and a frame costs far more than a
 * lookup.
 */
const togetherMs = 20;
/** If an instance does not reply within this time, the router switches to another one. */
const answerMs = 1_000;
const dialMs = 500;
/** The maximum number of pending lookups. Further ones are dropped. */
const askedMax = 100_000;

export class Router {
  readonly #o: RouterOptions;
  readonly #questions = new ByteWriter();
  #asking: Asked[] = [];
  /** The lookups of each frame in flight, in the order sent. Replies arrive in the same order. */
  #sent: { readonly asked: readonly Asked[]; readonly atMs: number }[] = [];
  #unanswered = 0;
  #link: Link | undefined;
  #at: number;
  #dialMs = 0;
  #isWaiting = false;
  #isClosed = false;
  #called = 0;
  #asked = 0;
  #answered = 0;
  /** Called when a reply differs from the route that its request used. */
  learn: (table: string, owner: Owner) => void = () => undefined;

  constructor(o: RouterOptions) {
    this.#o = o;
    this.#at = randomBelow(o.instances.length);
  }

  /** The numbers of client requests, lookups sent and replies received. */
  get counts(): { readonly called: number; readonly asked: number; readonly answered: number } {
    return { called: this.#called, asked: this.#asked, answered: this.#answered };
  }

  /** Queues a lookup. `owner` is the cached route that the request uses. */
  readonly ask = (table: string, place: string, owner: Owner): void => {
    this.#called += 1;
    if (this.#unanswered + this.#asking.length >= askedMax) return;
    this.#questions.text(table + place);
    this.#asking.push({ table, owner });
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    this.#o.clock.after(togetherMs, this.#send);
  };

  readonly #send = (): void => {
    this.#isWaiting = false;
    const questions = this.#questions.take();
    const asked = this.#asking;
    this.#asking = [];
    const nowMs = this.#o.clock.nowMs();
    const [first] = this.#sent;
    if (first !== undefined && nowMs - first.atMs > answerMs) this.#leave();
    if (this.#link === undefined) return this.#dial(nowMs);
    if (!this.#link.send(questions)) return;
    this.#sent.push({ asked, atMs: nowMs });
    this.#unanswered += asked.length;
    this.#asked += asked.length;
  };

  #dial(nowMs: number): void {
    if (this.#isClosed || nowMs < this.#dialMs) return;
    this.#dialMs = nowMs + dialMs;
    const { instances, wire, region } = this.#o;
    const address = instances[this.#at % instances.length]!;
    const events = {
      frame: (content: Buffer, link: Link) => {
        if (link === this.#link) this.#take(content);
      },
      closed: (link: Link) => {
        if (link === this.#link) this.#leave();
      },
    };
    wire.connect(address, events).then(
      (link) => {
        // A later connection may have been established first. Replies on a second one would be
        // matched to the wrong lookups.
        if (this.#isClosed || this.#link !== undefined) return link.close();
        link.send(writeHello({ role: 'client', region, from: 'router' }));
        this.#link = link;
      },
      () => (this.#at += 1),
    );
  }

  /** Switches to the next instance, and abandons the pending lookups. */
  #leave(): void {
    const link = this.#link;
    this.#link = undefined;
    this.#sent = [];
    this.#unanswered = 0;
    this.#at += 1;
    link?.close('it does not answer');
  }

  #take(content: Buffer): void {
    const bytes = new ByteReader(content);
    for (const { table, owner } of this.#sent.shift()?.asked ?? []) {
      this.#answered += 1;
      this.#unanswered -= 1;
      const group = bytes.count();
      if (group === nothingKnown) continue;
      const generation = bytes.count();
      const rest = bytes.blob();
      if (group === owner.group && generation === owner.generation) continue;
      const { from, until } = readRest(new ByteReader(rest), group, generation);
      this.learn(table, { group, generation, from, until });
    }
    bytes.end();
  }

  close(): void {
    this.#isClosed = true;
    this.#leave();
  }
}
