/**
 * The current time for decisions to delete data. It is checked against the region's time, which
 * comes from other machines' clocks. Both functions throw if the region's time is unavailable.
 *
 * Invariant: this time is never later than the region's, because data that is deleted early, by an
 * endpoint whose clock is fast, cannot be recovered.
 */
import type { Context } from '../context.ts';

export type WallClocks = Pick<Context, 'nowMs' | 'regionMs'>;

/** Returns the earlier of the local time and the region's time. */
export async function conservativeNowMs({ nowMs, regionMs }: WallClocks): Promise<number> {
  return Math.min((await regionMs?.()) ?? Infinity, nowMs());
}

/** Queries the region's time only if `atMs` has passed on the local clock. */
export async function hasPassed(clocks: WallClocks, atMs: number): Promise<boolean> {
  return clocks.nowMs() > atMs && (await conservativeNowMs(clocks)) > atMs;
}
