/**
 * Accumulates the result of scanning a write-ahead log: which positions are damaged, which groups
 * own them, and what the log's internal records say about them. It performs no I/O.
 *
 * The internal records are defined in src/storage/log/internalRecords.ts:
 * - A "verdict" stores whether a damaged record is corrupt (once durable) or torn (possibly never
 *   durable).
 * - A "repair" replaces a damaged record.
 * - A "cover" says that a group restarted from a complete image of its state, which supersedes its
 *   earlier damage.
 * - A "doubt" says that a group resumed although it may have lost durable entries, and is "in
 *   doubt" until a cover follows.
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
import type { ScanCursor, ScannedRecord } from './segment.ts';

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
interface UnreliableRange {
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
  chain: ScanCursor = { position: 1, previous: undefined };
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

  get firstBadPosition(): number | undefined {
    return this.#recoveryRecords[0]?.position;
  }

  /**
   * Adds the next position, whether valid or not. `isFileMissing` says that its segment file is
   * missing.
   */
  add(scanned: ScannedRecord, isFileMissing = false): void {
    const { position, valid, whole: isComplete, header } = scanned;
    const { durableThrough = 0, bodySum: sum } = header ?? {};
    const record: ReadRecord = {
      position,
      body: undefined,
      sum,
      through: durableThrough,
      valid,
      whole: isComplete,
    };
    if (!isComplete) {
      this.#truncatedRecord = record;
      return;
    }
    if (!valid)
      this.#badRecords.set(position, { position, isFileMissing, ...(header && { owner: header }) });
    if (this.isDamaged) this.#recoveryRecords.push(record);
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
   * Runs the recovery of src/protocol/wal.ts. Returns the state with the damage, and the state as
   * if all damage were repaired, from which the log continues.
   */
  runRecovery(): { readonly damagedState: State; readonly repairedState: State } {
    const unrepaired = new Set(this.damage.map(({ position }) => position));
    const records = this.#recoveryRecords.map((record) => ({
      ...record,
      valid: !unrepaired.has(record.position),
    }));
    const firstUnrepaired = records.findIndex(({ valid }) => !valid);
    const repairedState = recoverState(
      this.chain.position,
      this.#truncatedRecord === undefined ? [] : [this.#truncatedRecord],
    );
    if (firstUnrepaired < 0) return { damagedState: repairedState, repairedState };
    const [firstDamage] = this.damage;
    const damagedState = recoverState(firstDamage?.position ?? 1, records.slice(firstUnrepaired));
    return {
      damagedState: { ...damagedState, reason: firstDamage?.reason ?? damagedState.reason },
      repairedState,
    };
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

  /** The groups that have recovered from damage, which may have been truncated since. */
  get coveredGroups(): ReadonlySet<number> {
    return new Set(this.#covers.map(({ group }) => group));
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
    for (const badRecord of this.#badRecords.values()) {
      if (isInternal(badRecord)) continue;
      const { group, kind, slot } = badRecord.owner ?? {};
      damage.push({
        position: badRecord.position,
        reason: this.#reasonOf(badRecord),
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
    const badPositionsByGroup = new Map<number, number[]>();
    for (const { position, group } of this.#allDamage()) {
      if (group === undefined || this.repairs.has(position)) continue;
      if (!badPositionsByGroup.has(group)) badPositionsByGroup.set(group, []);
      badPositionsByGroup.get(group)!.push(position);
    }
    const unreliableRanges = new Map(
      [...badPositionsByGroup].map(([group, badPositions]) => [
        group,
        this.#unreliableRangesOf(group, badPositions),
      ]),
    );
    return ({ group }, position) => {
      const groupRanges = unreliableRanges.get(group) ?? [];
      return !groupRanges.some(({ from, until }) => position >= from && position < until);
    };
  }

  /**
   * Returns the range that each damaged position makes unreliable. `badPositions` must be in order.
   */
  #unreliableRangesOf(group: number, badPositions: readonly number[]): readonly UnreliableRange[] {
    const positionsIn = (covers: readonly Cover[]): number[] =>
      covers.flatMap((cover) => (cover.group === group ? cover.position : []));
    const resumePositions = positionsIn(this.#doubts);
    const imagePositions = positionsIn(this.#covers).filter(
      (position) => !resumePositions.includes(position),
    );
    const lastImagePosition = imagePositions.reduce(
      (last, position) => Math.max(last, position),
      0,
    );
    return badPositions.map((from) => {
      const nextResumePosition = resumePositions.reduce(
        (first, position) => (position > from && position < first ? position : first),
        Infinity,
      );
      const until = from < lastImagePosition ? lastImagePosition : nextResumePosition;
      return { from, until };
    });
  }
}
