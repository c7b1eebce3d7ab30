/**
 * Samples each group's write rate, which the healer uses to move replicas off overloaded nodes.
 *
 * Invariant: the rates change rarely, so that a move that has started is still wanted in the
 * healer's next pass.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import type { Consumers } from './consumers.ts';

const lookMs = 60_000;

export class GroupWrites {
  /** Write units per second, by group number. */
  current: ReadonlyMap<number, number> = new Map();
  readonly #timer: Timer;

  constructor(consumers: Pick<Consumers, 'page'>, clock: Clock) {
    // If a sample fails, the previous rates stay in effect.
    this.#timer = clock.every(lookMs, () => void this.#look(consumers).catch(() => undefined));
  }

  async #look(consumers: Pick<Consumers, 'page'>): Promise<void> {
    const writes = new Map<number, number>();
    for (const { partitions } of (await consumers.page()).tables)
      for (const { group, write } of partitions)
        writes.set(group, (writes.get(group) ?? 0) + write);
    this.current = writes;
  }

  close(): void {
    this.#timer.cancel();
  }
}
