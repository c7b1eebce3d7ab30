/**
 * What this node and the others told each other as they met, and whether they can work together; see
 * region/terms.ts. What must hold: nothing is heard of a node whose answers together with this one's
 * could be wrong; of all nodes of a region one alone gives its history a name, so that all have one.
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

/** Frames that wait to be heard; more are of no use by then. */
const waitingMax = 1_024;
/** A node that is not heard asks again sooner, unless it is gone. */
const refusedMs = 10_000;

export interface IntroductionsOptions {
  readonly clock: Clock;
  readonly region: RegionConfig;
  readonly node: string;
  readonly fresh: boolean;
  readonly own: OwnIdentity;
  /** The terms of this node have changed: others are to be told again. */
  readonly changed: () => void;
  /** See formatGate.ts. */
  readonly speaks: (node: string) => boolean;
  /** Told once of each node whose config or data are others than they should be. */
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
  /** Of the others; undefined: a node of the time before they told. */
  readonly #met = new Map<string, Terms | undefined>();
  readonly #refusals = new Map<string, { readonly why: string; readonly atMs: number }>();
  readonly #waiting: (() => void)[] = [];
  #terms: Terms;
  /** The nodes whose disks are full, this one included. */
  #full: readonly string[] = [];
  /** The same for disks that are low on space, or full. */
  #low: readonly string[] = [];

  constructor(o: IntroductionsOptions) {
    this.#o = o;
    this.#founder = founderOf(o.region);
    this.formats = new FormatGate(o);
    this.#terms = termsOf(o.region, o.node, o.own.history);
  }

  /** The node takes part from now on; alone in its region it has nobody to wait for. */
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

  /** The state of this node's disk has changed. */
  announceDisk(disk: DiskTerms): void {
    this.#noteDisk(this.#o.node, disk);
    this.#o.changed();
  }

  #noteDisk(node: string, { isFull = false, isLow = false }: DiskTerms): void {
    this.#full = withOrWithout(this.#full, node, isFull);
    this.#low = withOrWithout(this.#low, node, isLow || isFull);
  }

  /** Why nodes are not heard. */
  get refusals(): readonly string[] {
    const sinceMs = this.#o.clock.nowMs() - refusedMs;
    const all = [...this.#refusals.values()].flatMap(({ why, atMs }) => {
      return atMs > sinceMs ? [why] : [];
    });
    if (this.#waiting.length === 0) return all;
    const waits = `it is bootstrapping and waiting for the region's identity from ${this.#founder}`;
    return [...all, `${waits}. Start ${this.#founder}.`];
  }

  /** The least time that a leader here counts on the grants of any other node. */
  get leaseMs(): number {
    const all = [...this.#met.values()].flatMap((theirs) => theirs ?? []);
    return Math.min(this.#terms.leaseMs, ...all.map((theirs) => countedMs(this.#terms, theirs)));
  }

  /** A node told its terms, or is too old to. Gives why it is not heard; undefined: it is. */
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
   * Whether a node that begins is to hear this one later. Its data may be those of an older region,
   * which would live on in the new one: the founder alone is believed.
   */
  isEarly({ node, history }: Terms): boolean {
    if (!this.#o.fresh || this.#terms.history !== '') return false;
    return history !== '' && node !== this.#founder;
  }

  /** Once this node was told which region it is of; in the order in which it was asked for. */
  later(hear: () => void): void {
    if (this.#waiting.length >= waitingMax)
      throw new Malformed("it has not received the region's identity yet");
    this.#waiting.push(hear);
  }

  #learn(theirs: Terms | undefined): void {
    const { region, node } = this.#o;
    if (this.#terms.history !== '') return;
    if (theirs !== undefined && theirs.history !== '') return this.#name(theirs.history);
    // A region of before there were histories, or one whose founder lost its disk as it began.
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
      // Where the disk takes nothing now, it is told again by the next link.
      () => undefined,
    );
  }
}
