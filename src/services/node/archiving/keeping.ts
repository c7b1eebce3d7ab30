/**
 * The archive's retention period. About once an hour per group, older data is removed from the
 * manifest.
 */
import type { KeepFrom } from '../../../storage/archive/archive.ts';
import type { Clock } from '../../../world/clock.ts';

const everyMs = 3_600_000;

export interface KeepingOptions {
  readonly clock: Clock;
  /** The wall clock, by which the archive records when entries were chosen. */
  readonly wallMs: () => number;
  /**
   * The time that the region's nodes agree on: see src/services/requests/regionTime.ts. If
   * undefined, only the local clock is used.
   */
  readonly regionMs?: (() => Promise<number>) | undefined;
  /** The retention period. If undefined, nothing expires. */
  readonly keepMs?: number;
}

export class Keeping {
  readonly #o: KeepingOptions;
  readonly #nextMs = new Map<number, number>();

  constructor(o: KeepingOptions) {
    this.#o = o;
  }

  /**
   * The time from which a group's archive must be retained. Empty if the group was pruned recently.
   */
  from(group: number): KeepFrom {
    const { clock, wallMs, regionMs, keepMs } = this.#o;
    if (keepMs === undefined || clock.nowMs() < (this.#nextMs.get(group) ?? 0)) return {};
    this.#nextMs.set(group, clock.nowMs() + everyMs);
    const keepFromMs = Math.max(0, wallMs() - keepMs);
    if (regionMs === undefined) return { keepFromMs };
    // If the region's time is unavailable, nothing is removed and archiving continues.
    const agreedFromMs = async (): Promise<number> =>
      Math.min(keepFromMs, (await regionMs().catch(() => 0)) - keepMs);
    return { keepFromMs, agreedFromMs };
  }
}
