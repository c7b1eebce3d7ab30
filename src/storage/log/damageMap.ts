/**
 * Tracks the damaged positions of a node's write-ahead log, and the replication groups that they
 * affect. An affected group is "quarantined": it may not use the log until it is repaired.
 *
 * A damaged record is "torn" if it may never have been durable. A group whose damage is all torn
 * can resume from its earlier records, but is then "in doubt": it may have lost entries.
 *
 * Invariant: A group is quarantined if one of its entries is or may be damaged. If neither a lost
 * record nor its successors identify its owner, every group without a later record is suspected.
 */
import type { Damage } from './log.ts';

export class DamageMap {
  readonly #unrepaired = new Map<number, Damage>();
  /**
   * The position of each group's last intact record. That record points back to the group's
   * previous one, so earlier damage with an unknown owner cannot belong to the group.
   */
  readonly #lastRecordPositions: ReadonlyMap<number, number>;
  readonly #restartPositions = new Map<number, number>();
  #sorted: readonly Damage[] | undefined;
  #damagedGroups = new Set<number>();
  #lastUnknownOwnerPosition = 0;
  /** For each group that is in doubt, the position at which it resumed. */
  readonly #resumePositions: Map<number, number>;

  constructor(
    damage: Iterable<Damage>,
    lastRecordPositions: ReadonlyMap<number, number>,
    resumePositions: ReadonlyMap<number, number> = new Map(),
  ) {
    this.#resumePositions = new Map(resumePositions);
    for (const record of damage) this.#unrepaired.set(record.position, record);
    this.#lastRecordPositions = lastRecordPositions;
    this.#reindex();
  }

  /** The unrepaired damage, ordered by position. */
  get list(): readonly Damage[] {
    this.#sorted ??= [...this.#unrepaired.values()].sort((a, b) => a.position - b.position);
    return this.#sorted;
  }

  /**
   * The first damaged position whose segment must not be deleted.
   *
   * Only damage with a known owner counts. If the owner is unknown, it must be one of the suspected
   * groups, and those block truncation themselves while they are quarantined. Once the segment is
   * gone, no trace remains of a group that lost all its records; see `hasLostUnknownRecords` in
   * src/services/node/disk/nodeStorage.ts.
   */
  get firstRetainedPosition(): number | undefined {
    return this.list.find(({ group }) => group !== undefined)?.position;
  }

  at(position: number): Damage | undefined {
    return this.#unrepaired.get(position);
  }

  /** Whether nothing is damaged and no group is in doubt. */
  get isEmpty(): boolean {
    return this.#unrepaired.size === 0 && this.#resumePositions.size === 0;
  }

  /** The groups that certainly own a damaged record, and those in doubt. */
  get affectedGroups(): readonly number[] {
    return [...this.#damagedGroups, ...this.#resumePositions.keys()];
  }

  affects(group: number): boolean {
    if (this.isEmpty) return false;
    if (this.#damagedGroups.has(group) || this.#resumePositions.has(group)) return true;
    return this.#unsuspectedBefore(group) < this.#lastUnknownOwnerPosition;
  }

  /** Damage with an unknown owner cannot affect the group if it lies before this position. */
  #unsuspectedBefore(group: number): number {
    return Math.max(
      this.#lastRecordPositions.get(group) ?? 0,
      this.#restartPositions.get(group) ?? 0,
    );
  }

  /** Returns whether all damage that may affect the group is torn. */
  isTorn(group: number): boolean {
    // If one of the group's records is lost, so is its pointer to the group's previous record, and
    // earlier damage cannot be ruled out as the group's.
    const unsuspectedBefore = this.#damagedGroups.has(group) ? 0 : this.#unsuspectedBefore(group);
    return this.list.every(({ position, reason, group: owner }) => {
      return (
        reason === 'torn' || (owner === undefined ? position < unsuspectedBefore : owner !== group)
      );
    });
  }

  /** Returns the position at which the group resumed in doubt, if it did. */
  doubtPositionOf(group: number): number | undefined {
    return this.#resumePositions.get(group);
  }

  markInDoubt(group: number, resumePosition: number): void {
    this.#resumePositions.set(group, resumePosition);
  }

  markRepaired(position: number): void {
    this.#unrepaired.delete(position);
    this.#reindex();
  }

  /**
   * Records that the group restarted from a complete copy of its state at `restartPosition`, which
   * clears its earlier damage.
   */
  markRestarted(group: number, restartPosition: number): void {
    this.#resumePositions.delete(group);
    this.#restartPositions.set(group, restartPosition);
    for (const { position, group: owner } of this.list) {
      if (owner === group && position < restartPosition) this.#unrepaired.delete(position);
    }
    this.#reindex();
  }

  /** Records that the positions up to `upTo` were truncated. */
  markTruncated(upTo: number): void {
    for (const { position } of this.list) if (position <= upTo) this.#unrepaired.delete(position);
    this.#reindex();
  }

  #reindex(): void {
    this.#sorted = undefined;
    this.#damagedGroups = new Set();
    this.#lastUnknownOwnerPosition = 0;
    for (const { position, group } of this.#unrepaired.values()) {
      if (group === undefined)
        this.#lastUnknownOwnerPosition = Math.max(this.#lastUnknownOwnerPosition, position);
      else this.#damagedGroups.add(group);
    }
  }
}
