/**
 * What of a log is damaged, and which groups that concerns. What must hold: a group is in quarantine
 * if an entry of it is damaged, or may be: where a lost record names no owner, and none that follows
 * it does, every group without a later record is suspected.
 */
import type { Damage } from './log.ts';

export class DamageMap {
  readonly #open = new Map<number, Damage>();
  /** Of each group the position that its last record is known to have. */
  readonly #clearedTo: ReadonlyMap<number, number>;
  readonly #begun = new Map<number, number>();
  #listed: readonly Damage[] | undefined;
  #known = new Set<number>();
  #unknownTo = 0;
  /** The groups that went on in doubt, and where. */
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

  /** In order of their positions. */
  get list(): readonly Damage[] {
    this.#listed ??= [...this.#open.values()].sort((a, b) => a.position - b.position);
    return this.#listed;
  }

  /**
   * The first that keeps its segment in the log. A record that names no owner does not: those groups
   * do that may have lost it, until they are up again, and nobody else will ever tell of it. Of a group that
   * has lost all its records nothing is known from then on: see `hasLostUnknown` in node/disk/nodeStorage.ts.
   */
  get firstKept(): number | undefined {
    return this.list.find(({ group }) => group !== undefined)?.position;
  }

  at(position: number): Damage | undefined {
    return this.#open.get(position);
  }

  /** Whether nothing is damaged, and no group is in doubt. */
  get isEmpty(): boolean {
    return this.#open.size === 0 && this.#doubts.size === 0;
  }

  /** The groups whose damage it is for certain, and those in doubt. */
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

  /** Whether all that concerns the group, or may, may never have been durable. */
  isTorn(group: number): boolean {
    // What a lost record of the group told of the one before it nobody knows.
    const cleared = this.#known.has(group) ? 0 : this.#clearedOf(group);
    return this.list.every(({ position, reason, group: owner }) => {
      return reason === 'torn' || (owner === undefined ? position < cleared : owner !== group);
    });
  }

  /** Where the group went on in doubt. */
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

  /** The group began again at a position. */
  begun(group: number, at: number): void {
    this.#doubts.delete(group);
    this.#begun.set(group, at);
    for (const { position, group: owner } of this.list) {
      if (owner === group && position < at) this.#open.delete(position);
    }
    this.#count();
  }

  /** Positions up to one have left the log. */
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
