/**
 * Splits the groups of a table in a simulated region at random key hashes while a workload runs.
 */
import { keyHashAtFraction } from '../../src/storage/placement.ts';
import { SeededRandom } from './seededRandom.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const splitsMax = 8;
const pausesUs = [200_000, 1_000_000, 5_000_000] as const;
/** Split points are chosen from this many equal parts of the key hash space. */
const splitPointCount = 1_000;

export interface SplitsOptions {
  readonly region: SimulatedRegion;
  readonly seed: number;
  readonly table: string;
  readonly isOver: () => boolean;
  /** A run of a few seconds needs the shortest pauses to see several splits. */
  readonly isRapid?: boolean;
}

/** Attempts a split at a random key hash, and returns whether it succeeded. */
export function splitAtRandom(
  region: SimulatedRegion,
  random: SeededRandom,
  table: string,
): Promise<boolean> {
  const at = keyHashAtFraction(random.between(1, splitPointCount - 1), splitPointCount);
  return random.pick(region.controls).split(table, at);
}

export async function splitRepeatedly({
  region,
  seed,
  table,
  isOver,
  isRapid = false,
}: SplitsOptions): Promise<void> {
  const random = new SeededRandom(seed, 9);
  const meanUs = isRapid ? pausesUs[0] : random.pick(pausesUs);
  const wait = (): Promise<void> =>
    new Promise((resolve) => region.events.schedule(random.exponential(meanUs), resolve));
  for (let splits = 0; splits < splitsMax;) {
    await wait();
    if (isOver()) break;
    if (await splitAtRandom(region, random, table)) splits += 1;
  }
  while (!(await region.controls[0]!.finishSplits(table))) await wait();
}
