/**
 * Crosses features on purpose, since independent random choices rarely combine three of them. A
 * cell is one combination of an activity, a loss, a state of the archive and a group size, such as
 * `split-items-hung-3`. Its runs repeat the activity and the loss throughout.
 *
 * A run repeats its activity and its loss for two or three simulated seconds, and for up to four
 * more until both have happened in the cell's state of the archive. `npm run storm -- --cells`
 * reports the runs in which they did not, and fails if they never did in some cell. The repair of a
 * log takes seconds, so many runs of a `log` cell have only one loss. A run costs about half a CPU
 * second.
 *
 * A table's own groups always have three members. A `split` cell of five therefore splits groups of
 * three on five nodes, beside a configured group of five. While the archive is unavailable, no
 * fault takes the last copy of a group's items.
 *
 * `test/triad/scenarios/cells.slow.test.ts` runs one seed of twelve cells in the full run, which pair each
 * activity, loss and state of the archive with each other, and 100 seeds of every cell with
 * `BISIM_LONG=1`.
 */
import { crc32 } from 'node:zlib';
import { busyRegion, repeatedFaults, shortRun } from './busyRuns.ts';
import type { RepeatedFaults } from './busyRuns.ts';
import { cutCells, grayCells } from './grayRuns.ts';
import { SeededRandom } from './seededRandom.ts';
import type { Activity, Variant } from './simulationOptions.ts';
import type { Loss } from './soleSource.ts';

/** A run is extended by up to this long if its activity or its loss has not happened. */
const overtimeUs = 4_000_000;

const activities: Record<Activity, Variant & Pick<RepeatedFaults, 'triggers'>> = {
  split: { triggers: ['split'], splits: true },
  change: { triggers: ['change', 'change', 'copy', 'join'] },
  copy: { triggers: ['items', 'itemsRequest', 'copy', 'change'] },
  transaction: { triggers: ['steps'], transactions: true, clients: 1, thinkTimeUs: 500_000 },
};

const losses = {
  process: { kinds: ['kill', 'powerOff', 'close'], everyUs: 600_000, briefUs: 2_000_000 },
  // A rebuild needs a truncation before it, so several rebuilds take longer than several restarts.
  items: { kinds: ['loseItems'], everyUs: 600_000, briefUs: 3_200_000 },
  // Only one log may be damaged at a time, and its repair blocks most activities. Each loss
  // therefore waits for the activity, which would otherwise starve.
  log: {
    kinds: ['wipe', 'wipe', 'garbleTail', 'flipBits'],
    everyUs: 200_000,
    briefUs: 2_000_000,
    triggeredFraction: 1,
  },
} as const;

/** The archive fails only midway, because a log that was never archived restores all items. */
const archives = {
  healthy: { lasting: ['nodeDown', 'nodeCutOff', 'controlCutOff'] },
  failing: { lasting: ['archiveFailing'], lastsFromMidway: true },
  hung: { lasting: ['archiveHung'], lastsFromMidway: true },
} as const;

/** Only half of the runs have this stage, because silent sources take many simulated seconds. */
const withSoleSource = (cell: Variant, loss: Loss): Variant => ({
  ...cell,
  soleSource: { loss, fraction: 0.5 },
});

function* enumerateCells(): Generator<[string, Variant]> {
  for (const activity of Object.keys(activities) as Activity[])
    for (const [lossName, loss] of Object.entries(losses))
      for (const [archiveName, archive] of Object.entries(archives))
        for (const members of [3, 5]) {
          const name = `${activity}-${lossName}-${archiveName}-${members}`;
          const awaitsRepairs = lossName === 'log';
          const cell = { ...cellOf(name, activity, loss, members), ...archive, awaitsRepairs };
          // A new member needs a free node and the control plane, so the outage must be the archive's.
          const mayCopy = activity === 'copy' && archiveName !== 'healthy';
          if (lossName === 'items') yield [name, withSoleSource(cell, 'items')];
          else yield [name, mayCopy ? withSoleSource(cell, 'disk') : cell];
        }
}

function cellOf(
  name: string,
  activity: Activity,
  { briefUs, ...loss }: (typeof losses)[keyof typeof losses],
  members: number,
): Variant {
  const { triggers, ...workload } = activities[activity];
  const groups = activity === 'transaction' ? 2 : 1;
  const logHosts = activity === 'change' ? (members - 1) / 2 : 1;
  // Otherwise, one seed would make the same choices in every cell.
  const ownRandom = (random: SeededRandom) => new SeededRandom(random.next(), crc32(name));
  return {
    ...shortRun,
    activity,
    briefUs,
    overtimeUs,
    clients: 2,
    thinkTimeUs: 140_000,
    valueBytes: 0,
    regionTimes: (random) => ({ ...busyRegion(ownRandom(random)), members, groups, logHosts }),
    scriptedFaults: (random, hosts) =>
      repeatedFaults(ownRandom(random), hosts, {
        ...loss,
        triggers,
        untilUs: briefUs + overtimeUs,
      }),
    ...workload,
  };
}

export const cells: Readonly<Record<string, Variant>> = Object.fromEntries(enumerateCells());

export const allCells: Readonly<Record<string, Variant>> = { ...cells, ...grayCells, ...cutCells };

/** The names of the cells that have every one of these words, or of this file's cells for `all`. */
export function cellsMatching(selector: string): readonly string[] {
  const words = selector === 'all' ? [] : selector.split(/[,-]/);
  return Object.keys(selector === 'all' ? cells : allCells).filter((name) =>
    words.every((word) => name.split('-').includes(word)),
  );
}
