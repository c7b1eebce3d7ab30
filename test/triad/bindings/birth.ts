/**
 * Checks src/protocol/birth.ts against specs/split/Birth.tla. When a replication group splits, the
 * new child group starts with a designated leader and an initial ballot, without an election. Even
 * after a crash, that leader must never propose two values for one slot.
 *
 * Each entry of `actions` performs the spec's action for member `r` or value `v`, and `view`
 * returns the spec's variables.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { begin, crash, init, lead, persist, propose, splitSlot } from './birth/environment.ts';
import type { Member, World } from './birth/environment.ts';
import { contentKey } from './contentKey.ts';

type MemberArgs = { readonly r: string };

/**
 * Returns the spec's `leads`, which says whether the designated leader uses the initial ballot:
 * 'no' (it has not applied the split), 'may' (it awaits its fsync), 'does', or 'never' (not any
 * more).
 */
function leadsView({ begun, state }: Member): string {
  if (state === undefined) return begun === 'no' ? 'no' : 'may';
  return state.phase === 'leader' && state.log.length === splitSlot ? 'does' : 'never';
}

export const birthBinding = defineBinding<World>({
  name: 'birth',
  spec: 'specs/split/Birth.tla',
  key: contentKey,
  init,
  view: ({ members, at: memberById, proposed, crashes }) => ({
    begun: Object.fromEntries(members.map((r) => [r, memberById[r]!.begun])),
    leads: leadsView(memberById[members[0]!]!),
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
