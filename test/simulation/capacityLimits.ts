/**
 * The limits that docs/triad/tables.md states, and the ideal token bucket by which admission is
 * judged. Nothing here uses `src`, so that a change there is noticed.
 */

export const burstSeconds = 300;
export const onDemandBurstSeconds = 5;
export const partitionUnits = { read: 3_000, write: 1_000 };
/** What a node serves in a second beyond the shares of its partitions. */
export const nodeHeadroomUnits = { read: 60_000, write: 20_000 };
export const tokenLifetimeSeconds = 4;
/** Settlement's `CreditMax` and `RefundMax`, in seconds of the table's rate. */
export const creditSeconds = 1;
export const refundSeconds = 1;
/** A token server tells the others of its grants once they are worth this many seconds of the rate. */
export const unreportedSeconds = 1;
/** The longest that a request waits for capacity. */
export const waitSeconds = 0.1;
/** The unit of time of PartitionAdmission. A partition gets the tokens of a whole tick at once. */
export const tickSeconds = 0.1;
/** Covers floating-point errors. It is a tenth of a token. */
export const epsilonUnits = 1e-4;

/** A bucket of capacity units that starts full, loses nothing, and may be overdrawn. */
export class IdealBucket {
  #rate: number;
  #capacity: number;
  #level: number;
  #atSeconds: number;
  readonly #nowSeconds: () => number;

  constructor(rate: number, capacity: number, nowSeconds: () => number) {
    [this.#rate, this.#capacity, this.#level] = [rate, capacity, capacity];
    this.#nowSeconds = nowSeconds;
    this.#atSeconds = nowSeconds();
  }

  get level(): number {
    const refill = this.#rate * (this.#nowSeconds() - this.#atSeconds);
    return Math.min(this.#capacity, this.#level + refill);
  }

  holds(units: number): boolean {
    return this.level >= units - epsilonUnits;
  }

  take(units: number): void {
    this.#level = this.level - units;
    this.#atSeconds = this.#nowSeconds();
  }

  resize(rate: number, capacity: number): void {
    this.take(0);
    [this.#rate, this.#capacity] = [rate, capacity];
  }
}

/**
 * The level of an ideal bucket above which no request may be throttled. Each endpoint may keep
 * unspent tokens, a server grants only whole units, a request needs a unit at hand, and an endpoint
 * relies on a server's refusal until the next unit is due, or for one wait.
 */
export const throttlingLevelMax = (rate: number, endpoints: number): number =>
  rate * (endpoints * refundSeconds + waitSeconds) + 3;

export interface TimedCost {
  readonly units: number;
  readonly fromUs: number;
  readonly untilUs: number;
}

/**
 * The most units by which any window of time exceeded `rate`. A request counts only if it started
 * and finished within the window, because its client cannot see when it was admitted.
 */
export function greatestExcess(served: readonly TimedCost[], rate: number): number {
  const byEnd = served.toSorted((a, b) => a.untilUs - b.untilUs);
  let greatest = 0;
  for (const { fromUs } of served) {
    let units = 0;
    for (const request of byEnd.filter((each) => each.fromUs >= fromUs)) {
      units += request.units;
      greatest = Math.max(greatest, units - (rate * (request.untilUs - fromUs)) / 1e6);
    }
  }
  return greatest;
}
