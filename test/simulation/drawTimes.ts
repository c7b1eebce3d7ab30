/** How fast, how large and how patient a simulated region is: drawn anew for every seed. */
import { usualLimits } from '../../src/services/replica/limits.ts';
import type { Limits } from '../../src/services/replica/limits.ts';
import type { SeededRandom } from './seededRandom.ts';
import { hosts } from './simulatedRegion.ts';
import type { RegionTimes } from './simulatedRegion.ts';

/** With small limits a log is cut after so many writes at the latest. */
export const cutSlotsMost = 64;

/** A region that lives for seconds cuts its logs all the same, and forgets who asked for what. */
export function limitsOf(random: SeededRandom): Limits {
  return {
    cutSlots: random.pick([1, 8, cutSlotsMost]),
    cutBytes: usualLimits.cutBytes,
    // Whose calls are older than that begin anew: few, or none would ever be taken.
    tokens: random.pick([100, 300, usualLimits.tokens]),
    noteMs: 20,
    segmentBytes: random.pick([4_096, 65_536]),
    archiveBytes: random.pick([1, 1_024]),
    floorMs: random.pick([100, 300, 1_000]),
    commitMs: random.pick([50, 300, 1_000]),
    truncateMs: random.pick([200, 2_000]),
    logRestMs: usualLimits.logRestMs,
  };
}

export function drawTimes(random: SeededRandom, fixedLeaseMs?: number): RegionTimes {
  const driftShare = random.pick([0.01, 0.1, 0.3]);
  // Where leases are short more leaders come and go.
  const leaseMs = fixedLeaseMs ?? random.pick([300, 300, 1_000, 2_000]);
  const farUs = random.pick([0, 0, 0, 200_000]);
  // As far apart as they may be more often than not: that is where leases are told too long. Half of the
  // drift is for a clock that stood still for less than its node notices.
  const rateOf = (): number =>
    1 + random.pick([-0.5, 0.5, random.share() - 0.5]) * driftShare * 0.45;
  const network = {
    delayUs: random.between(50, 2_000),
    jitterUs: random.pick([100, 1_000, 10_000, 40_000]),
    lost: random.pick([0, 0, 0.001, 0.02]),
    farUs,
  };
  // From afar nobody looks alive for a third of a second, nor where answers are that late all the time: members would
  // be replaced without end.
  const isUneven = network.jitterUs > (network.lost > 0.01 ? 1_000 : 10_000);
  const isLate = farUs > 0 || (leaseMs < 1_000 && isUneven);
  return {
    network,
    disk: {
      cachedUs: 20,
      syncUs: random.pick([200, 1_000, 5_000, 40_000, 100_000]),
    },
    objects: { answerUs: random.between(1, 100) * 1_000, failing: random.pick([0, 0.05, 0.5]) },
    groups: random.between(1, 2),
    limits: random.chance(0.4) ? usualLimits : limitsOf(random),
    // Two control planes may be at work at once.
    healers: Array.from({ length: random.pick([1, 2]) }, () => {
      const soonMs = random.pick([undefined, 1.2 * leaseMs, 1.2 * leaseMs]);
      return { failedMs: isLate ? undefined : soonMs };
    }),
    leaseMs,
    driftShare,
    rates: hosts.map(rateOf),
  };
}

/** A region that completes many splits and elections in a few seconds. Its syncs keep each entry in flight for a while. */
export function drawBriskTimes(random: SeededRandom): RegionTimes {
  return {
    ...drawTimes(random, 500),
    network: { delayUs: random.between(500, 2_000), jitterUs: 1_000, lost: 0, farUs: 0 },
    disk: { cachedUs: 20, syncUs: random.between(5_000, 20_000) },
    objects: { answerUs: 10_000, failing: 0.05 },
  };
}
