/**
 * Accumulates the result of scanning a write-ahead log: which positions are damaged, which groups
 * own them, and what the log's internal records say about them. It performs no I/O.
 *
 * The internal records are defined in src/storage/log/internalRecords.ts. A verdict stores whether
 * damage is torn or corrupt, a cover says that a group restarted from a complete image of its
 * state, and a doubt says that a group resumed although it may have lost durable entries ("in
 * doubt").
 *
 * Invariant: A damaged position is classified as corrupt if a later valid record shows that it was
 * durable, or if its segment file is missing.
 */
import { init, recover } from '../../protocol/wal.ts';
import type { ReadRecord, State } from '../../protocol/wal.ts';
import type { Damage, LogEntry } from './log.ts';
import { decodeCover, decodeRepair, decodeVerdict, internalKind } from './internalRecords.ts';
import type { Cover, Repair } from './internalRecords.ts';
import { noGroup, firstInternalKind, slotOf } from './record.ts';
import type { Owner, RecordHeader } from './record.ts';
import type { Chain, ScannedRecord } from './segment.ts';

interface BadRecord {
  readonly position: number;
  /** Whether the record's segment file is missing. */
  readonly isFileMissing: boolean;
  owner?: Partial<Owner>;
}

/** Internal records have no group, and use reserved kinds. */
const isInternal = ({ owner }: BadRecord): boolean => owner?.group === noGroup;

/**
 * Returns whether a header's description of its predecessor is real, and not the placeholder for an
 * unknown owner.
 */
const isKnownOwner = ({ group, kind }: Owner): boolean =>
  group !== noGroup || kind >= firstInternalKind;

/** A range of positions in which a group's records are unreliable; see `reliabilityFilter`. */
interface Hole {
  readonly from: number;
  readonly until: number;
}

function recoverState(first: number, records: readonly ReadRecord[]): State {
  const step = recover(init({ first, snapshot: 0, manifest: 0 }), { records });
  if (step === undefined)
    throw new Error('logScanResult: recovery must be enabled for a log that is down');
  return step.state;
}

export class LogScanResult {
  /** The expected position and predecessor of the next record. */
  chain: Chain = { position: 1, previous: undefined };
  /** The position of each group's last valid record. */
  readonly lastPositions = new Map<number, number>();
  readonly repairs = new Map<number, Repair>();
  readonly #badRecords = new Map<number, BadRecord>();
  readonly #covers: Cover[] = [];
  /** The positions at which groups resumed in doubt. */
  readonly #doubts: Cover[] = [];
  readonly #verdicts = new Map<number, Damage['reason']>();
  /** The records from the first bad one on, which are the input to the protocol's recovery. */
  readonly #recoveryRecords: ReadRecord[] = [];
  /** The last record, if the file ends inside it. It was never durable, and is dropped. */
  #truncatedRecord: ReadRecord | undefined;
  /** The highest position that a valid record proves to have been durable. */
  #durableThrough = 0;

  get durableThrough(): number {
    return this.#durableThrough;
  }

  get isDamaged(): boolean {
    return this.#badRecords.size > 0;
  }

  isBad(position: number): boolean {
    return this.#badRecords.has(position);
  }

  /** The first bad position. */
  get firstBad(): number | undefined {
    return this.#recoveryRecords[0]?.position;
  }

  /**
   * Adds the next position, whether valid or not. `isFileMissing` says that its segment file is
   * missing.
   */
  add(scanned: ScannedRecord, isFileMissing = false): void {
    const { position, valid, whole, header } = scanned;
    const { durableThrough = 0, bodySum: sum } = header ?? {};
    const read: ReadRecord = {
      position,
      body: undefined,
      sum,
      through: durableThrough,
      valid,
      whole,
    };
    if (!whole) {
      this.#truncatedRecord = read;
      return;
    }
    if (!valid)
      this.#badRecords.set(position, { position, isFileMissing, ...(header && { owner: header }) });
    if (this.isDamaged) this.#recoveryRecords.push(read);
    if (header !== undefined && scanned.body !== undefined) this.#addValid(header, scanned.body);
    this.chain = { position: position + 1, previous: header };
  }

  #addValid(header: RecordHeader, body: Uint8Array): void {
    const { position, group, groupBackDistance, previousOwner } = header;
    this.#durableThrough = Math.max(this.#durableThrough, header.durableThrough);
    const predecessor = this.#badRecords.get(position - 1);
    if (predecessor !== undefined && isKnownOwner(previousOwner))
      predecessor.owner ??= previousOwner;
    if (header.kind >= firstInternalKind) this.#addInternal(header.kind, Buffer.from(body));
    if (group === noGroup) return;
    const groupPredecessor =
      groupBackDistance > 0 ? this.#badRecords.get(position - groupBackDistance) : undefined;
    if (groupPredecessor !== undefined) groupPredecessor.owner ??= { group };
    this.lastPositions.set(group, position);
  }

  #addInternal(kind: number, body: Buffer): void {
    if (kind === internalKind.verdict) {
      for (const { position, reason } of decodeVerdict(body)) this.#verdicts.set(position, reason);
    } else if (kind === internalKind.repair) {
      const repair = decodeRepair(body);
      if (repair !== undefined) this.repairs.set(repair.position, repair);
    } else if (kind === internalKind.cover) {
      const cover = decodeCover(body);
      if (cover !== undefined) this.#covers.push(cover);
    } else if (kind === internalKind.doubt) {
      const doubt = decodeCover(body);
      if (doubt !== undefined) this.#doubts.push(doubt);
    }
  }

  /**
   * Runs the protocol's recovery. `found` is the state with the damage, and `settled` is the state
   * as if all damage were repaired, from which the log continues.
   */
  runRecovery(): { readonly found: State; readonly settled: State } {
    const unrepaired = new Set(this.damage.map(({ position }) => position));
    const records = this.#recoveryRecords.map((read) => ({
      ...read,
      valid: !unrepaired.has(read.position),
    }));
    const firstUnrepaired = records.findIndex(({ valid }) => !valid);
    const settled = recoverState(
      this.chain.position,
      this.#truncatedRecord === undefined ? [] : [this.#truncatedRecord],
    );
    if (firstUnrepaired < 0) return { found: settled, settled };
    const [first] = this.damage;
    const found = recoverState(first?.position ?? 1, records.slice(firstUnrepaired));
    return { found: { ...found, reason: first?.reason ?? found.reason }, settled };
  }

  #reasonOf({ position, isFileMissing: lost }: BadRecord): Damage['reason'] {
    const wasDurable = position <= this.#durableThrough || lost;
    return this.#verdicts.get(position) ?? (wasDurable ? 'corrupt' : 'torn');
  }

  /** The number of damaged internal records, whose contents are ignored. */
  get internalDamageCount(): number {
    return [...this.#badRecords.values()].filter(isInternal).length;
  }

  /**
   * The bad positions that need a verdict record, because later appends would otherwise change
   * their classification.
   */
  get damageWithoutVerdict(): Damage[] {
    return this.#allDamage().filter(({ position }) => {
      return !this.#verdicts.has(position) && position > this.#durableThrough;
    });
  }

  /** The unrepaired damage. */
  get damage(): Damage[] {
    return this.#allDamage().filter(({ position, group }) => {
      if (this.repairs.has(position)) return false;
      return !this.#covers.some((cover) => cover.group === group && cover.position > position);
    });
  }

  /** For each group that is still in doubt, the position at which it resumed. */
  get doubts(): ReadonlyMap<number, number> {
    const positions = new Map<number, number>();
    for (const { group, position } of this.#doubts) {
      const isResolved = this.#covers.some((cover) => {
        return cover.group === group && cover.position >= position;
      });
      if (!isResolved) positions.set(group, position);
    }
    return positions;
  }

  #allDamage(): Damage[] {
    const damage: Damage[] = [];
    for (const bad of this.#badRecords.values()) {
      if (isInternal(bad)) continue;
      const { group, kind, slot } = bad.owner ?? {};
      damage.push({
        position: bad.position,
        reason: this.#reasonOf(bad),
        ...(group !== undefined && { group }),
        ...(kind !== undefined && { kind }),
        ...(slot !== undefined && slotOf(slot)),
      });
    }
    return damage;
  }

  /**
   * Returns a predicate for the entries of a damaged log that may be delivered. A group's entries
   * are reliable up to its first unrepaired damage, and again from the image with which it
   * restarted or the position at which it resumed in doubt.
   */
  reliabilityFilter(): (entry: LogEntry, position: number) => boolean {
    const damaged = new Map<number, number[]>();
    for (const { position, group } of this.#allDamage()) {
      if (group === undefined || this.repairs.has(position)) continue;
      if (!damaged.has(group)) damaged.set(group, []);
      damaged.get(group)!.push(position);
    }
    const holes = new Map([...damaged].map(([group, bad]) => [group, this.#holesOf(group, bad)]));
    return ({ group }, position) => {
      const groupHoles = holes.get(group) ?? [];
      return !groupHoles.some(({ from, until }) => position >= from && position < until);
    };
  }

  /** `bad` lists the group's damaged positions in order. */
  #holesOf(group: number, bad: readonly number[]): readonly Hole[] {
    const positionsIn = (covers: readonly Cover[]): number[] =>
      covers.flatMap((cover) => (cover.group === group ? cover.position : []));
    const doubts = positionsIn(this.#doubts);
    const images = positionsIn(this.#covers).filter((position) => !doubts.includes(position));
    const image = images.reduce((last, position) => Math.max(last, position), 0);
    return bad.map((from) => {
      const next = doubts.reduce(
        (first, position) => (position > from && position < first ? position : first),
        Infinity,
      );
      const until = from < image ? image : next;
      return { from, until };
    });
  }
}
