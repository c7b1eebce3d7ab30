/**
 * The links to the other nodes: one to each, made anew when it is lost, shared by all groups.
 * Messages of one turn leave in one frame. What must hold: what cannot be sent is dropped, as the
 * network may drop it, and never waits for a peer that is away.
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

/** A frame is sent before it grows much beyond this. */
const frameBytesEnough = 1 << 20;
const redialMs = 100;

interface Pending {
  readonly group: number;
  readonly message: GroupMessage;
}

const leaseWriters = () => ({ renew: new LeaseWriter('renew'), grant: new LeaseWriter('grant') });

/** A round of leases as it leaves for one node. */
export interface SaidLeases {
  readonly peer: Peer;
  /** Of one link. */
  readonly writer: LeaseWriter;
  readonly count: number;
  /** How many had left by then, it included. */
  readonly rounds: number;
}

class Peer {
  readonly #o: PeersOptions;
  readonly #id: string;
  readonly #address: Address;
  /** What leaves next, oldest first; undefined: overtaken. */
  #pending: (Pending | undefined)[] = [];
  /** Of a group only the last one of these in a turn is sent: it tells more. */
  readonly #latest = {
    accepted: new Map<number, number>(),
    commit: new Map<number, number>(),
  };
  readonly #frame = new ByteWriter();
  #leases = leaseWriters();
  #link: Link | undefined;
  readonly #pulse: Pulse;
  /** Something was not sent, since the other end had not taken enough. */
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
    // A peer answers by a link of its own: on this one it tells no more than that it is there.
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

  /** One that was given up already may tell so later. */
  #lost(link: Link): void {
    if (link !== this.#link) return;
    this.#link = undefined;
    this.#dialSoon();
  }

  #dialSoon(): void {
    if (this.#closed) return;
    this.#redial ??= this.#o.clock.after(redialMs, () => this.#dial());
  }

  /** To be called every `beatMs`: a link on which nothing comes through is made anew. */
  beat(): void {
    const link = this.#link;
    if (link === undefined) return;
    if (this.#pulse.next()) link.send(beat());
    else {
      link.close('it does not answer');
      this.#lost(link);
    }
  }

  /** What the other end needs to know of this node, at first and when it has changed. */
  introduce(): void {
    if (this.#link?.send(writeTerms(this.#o.terms())) === false) this.#dropped = true;
  }

  /** Whether there is something to send now. */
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

  /** Whether nothing else was said since. */
  isLast(type: LeaseMessage['type'], { writer, rounds }: SaidLeases): boolean {
    return writer === this.#leases[type] && writer.length === 0 && writer.rounds === rounds;
  }

  flush(): void {
    for (const leases of [this.#leases.renew, this.#leases.grant]) {
      // Where a list does not leave, the other end must not be told its number.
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
    // As after a link was lost: what a group at rest has said would not be said again.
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
  /** Has `flush` called once what came in together is dealt with, and all that follows from it is said. */
  readonly flushSoon: () => void;
  /** A link on which nothing is answered is kept for so long at least. */
  readonly keptMs?: number;
  /** What this node tells the others of itself. */
  readonly terms: () => Terms;
  /** A link to a node was made, maybe anew, or one takes more again: what was sent may be lost. */
  readonly connected: (node?: string) => void;
  /** The recorder's, sent before each frame of messages; undefined where nothing is recorded. */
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

  /** What leaves next for one node, or for each of them. */
  saidLeases(type: LeaseMessage['type'], node?: string): readonly SaidLeases[] {
    const peers = node === undefined ? [...this.#peers.values()] : [this.#peers.get(node)];
    return peers.flatMap((peer) => peer?.saidLeases(type) ?? []);
  }

  /** Says the same again; undefined where something else was said meanwhile: nothing is, then. */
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

  /** What this node tells of itself has changed. */
  introduce(): void {
    for (const peer of this.#peers.values()) peer.introduce();
  }

  /** Sends what waits, at the latest when what has come in is dealt with. */
  flush(): void {
    for (const peer of this.#flush) peer.flush();
    this.#flush.clear();
  }

  get connected(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.connected).map(([id]) => id);
  }

  /** Those of them that have not fallen silent. */
  get answering(): readonly string[] {
    return [...this.#peers].filter(([, peer]) => peer.answers).map(([id]) => id);
  }

  close(): void {
    this.#timer.cancel();
    for (const peer of this.#peers.values()) peer.close();
  }
}
