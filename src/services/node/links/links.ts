/**
 * Ties together a node's outbound and inbound connections, and the handshakes on them.
 *
 * Invariant: no message is delivered after `close`.
 */
import type { Clock } from '../../../world/clock.ts';
import type { Address, Listener, Wire } from '../../../world/wire.ts';
import { Inbox } from './inbox.ts';
import type { Take } from './inbox.ts';
import { Introductions } from './introductions.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { OwnIdentity } from '../disk/ownIdentity.ts';
import { Peers } from './peers.ts';
import type { Requests } from '../serving/requests.ts';
import { SteadyLeases } from './steadyLeases.ts';
import type { LeaseRounds } from '../../replica/leaseShares.ts';
import { givenUpMs } from '../../replica/leaseWatch.ts';
import type { RegionTrace } from '../../replica/replicationTrace.ts';

export interface LinksOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly fresh: boolean;
  readonly own: OwnIdentity;
  readonly wire: Wire;
  readonly clock: Clock;
  readonly trace?: RegionTrace;
  /** Called once for each peer whose config or data is incompatible. */
  readonly refused?: (why: string) => void;
  /** These two are passed to src/services/node/links/peers.ts. */
  readonly flushSoon: () => void;
  readonly connected: (node?: string) => void;
  /** The remaining options are passed to src/services/node/links/inbox.ts. */
  readonly taking: () => Take;
  readonly hears: (node: string) => boolean;
  readonly rounds: LeaseRounds;
  readonly requests: Pick<Requests, 'frameHandlerFor' | 'close'>;
}

export class Links {
  readonly handshakes: Introductions;
  readonly peers: Peers;
  readonly leases: SteadyLeases;
  readonly #inbox: Inbox;
  readonly #wire: Wire;
  #listener: Listener | undefined;

  constructor(o: LinksOptions) {
    const { region, node, trace, wire, clock, refused = () => undefined } = o;
    this.#wire = wire;
    const changed = (): void => this.peers.introduce();
    const speaks = (other: string): boolean => this.#inbox.hasLinkFrom(other);
    const handshakes = new Introductions({ ...o, refused, changed, speaks });
    this.handshakes = handshakes;
    const { connected, flushSoon } = o;
    const { region: name, nodes } = region;
    const to = { wire, clock, connected, flushSoon, self: node, region: name, nodes };
    const tokens = trace?.tokens;
    const token = tokens && { token: tokens.send };
    const keptMs = givenUpMs(region.leaseMs);
    this.peers = new Peers({ ...to, ...token, keptMs, terms: () => handshakes.terms });
    const { peers } = this;
    this.leases = new SteadyLeases({ rounds: o.rounds, peers, isTraced: tokens !== undefined });
    this.#inbox = new Inbox({ ...o, tokens, handshakes, leases: this.leases });
  }

  async listen(address: Address): Promise<void> {
    this.handshakes.begin();
    this.#listener = await this.#wire.listen(address, this.#inbox);
  }

  async close(): Promise<void> {
    this.#inbox.close();
    this.peers.close();
    await this.#listener?.close();
  }
}
