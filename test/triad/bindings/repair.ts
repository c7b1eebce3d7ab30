/**
 * Checks src/protocol/repair.ts, which decides when a damaged replica may be discarded and rebuilt,
 * against specs/repair/Repair.tla. The simulated state is one group as the control plane sees it,
 * and the actual condition of its replicas.
 *
 * The fields have the spec's names: `holding` lists the replicas that hold a copy, `accused` those
 * that have reported damage and stopped, and `damaged` those that really are damaged. `mistakes`
 * counts false reports of damage.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { giveUp, init } from '../../../src/protocol/repair.ts';
import { build, damage, find, mistake, restart, wipe } from './repair/environment.ts';
import type { World } from './repair/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type ReplicaArgs = { readonly r: string };

const sortedNames = (set: TlaValue | undefined): string[] =>
  [...(set as ReadonlySet<string>)].sort();

function worldOf(constants: Constants, state: Omit<World, 'damageMax' | 'mistakeMax'>): World {
  const damageMax = constants.DamageMax as number;
  return { ...state, damageMax, mistakeMax: constants.MistakeMax as number };
}

export const repair = defineBinding<World>({
  name: 'repair',
  spec: 'specs/repair/Repair.tla',
  init: (constants) => {
    const group = init(sortedNames(constants.Replicas));
    return worldOf(constants, { group, damaged: [], damages: 0, mistakes: 0 });
  },
  decode: (values, constants) =>
    worldOf(constants, {
      group: {
        members: sortedNames(constants.Replicas),
        holding: sortedNames(values.holding),
        accused: sortedNames(values.accused),
      },
      damaged: sortedNames(values.damaged),
      damages: values.damages as number,
      mistakes: values.mistakes as number,
    }),
  view: ({ group, damaged, damages, mistakes }) => ({
    holding: new Set(group.holding),
    accused: new Set(group.accused),
    damaged: new Set(damaged),
    damages,
    mistakes,
  }),
  actions: {
    Damage: (world, { r }: ReplicaArgs) => damage(world, r),
    Find: (world, { r }: ReplicaArgs) => find(world, r),
    Mistake: (world, { r }: ReplicaArgs) => mistake(world, r),
    // The code under test: the control plane discards the copy of a replica that reported damage.
    GiveUp: (world, { r }: ReplicaArgs) => {
      const step = giveUp(world.group, { replica: r });
      return step && { ...world, group: step.state, damaged: world.damaged.filter((q) => q !== r) };
    },
    Build: (world, { r }: ReplicaArgs) => build(world, r),
    Restart: (world, { r }: ReplicaArgs) => restart(world, r),
    Wipe: (world, { r }: ReplicaArgs) => wipe(world, r),
  },
});
