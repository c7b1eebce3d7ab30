/**
 * A model of the adaptive capacity that DynamoDB used before global admission control, as a
 * baseline for the figures. Once a minute it raises each throttled partition's share in proportion
 * to its throttling, provided that the table is below its limit.
 *
 * Invariant: It reacts only to throttling that has already happened.
 */
import { partitionMax } from '../../src/services/admission/limits.ts';
import type { Traffic } from './simulatedTable.ts';

export const adjustPeriodSeconds = 60;
/** The fraction of the throttled rate that one adjustment adds to a share. */
const gain = 0.35;

export class AdaptiveCapacity {
  readonly #units: number;
  readonly #shares: number[];
  readonly #traffic: { served: number; throttled: number }[];
  #seconds = 0;

  constructor(units: number, partitions: number) {
    this.#units = units;
    this.#shares = Array.from({ length: partitions }, () => units / partitions);
    this.#traffic = this.#shares.map(() => ({ served: 0, throttled: 0 }));
  }

  readonly shareOf = (partition: number): number => this.#shares[partition]!;

  /** Records the traffic of one second, and adjusts the shares at the end of each period. */
  recordSecond(served: readonly Traffic[]): void {
    for (const [i, each] of served.entries()) {
      this.#traffic[i]!.served += each.served;
      this.#traffic[i]!.throttled += each.throttled;
    }
    this.#seconds += 1;
    if (this.#seconds % adjustPeriodSeconds > 0) return;
    const servedRate =
      this.#traffic.reduce((sum, each) => sum + each.served, 0) / adjustPeriodSeconds;
    const equalShare = this.#units / this.#shares.length;
    for (const [i, { throttled }] of this.#traffic.entries()) {
      const throttledRate = throttled / adjustPeriodSeconds;
      // Once throttling stops, a boost decays as slowly as it grew.
      const next =
        throttledRate > 0 && servedRate < this.#units
          ? this.#shares[i]! + gain * throttledRate
          : this.#shares[i]! - gain * (this.#shares[i]! - equalShare);
      this.#shares[i] = Math.min(partitionMax.write, next);
      this.#traffic[i] = { served: 0, throttled: 0 };
    }
  }
}
