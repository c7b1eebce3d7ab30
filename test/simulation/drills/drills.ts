/**
 * Drills are scripted fault sequences, one of which may follow the random faults of a simulation
 * run. Random faults rarely occur in the particular order of an operator's procedure, and a later
 * fault often repairs what an earlier one left broken.
 */
import type { Until } from '../events.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { DrillContext, catchDrillFailure } from './drillContext.ts';
import { leaderDrills } from './leaderDrills.ts';
import { mixUpDrills } from './mixUpDrills.ts';
import { operatorDrills } from './operatorDrills.ts';
import { requestDrills } from './requestDrills.ts';

const drills = Object.entries({
  ...leaderDrills,
  ...requestDrills,
  ...operatorDrills,
  ...mixUpDrills,
});
/**
 * One seed in this many runs a drill. The drills rotate, so that a short range of seeds covers all
 * of them.
 */
const seedsPerDrill = 3;

/** Runs the seed's drill, if it has one. Returns the failure, if any. */
export async function runDrill(
  region: SimulatedRegion,
  seed: number,
  until: Until,
): Promise<string | undefined> {
  if (seed % seedsPerDrill > 0) return undefined;
  const [name, run] = drills[(seed / seedsPerDrill) % drills.length]!;
  region.log(`the drill ${name} begins`);
  const context = new DrillContext(region, new SeededRandom(seed, 40), until);
  return catchDrillFailure(`in the drill ${name}`, async () => {
    await context.waitUntilReady();
    await run(context);
    await context.waitUntilReady();
  });
}
