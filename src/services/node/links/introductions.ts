/**
 * Tracks the handshakes between this node and its peers, and decides whether their configs are
 * compatible. See src/services/region/terms.ts.
 *
 * Invariants:
 * - A peer is ignored if working with it could produce wrong results.
 * - Only one node, the founder, assigns the region's history ID, so all nodes have the same one.
 */
import { newHistory } from '../../../storage/identity.ts';
import { Malformed } from '../../../world/bytes.ts';
import type { Clock } from '../../../world/clock.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { founderOf } from '../disk/ownIdentity.ts';
import type { OwnIdentity } from '../disk/ownIdentity.ts';
import { countedMs } from '../../region/leaseTerms.ts';
import { toldIn } from '../../region/formats.ts';
import { disagreement, outdated, termsOf } from '../../region/terms.ts';
import type { Terms } from '../../region/terms.ts';
import { FormatGate } from './formatGate.ts';

/**
 * The most frames that are deferred until the region's identity is known. More would be stale by
 * then.
 */
const waitingMax = 1_024;
/**
 * How long a rejection is reported. A rejected node reconnects sooner than this, unless it has
 * stopped.
 */
const refusedMs = 10_000;

export interface IntroductionsOptions {
  readonly clock: Clock;
  readonly region: RegionConfig;
  readonly node: string;
  readonly fresh: boolean;
  readonly own: OwnIdentity;
  /** Called when this node's handshake has changed, and must be sent to its peers again. */
  readonly changed: () => void;
  /** Whether a connection from the given node to this one is open. */
  readonly speaks: (node: string) => boolean;
  /** Called once for each node whose config or data is incompatible. */
  readonly refused: (why: string) => void;
}

type DiskTerms = Pick<Terms, 'isFull' | 'isLow'>;

function withOrWithout(nodes: readonly string[], node: string, isIn: boolean): readonly string[] {
  const others = nodes.filter((each) => each !== node);
  return isIn ? [...others, node].sort() : others;
}

export class Introductions {
  readonly formats: FormatGate;
  readonly #o: IntroductionsOptions;
  readonly #founder: string;
  /** The handshake of each accepted peer. Undefined for an earlier version that sends none. */
  readonly #met = new Map<string, Terms | undefined>();
  readonly #refusals = new Map<string, { readonly why: string; readonly atMs: number }>();
  readonly #waiting: (() => void)[] = [];
  #terms: Terms;
  /** The nodes whose disks are full, including this one. */
  #full: readonly string[] = [];
  /** The nodes whose disks are low on space or full, including this one. */
  #low: readonly string[] = [];

  constructor(o: IntroductionsOptions) {
    this.#o = o;
    this.#founder = founderOf(o.region);
    this.formats = new FormatGate(o);
    this.#terms = termsOf(o.region, o.node, o.own.history);
  }

  /**
   * Call this when the node starts listening. A region's only node has no handshakes to wait for.
   */
  begin(): void {
    this.#learn(undefined);
  }

  get terms(): Terms {
    const isFull = this.#full.includes(this.#o.node);
    const isLow = this.#low.includes(this.#o.node);
    const disk = { ...(isFull && { isFull }), ...(isLow && { isLow }) };
    return { ...this.#terms, formats: this.formats.told, ...disk };
  }

  get full(): readonly string[] {
    return this.#full;
  }

  get low(): readonly string[] {
    return this.#low;
  }

  /** Announces a change in this node's free disk space to its peers. */
  announceDisk(disk: DiskTerms): void {
    this.#noteDisk(this.#o.node, disk);
    this.#o.changed();
  }

  #noteDisk(node: string, { isFull = false, isLow = false }: DiskTerms): void {
    this.#full = withOrWithout(this.#full, node, isFull);
    this.#low = withOrWithout(this.#low, node, isLow || isFull);
  }

  /** Why peers are currently being rejected or deferred. */
  get refusals(): readonly string[] {
    const sinceMs = this.#o.clock.nowMs() - refusedMs;
    const all = [...this.#refusals.values()].flatMap(({ why, atMs }) => {
      return atMs > sinceMs ? [why] : [];
    });
    if (this.#waiting.length === 0) return all;
    const waits = `it is bootstrapping and waiting for the region's identity from ${this.#founder}`;
    return [...all, `${waits}. Start ${this.#founder}.`];
  }

  /** The shortest time for which a local leader can rely on any peer's lease grant. */
  get leaseMs(): number {
    const all = [...this.#met.values()].flatMap((theirs) => theirs ?? []);
    return Math.min(this.#terms.leaseMs, ...all.map((theirs) => countedMs(this.#terms, theirs)));
  }

  /**
   * Handles a peer's handshake, which is undefined for an earlier version. Returns why the peer is
   * rejected, or undefined if it is accepted.
   */
  meet(node: string, theirs: Terms | undefined): string | undefined {
    const why = theirs ? disagreement(this.terms, theirs) : outdated(node, theirs, this.terms);
    if (why === undefined) {
      this.#met.set(node, theirs);
      this.#noteDisk(node, theirs ?? {});
      this.#refusals.delete(node);
      this.#learn(theirs);
      this.formats.hear(node, toldIn(theirs));
    } else {
      if (this.#refusals.get(node)?.why !== why) this.#o.refused(why);
      this.#refusals.set(node, { why, atMs: this.#o.clock.nowMs() });
    }
    return why;
  }

  /**
   * Whether a bootstrapping node must defer this peer's frames. The peer's data may be from an
   * older region, which would then survive in the new one, so only the founder's history ID is
   * trusted.
   */
  isEarly({ node, history }: Terms): boolean {
    if (!this.#o.fresh || this.#terms.history !== '') return false;
    return history !== '' && node !== this.#founder;
  }

  /**
   * Runs the callback once this node knows its region's history ID. Callbacks run in the order of
   * registration.
   */
  later(hear: () => void): void {
    if (this.#waiting.length >= waitingMax)
      throw new Malformed("it has not received the region's identity yet");
    this.#waiting.push(hear);
  }

  #learn(theirs: Terms | undefined): void {
    const { region, node } = this.#o;
    if (this.#terms.history !== '') return;
    if (theirs !== undefined && theirs.history !== '') return this.#name(theirs.history);
    // The region predates history IDs, or its founder lost its disk during bootstrap.
    const isFounder = node === this.#founder && this.#met.size === region.nodes.length - 1;
    const isNamed = [...this.#met.values()].some((met) => (met?.history ?? '') !== '');
    if (isFounder && !isNamed) this.#name(newHistory());
  }

  #name(history: string): void {
    const { own, region, node, changed } = this.#o;
    own.name(history).then(
      () => {
        this.#terms = termsOf(region, node, own.history);
        changed();
        for (const hear of this.#waiting.splice(0)) hear();
      },
      // If the disk rejects the write, the next handshake retries it.
      () => undefined,
    );
  }
}
