/**
 * Checks src/protocol/itemRebuild.ts, which decides how a replica continues after its item store
 * has lost data, against specs/repair/ItemRebuild.tla.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { init, install, restart } from '../../../src/protocol/itemRebuild.ts';
import type { Step } from '../../../src/protocol/itemRebuild.ts';
import * as environment from './itemRebuild/environment.ts';
import type { Member, World } from './itemRebuild/environment.ts';

type Values = Readonly<Record<string, TlaValue>>;
type ReplicaArgs = { readonly r: string };
type SlotField = Exclude<keyof Member, 'isRebuilding'>;

function worldOf(constants: Values, restarts: number, memberOf: (r: string) => Member): World {
  const replicas = [...(constants.Replicas as ReadonlySet<string>)].sort();
  return {
    members: Object.fromEntries(replicas.map((r) => [r, memberOf(r)])),
    restarts,
    slotMax: constants.SlotMax as number,
    restartMax: constants.RestartMax as number,
  };
}

function decode(values: Values, constants: Values): World {
  return worldOf(constants, values.restarts as number, (r) => {
    const slot = (field: SlotField): number => (values[field] as Values)[r] as number;
    return {
      commit: slot('commit'),
      kept: slot('kept'),
      first: slot('first'),
      applied: slot('applied'),
      incoming: slot('incoming'),
      isRebuilding: (values.rebuilding as ReadonlySet<string>).has(r),
    };
  });
}

function view({ members, restarts }: World): Values {
  const entries = Object.entries(members);
  const slots = (field: SlotField): Values =>
    Object.fromEntries(entries.map(([r, member]) => [r, member[field]]));
  return {
    commit: slots('commit'),
    kept: slots('kept'),
    first: slots('first'),
    applied: slots('applied'),
    incoming: slots('incoming'),
    rebuilding: new Set(entries.filter(([, member]) => member.isRebuilding).map(([r]) => r)),
    restarts,
  };
}

/** The items start at `slot` and advance only by the step's outputs, which are checked that way. */
function perform(world: World, r: string, slot: number, { state, outputs }: Step): World {
  const applied = outputs.reduce((at, { first, last }) => (first === at + 1 ? last : at), slot);
  return environment.update(world, r, { ...state, applied, incoming: 0 });
}

export const itemRebuild = defineBinding<World>({
  name: 'itemRebuild',
  spec: 'specs/repair/ItemRebuild.tla',
  init: (constants) =>
    worldOf(constants, 0, () => ({
      ...init({ first: 0, kept: 0, applied: 0 }),
      kept: 0,
      incoming: 0,
    })),
  decode,
  view,
  actions: {
    Commit: (world, { r }: ReplicaArgs) => environment.commit(world, r),
    Keep: (world, { r }: ReplicaArgs) => environment.keep(world, r),
    Truncate: (world, { r }: ReplicaArgs) => environment.truncate(world, r),
    Restart: (world, { r, n }: ReplicaArgs & { readonly n: number }) => {
      const { first, kept, applied } = world.members[r]!;
      if (world.restarts >= world.restartMax || n > applied) return undefined;
      const restarted = { ...world, restarts: world.restarts + 1 };
      return perform(restarted, r, n, restart({ first, kept, applied: n }));
    },
    CopyFromMember: (world, { r, q }: ReplicaArgs & { readonly q: string }) =>
      environment.copyFromMember(world, r, q),
    CopyFromArchive: (world, { r }: ReplicaArgs) => environment.copyFromArchive(world, r),
    Install: (world, { r }: ReplicaArgs) => {
      const member = world.members[r]!;
      const step = install(member, { slot: member.incoming });
      return step && perform(world, r, member.incoming, step);
    },
  },
});
