/**
 * Tracks the damaged positions of a log, and the groups that they affect.
 *
 * Invariant: A group is quarantined if one of its entries is or may be damaged. If neither a lost
 * record nor its successors identify its owner, every group without a later record is suspected.
 */
import type { Damage } from './log.ts';

export class DamageMap {
  readonly #unrepaired = new Map<number, Damage>();
  /**
   * The position of each group's last known record. Damage of unknown ownership before it cannot
   * belong to that group.
   */
  readonly #lastRecordPositions: ReadonlyMap<number, number>;
  readonly #restartPositions = new Map<number, number>();
  #sorted: readonly Damage[] | undefined;
  #damagedGroups = new Set<number>();
  #lastUnownedPosition = 0;
  /**
   * The groups that resumed in doubt, meaning that they may have lost entries, and the positions at
   * which they resumed.
   */
  readonly #doubts: Map<number, number>;

  constructor(
    damage: Iterable<Damage>,
    lastRecordPositions: ReadonlyMap<number, number>,
    doubts: ReadonlyMap<number, number> = new Map(),
  ) {
    this.#doubts = new Map(doubts);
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
   * The first damaged position that prevents its segment from being truncated. Only damage with a
   * known owner counts. Damage of unknown ownership needs no such protection: the suspected groups
   * block truncation themselves while they are quarantined, and the record cannot belong to any
   * other group. Once the segment is gone, no trace remains of a group that lost all its records;
   * see `hasLostUnknownRecords` in src/services/node/disk/nodeStorage.ts.
   */
  get firstRetainedPosition(): number | undefined {
    return this.list.find(({ group }) => group !== undefined)?.position;
  }

  at(position: number): Damage | undefined {
    return this.#unrepaired.get(position);
  }

  /** Whether nothing is damaged and no group is in doubt. */
  get isEmpty(): boolean {
    return this.#unrepaired.size === 0 && this.#doubts.size === 0;
  }

  /** The groups that certainly own a damaged record, and those in doubt. */
  get affectedGroups(): readonly number[] {
    return [...this.#damagedGroups, ...this.#doubts.keys()];
  }

  affects(group: number): boolean {
    if (this.isEmpty) return false;
    if (this.#damagedGroups.has(group) || this.#doubts.has(group)) return true;
    return this.#clearedPositionOf(group) < this.#lastUnownedPosition;
  }

  #clearedPositionOf(group: number): number {
    return Math.max(
      this.#lastRecordPositions.get(group) ?? 0,
      this.#restartPositions.get(group) ?? 0,
    );
  }

  /**
   * Returns whether all damage that may affect the group is torn, meaning that it may never have
   * been durable.
   */
  isTorn(group: number): boolean {
    // If one of the group's records is lost, so is its back pointer, and earlier damage cannot be
    // ruled out.
    const cleared = this.#damagedGroups.has(group) ? 0 : this.#clearedPositionOf(group);
    return this.list.every(({ position, reason, group: owner }) => {
      return reason === 'torn' || (owner === undefined ? position < cleared : owner !== group);
    });
  }

  /** Returns the position at which the group resumed in doubt, if it did. */
  doubtPositionOf(group: number): number | undefined {
    return this.#doubts.get(group);
  }

  markInDoubt(group: number, resumePosition: number): void {
    this.#doubts.set(group, resumePosition);
  }

  markRepaired(position: number): void {
    this.#unrepaired.delete(position);
    this.#reindex();
  }

  /** Records that the group restarted at position `at`, which clears its earlier damage. */
  markRestarted(group: number, at: number): void {
    this.#doubts.delete(group);
    this.#restartPositions.set(group, at);
    for (const { position, group: owner } of this.list) {
      if (owner === group && position < at) this.#unrepaired.delete(position);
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
    this.#lastUnownedPosition = 0;
    for (const { position, group } of this.#unrepaired.values()) {
      if (group === undefined)
        this.#lastUnownedPosition = Math.max(this.#lastUnownedPosition, position);
      else this.#damagedGroups.add(group);
    }
  }
}
