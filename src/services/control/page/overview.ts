/**
 * Gathers and caches the data that the operators' page shows.
 *
 * Invariants: the overview is available quickly even during an outage, and the load on the nodes
 * does not depend on the number of viewers.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { AvailabilityStatus } from '../../availability/availability.ts';
import type { ConsumptionReport, TableUsage } from '../consumers.ts';
import type { RegionStatus } from '../status/regionStatus.ts';

/** The path at which the control plane serves the overview as JSON. */
export const overviewPage = '/overview';

export interface Overview extends RegionStatus {
  /** Includes the history of five-minute windows. */
  readonly availability: AvailabilityStatus;
  /** Each table's consumption, or undefined if it was not reported in time. */
  readonly uses?: readonly TableUsage[] | undefined;
}

interface OverviewCacheOptions {
  readonly status: () => Promise<RegionStatus>;
  readonly availability: () => AvailabilityStatus;
  readonly consumers: () => Promise<ConsumptionReport>;
  readonly clock: Clock;
}

const cacheMs = 1_000;
const usageTimeoutMs = 1_000;

export class OverviewCache {
  readonly #options: OverviewCacheOptions;
  #cached: { readonly overview: Promise<Overview>; readonly untilMs: number } | undefined;
  /**
   * The pending request for consumption. It is slow if the group that stores table names has no
   * leader.
   */
  #pendingUsage: Promise<Overview['uses']> | undefined;
  /** The last result. One that arrives too late for an overview is used for the next. */
  #lastUsage: Overview['uses'];

  constructor(options: OverviewCacheOptions) {
    this.#options = options;
  }

  get(): Promise<Overview> {
    const nowMs = this.#options.clock.nowMs();
    if (this.#cached === undefined || nowMs >= this.#cached.untilMs)
      this.#cached = { overview: this.#gather(), untilMs: nowMs + cacheMs };
    return this.#cached.overview;
  }

  async #gather(): Promise<Overview> {
    const [status, usage] = await Promise.all([this.#options.status(), this.#usageOrFallback()]);
    return { ...status, availability: this.#options.availability(), uses: usage };
  }

  async #usageOrFallback(): Promise<Overview['uses']> {
    const pending = (this.#pendingUsage ??= this.#fetchUsage());
    let onTimeout = (): void => undefined;
    const fallback = new Promise<Overview['uses']>(
      (resolve) => (onTimeout = () => resolve(this.#lastUsage)),
    );
    const timer = this.#options.clock.after(usageTimeoutMs, onTimeout);
    return Promise.race([pending, fallback]).finally(() => timer.cancel());
  }

  async #fetchUsage(): Promise<Overview['uses']> {
    const page = await this.#options.consumers().catch(() => undefined);
    this.#pendingUsage = undefined;
    return (this.#lastUsage = page?.tables);
  }
}
