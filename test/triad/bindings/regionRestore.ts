/**
 * Checks src/protocol/regionRestore.ts, which finds a consistent state of all groups to restore a
 * region to, against specs/backup/RegionRestore.tla.
 *
 * A pass reads the commit slot of every group, one group at a time. Two consecutive passes (`slots`
 * and `reach`) form a mark: the region had a consistent state between them. `world.marker` is the
 * state of the code that runs the passes, `observed` lists the marks that it has produced, and
 * `marks` the numbers of those that are published.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { observe, publish } from '../../../src/protocol/regionRestore.ts';
import type { Slots } from '../../../src/protocol/regionRestore.ts';
import { contentKey } from './contentKey.ts';
import * as environment from './regionRestore/environment.ts';
import type { World } from './regionRestore/environment.ts';

const { groups } = environment;

/** Returns the completed passes, oldest first. */
function passesOf({ observed, marker: { previous } }: World): readonly Slots[] {
  if (observed.length === 0) return previous === undefined ? [] : [previous];
  return [...observed.map(({ slots }) => slots), observed.at(-1)!.reach];
}

/**
 * The order in which a pass read its groups does not matter. Sorting keeps it out of the state's
 * key, where it would multiply the number of states.
 */
const sortByGroup = (slots: Slots): Slots => new Map([...slots].sort(([a], [b]) => a - b));

export const regionRestoreBinding = defineBinding<World>({
  name: 'regionRestore',
  spec: 'specs/backup/RegionRestore.tla',
  key: (world) =>
    contentKey({ ...world, marker: world.marker.pass, observed: passesOf(world).map(sortByGroup) }),
  init: ({ Workload, PassesMax, Lags, LossesMax }) =>
    environment.initialWorld({
      isTransfer: Workload === 'transfer',
      passesMax: PassesMax as number,
      lags: Lags as boolean,
      lossesMax: LossesMax as number,
    }),
  view: (world) => {
    const { chosen, archived, losses, marker, marks, result } = world;
    const passes = passesOf(world).map((pass) => groups.map((g) => pass.get(g)));
    return { chosen, archived, losses, pass: marker.pass, passes, marks: new Set(marks), result };
  },
  actions: {
    Take: environment.take,
    Archive: environment.archive,
    Lose: environment.lose,
    Seed: environment.seed,
    // The current pass reads the commit slot of group `g`.
    Observe: (world, { g }: { readonly g: number }) => {
      const isDone =
        environment.hasResult(world) || passesOf(world).length >= world.model.passesMax;
      if (isDone || world.marker.pass.has(g)) return undefined;
      const serving = new Map([[g, world.chosen[g - 1]!]]);
      const { state, mark } = observe(world.marker, { serving, groups });
      return { ...world, marker: state, observed: world.observed.concat(mark ?? []) };
    },
    // Mark number `i` is published, if the archive holds all its slots.
    Publish: (world, { i }: { readonly i: number }) => {
      const mark = publish(world.observed.slice(i - 1, i), environment.lastSlots(world));
      if (mark === undefined || world.marks.includes(i)) return undefined;
      return { ...world, marks: [...world.marks, i].sort((a, b) => a - b) };
    },
    Restore: environment.restore,
  },
});
