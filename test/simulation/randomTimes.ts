/**
 * Chooses the latencies, size, timeouts and limits of a simulated region at random for each seed.
 */
import { defaultLimits } from '../../src/services/replica/limits.ts';
import type { Limits } from '../../src/services/replica/limits.ts';
import type { SeededRandom } from './seededRandom.ts';
import { hosts } from './simulatedRegion.ts';
import type { RegionTimes } from './simulatedRegion.ts';

/** With the small limits, a log is truncated after at most this many writes. */
export const truncateSlotsMax = 64;

/**
 * Returns small limits, so that a region that runs for only seconds still truncates its logs and
 * evicts idempotency tokens.
 */
export function randomSmallLimits(random: SeededRandom): Limits {
  return {
    truncateAfterSlots: random.pick([1, 8, truncateSlotsMax]),
    truncateAfterBytes: defaultLimits.truncateAfterBytes,
    // A call that is older than the remembered idempotency tokens is rejected, and the client must
    // start it again. The table must be large enough to keep that rare, or no call would ever be
    // accepted.
    tokens: random.pick([100, 300, defaultLimits.tokens]),
    commitSampleMs: 20,
    segmentBytes: random.pick([4_096, 65_536]),
    archiveBytes: random.pick([1, 1_024]),
    floorMs: random.pick([100, 300, 1_000]),
    commitMs: random.pick([50, 300, 1_000]),
    truncateMs: random.pick([200, 2_000]),
    evictAfterMs: 300,
    hungSyncMs: 1_000,
    logScrubPauseMs: defaultLimits.logScrubPauseMs,
  };
}

export function randomRegionTimes(random: SeededRandom, fixedLeaseMs?: number): RegionTimes {
  // The allowed drift between two clocks, as a fraction of a lease.
  const driftShare = random.pick([0.01, 0.1, 0.3]);
  // Short leases cause more leader changes.
  const leaseMs = fixedLeaseMs ?? random.pick([300, 300, 1_000, 2_000]);
  const controlPlaneDelayUs = random.pick([0, 0, 0, 200_000]);
  // Most clocks run at an extreme of the allowed drift, where a miscounted lease shows. Half of the
  // drift is reserved for a clock pause that is too short for its node to detect.
  const randomClockRate = (): number =>
    1 + random.pick([-0.5, 0.5, random.fraction() - 0.5]) * driftShare * 0.45;
  const network = {
    delayUs: random.between(50, 2_000),
    jitterUs: random.pick([100, 1_000, 10_000, 40_000]),
    lost: random.pick([0, 0, 0.001, 0.02]),
    controlPlaneDelayUs,
  };
  // With a distant control plane or high jitter, a short failure timeout would make every node look
  // dead, and members would be replaced forever. Such regions use the default timeout.
  const isJittery = network.jitterUs > (network.lost > 0.01 ? 1_000 : 10_000);
  const isSlowNetwork = controlPlaneDelayUs > 0 || (leaseMs < 1_000 && isJittery);
  return {
    network,
    disk: {
      cachedUs: 20,
      syncUs: random.pick([200, 1_000, 5_000, 40_000, 100_000]),
    },
    objects: {
      responseDelayUs: random.between(1, 100) * 1_000,
      failureRate: random.pick([0, 0.05, 0.5]),
    },
    groups: random.between(1, 2),
    limits: random.chance(0.4) ? defaultLimits : randomSmallLimits(random),
    // One entry for each control plane, of which two may run at once. `failedMs` is the time after
    // which it considers a silent node failed.
    healers: Array.from({ length: random.pick([1, 2]) }, () => {
      const shortTimeoutMs = random.pick([undefined, 1.2 * leaseMs, 1.2 * leaseMs]);
      return { failedMs: isSlowNetwork ? undefined : shortTimeoutMs };
    }),
    leaseMs,
    driftShare,
    rates: hosts.map(randomClockRate),
  };
}

/**
 * Settings for a region that completes many splits and elections in a few seconds. Its syncs are
 * slow enough to keep each entry in flight for a while.
 */
export function randomFastRegionTimes(random: SeededRandom): RegionTimes {
  return {
    ...randomRegionTimes(random, 500),
    network: {
      delayUs: random.between(500, 2_000),
      jitterUs: 1_000,
      lost: 0,
      controlPlaneDelayUs: 0,
    },
    disk: { cachedUs: 20, syncUs: random.between(5_000, 20_000) },
    objects: { responseDelayUs: 10_000, failureRate: 0.05 },
  };
}
