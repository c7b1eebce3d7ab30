/**
 * Samples each group's write rate, which the healer uses to move replicas off overloaded nodes.
 *
 * Invariant: the rates change rarely, so that a move that has started is still wanted in the
 * healer's next pass.
 */
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { ConsumptionMonitor } from '../consumers.ts';

const sampleIntervalMs = 60_000;

export class GroupWriteRates {
  /** Write units per second, by group number. */
  current: ReadonlyMap<number, number> = new Map();
  readonly #timer: Timer;

  constructor(consumptionMonitor: Pick<ConsumptionMonitor, 'page'>, clock: Clock) {
    // If a sample fails, the previous rates stay in effect.
    this.#timer = clock.every(
      sampleIntervalMs,
      () => void this.#sample(consumptionMonitor).catch(() => undefined),
    );
  }

  async #sample(consumptionMonitor: Pick<ConsumptionMonitor, 'page'>): Promise<void> {
    const writes = new Map<number, number>();
    for (const { partitions } of (await consumptionMonitor.page()).tables)
      for (const { group, write } of partitions)
        writes.set(group, (writes.get(group) ?? 0) + write);
    this.current = writes;
  }

  close(): void {
    this.#timer.cancel();
  }
}
