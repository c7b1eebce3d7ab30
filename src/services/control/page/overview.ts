/**
 * Gathers and caches the data that the operators' page shows.
 *
 * Invariants: the overview is available quickly even during an outage, and the load on the nodes
 * does not depend on the number of viewers.
 */
import type { Clock } from '../../../world/clock.ts';
import type { AvailabilityStatus } from '../../availability/availability.ts';
import type { ConsumersPage, TableUse } from '../consumers.ts';
import type { RegionStatus } from '../regionStatus.ts';

/** The path at which the control plane serves the overview as JSON. */
export const overviewPage = '/overview';

export interface Overview extends RegionStatus {
  /** Includes the history of five-minute windows. */
  readonly availability: AvailabilityStatus;
  /** Each table's consumption, or undefined if it was not reported in time. */
  readonly uses?: readonly TableUse[] | undefined;
}

interface OverviewsOptions {
  readonly status: () => Promise<RegionStatus>;
  readonly availability: () => AvailabilityStatus;
  readonly consumers: () => Promise<ConsumersPage>;
  readonly clock: Clock;
}

const keptMs = 1_000;
const usesMs = 1_000;

export class Overviews {
  readonly #o: OverviewsOptions;
  #kept: { readonly overview: Promise<Overview>; readonly untilMs: number } | undefined;
  /**
   * The pending request for consumption. It is slow if the group that stores table names has no
   * leader.
   */
  #asked: Promise<Overview['uses']> | undefined;
  /** The last result. One that arrives too late for an overview is used for the next. */
  #last: Overview['uses'];

  constructor(o: OverviewsOptions) {
    this.#o = o;
  }

  get(): Promise<Overview> {
    const nowMs = this.#o.clock.nowMs();
    if (this.#kept === undefined || nowMs >= this.#kept.untilMs)
      this.#kept = { overview: this.#gather(), untilMs: nowMs + keptMs };
    return this.#kept.overview;
  }

  async #gather(): Promise<Overview> {
    const [status, uses] = await Promise.all([this.#o.status(), this.#usesInTime()]);
    return { ...status, availability: this.#o.availability(), uses };
  }

  async #usesInTime(): Promise<Overview['uses']> {
    const asked = (this.#asked ??= this.#ask());
    let giveUp = (): void => undefined;
    const late = new Promise<Overview['uses']>((done) => (giveUp = () => done(this.#last)));
    const timer = this.#o.clock.after(usesMs, giveUp);
    return Promise.race([asked, late]).finally(() => timer.cancel());
  }

  async #ask(): Promise<Overview['uses']> {
    const page = await this.#o.consumers().catch(() => undefined);
    this.#asked = undefined;
    return (this.#last = page?.tables);
  }
}
