/**
 * The outbound connections to the other nodes. There is one per node, which all groups share and
 * which is reopened when it is lost.
 *
 * Sending after each event would cost several frames per write. A node instead flushes once after
 * all ready events, so the messages of one event loop turn share a frame. Superseded `accepted` and
 * `commit` messages are dropped, which the protocol treats as loss. No timer is involved, so an
 * idle node adds no latency.
 *
 * Invariant: a message that cannot be sent is dropped, as the network might drop it. It is never
 * queued for an unavailable peer.
 */
import { ByteWriter } from '../../../platform/bytes.ts';
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { Address, Link, Wire } from '../../../platform/wire.ts';
import { writeHello } from '../../requests/hello.ts';
import { encodeHandshake } from './handshakeFrame.ts';
import { LeaseWriter } from './leaseRoundCodec.ts';
import type { LeaseMessage } from '../../replica/deferredLeases.ts';
import { writeMessage, writeTraceToken } from '../../replica/messageCodec.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import { splitIntoFrames } from './frameParts.ts';
import {
  heartbeatFrame,
  heartbeatIntervalMs,
  isHeartbeatFrame,
  Heartbeat,
} from './linkHeartbeat.ts';
import type { HandshakeInfo } from '../../region/handshakeInfo.ts';

/** A frame is sent as soon as it exceeds this size. */
const frameBytesTarget = 1 << 20;
const redialDelayMs = 100;

interface QueuedMessage {
  readonly group: number;
  readonly message: GroupMessage;
}

const createLeaseWriters = () => ({
  renew: new LeaseWriter('renew'),
  grant: new LeaseWriter('grant'),
});

/**
 * Describes a lease round that is about to be sent to one peer. A round is the renewals, or grants,
 * of all groups in one frame: see leaseRoundCodec.ts.
 */
export interface SentLeaseRound {
  readonly peer: Peer;
  /** Each connection has its own writer. */
  readonly writer: LeaseWriter;
  readonly count: number;
  /** The number of rounds that the writer will have sent, including this one. */
  readonly rounds: number;
}

class Peer {
  readonly #options: PeersOptions;
  readonly #id: string;
  readonly #address: Address;
  /**
   * The messages for the next flush, oldest first. Superseded messages are replaced by undefined.
   */
  #pending: (QueuedMessage | undefined)[] = [];
  /**
   * The queue index of each group's latest message of these types. Only that one is sent, since it
   * supersedes the earlier ones.
   */
  readonly #latestIndexes = {
    accepted: new Map<number, number>(),
    commit: new Map<number, number>(),
  };
  readonly #frameWriter = new ByteWriter();
  #leaseWriters = createLeaseWriters();
  #link: Link | undefined;
  readonly #heartbeat: Heartbeat;
  /** A frame was dropped because the connection's send buffer was full. */
  #hasDroppedFrame = false;
  #redialTimer: Timer | undefined;
  #isClosed = false;

  constructor(id: string, address: Address, options: PeersOptions) {
    this.#id = id;
    this.#address = address;
    this.#options = options;
    this.#heartbeat = new Heartbeat(options.minTimeoutMs);
    this.#dial();
  }

  get connected(): boolean {
    return this.#link !== undefined;
  }

  get isResponsive(): boolean {
    return this.connected && !this.#heartbeat.hasFallenSilent;
  }

  get isUnreachable(): boolean {
    return !this.connected || this.#heartbeat.isUnanswered;
  }

  #dial(): void {
    this.#redialTimer = undefined;
    const { wire, self, region } = this.#options;
    // The peer replies on its own connection, and only echoes heartbeats on this one.
    const frame = (content: Buffer, link: Link): void => {
      if (isHeartbeatFrame(content)) this.#heartbeat.recordEcho();
      else link.close();
    };
    const closed = (link: Link): void => this.#onClosed(link);
    wire.connect(this.#address, { frame, closed }).then(
      (link) => {
        if (this.#isClosed) return link.close();
        this.#link = link;
        this.#heartbeat.reset();
        this.#leaseWriters = createLeaseWriters();
        link.send(writeHello({ role: 'peer', region, from: self }));
        this.sendHandshake();
        this.#options.onConnected(this.#id);
      },
      () => this.#dialSoon(),
    );
  }

  /** A connection that was already abandoned may report its closing later. */
  #onClosed(link: Link): void {
    if (link !== this.#link) return;
    this.#link = undefined;
    this.#dialSoon();
  }

  #dialSoon(): void {
    if (this.#isClosed) return;
    this.#redialTimer ??= this.#options.clock.after(redialDelayMs, () => this.#dial());
  }

  /**
   * Call this every `heartbeatIntervalMs`. It sends a heartbeat, or reconnects if too many have
   * gone unanswered.
   */
  sendHeartbeat(): void {
    const link = this.#link;
    if (link === undefined) return;
    if (this.#heartbeat.tick()) link.send(heartbeatFrame());
    else {
      link.close('it does not answer');
      this.#onClosed(link);
    }
  }

  /** Sends this node's handshake, on connecting and whenever it changes. */
  sendHandshake(): void {
    if (this.#link?.send(encodeHandshake(this.#options.handshake())) === false)
      this.#hasDroppedFrame = true;
  }

  /** Queues a message. Returns false if it was dropped because there is no connection. */
  add(group: number, message: GroupMessage): boolean {
    if (this.#link === undefined) return false;
    if (message.type === 'renew' || message.type === 'grant') {
      if (this.#leaseWriters[message.type].add(group, message)) return true;
    }
    if (message.type === 'accepted' || message.type === 'commit') {
      const latestIndexByGroup = this.#latestIndexes[message.type];
      const supersededIndex = latestIndexByGroup.get(group);
      if (supersededIndex !== undefined) this.#pending[supersededIndex] = undefined;
      latestIndexByGroup.set(group, this.#pending.length);
    }
    this.#pending.push({ group, message });
    return true;
  }

  outgoingLeaseRound(type: LeaseMessage['type']): SentLeaseRound {
    const writer = this.#leaseWriters[type];
    const { length: count, rounds } = writer;
    return { peer: this, writer, count, rounds: count > 0 ? rounds + 1 : rounds };
  }

  /** Whether no other lease message of this type has been queued or sent since the given round. */
  isLatestRound(type: LeaseMessage['type'], { writer, rounds }: SentLeaseRound): boolean {
    return writer === this.#leaseWriters[type] && writer.length === 0 && writer.rounds === rounds;
  }

  flush(): void {
    for (const leases of [this.#leaseWriters.renew, this.#leaseWriters.grant]) {
      // If a round could not be sent, start over with new writers, because later rounds must not
      // refer to its list of leases by number.
      if (leases.length > 0 && !this.#send(leases.take()))
        this.#leaseWriters = createLeaseWriters();
    }
    for (const pending of this.#pending) {
      if (pending === undefined) continue;
      writeMessage(this.#frameWriter, pending.group, pending.message);
      if (this.#frameWriter.length > frameBytesTarget) this.#sendFrame();
    }
    if (this.#frameWriter.length > 0) this.#sendFrame();
    if (this.#pending.length === 0) return;
    this.#pending = [];
    this.#latestIndexes.accepted.clear();
    this.#latestIndexes.commit.clear();
  }

  #sendFrame(): void {
    this.#send(this.#frameWriter.take());
  }

  #send(frame: Buffer): boolean {
    const { token } = this.#options;
    this.#heartbeat.recordSent(frame.length);
    if (token !== undefined) this.#link?.send(writeTraceToken(token()));
    const wasSent = splitIntoFrames(frame).every((part) => this.#link?.send(part) ?? false);
    // Treat recovery from a full buffer like a reconnection, because an idle group would not
    // otherwise resend its messages.
    const hasRecovered = wasSent && this.#hasDroppedFrame;
    this.#hasDroppedFrame = !wasSent;
    if (hasRecovered) {
      this.sendHandshake();
      this.#options.onConnected();
    }
    return wasSent;
  }

  close(): void {
    this.#isClosed = true;
    this.#redialTimer?.cancel();
    this.#link?.close();
  }
}

interface PeersOptions {
  readonly self: string;
  readonly region: string;
  readonly wire: Wire;
  readonly clock: Clock;
  readonly nodes: readonly { readonly id: string; readonly address: Address }[];
  /** Schedules a call of `flush` after all ready events have been handled. */
  readonly flushSoon: () => void;
  /** The minimum time before a connection with unanswered heartbeats is closed. */
  readonly minTimeoutMs?: number;
  /** This node's current handshake. */
  readonly handshake: () => HandshakeInfo;
  /**
   * Called when a connection has opened, or accepts data again. Earlier messages may have been
   * lost.
   */
  readonly onConnected: (node?: string) => void;
  /**
   * Returns the trace recorder's token, which orders recorded steps across nodes and is sent before
   * each frame of messages. Undefined if nothing is recorded.
   */
  readonly token?: () => number;
}

export class Peers {
  readonly #options: PeersOptions;
  readonly #peers = new Map<string, Peer>();
  readonly #peersToFlush = new Set<Peer>();
  readonly #timer: Timer;

  constructor(options: PeersOptions) {
    this.#options = options;
    for (const { id, address } of options.nodes) {
      if (id !== options.self) this.#peers.set(id, new Peer(id, address, options));
    }
    this.#timer = options.clock.every(heartbeatIntervalMs, () => {
      for (const peer of this.#peers.values()) peer.sendHeartbeat();
    });
  }

  send(node: string, group: number, message: GroupMessage): void {
    const peer = this.#peers.get(node);
    if (peer?.add(group, message) === true) this.#flushSoon(peer);
  }

  #flushSoon(peer: Peer): void {
    if (this.#peersToFlush.size === 0) this.#options.flushSoon();
    this.#peersToFlush.add(peer);
  }

  /** The lease rounds that are about to be sent to one node, or to all nodes. */
  outgoingLeaseRound(type: LeaseMessage['type'], node?: string): readonly SentLeaseRound[] {
    const peers = node === undefined ? [...this.#peers.values()] : [this.#peers.get(node)];
    return peers.flatMap((peer) => peer?.outgoingLeaseRound(type) ?? []);
  }

  /**
   * Repeats the given rounds with a new timestamp. Sends nothing and returns undefined if other
   * lease messages were sent meanwhile.
   */
  repeatLeases(
    type: LeaseMessage['type'],
    sentRounds: readonly SentLeaseRound[],
    sentAtMs: number,
  ): readonly SentLeaseRound[] | undefined {
    if (!sentRounds.every((each) => each.peer.isLatestRound(type, each))) return undefined;
    return sentRounds.map((each) => {
      if (each.count === 0) return each;
      each.writer.repeat(sentAtMs);
      this.#flushSoon(each.peer);
      return each.peer.outgoingLeaseRound(type);
    });
  }

  /** Sends this node's changed handshake to all peers. */
  sendHandshake(): void {
    for (const peer of this.#peers.values()) peer.sendHandshake();
  }

  /** Sends the queued messages. It runs at the latest once all ready events have been handled. */
  flush(): void {
    for (const peer of this.#peersToFlush) peer.flush();
    this.#peersToFlush.clear();
  }

  get connected(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.connected).map(([id]) => id);
  }

  /** The connected peers that have not stopped answering heartbeats. */
  get responsive(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.isResponsive).map(([id]) => id);
  }

  /** The peers that do not echo heartbeats. */
  get unreachable(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.isUnreachable).map(([id]) => id);
  }

  close(): void {
    this.#timer.cancel();
    for (const peer of this.#peers.values()) peer.close();
  }
}
