/**
 * Ties together a node's outbound and inbound connections, and the handshakes on them.
 *
 * Invariant: no message is delivered after `close`.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { Address, Listener, Wire } from '../../../platform/wire.ts';
import { Inbox } from './inbox.ts';
import type { DeliverMessage } from './inbox.ts';
import { Handshakes } from './handshakes.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { NodeIdentity } from '../disk/nodeIdentity.ts';
import { Peers } from './peers.ts';
import type { RequestHandler } from '../serving/requests.ts';
import { SteadyLeases } from './steadyLeases.ts';
import type { LeaseRounds } from '../../replica/deferredLeases.ts';
import { stepDownDelayMs } from '../../replica/leaseWatchdog.ts';
import type { RegionTrace } from '../../replica/replicationTrace.ts';

export interface LinksOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly fresh: boolean;
  readonly own: NodeIdentity;
  readonly wire: Wire;
  readonly clock: Clock;
  readonly trace?: RegionTrace;
  /** Fetches a peer's `/health` page. */
  readonly fetchHealth: (http: Address) => Promise<unknown>;
  /** Called once for each peer whose config or data is incompatible. */
  readonly onPeerRejected?: (why: string) => void;
  /**
   * Schedules the sending of queued messages. This option and the next are passed to
   * src/services/node/links/peers.ts.
   */
  readonly flushSoon: () => void;
  readonly onConnected: (node?: string) => void;
  /** The remaining options are passed to src/services/node/links/inbox.ts. */
  readonly createDeliverer: () => DeliverMessage;
  readonly acceptsFrom: (node: string) => boolean;
  readonly rounds: LeaseRounds;
  readonly requests: Pick<RequestHandler, 'frameHandlerFor' | 'close'>;
}

export class Links {
  readonly handshakes: Handshakes;
  readonly peers: Peers;
  readonly leases: SteadyLeases;
  readonly #inbox: Inbox;
  readonly #wire: Wire;
  #listener: Listener | undefined;

  constructor(options: LinksOptions) {
    const { region, node, trace, wire, clock, onPeerRejected = () => undefined } = options;
    this.#wire = wire;
    const onChanged = (): void => this.peers.sendHandshake();
    const isConnectedFrom = (otherNode: string): boolean => this.#inbox.hasLinkFrom(otherNode);
    const handshakes = new Handshakes({ ...options, onPeerRejected, onChanged, isConnectedFrom });
    this.handshakes = handshakes;
    const { onConnected, flushSoon } = options;
    const { region: regionName, nodes } = region;
    const peerOptions = {
      wire,
      clock,
      onConnected,
      flushSoon,
      self: node,
      region: regionName,
      nodes,
    };
    const traceTokens = trace?.tokens;
    const traceTokenOption = traceTokens && { token: traceTokens.send };
    const minTimeoutMs = stepDownDelayMs(region.leaseMs);
    this.peers = new Peers({
      ...peerOptions,
      ...traceTokenOption,
      minTimeoutMs,
      handshake: () => handshakes.terms,
    });
    const { peers } = this;
    this.leases = new SteadyLeases({
      rounds: options.rounds,
      peers,
      isTraced: traceTokens !== undefined,
    });
    this.#inbox = new Inbox({ ...options, tokens: traceTokens, handshakes, leases: this.leases });
  }

  async listen(address: Address): Promise<void> {
    this.handshakes.start();
    this.#listener = await this.#wire.listen(address, this.#inbox);
  }

  async close(): Promise<void> {
    this.#inbox.close();
    this.peers.close();
    await this.#listener?.close();
  }
}
