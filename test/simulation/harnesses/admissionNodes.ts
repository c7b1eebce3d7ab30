/**
 * A harness that checks admitted and throttled traffic against the bounds of the admission specs.
 * Each seed overloads a table on whole endpoints and nodes for seconds, and runs their admission
 * code alone under longer, generated traffic. It also judges what clients see while the fleet of
 * token servers changes, which gives its history.
 *
 * Each request must pay exactly its cost, unless a fault hides that cost from the client. The
 * admitted traffic must stay within `WindowInv`, `CapWindowInv` and the overdraft that `Settlement`
 * allows. The admission code alone is compared with ideal token buckets.
 */
import type { Harness, HarnessRun } from 'bisim';
import { overloadTable } from '../capacity.ts';
import { changeTerms, nodeLoads } from '../capacityTerms.ts';
import { generateTraffic, sendTraffic } from '../capacityTraffic.ts';
import { fleetGoals, runFleet } from '../fleet/fleetRun.ts';
import { SeededRandom } from '../seededRandom.ts';

const trafficRunsPerSeed = 48;

async function runOverload(seed: number, isEnforced = true): Promise<HarnessRun> {
  const result = await overloadTable(seed, isEnforced);
  const { failure, served, throttled, serverChanges, unjudged } = result;
  return {
    failure,
    counts: {
      'requests served': served,
      'requests throttled': throttled,
      'token server changes': serverChanges,
      'blind writes over larger items': result.blindWritesOverLargerItems,
      'full batches served in part': result.fullBatchesServedInPart,
      'grants at a changed rate': result.grantsAtChangedRate,
    },
    skipped: unjudged > 0 ? { 'requests whose cost no client can know': unjudged } : undefined,
  };
}

export async function runSeed(seed: number): Promise<HarnessRun> {
  const overload = await runOverload(seed);
  const fleet = await runFleet(seed);
  const random = new SeededRandom(seed);
  const nodes = nodeLoads.map((load) => changeTerms(load, random));
  const tables = [];
  for (let i = 0; i < trafficRunsPerSeed; i += 1)
    tables.push(await sendTraffic(generateTraffic(random, i), random));
  const runs = [overload, fleet, ...nodes, ...tables];
  const failure = runs.find((run) => run.failure !== undefined)?.failure;
  return {
    ...fleet,
    failure: failure && `${failure}\nrepeat: node dist/test/simulation/capacityMain.js ${seed}`,
    counts: {
      ...overload.counts,
      ...fleet.counts,
      'new terms': nodes.reduce((sum, run) => sum + run.terms, 0),
      'refusals by partitions': nodes.reduce((sum, run) => sum + run.throttled, 0),
      'generated loads served in full': tables.filter((run) => run.throttled === 0).length,
      'generated loads throttled': tables.filter((run) => run.throttled > 0).length,
    },
    skipped: overload.skipped,
  };
}

const goals = [
  'new terms',
  'refusals by partitions',
  'generated loads served in full',
  'generated loads throttled',
  'requests served',
  'requests throttled',
  'token server changes',
  'blind writes over larger items',
  'full batches served in part',
  'grants at a changed rate',
];

export const harness: Harness = {
  run: runSeed,
  // Known-bad cases: with throttling switched off, the run must fail.
  controls: {
    'a table that is not throttled': () => runOverload(5, false),
    'a partition that is not throttled': () => runOverload(2, false),
  },
  concurrent: true,
  required: [...goals, ...fleetGoals()],
  first: { tours: 0, seeds: 1, required: [...goals, ...fleetGoals(1)] },
  // The last seeds repeat the first load and the first faults, so that `--tier rest` reaches every goal too.
  fast: { tours: 0, seeds: 7 },
  long: { tours: 0, seeds: 200 },
};
