/**
 * Receives and dispatches the frames of a node's inbound connections.
 *
 * Invariants:
 * - The sender is identified before any of its messages are read.
 * - A malformed frame, or one from another region or a rejected node, closes the connection.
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

/**
 * Delivers a peer's message to a group's local replica. A lease message comes with the round that
 * carried it.
 */
export type Take = (group: number, message: GroupMessage, node: string, round?: LeaseRound) => void;

export interface InboxOptions {
  readonly region: RegionConfig;
  readonly handshakes: Introductions;
  readonly tokens: RegionTrace['tokens'];
  readonly clock: Clock;
  /** Returns the function that delivers messages. Called once per frame. */
  readonly taking: () => Take;
  /** Whether a node's messages should be delivered to the local replicas. */
  readonly hears: (node: string) => boolean;
  readonly leases: SteadyLeases;
  /** Handles requests from clients and the control plane. */
  readonly requests: Pick<Requests, 'frameHandlerFor' | 'close'>;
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
    const { region, handshakes } = this.#o;
    try {
      const guest = this.#guests.get(link);
      if (guest === undefined) {
        this.#welcome(welcome(content, link, region, handshakes), link);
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

  /**
   * Hands the connection of a client or the control plane to the request handler. A rejected
   * client's frames are ignored.
   */
  #welcome(guest: Guest, link: Link): void {
    this.#guests.set(link, guest);
    const { role } = guest.hello;
    if (role === 'peer') return;
    if (guest.refused) link.heardBy(() => undefined);
    else link.heardBy(this.#o.requests.frameHandlerFor(link, role === 'control'));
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

  /** Stops reading from all connections. */
  close(): void {
    this.#closed = true;
    this.#o.requests.close();
  }
}
