/**
 * Binds src/protocol/birth.ts to specs/split/Birth.tla, which covers the first start of the child
 * group of a split. The view covers every variable of the spec. `leads` says whether the initial
 * leader uses the initial ballot: 'no' (not started), 'may' (awaiting its fsync), 'does', or
 * 'never' (not any more).
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import { begin, crash, init, lead, persist, propose, slot } from './birth/environment.ts';
import type { Member, World } from './birth/environment.ts';
import { contentKey } from './contentKey.ts';

type MemberArgs = { readonly r: string };

function leadsView({ begun, state }: Member): string {
  if (state === undefined) return begun === 'no' ? 'no' : 'may';
  return state.phase === 'leader' && state.log.length === slot ? 'does' : 'never';
}

export const birthBinding = defineBinding<World>({
  name: 'birth',
  spec: 'specs/split/Birth.tla',
  key: contentKey,
  init,
  view: ({ members, at, proposed, crashes }) => ({
    begun: Object.fromEntries(members.map((r) => [r, at[r]!.begun])),
    leads: leadsView(at[members[0]!]!),
    proposed: new Set(proposed),
    crashes,
  }),
  actions: {
    Begin: (world, { r }: MemberArgs) => begin(world, r),
    Persist: (world, { r }: MemberArgs) => persist(world, r),
    Lead: (world) => lead(world),
    Propose: (world, { v }: { readonly v: string }) =>
      world.members.map((r) => propose(world, r, v)),
    Crash: (world, { r }: MemberArgs, _, constants) =>
      crash(world, r, constants.CrashMax as number),
  },
});
