/**
 * Who is at the other end of a link that came in, and what of its frames is still to come. What must
 * hold: one of another region brings nothing but its greeting; a client of one is told of which region
 * this node is, since it would wait in vain for a reason otherwise.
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

/** One whose terms differ too much, or are not known yet, is not heard. */
export class Guest {
  readonly hello: Hello;
  readonly leases = new LeaseReader();
  /** It was told so, its link is closing, and nothing that it brings is read. */
  readonly refused: boolean;
  readonly #assembly = new Assembly();
  readonly #introductions: Introductions;
  #isMet = false;
  #isEarly = false;
  /** Its link is closing. */
  #isUnheard = false;
  /** Whether it has an archive, if this node has one. */
  #archives = true;
  /** By how much sooner than it would a leader here lets go of what this node grants. */
  #soonerMs = 0;

  constructor(hello: Hello, refused: boolean, introductions: Introductions) {
    this.hello = hello;
    this.refused = refused;
    this.#introductions = introductions;
  }

  /**
   * Of a node: what is whole now of what it sends to replicas; undefined: there is nothing. What is
   * too early to be heard is brought again.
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
   * A message as this node may take it: a grant counts no longer than who gave it keeps it; a leader
   * that has no archive does not know what has to be archived before it may go.
   */
  taken(message: GroupMessage): GroupMessage | undefined {
    if (message.type === 'floor' && !this.#archives) return undefined;
    if (message.type !== 'grant' || this.#soonerMs === 0) return message;
    return { ...message, sentAtMs: this.countedMs(message.sentAtMs) };
  }

  /** From when a grant counts that was asked for at a time. */
  countedMs(sentAtMs: number): number {
    return sentAtMs - this.#soonerMs;
  }
}

/** Who has keys speaks for himself alone; nodes ask each other what the control plane asks, too. */
function isTrue({ role, from }: Hello, identity: Identity | undefined): boolean {
  if (identity === undefined || role === 'client') return true;
  if (role === 'peer') return identity.role === 'node' && identity.name === from;
  return identity.role !== 'client';
}

/** What the first frame of a link tells; one that is no greeting closes it by what this throws. */
export function welcome(
  content: Uint8Array,
  link: Link,
  { region, nodes }: RegionConfig,
  introductions: Introductions,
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
  return new Guest(hello, refused, introductions);
}
