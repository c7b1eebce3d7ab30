/**
 * The wall-clock time according to the region's other machines, for actions that cannot be undone.
 *
 * Invariant: The result is no later than the clocks of a majority of the machines that responded,
 * whatever this machine's wall clock says.
 */
import type { Clock } from '../../world/clock.ts';
import type { Address } from '../../world/wire.ts';
import type { RegionConfig } from '../region/regionConfig.ts';

/** The machines are queried again after this long. */
const goodMs = 60_000;

export interface RegionTimeOptions {
  readonly region: Pick<RegionConfig, 'control' | 'nodes'>;
  /**
   * The caller's own HTTP address, if any. It is excluded, because its clock is no independent
   * evidence.
   */
  readonly own?: Address | undefined;
  readonly clock: Clock;
  /** Reads the wall clock of the process at an HTTP address. */
  readonly dateOf: (address: Address) => Promise<number>;
}

/**
 * Returns a function that gives the region's time, or throws if no machine responds. The machines
 * are first queried when it is called.
 */
export function regionTime({
  region,
  own,
  clock,
  dateOf,
}: RegionTimeOptions): () => Promise<number> {
  const all = [region.control, ...region.nodes.map(({ http }) => http)];
  const doors = all.filter(({ host, port }) => port !== own?.port || host !== own.host);
  let known: { readonly untilMs: number; readonly aheadMs: Promise<number> } | undefined;
  const ask = async (): Promise<number> => {
    const answers = await Promise.allSettled(
      doors.map(async (door) => (await dateOf(door)) - clock.nowMs()),
    );
    const told = answers.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    if (told.length === 0)
      throw new Error(
        'no node reported its time: check that their HTTP addresses are reachable from here',
      );
    return told.sort((a, b) => a - b)[(told.length - 1) >> 1]!;
  };
  return async () => {
    if (known === undefined || clock.nowMs() >= known.untilMs)
      known = { untilMs: clock.nowMs() + goodMs, aheadMs: ask() };
    return (await known.aheadMs) + clock.nowMs();
  };
}
