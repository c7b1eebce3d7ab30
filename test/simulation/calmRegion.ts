/**
 * A simulated region with two endpoints and no faults except those that a test injects. It suits
 * tests that span hours of simulated time.
 */
import { usualLimits } from '../../src/services/replica/limits.ts';
import { Endpoints } from './endpoints.ts';
import { clientHosts } from './faults.ts';
import { SeededRandom } from './seededRandom.ts';
import type { SimulatedEndpoint } from './simulatedEndpoint.ts';
import { hosts, SimulatedRegion } from './simulatedRegion.ts';
import type { RegionTimes } from './simulatedRegion.ts';

export const calmTimes: RegionTimes = {
  network: { delayUs: 500, jitterUs: 200, lost: 0, farUs: 0 },
  disk: { cachedUs: 20, syncUs: 1_000 },
  objects: { answerUs: 5_000, failing: 0 },
  groups: 1,
  limits: usualLimits,
  healers: [{ failedMs: undefined }],
  leaseMs: 2_000,
  driftShare: 0.05,
  rates: hosts.map(() => 1),
};
const usualLimitUs = 7_200_000_000;

export interface Calm {
  readonly region: SimulatedRegion;
  readonly endpoints: Endpoints;
  readonly first: SimulatedEndpoint;
  readonly second: SimulatedEndpoint;
  readonly seconds: (count: number) => Promise<void>;
}

/** Runs `work` in a new region, and advances simulated time until it completes. */
export async function inCalmRegion<T>(
  work: (calm: Calm) => Promise<T>,
  limitUs = usualLimitUs,
  seed = 1,
  times: RegionTimes & { readonly isWide?: boolean } = calmTimes,
): Promise<T> {
  const region = new SimulatedRegion(seed, times, times.isWide);
  const endpoints = new Endpoints({
    region,
    random: new SeededRandom(seed),
    hosts: clientHosts.slice(-2),
    places: true,
  });
  try {
    region.startAll();
    region.startHealers();
    endpoints.begin();
    const seconds = (count: number): Promise<void> => endpoints.wait(count * 1_000_000);
    const done = work({
      region,
      endpoints,
      first: endpoints.all[0]!,
      second: endpoints.all[1]!,
      seconds,
    });
    let isOver = false;
    void Promise.allSettled([done]).then(() => (isOver = true));
    await region.events.until(limitUs, () => isOver || endpoints.wrong !== undefined);
    const wrong = region.wrong ?? endpoints.wrong ?? (isOver ? undefined : 'the test does not finish within its simulated time limit');
    if (wrong !== undefined) throw new Error(wrong);
    return await done;
  } finally {
    region.end();
  }
}
