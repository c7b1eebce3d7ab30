/**
 * Drills are scripted fault sequences, one of which may follow the random faults of a simulation
 * run. Random faults rarely occur in the particular order of an operator's procedure, and a later
 * fault often repairs what an earlier one left broken.
 */
import type { Until } from '../events.ts';
import { checkAllReleased } from '../heldResources.ts';
import { hasOnlyMembers } from '../quiescence.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { DrillContext, catchDrillFailure } from './drillContext.ts';
import type { Drill } from './drillContext.ts';
import { leaderDrills } from './leaderDrills.ts';
import { mixUpDrills } from './mixUpDrills.ts';
import { operatorDrills } from './operatorDrills.ts';
import { rareStateDrills } from './rareStateDrills.ts';
import type { RareStateDrill } from './rareStateDrills.ts';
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

function runNamedDrill(
  context: DrillContext,
  name: string,
  drill: Drill,
): Promise<string | undefined> {
  context.region.log(`the drill ${name} begins`);
  return catchDrillFailure(`in the drill ${name}`, async () => {
    await context.waitUntilReady();
    await drill(context);
    await context.waitUntilReady();
  });
}

/** Runs the seed's drill, if it has one. Returns the failure, if any. */
export async function runDrill(
  region: SimulatedRegion,
  seed: number,
  until: Until,
): Promise<string | undefined> {
  if (seed % seedsPerDrill > 0) return undefined;
  const [name, run] = drills[(seed / seedsPerDrill) % drills.length]!;
  return runNamedDrill(new DrillContext(region, new SeededRandom(seed, 40), until), name, run);
}

/** Runs these drills in order. Returns the first failure, which may be that something is left over. */
export async function runRareStateDrills(
  region: SimulatedRegion,
  seed: number,
  until: Until,
  names: readonly RareStateDrill[],
): Promise<string | undefined> {
  const context = new DrillContext(region, new SeededRandom(seed, 40), until);
  for (const name of names) {
    const failure = await runNamedDrill(context, name, async () => {
      await context.waitUntilQuiescent();
      await rareStateDrills[name](context);
      await context.waitUntilQuiescent();
      await context.waitFor(() => hasOnlyMembers(region), 'an unwanted replica is not retired');
    });
    const problem = failure ?? (await checkAllReleased(region, until));
    if (problem !== undefined) return problem;
  }
  return undefined;
}
