/**
 * The state of an inbound connection: who is at the other end, and any partly received frame.
 *
 * Invariants:
 * - Nothing but the greeting is read from a sender in another region.
 * - A client of another region is sent this node's region name, so that it can report why it was
 *   rejected.
 */
import { ByteWriter, Malformed } from '../../../world/bytes.ts';
import type { Identity } from '../../../world/keys.ts';
import type { Link } from '../../../world/wire.ts';
import { readHello } from '../../requests/hello.ts';
import { termsIn } from './termsFrame.ts';
import type { Hello } from '../../requests/hello.ts';
import type { Introductions } from './introductions.ts';
import { LeaseReader } from './leaseRounds.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { Assembly } from './parts.ts';
import { countedMs } from '../../region/leaseTerms.ts';
import type { Terms } from '../../region/terms.ts';
import { greetingId, writeResponse } from '../../requests/requestCodec.ts';

/**
 * An inbound connection. A peer's messages are not delivered while its handshake is missing or
 * incompatible.
 */
export class Guest {
  readonly hello: Hello;
  readonly leases = new LeaseReader();
  /** The client has been rejected. Its connection is closing, and none of its frames are read. */
  readonly refused: boolean;
  readonly #assembly = new Assembly();
  readonly #introductions: Introductions;
  #isMet = false;
  #isEarly = false;
  /** The handshake was rejected, and the connection is closing. */
  #isUnheard = false;
  /** False if this node has an archive and the peer does not. */
  #archives = true;
  /** How much earlier than usual a local leader must stop relying on this peer's lease grants. */
  #soonerMs = 0;

  constructor(hello: Hello, refused: boolean, handshakes: Introductions) {
    this.hello = hello;
    this.refused = refused;
    this.#introductions = handshakes;
  }

  /**
   * Handles a frame from a peer. Returns a complete batch of replica messages, or undefined if
   * there is none yet. If the frame must wait until the region's identity is known, `again` is
   * called then.
   */
  brought(frame: Buffer, again: () => void): Buffer | undefined {
    if (this.#isUnheard) return undefined;
    const terms = termsIn(frame);
    if (terms !== undefined) this.#isEarly = this.#introductions.isEarly(terms);
    if (this.#isEarly) {
      this.#introductions.later(again);
      return undefined;
    }
    if (terms !== undefined || !this.#isMet) this.#meet(terms);
    return terms === undefined ? this.#assembly.add(frame) : undefined;
  }

  #meet(theirs: Terms | undefined): void {
    const { from } = this.hello;
    if (theirs !== undefined && theirs.node !== from)
      throw new Malformed(`${from} is another node`);
    const why = this.#introductions.meet(from, theirs);
    this.#isUnheard = why !== undefined;
    if (why !== undefined) throw new Malformed(why);
    this.#isMet = true;
    const { terms } = this.#introductions;
    if (theirs === undefined) return;
    this.#soonerMs = terms.leaseMs - countedMs(terms, theirs);
    this.#archives = theirs.archives || !terms.archives;
  }

  /**
   * Adapts a message to the peer's config, or drops it. A grant is shortened to the time for which
   * the grantor honours it. A truncation floor from a leader without an archive is dropped, since
   * that leader does not know what must be archived first.
   */
  taken(message: GroupMessage): GroupMessage | undefined {
    if (message.type === 'floor' && !this.#archives) return undefined;
    if (message.type !== 'grant' || this.#soonerMs === 0) return message;
    return { ...message, sentAtMs: this.countedMs(message.sentAtMs) };
  }

  /** The effective start of a lease grant that was requested at `sentAtMs`. */
  countedMs(sentAtMs: number): number {
    return sentAtMs - this.#soonerMs;
  }
}

/**
 * Whether a greeting matches the sender's certificate. A peer may use only its own name. Nodes may
 * also send control plane requests.
 */
function isTrue({ role, from }: Hello, identity: Identity | undefined): boolean {
  if (identity === undefined || role === 'client') return true;
  if (role === 'peer') return identity.role === 'node' && identity.name === from;
  return identity.role !== 'client';
}

/**
 * Handles the first frame of a connection. Throws if it is not a valid greeting, which closes the
 * connection.
 */
export function welcome(
  content: Uint8Array,
  link: Link,
  { region, nodes }: RegionConfig,
  handshakes: Introductions,
): Guest {
  const hello = readHello(content);
  if (!isTrue(hello, link.identity))
    throw new Malformed(`its certificate does not belong to ${hello.from}`);
  const isPeer = hello.role === 'peer';
  const known = !isPeer || nodes.some(({ id }) => id === hello.from);
  const refused = hello.region !== region || !known;
  if (refused && isPeer) throw new Malformed('it belongs to another region');
  if (refused) {
    const answer = new ByteWriter();
    writeResponse(answer, { id: greetingId, status: 'refused', value: region, leader: '' });
    link.send(answer.take());
    link.close();
  }
  return new Guest(hello, refused, handshakes);
}
