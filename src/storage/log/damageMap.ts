/**
 * Tracks the damaged positions of a log, and the groups that they affect.
 *
 * Invariant: A group is quarantined if one of its entries is or may be damaged. If neither a lost
 * record nor its successors identify its owner, every group without a later record is suspected.
 */
import type { Damage } from './log.ts';

export class DamageMap {
  readonly #open = new Map<number, Damage>();
  /**
   * The position of each group's last known record. Damage of unknown ownership before it cannot
   * belong to that group.
   */
  readonly #clearedTo: ReadonlyMap<number, number>;
  readonly #begun = new Map<number, number>();
  #listed: readonly Damage[] | undefined;
  #known = new Set<number>();
  #unknownTo = 0;
  /**
   * The groups that resumed in doubt, meaning that they may have lost entries, and the positions at
   * which they resumed.
   */
  readonly #doubts: Map<number, number>;

  constructor(
    damage: Iterable<Damage>,
    clearedTo: ReadonlyMap<number, number>,
    doubts: ReadonlyMap<number, number> = new Map(),
  ) {
    this.#doubts = new Map(doubts);
    for (const one of damage) this.#open.set(one.position, one);
    this.#clearedTo = clearedTo;
    this.#count();
  }

  /** The unrepaired damage, ordered by position. */
  get list(): readonly Damage[] {
    this.#listed ??= [...this.#open.values()].sort((a, b) => a.position - b.position);
    return this.#listed;
  }

  /**
   * The first damaged position that prevents its segment from being truncated. A record of unknown
   * ownership does not: the suspected groups retain the segment themselves until they are up again,
   * and no other group will ever claim the record. After that, nothing is known about a group that
   * lost all its records; see `hasLostUnknownRecords` in src/services/node/disk/nodeStorage.ts.
   */
  get firstKept(): number | undefined {
    return this.list.find(({ group }) => group !== undefined)?.position;
  }

  at(position: number): Damage | undefined {
    return this.#open.get(position);
  }

  /** Whether nothing is damaged and no group is in doubt. */
  get isEmpty(): boolean {
    return this.#open.size === 0 && this.#doubts.size === 0;
  }

  /** The groups that certainly own a damaged record, and those in doubt. */
  get named(): readonly number[] {
    return [...this.#known, ...this.#doubts.keys()];
  }

  concerns(group: number): boolean {
    if (this.isEmpty) return false;
    if (this.#known.has(group) || this.#doubts.has(group)) return true;
    return this.#clearedOf(group) < this.#unknownTo;
  }

  #clearedOf(group: number): number {
    return Math.max(this.#clearedTo.get(group) ?? 0, this.#begun.get(group) ?? 0);
  }

  /**
   * Returns whether all damage that may affect the group is torn, meaning that it may never have
   * been durable.
   */
  isTorn(group: number): boolean {
    // If one of the group's records is lost, so is its back pointer, and earlier damage cannot be
    // ruled out.
    const cleared = this.#known.has(group) ? 0 : this.#clearedOf(group);
    return this.list.every(({ position, reason, group: owner }) => {
      return reason === 'torn' || (owner === undefined ? position < cleared : owner !== group);
    });
  }

  /** Returns the position at which the group resumed in doubt, if it did. */
  doubtOf(group: number): number | undefined {
    return this.#doubts.get(group);
  }

  doubted(group: number, at: number): void {
    this.#doubts.set(group, at);
  }

  healed(position: number): void {
    this.#open.delete(position);
    this.#count();
  }

  /** Records that the group restarted at position `at`, which clears its earlier damage. */
  begun(group: number, at: number): void {
    this.#doubts.delete(group);
    this.#begun.set(group, at);
    for (const { position, group: owner } of this.list) {
      if (owner === group && position < at) this.#open.delete(position);
    }
    this.#count();
  }

  /** Records that the positions up to `upTo` were truncated. */
  dropped(upTo: number): void {
    for (const { position } of this.list) if (position <= upTo) this.#open.delete(position);
    this.#count();
  }

  #count(): void {
    this.#listed = undefined;
    this.#known = new Set();
    this.#unknownTo = 0;
    for (const { position, group } of this.#open.values()) {
      if (group === undefined) this.#unknownTo = Math.max(this.#unknownTo, position);
      else this.#known.add(group);
    }
  }
}
