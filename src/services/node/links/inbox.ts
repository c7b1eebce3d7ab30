/**
 * What comes in over the links of a node. What must hold: who speaks is known before anything is
 * read; what is no message of this region, or of a node that is not heard, closes the link.
 */
import { ByteReader, Malformed } from '../../../world/bytes.ts';
import type { Link, LinkEvents } from '../../../world/wire.ts';
import { welcome } from './guest.ts';
import type { Guest } from './guest.ts';
import type { Introductions } from './introductions.ts';
import type { ReadLeases } from './leaseRounds.ts';
import { isBeat } from './pulse.ts';
import type { Requests } from '../serving/requests.ts';
import { contentOf, readMessage, readToken } from '../../replica/messageCodec.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { SteadyLeases } from './steadyLeases.ts';
import type { LeaseRound } from '../../replica/leaseShares.ts';
import type { Clock } from '../../../world/clock.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { RegionTrace } from '../../replica/replicationTrace.ts';

/** Takes what a node sent to the replicas of a group; leases with the round that they came in. */
export type Take = (group: number, message: GroupMessage, node: string, round?: LeaseRound) => void;

export interface InboxOptions {
  readonly region: RegionConfig;
  readonly introductions: Introductions;
  readonly tokens: RegionTrace['tokens'];
  readonly clock: Clock;
  /** Asked once for each frame. */
  readonly taking: () => Take;
  /** Whether what a node sends is for the replicas here. */
  readonly hears: (node: string) => boolean;
  readonly leases: SteadyLeases;
  /** Of a client, or of the control plane. */
  readonly requests: Pick<Requests, 'of' | 'close'>;
}

export class Inbox implements LinkEvents {
  readonly #o: InboxOptions;
  readonly #guests = new Map<Link, Guest>();
  #closed = false;

  constructor(o: InboxOptions) {
    this.#o = o;
  }

  readonly frame = (content: Buffer, link: Link): void => {
    if (this.#closed) return;
    const { region, introductions } = this.#o;
    try {
      const guest = this.#guests.get(link);
      if (guest === undefined) {
        this.#welcome(welcome(content, link, region, introductions), link);
      } else if (isBeat(content)) {
        link.send(content);
      } else {
        const whole = guest.brought(content, () => {
          if (this.#guests.has(link)) this.frame(content, link);
        });
        if (whole !== undefined) this.#messages(whole, guest);
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      link.close(error.message);
    }
  };

  /** Who is no node has his own reader from now on; one that is refused has none. */
  #welcome(guest: Guest, link: Link): void {
    this.#guests.set(link, guest);
    const { role } = guest.hello;
    if (role === 'peer') return;
    if (guest.refused) link.heardBy(() => undefined);
    else link.heardBy(this.#o.requests.of(link, role === 'control'));
  }

  readonly closed = (link: Link): void => {
    this.#guests.delete(link);
  };

  hasLinkFrom(node: string): boolean {
    return [...this.#guests.values()].some(
      ({ hello }) => hello.role === 'peer' && hello.from === node,
    );
  }

  #messages(content: Buffer, guest: Guest): void {
    const node = guest.hello.from;
    const from = new ByteReader(content);
    const kind = contentOf(from);
    if (kind === 'token') {
      this.#o.tokens?.receive(readToken(from), node);
      return;
    }
    const take = this.#o.taking();
    const heard = (group: number, message: GroupMessage, round?: LeaseRound): void => {
      const taken = guest.taken(message);
      if (taken !== undefined) take(group, taken, node, round);
    };
    if (kind === 'leases') return this.#leases(guest.leases.read(from), guest, heard);
    while (from.left > 0) {
      const { group, message } = readMessage(from);
      heard(group, message);
    }
  }

  #leases(
    { each, ...came }: ReadLeases,
    guest: Guest,
    heard: (group: number, message: GroupMessage, round: LeaseRound) => void,
  ): void {
    const { leases, hears, clock } = this.#o;
    const { type, round } = came;
    const node = guest.hello.from;
    const sentAtMs = type === 'grant' ? guest.countedMs(came.sentAtMs) : came.sentAtMs;
    const all = { node, ...came };
    if (hears(node) && leases.again(all, sentAtMs, clock.nowMs())) return;
    leases.each(all, () => each((group, message) => heard(group, message, round)));
  }

  /** Nothing is read any more. */
  close(): void {
    this.#closed = true;
    this.#o.requests.close();
  }
}
