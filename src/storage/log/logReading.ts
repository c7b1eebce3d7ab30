/**
 * Accumulates the result of scanning a write-ahead log: which positions are damaged, which groups
 * own them, and what the log's internal records say about them. It performs no I/O.
 *
 * Invariant: A damaged position is classified as corrupt if a later valid record shows that it was
 * durable, or if its segment file is missing.
 */
import { init, recover } from '../../protocol/wal.ts';
import type { ReadRecord, State } from '../../protocol/wal.ts';
import type { Damage, LogEntry } from './log.ts';
import { decodeCover, decodeRepair, decodeVerdict, ownKind } from './ownRecords.ts';
import type { Cover, Repair } from './ownRecords.ts';
import { noGroup, ownKinds, slotOf } from './record.ts';
import type { Owner, RecordHeader } from './record.ts';
import type { Chain, Scanned } from './segment.ts';

interface Bad {
  readonly position: number;
  /** Whether the record's segment file is missing. */
  readonly lost: boolean;
  owner?: Partial<Owner>;
}

/** Internal records have no group, and use reserved kinds. */
const isOwn = ({ owner }: Bad): boolean => owner?.group === noGroup;

/**
 * Returns whether a header's description of its predecessor is real, and not the placeholder for an
 * unknown owner.
 */
const isKnown = ({ group, kind }: Owner): boolean => group !== noGroup || kind >= ownKinds;

/** A range of positions in which a group's records are unreliable; see `reliable`. */
interface Hole {
  readonly from: number;
  readonly until: number;
}

function recovered(first: number, records: readonly ReadRecord[]): State {
  const step = recover(init({ first, snapshot: 0, manifest: 0 }), { records });
  if (step === undefined) throw new Error('logReading: a log that is down can be recovered');
  return step.state;
}

export class LogReading {
  /** The expected position and predecessor of the next record. */
  chain: Chain = { position: 1, previous: undefined };
  /** The position of each group's last valid record. */
  readonly lastOf = new Map<number, number>();
  readonly repairs = new Map<number, Repair>();
  readonly #bad = new Map<number, Bad>();
  readonly #covers: Cover[] = [];
  /** The positions at which groups resumed in doubt. */
  readonly #doubts: Cover[] = [];
  readonly #verdicts = new Map<number, Damage['reason']>();
  /** The records from the first bad one on, which are the input to the protocol's recovery. */
  readonly #judged: ReadRecord[] = [];
  /** The last record, if the file ends inside it. It was never durable, and is dropped. */
  #cut: ReadRecord | undefined;
  /** The highest position that a valid record proves to have been durable. */
  #through = 0;

  get through(): number {
    return this.#through;
  }

  get isDamaged(): boolean {
    return this.#bad.size > 0;
  }

  isBad(position: number): boolean {
    return this.#bad.has(position);
  }

  /** The first bad position. */
  get firstBad(): number | undefined {
    return this.#judged[0]?.position;
  }

  /** Adds the next position, whether valid or not. `lost` says that its segment file is missing. */
  note(one: Scanned, lost = false): void {
    const { position, valid, whole, header } = one;
    const { through = 0, bodySum: sum } = header ?? {};
    const read: ReadRecord = { position, body: undefined, sum, through, valid, whole };
    if (!whole) {
      this.#cut = read;
      return;
    }
    if (!valid) this.#bad.set(position, { position, lost, ...(header && { owner: header }) });
    if (this.isDamaged) this.#judged.push(read);
    if (header !== undefined && one.body !== undefined) this.#noteValid(header, one.body);
    this.chain = { position: position + 1, previous: header };
  }

  #noteValid(header: RecordHeader, body: Uint8Array): void {
    const { position, group, back, before } = header;
    this.#through = Math.max(this.#through, header.through);
    const last = this.#bad.get(position - 1);
    if (last !== undefined && isKnown(before)) last.owner ??= before;
    if (header.kind >= ownKinds) this.#noteOwn(header.kind, Buffer.from(body));
    if (group === noGroup) return;
    const lost = back > 0 ? this.#bad.get(position - back) : undefined;
    if (lost !== undefined) lost.owner ??= { group };
    this.lastOf.set(group, position);
  }

  #noteOwn(kind: number, body: Buffer): void {
    if (kind === ownKind.verdict) {
      for (const { position, reason } of decodeVerdict(body)) this.#verdicts.set(position, reason);
    } else if (kind === ownKind.repair) {
      const repair = decodeRepair(body);
      if (repair !== undefined) this.repairs.set(repair.position, repair);
    } else if (kind === ownKind.cover) {
      const cover = decodeCover(body);
      if (cover !== undefined) this.#covers.push(cover);
    } else if (kind === ownKind.doubt) {
      const doubt = decodeCover(body);
      if (doubt !== undefined) this.#doubts.push(doubt);
    }
  }

  /**
   * Runs the protocol's recovery. `found` is the state with the damage, and `settled` is the state
   * as if all damage were repaired, from which the log continues.
   */
  judge(): { readonly found: State; readonly settled: State } {
    const open = new Set(this.damage.map(({ position }) => position));
    const records = this.#judged.map((read) => ({ ...read, valid: !open.has(read.position) }));
    const firstOpen = records.findIndex(({ valid }) => !valid);
    const settled = recovered(this.chain.position, this.#cut === undefined ? [] : [this.#cut]);
    if (firstOpen < 0) return { found: settled, settled };
    const [first] = this.damage;
    const found = recovered(first?.position ?? 1, records.slice(firstOpen));
    return { found: { ...found, reason: first?.reason ?? found.reason }, settled };
  }

  #reasonOf({ position, lost }: Bad): Damage['reason'] {
    const certified = position <= this.#through || lost;
    return this.#verdicts.get(position) ?? (certified ? 'corrupt' : 'torn');
  }

  /** The number of damaged internal records, whose contents are ignored. */
  get ownDamage(): number {
    return [...this.#bad.values()].filter(isOwn).length;
  }

  /**
   * The bad positions that need a verdict record, because later appends would otherwise change
   * their classification.
   */
  get unjudged(): Damage[] {
    return this.#all().filter(({ position }) => {
      return !this.#verdicts.has(position) && position > this.#through;
    });
  }

  /** The unrepaired damage. */
  get damage(): Damage[] {
    return this.#all().filter(({ position, group }) => {
      if (this.repairs.has(position)) return false;
      return !this.#covers.some((cover) => cover.group === group && cover.position > position);
    });
  }

  /** For each group that is still in doubt, the position at which it resumed. */
  get doubts(): ReadonlyMap<number, number> {
    const open = new Map<number, number>();
    for (const { group, position } of this.#doubts) {
      const isOver = this.#covers.some((cover) => {
        return cover.group === group && cover.position >= position;
      });
      if (!isOver) open.set(group, position);
    }
    return open;
  }

  #all(): Damage[] {
    const all: Damage[] = [];
    for (const bad of this.#bad.values()) {
      if (isOwn(bad)) continue;
      const { group, kind, slot } = bad.owner ?? {};
      all.push({
        position: bad.position,
        reason: this.#reasonOf(bad),
        ...(group !== undefined && { group }),
        ...(kind !== undefined && { kind }),
        ...(slot !== undefined && slotOf(slot)),
      });
    }
    return all;
  }

  /**
   * Returns a predicate for the entries of a damaged log that may be delivered. A group's entries
   * are reliable up to its first unrepaired damage, and again from the image with which it
   * restarted or the position at which it resumed in doubt.
   */
  reliable(): (entry: LogEntry, position: number) => boolean {
    const damaged = new Map<number, number[]>();
    for (const { position, group } of this.#all()) {
      if (group === undefined || this.repairs.has(position)) continue;
      if (!damaged.has(group)) damaged.set(group, []);
      damaged.get(group)!.push(position);
    }
    const holes = new Map([...damaged].map(([group, bad]) => [group, this.#holesOf(group, bad)]));
    return ({ group }, position) => {
      const all = holes.get(group) ?? [];
      return !all.some(({ from, until }) => position >= from && position < until);
    };
  }

  /** `bad` lists the group's damaged positions in order. */
  #holesOf(group: number, bad: readonly number[]): readonly Hole[] {
    const of = (all: readonly Cover[]): number[] =>
      all.flatMap((one) => (one.group === group ? one.position : []));
    const doubts = of(this.#doubts);
    const images = of(this.#covers).filter((at) => !doubts.includes(at));
    const image = images.reduce((last, at) => Math.max(last, at), 0);
    return bad.map((from) => {
      const next = doubts.reduce((first, at) => (at > from && at < first ? at : first), Infinity);
      const until = from < image ? image : next;
      return { from, until };
    });
  }
}
