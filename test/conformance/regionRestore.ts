/**
 * Binds src/protocol/regionRestore.ts to specs/backup/RegionRestore.tla. A pass reads the commit
 * slot of every group, one group at a time. Two consecutive passes form a mark, which brackets a
 * consistent point that the region can be restored to.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import { observe, publish } from '../../src/protocol/regionRestore.ts';
import type { Slots } from '../../src/protocol/regionRestore.ts';
import { contentKey } from './contentKey.ts';
import * as environment from './regionRestore/environment.ts';
import type { World } from './regionRestore/environment.ts';

const { groups } = environment;

function passesOf({ observed, marker: { previous } }: World): readonly Slots[] {
  if (observed.length === 0) return previous === undefined ? [] : [previous];
  return [...observed.map(({ slots }) => slots), observed.at(-1)!.reach];
}

/**
 * The order in which a pass read its groups does not matter, and would multiply the states if it
 * were part of the key.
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
    Observe: (world, { g }: { readonly g: number }) => {
      const isDone =
        environment.hasResult(world) || passesOf(world).length >= world.model.passesMax;
      if (isDone || world.marker.pass.has(g)) return undefined;
      const serving = new Map([[g, world.chosen[g - 1]!]]);
      const { state, mark } = observe(world.marker, { serving, groups });
      return { ...world, marker: state, observed: world.observed.concat(mark ?? []) };
    },
    Publish: (world, { i }: { readonly i: number }) => {
      const mark = publish(world.observed.slice(i - 1, i), environment.lastSlots(world));
      if (mark === undefined || world.marks.includes(i)) return undefined;
      return { ...world, marks: [...world.marks, i].sort() };
    },
    Restore: environment.restore,
  },
});
