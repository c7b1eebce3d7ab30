/**
 * Checks src/protocol/emptyCopy.ts, which keeps an empty copy from displacing a member, against
 * specs/repair/EmptyCopy.tla. The node's log, the healer and the faults are simulated.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { build, giveWay, hear, historyOf } from '../../../src/protocol/emptyCopy.ts';
import * as environment from './emptyCopy/environment.ts';
import { create, init, summarize, type World } from './emptyCopy/environment.ts';

export const emptyCopy = defineBinding<World>({
  name: 'emptyCopy',
  spec: 'specs/repair/EmptyCopy.tla',
  init,
  decode: (values, constants) => ({ ...init(constants), ...values }),
  view: ({ recordMax: _, ...variables }) => variables,
  actions: {
    Build: (world) => (world.replica === 'none' ? create(world, build(world.history)) : undefined),
    Hear: (world, { isListed }: { readonly isListed: boolean }) =>
      environment.canHear(world, isListed)
        ? create(world, hear({ isListed, hasForgotten: world.forgotten }))
        : undefined,
    GiveWay: (world) => {
      const successor = giveWay({ isStalled: world.stalled, hasForgotten: world.forgotten });
      return world.history === 'copied' && successor !== undefined
        ? create(world, successor)
        : undefined;
    },
    Restart: (world) => environment.restart(world, historyOf(summarize(world))),
    Start: environment.start,
    BuildEagerly: environment.buildEagerly,
    Fill: environment.fill,
    Stall: environment.stall,
    Replace: environment.replace,
    Retire: environment.retire,
    Truncate: environment.truncate,
    RebuildDamaged: environment.rebuildDamaged,
    Forget: environment.forget,
  },
});
