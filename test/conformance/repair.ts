/**
 * Binds src/protocol/repair.ts to specs/repair/Repair.tla. The world contains one group as the
 * control plane sees it, and the actual condition of its replicas. The view covers every variable
 * of the spec.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import type { TlaValue } from '../../conformance/value/value.ts';
import { giveUp, init } from '../../src/protocol/repair.ts';
import { build, damage, find, mistake, restart, wipe } from './repair/environment.ts';
import type { World } from './repair/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type OfReplica = { readonly r: string };

const sorted = (all: TlaValue | undefined): string[] => [...(all as ReadonlySet<string>)].sort();

function worldOf(constants: Constants, about: Omit<World, 'damageMax' | 'mistakeMax'>): World {
  const damageMax = constants.DamageMax as number;
  return { ...about, damageMax, mistakeMax: constants.MistakeMax as number };
}

export const repair = defineBinding<World>({
  name: 'repair',
  spec: 'specs/repair/Repair.tla',
  init: (constants) => {
    const group = init(sorted(constants.Replicas));
    return worldOf(constants, { group, damaged: [], damages: 0, mistakes: 0 });
  },
  decode: (values, constants) =>
    worldOf(constants, {
      group: {
        members: sorted(constants.Replicas),
        holding: sorted(values.holding),
        accused: sorted(values.accused),
      },
      damaged: sorted(values.damaged),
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
    Damage: (world, { r }: OfReplica) => damage(world, r),
    Find: (world, { r }: OfReplica) => find(world, r),
    Mistake: (world, { r }: OfReplica) => mistake(world, r),
    GiveUp: (world, { r }: OfReplica) => {
      const step = giveUp(world.group, { replica: r });
      return step && { ...world, group: step.state, damaged: world.damaged.filter((q) => q !== r) };
    },
    Build: (world, { r }: OfReplica) => build(world, r),
    Restart: (world, { r }: OfReplica) => restart(world, r),
    Wipe: (world, { r }: OfReplica) => wipe(world, r),
  },
});
