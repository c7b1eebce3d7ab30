/**
 * A timer wheel that selects the groups to tick in each round: those that were woken, and those
 * whose deadline has come.
 *
 * Invariants:
 * - A woken group is ticked in the next round.
 * - A sleeping group is ticked no later than the first round after its deadline, and costs nothing
 *   until then.
 *
 * Every group is woken at least every 6.4 seconds, and periodic work aligns to 50 ms. Code that
 * gives a replica work must wake it, and code that visits all groups should read a replica's
 * `stateWithoutLeases`, which is cheaper than its `state`.
 */

/**
 * The size of the wheel. A group is ticked after this many rounds even if its deadline is later.
 */
const roundsMax = 64;

export class TimerWheel {
  readonly #roundMs: number;
  #round = 0;
  /** The groups to tick in the next round. */
  #awake: number[] = [];
  /**
   * The sleeping groups, by the round in which they are due. A group may have stale entries in
   * other slots.
   */
  readonly #slots = Array.from({ length: roundsMax }, (): number[] => []);
  /** For each group, the round in which it is really due, or 0 for the next round. */
  readonly #roundOf: (number | undefined)[] = [];

  constructor(roundMs: number) {
    this.#roundMs = roundMs;
  }

  wake(group: number): void {
    if (this.#roundOf[group] === 0) return;
    this.#roundOf[group] = 0;
    this.#awake.push(group);
  }

  /**
   * Ticks each group that is due. The callback returns the group's next deadline, or undefined if
   * the group is gone.
   */
  run(nowMs: number, tickGroup: (group: number) => number | undefined): void {
    const due = this.#takeDue(Math.floor(nowMs / this.#roundMs));
    for (const group of due) this.#roundOf[group] = undefined;
    for (const group of due) {
      const untilMs = tickGroup(group);
      if (untilMs !== undefined) this.#schedule(group, untilMs);
    }
  }

  #takeDue(round: number): readonly number[] {
    const due = this.#awake;
    this.#awake = [];
    // After a long pause of the process, one revolution covers all groups.
    let current = Math.max(this.#round, round - roundsMax);
    while (current < round) {
      current += 1;
      const slot = current % roundsMax;
      for (const group of this.#slots[slot]!) {
        const dueRound = this.#roundOf[group] ?? 0;
        if (dueRound === 0 || dueRound > round) continue;
        this.#roundOf[group] = 0;
        due.push(group);
      }
      this.#slots[slot] = [];
    }
    this.#round = Math.max(this.#round, round);
    return due;
  }

  #schedule(group: number, untilMs: number): void {
    // The group was woken during this round.
    if (this.#roundOf[group] === 0) return;
    const round = Math.floor(Math.min(untilMs / this.#roundMs, this.#round + roundsMax - 1));
    if (round <= this.#round) return this.wake(group);
    this.#roundOf[group] = round;
    this.#slots[round % roundsMax]!.push(group);
  }
}
