/**
 * The outbound connections to the other nodes. There is one per node, which all groups share and
 * which is reopened when it is lost. The messages of one event loop turn share a frame.
 *
 * Invariant: a message that cannot be sent is dropped, as the network might drop it. It is never
 * queued for an unavailable peer.
 *
 * Responding to each event separately costs several frames per write. Nodes instead flush once
 * after all ready events, dropping superseded `accepted` and `commit` messages, which the protocol
 * treats as loss. No timer is involved, so idle nodes add no latency.
 */
import { ByteWriter } from '../../../world/bytes.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import type { Address, Link, Wire } from '../../../world/wire.ts';
import { writeHello } from '../../requests/hello.ts';
import { writeTerms } from './termsFrame.ts';
import { LeaseWriter } from './leaseRounds.ts';
import type { LeaseMessage } from '../../replica/leaseShares.ts';
import { writeMessage, writeToken } from '../../replica/messageCodec.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import { framesOf } from './parts.ts';
import { beat, beatMs, isBeat, Pulse } from './pulse.ts';
import type { Terms } from '../../region/terms.ts';

/** A frame is sent as soon as it exceeds this size. */
const frameBytesEnough = 1 << 20;
const redialMs = 100;

interface Pending {
  readonly group: number;
  readonly message: GroupMessage;
}

const leaseWriters = () => ({ renew: new LeaseWriter('renew'), grant: new LeaseWriter('grant') });

/** Describes the lease round that is about to be sent to one peer. */
export interface SaidLeases {
  readonly peer: Peer;
  /** Each connection has its own writer. */
  readonly writer: LeaseWriter;
  readonly count: number;
  /** The number of rounds that the writer will have sent, including this one. */
  readonly rounds: number;
}

class Peer {
  readonly #o: PeersOptions;
  readonly #id: string;
  readonly #address: Address;
  /**
   * The messages for the next flush, oldest first. Superseded messages are replaced by undefined.
   */
  #pending: (Pending | undefined)[] = [];
  /**
   * The queue index of each group's latest message of these types. Only that one is sent, since it
   * supersedes the earlier ones.
   */
  readonly #latest = {
    accepted: new Map<number, number>(),
    commit: new Map<number, number>(),
  };
  readonly #frame = new ByteWriter();
  #leases = leaseWriters();
  #link: Link | undefined;
  readonly #pulse: Pulse;
  /** A frame was dropped because the connection's send buffer was full. */
  #dropped = false;
  #redial: Timer | undefined;
  #closed = false;

  constructor(id: string, address: Address, o: PeersOptions) {
    this.#id = id;
    this.#address = address;
    this.#o = o;
    this.#pulse = new Pulse(o.keptMs);
    this.#dial();
  }

  get connected(): boolean {
    return this.#link !== undefined;
  }

  get answers(): boolean {
    return this.connected && !this.#pulse.hasFallenSilent;
  }

  #dial(): void {
    this.#redial = undefined;
    const { wire, self, region } = this.#o;
    // The peer replies on its own connection, and only echoes heartbeats on this one.
    const frame = (content: Buffer, link: Link): void => {
      if (isBeat(content)) this.#pulse.heard();
      else link.close();
    };
    const closed = (link: Link): void => this.#lost(link);
    wire.connect(this.#address, { frame, closed }).then(
      (link) => {
        if (this.#closed) return link.close();
        this.#link = link;
        this.#pulse.begin();
        this.#leases = leaseWriters();
        link.send(writeHello({ role: 'peer', region, from: self }));
        this.introduce();
        this.#o.connected(this.#id);
      },
      () => this.#dialSoon(),
    );
  }

  /** A connection that was already abandoned may report its closing later. */
  #lost(link: Link): void {
    if (link !== this.#link) return;
    this.#link = undefined;
    this.#dialSoon();
  }

  #dialSoon(): void {
    if (this.#closed) return;
    this.#redial ??= this.#o.clock.after(redialMs, () => this.#dial());
  }

  /**
   * Call this every `beatMs`. It sends a heartbeat, or reconnects if too many have gone unanswered.
   */
  beat(): void {
    const link = this.#link;
    if (link === undefined) return;
    if (this.#pulse.next()) link.send(beat());
    else {
      link.close('it does not answer');
      this.#lost(link);
    }
  }

  /** Sends this node's handshake, on connecting and whenever it changes. */
  introduce(): void {
    if (this.#link?.send(writeTerms(this.#o.terms())) === false) this.#dropped = true;
  }

  /** Queues a message. Returns false if it was dropped because there is no connection. */
  add(group: number, message: GroupMessage): boolean {
    if (this.#link === undefined) return false;
    if (message.type === 'renew' || message.type === 'grant') {
      if (this.#leases[message.type].add(group, message)) return true;
    }
    if (message.type === 'accepted' || message.type === 'commit') {
      const latest = this.#latest[message.type];
      const before = latest.get(group);
      if (before !== undefined) this.#pending[before] = undefined;
      latest.set(group, this.#pending.length);
    }
    this.#pending.push({ group, message });
    return true;
  }

  saidLeases(type: LeaseMessage['type']): SaidLeases {
    const writer = this.#leases[type];
    const { length: count, rounds } = writer;
    return { peer: this, writer, count, rounds: count > 0 ? rounds + 1 : rounds };
  }

  /** Whether no other lease message of this type has been queued or sent since the given round. */
  isLast(type: LeaseMessage['type'], { writer, rounds }: SaidLeases): boolean {
    return writer === this.#leases[type] && writer.length === 0 && writer.rounds === rounds;
  }

  flush(): void {
    for (const leases of [this.#leases.renew, this.#leases.grant]) {
      // If a list was not sent, later rounds must not refer to it by number.
      if (leases.length > 0 && !this.#send(leases.take())) this.#leases = leaseWriters();
    }
    for (const pending of this.#pending) {
      if (pending === undefined) continue;
      writeMessage(this.#frame, pending.group, pending.message);
      if (this.#frame.length > frameBytesEnough) this.#leave();
    }
    if (this.#frame.length > 0) this.#leave();
    if (this.#pending.length === 0) return;
    this.#pending = [];
    this.#latest.accepted.clear();
    this.#latest.commit.clear();
  }

  #leave(): void {
    this.#send(this.#frame.take());
  }

  #send(frame: Buffer): boolean {
    const { token } = this.#o;
    this.#pulse.sent(frame.length);
    if (token !== undefined) this.#link?.send(writeToken(token()));
    const sent = framesOf(frame).every((part) => this.#link?.send(part) ?? false);
    // Treat recovery from a full buffer like a reconnection, because an idle group would not
    // otherwise resend its messages.
    const isBack = sent && this.#dropped;
    this.#dropped = !sent;
    if (isBack) {
      this.introduce();
      this.#o.connected();
    }
    return sent;
  }

  close(): void {
    this.#closed = true;
    this.#redial?.cancel();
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
  readonly keptMs?: number;
  /** This node's current handshake. */
  readonly terms: () => Terms;
  /**
   * Called when a connection has opened, or accepts data again. Earlier messages may have been
   * lost.
   */
  readonly connected: (node?: string) => void;
  /**
   * The trace recorder's token, which is sent before each frame of messages. Undefined if nothing
   * is recorded.
   */
  readonly token?: () => number;
}

export class Peers {
  readonly #o: PeersOptions;
  readonly #peers = new Map<string, Peer>();
  readonly #flush = new Set<Peer>();
  readonly #timer: Timer;

  constructor(o: PeersOptions) {
    this.#o = o;
    for (const { id, address } of o.nodes) {
      if (id !== o.self) this.#peers.set(id, new Peer(id, address, o));
    }
    this.#timer = o.clock.every(beatMs, () => {
      for (const peer of this.#peers.values()) peer.beat();
    });
  }

  send(node: string, group: number, message: GroupMessage): void {
    const peer = this.#peers.get(node);
    if (peer?.add(group, message) === true) this.#flushSoon(peer);
  }

  #flushSoon(peer: Peer): void {
    if (this.#flush.size === 0) this.#o.flushSoon();
    this.#flush.add(peer);
  }

  /** The lease rounds that are about to be sent to one node, or to all nodes. */
  saidLeases(type: LeaseMessage['type'], node?: string): readonly SaidLeases[] {
    const peers = node === undefined ? [...this.#peers.values()] : [this.#peers.get(node)];
    return peers.flatMap((peer) => peer?.saidLeases(type) ?? []);
  }

  /**
   * Repeats the given rounds with a new timestamp. Sends nothing and returns undefined if other
   * lease messages were sent meanwhile.
   */
  repeatLeases(
    type: LeaseMessage['type'],
    said: readonly SaidLeases[],
    sentAtMs: number,
  ): readonly SaidLeases[] | undefined {
    if (!said.every((each) => each.peer.isLast(type, each))) return undefined;
    return said.map((each) => {
      if (each.count === 0) return each;
      each.writer.repeat(sentAtMs);
      this.#flushSoon(each.peer);
      return each.peer.saidLeases(type);
    });
  }

  /** Sends this node's changed handshake to all peers. */
  introduce(): void {
    for (const peer of this.#peers.values()) peer.introduce();
  }

  /** Sends the queued messages. It runs at the latest once all ready events have been handled. */
  flush(): void {
    for (const peer of this.#flush) peer.flush();
    this.#flush.clear();
  }

  get connected(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.connected).map(([id]) => id);
  }

  /** The connected peers that have not stopped answering heartbeats. */
  get answering(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.answers).map(([id]) => id);
  }

  close(): void {
    this.#timer.cancel();
    for (const peer of this.#peers.values()) peer.close();
  }
}
