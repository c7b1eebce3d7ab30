/**
 * The time of day by the other machines of a region, for what cannot be undone. What must hold: it is no later
 * than more than half of those say that have answered, whatever the wall clock of this machine says.
 */
import type { Clock } from '../../world/clock.ts';
import type { Address } from '../../world/wire.ts';
import type { RegionConfig } from '../region/regionConfig.ts';

/** After so long they are asked again. */
const goodMs = 60_000;

export interface RegionTimeOptions {
  readonly region: Pick<RegionConfig, 'control' | 'nodes'>;
  /** The side door of who asks, if it has one: its own clock proves nothing. */
  readonly own?: Address | undefined;
  readonly clock: Clock;
  /** What the wall clock of the process behind a side door says. */
  readonly dateOf: (address: Address) => Promise<number>;
}

/** What it gives throws where nobody answers. Nobody is asked before the time is wanted. */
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
