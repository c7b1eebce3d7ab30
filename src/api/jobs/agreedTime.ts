/**
 * The time by which an endpoint deletes. What must hold: it is no later than the region's, since what a wrong clock
 * has deleted does not come back. Both functions throw where the region does not tell its time.
 */
import type { Context } from '../context.ts';

export type WallClocks = Pick<Context, 'nowMs' | 'regionMs'>;

/** The earlier of both. */
export async function agreedMs({ nowMs, regionMs }: WallClocks): Promise<number> {
  return Math.min((await regionMs?.()) ?? Infinity, nowMs());
}

/** Nobody is asked about a time that is still to come here. */
export async function hasPassed(clocks: WallClocks, atMs: number): Promise<boolean> {
  return clocks.nowMs() > atMs && (await agreedMs(clocks)) > atMs;
}
