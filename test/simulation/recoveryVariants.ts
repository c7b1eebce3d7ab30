/** The kinds of run that drive groups of three, five and seven through the states of recovery. */
import { randomFastRegionTimes, randomSmallLimits } from './randomTimes.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { RegionTimes } from './simulatedRegion.ts';
import type { Variant } from './simulationOptions.ts';

/**
 * A region that truncates its logs and replaces a member within a second. A join of several entries
 * takes several records, and those take several syncs.
 */
function eagerRegion(
  members: number,
  truncateAfterSlots: number,
): (random: SeededRandom) => RegionTimes {
  return (random) => ({
    ...randomFastRegionTimes(random),
    members,
    groups: members === 3 ? 2 : 1,
    healers: [{ failedMs: 600 }],
    limits: {
      ...randomSmallLimits(random),
      truncateAfterSlots,
      archiveBytes: 1,
      floorMs: 100,
      commitMs: 50,
      recordBytes: 1,
      batchBytes: 1_024,
    },
  });
}

// Steps are not checked against the specs, whose constants name only five replicas.
const common = {
  held: false,
  watched: true,
  clients: 3,
  thinkTimeUs: 60_000,
  valueBytes: 700,
} as const;

/** Item stores lose batches or are set aside: on single nodes at first, and then everywhere. */
const lostItems = (members: number): Variant => ({
  ...common,
  regionTimes: eagerRegion(members, 1),
  briefUs: 4_000_000,
  // Longer faults would stop truncation, without which the log restores all items.
  faultKinds: ['suspect', 'reset'],
  scriptedFaults: [
    { atUs: 2_000_000, forUs: 50_000, kind: 'loseItems', node: 'leader' },
    { atUs: 2_100_000, forUs: 50_000, kind: 'loseItems', node: 'n2' },
    { atUs: 3_900_000, forUs: 50_000, kind: 'loseItemsEverywhere', node: 'any' },
  ],
});

/**
 * A log replica replaces the leader, and lags. The log that is retained for the old leader is a
 * multiple of `truncateAfterSlots`. With 1, truncation resumes during the lag. With 4, the old leader
 * returns in time to resume from its items.
 */
export const laggingLogReplica = (members: number, truncateAfterSlots: 1 | 4): Variant => ({
  ...common,
  regionTimes: eagerRegion(members, truncateAfterSlots),
  briefUs: 4_500_000,
  // An election just before the cut would leave the leader without unchosen writes.
  faultKinds: ['reset'],
  scriptedFaults: [{ atUs: 500_000, forUs: 4_000_000, kind: 'lagLogReplica', node: 'leader' }],
});

export const recoveryVariants: Readonly<Record<string, Variant>> = {
  'lost-items': { ...lostItems(3), held: true },
  'lost-items-of-five': { ...lostItems(5), drills: ['copyAbortedMidway'] },
  'lost-items-of-seven': lostItems(7),
  'lost-items-in-splits': {
    ...lostItems(3),
    splits: true,
    valueBytes: 0,
    faultKinds: ['loseItems', 'kill', 'suspect', 'mute'],
  },
  'lagging-log-replica-of-five': laggingLogReplica(5, 1),
  'lagging-log-replica-of-seven': laggingLogReplica(7, 4),
};
