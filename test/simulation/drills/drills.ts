/**
 * After its storm a region may go through one drill. Faults that are drawn by the hundred seldom come in
 * the one order that a day of an operator has, and the next one mends what the last one has left.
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
/** Of so many seeds one has a drill. They take turns, so that a few seeds in a row have all of them. */
const drilledEach = 3;

/** Gives what is wrong at the end of the seed's drill, if it has one. */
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
