/**
 * Drills are scripted fault sequences, one of which may follow the random faults of a simulation
 * run. Random faults rarely occur in the particular order of an operator's procedure, and a later
 * fault often repairs what an earlier one left broken.
 */
import type { Until } from '../events.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { Ground, shortfallOf } from './ground.ts';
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
const drilledEach = 3;

/** Runs the seed's drill, if it has one. Returns the failure, if any. */
export async function drill(
  region: SimulatedRegion,
  seed: number,
  until: Until,
): Promise<string | undefined> {
  if (seed % drilledEach > 0) return undefined;
  const [name, run] = drills[(seed / drilledEach) % drills.length]!;
  region.say(`the drill ${name} begins`);
  const ground = new Ground(region, new SeededRandom(seed, 40), until);
  return shortfallOf(`in the drill ${name}`, async () => {
    await ground.ready();
    await run(ground);
    await ground.ready();
  });
}
