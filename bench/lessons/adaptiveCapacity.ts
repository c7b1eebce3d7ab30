/**
 * A model of the adaptive capacity that DynamoDB used before global admission control, as a
 * baseline for the figures. Once a minute it raises each throttled partition's share in proportion
 * to its throttling, provided that the table is below its limit.
 *
 * Invariant: It reacts only to throttling that has already happened.
 */
import { partitionMax } from '../../src/services/admission/limits.ts';
import type { Served } from './simulatedTable.ts';

export const lookSeconds = 60;
/** The fraction of the throttled rate that one adjustment adds to a share. */
const gain = 0.35;

export class AdaptiveCapacity {
  readonly #units: number;
  readonly #shares: number[];
  readonly #seen: { served: number; throttled: number }[];
  #seconds = 0;

  constructor(units: number, partitions: number) {
    this.#units = units;
    this.#shares = Array.from({ length: partitions }, () => units / partitions);
    this.#seen = this.#shares.map(() => ({ served: 0, throttled: 0 }));
  }

  readonly shareOf = (partition: number): number => this.#shares[partition]!;

  /** Records the traffic of one second, and adjusts the shares at the end of each period. */
  look(served: readonly Served[]): void {
    for (const [i, each] of served.entries()) {
      this.#seen[i]!.served += each.served;
      this.#seen[i]!.throttled += each.throttled;
    }
    this.#seconds += 1;
    if (this.#seconds % lookSeconds > 0) return;
    const all = this.#seen.reduce((sum, each) => sum + each.served, 0) / lookSeconds;
    const equal = this.#units / this.#shares.length;
    for (const [i, { throttled }] of this.#seen.entries()) {
      const missing = throttled / lookSeconds;
      // Once throttling stops, a boost decays as slowly as it grew.
      const next =
        missing > 0 && all < this.#units
          ? this.#shares[i]! + gain * missing
          : this.#shares[i]! - gain * (this.#shares[i]! - equal);
      this.#shares[i] = Math.min(partitionMax.write, next);
      this.#seen[i] = { served: 0, throttled: 0 };
    }
  }
}
