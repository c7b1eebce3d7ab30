/** Chooses the settings of the region that suit the options of a run. */
import { directedLeaseMs } from './directed/layout.ts';
import type { Layout } from './directed/layout.ts';
import { randomFastRegionTimes, randomRegionTimes, randomSmallLimits } from './randomTimes.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { RegionTimes } from './simulatedRegion.ts';
import type { SimulationOptions } from './simulationOptions.ts';

/**
 * Triggered faults cause many retries. With so few idempotency tokens remembered, some retries
 * arrive after their token is evicted.
 */
const triggeredFaultTokens = 20;

export function chooseTimes(
  random: SeededRandom,
  runOptions: SimulationOptions,
  layout: Layout | undefined,
): RegionTimes {
  if (runOptions.regionTimes !== undefined) return runOptions.regionTimes(random);
  const times = runOptions.triggeredFaults
    ? randomFastRegionTimes(random)
    : randomRegionTimes(random, layout && directedLeaseMs);
  if (runOptions.briefUs === undefined && layout === undefined) return times;
  // With such small log records, a `join` message with more than one or a few entries is logged in
  // several records.
  const recordBytes = runOptions.seed % 2 === 0 ? 1 : 500;
  const limits = {
    ...randomSmallLimits(random),
    recordBytes,
    ...(runOptions.triggeredFaults && { tokens: triggeredFaultTokens }),
  };
  if (layout === undefined) return { ...times, limits };
  // The TLA+ models truncate one slot at a time and without delay, so a run that follows a model's
  // behaviour must do the same.
  const eagerLimits = { truncateAfterSlots: 1, archiveBytes: 1, floorMs: 100, commitMs: 50 };
  return { ...times, ...layout.times, limits: { ...limits, ...eagerLimits } };
}
