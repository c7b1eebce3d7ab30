/** For how long the archive is kept: now and then what is older is to be listed no more. */
import type { KeepFrom } from '../../../storage/archive/archive.ts';
import type { Clock } from '../../../world/clock.ts';

const everyMs = 3_600_000;

export interface KeepingOptions {
  readonly clock: Clock;
  /** Of the wall clock: the archive tells when something was chosen. */
  readonly wallMs: () => number;
  /** See requests/regionTime.ts. Undefined: no other machine is asked. */
  readonly regionMs?: (() => Promise<number>) | undefined;
  /** Undefined: for ever. */
  readonly keepMs?: number;
}

export class Keeping {
  readonly #o: KeepingOptions;
  readonly #nextMs = new Map<number, number>();

  constructor(o: KeepingOptions) {
    this.#o = o;
  }

  /** From when on a group's archive is kept; nothing where that was asked for not long ago. */
  from(group: number): KeepFrom {
    const { clock, wallMs, regionMs, keepMs } = this.#o;
    if (keepMs === undefined || clock.nowMs() < (this.#nextMs.get(group) ?? 0)) return {};
    this.#nextMs.set(group, clock.nowMs() + everyMs);
    const keepFromMs = Math.max(0, wallMs() - keepMs);
    if (regionMs === undefined) return { keepFromMs };
    // Without the region's time all is kept, and archiving goes on.
    const agreedFromMs = async (): Promise<number> =>
      Math.min(keepFromMs, (await regionMs().catch(() => 0)) - keepMs);
    return { keepFromMs, agreedFromMs };
  }
}
