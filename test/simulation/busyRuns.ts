/**
 * Short, busy runs. A race needs many attempts, so these runs spend little time on anything else:
 * they have one group, the smallest limits, and a few kinds of fault that strike again and again.
 *
 * They have four clients, and clocks at the extremes of their drift. The faults often strike at a
 * message of an election, a membership change, a copy or a rebuild. In `verify:all`, each of
 * these variants gets two seeds.
 */
import type { FaultKind, ScriptedFault } from './faults.ts';
import { randomFastRegionTimes, randomSmallLimits } from './randomTimes.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { RegionTimes } from './simulatedRegion.ts';
import type { Variant } from './simulationOptions.ts';
import { anyNode } from './traps.ts';
import type { Trigger } from './traps.ts';

const driftShare = 0.3;
/** The extremes of the allowed drift: see `randomRegionTimes`. */
const clockRates = [1 - 0.225 * driftShare, 1 + 0.225 * driftShare];
const hostsMax = 8;

export function busyRegion(random: SeededRandom): RegionTimes {
  return {
    ...randomFastRegionTimes(random),
    groups: 1,
    leaseMs: 300,
    driftShare,
    rates: Array.from({ length: hostsMax }, () => random.pick(clockRates)),
    disk: { cachedUs: 20, syncUs: random.between(2_000, 12_000) },
    objects: { responseDelayUs: 5_000, failureRate: 0 },
    healers: [{ failedMs: 600 }],
    // In a zone of its own, the spare node can replace any member.
    spareZone: 'z5',
    limits: {
      ...randomSmallLimits(random),
      truncateAfterSlots: random.pick([1, 1, 4]),
      segmentBytes: random.pick([4_096, 16_384]),
      archiveBytes: 1,
      floorMs: 100,
      commitMs: random.pick([50, 150]),
      truncateMs: 200,
      recordBytes: random.pick([1, 500]),
      batchBytes: 1_024,
    },
  };
}

export interface RepeatedFaults {
  readonly kinds: readonly FaultKind[];
  /** The mean time between two strikes. */
  readonly everyUs: number;
  readonly untilUs: number;
  /** The fraction of strikes that wait for one of `triggers`. Default: half. */
  readonly triggeredFraction?: number;
  readonly triggers: readonly Trigger['type'][];
}

/**
 * A strike often hits the same node as the last one, which interrupts or repeats its recovery, and
 * sometimes hits two nodes at once. In some runs all strikes hit one node, so that the others live
 * long enough to remember its earlier recoveries.
 */
export function repeatedFaults(
  random: SeededRandom,
  hosts: readonly string[],
  { kinds, everyUs, untilUs, triggers, triggeredFraction = 0.5 }: RepeatedFaults,
): ScriptedFault[] {
  const faults: ScriptedFault[] = [];
  const nextUs = (): number => random.between(everyUs / 4, (7 * everyUs) / 4);
  const durationUs = (): number => 1 + random.exponential(random.pick([20_000, 100_000, 400_000]));
  let victim = random.pick(hosts);
  const hasOneVictim = triggeredFraction < 1 && random.chance(0.3);
  for (let atUs = nextUs(); atUs < untilUs; atUs += nextUs()) {
    if (hasOneVictim) {
      faults.push({ atUs, forUs: durationUs(), kind: random.pick(kinds), node: victim });
      continue;
    }
    const trigger = random.chance(triggeredFraction) && {
      type: random.pick(triggers),
      sends: random.chance(0.4),
    };
    for (let left = random.pick([1, 1, 1, 2]); left > 0; left -= 1) {
      // The delay is about one sync, so the node may or may not have persisted the message.
      const target = trigger
        ? { node: anyNode, trigger, delayUs: random.pick([0, random.below(30_000)]) }
        : { node: victim };
      faults.push({ atUs, forUs: durationUs(), kind: random.pick(kinds), ...target });
      if (left > 1 || random.chance(0.4)) victim = random.pick([...hosts, 'leader']);
    }
  }
  return faults;
}

/** What busy runs and the runs of cells.ts have in common. */
export const shortRun = {
  watched: true,
  short: true,
  regionTimes: busyRegion,
  faultKinds: [],
} as const satisfies Variant;

/** Elections omit even one or two entries that the receiver holds. */
function sharingRegion(random: SeededRandom): RegionTimes {
  const times = busyRegion(random);
  return { ...times, limits: { ...times.limits, sharedPrefixBytes: times.limits.recordBytes! } };
}

const busyUs = 3_500_000;
const crashes = ['kill', 'kill', 'powerOff', 'powerOff', 'powerOffAtIo', 'close'] as const;
const delays = ['slowLinks', 'stalledSyncs', 'lateFrames', 'reset', 'mute', 'deafen'] as const;
const elections = ['prepare', 'promise', 'join', 'accept', 'accepted'] as const;
const changes = ['change', 'change', 'epoch', 'copy', 'join', 'promise'] as const;

/** The leader suffers one of `outages`, often for long enough to be replaced by a log replica. */
function busy(
  kinds: readonly FaultKind[],
  triggers: readonly Trigger['type'][],
  outages: readonly FaultKind[] = ['isolate', 'isolate', 'mute', 'away'],
): Variant {
  return {
    ...shortRun,
    regionTimes: sharingRegion,
    briefUs: busyUs,
    clients: 4,
    thinkTimeUs: 40_000,
    valueBytes: 200,
    scriptedFaults: (random, hosts) => [
      {
        atUs: random.between(300_000, busyUs / 2),
        forUs: random.between(500_000, 1_800_000),
        kind: random.pick(outages),
        node: 'leader',
      },
      ...repeatedFaults(random, hosts, { kinds, triggers, everyUs: 600_000, untilUs: busyUs }),
    ],
  };
}

export const busyVariants: Readonly<Record<string, Variant>> = {
  'busy-crashes': { ...busy([...crashes, 'blackout'], elections), held: true },
  'busy-elections': {
    ...busy([...delays, 'relinquish', 'handOver', 'suspect', 'suspect', 'dropReplies'], elections),
    isFailover: true,
    held: true,
  },
  'busy-leases': {
    ...busy(['kill', 'close', 'suspect', 'slowLinks', 'suspend', 'setClock'], elections, [
      'fade',
      'suspend',
      'stop',
      'deafen',
    ]),
    isFailover: true,
  },
  'busy-rebuilds': {
    ...busy(
      ['loseItems', 'loseItems', 'loseItems', 'powerOff', 'close', 'handOver'],
      ['items', 'itemsRequest', 'floor', ...changes],
    ),
    soleSource: { loss: 'items', fraction: 1 },
  },
  'busy-changes': { ...busy([...crashes, ...delays], changes), activity: 'change' },
  'busy-copies': {
    ...busy([...crashes, 'wipe', 'dropReplies', 'stalledSyncs'], ['items', ...changes]),
    activity: 'copy',
  },
  'busy-five': {
    ...busy([...crashes, ...delays, 'suspect'], [...elections, 'change']),
    regionTimes: (random) => ({ ...sharingRegion(random), members: 5, logHosts: 2 }),
  },
  // Only keys in a table are read with Query and Scan.
  'busy-splits': { ...busy(['loseItems'], ['split'], ['reset']), splits: true, briefUs: 2_500_000 },
};
