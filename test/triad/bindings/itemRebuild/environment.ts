/**
 * Simulates the actions of specs/repair/ItemRebuild.tla that belong to replication and to the
 * transfer of items. Each returns the next state, or undefined if it is disabled.
 */
import type { State } from '../../../../src/protocol/itemRebuild.ts';

export interface Member extends State {
  readonly kept: number;
  /** The slot of the items that are being copied, or 0 for none. */
  readonly incoming: number;
}

export interface World {
  readonly members: Readonly<Record<string, Member>>;
  readonly restarts: number;
  readonly slotMax: number;
  readonly restartMax: number;
}

export function update(world: World, r: string, changes: Partial<Member>): World {
  return { ...world, members: { ...world.members, [r]: { ...world.members[r]!, ...changes } } };
}

export function commit(world: World, r: string): World | undefined {
  const member = world.members[r]!;
  const slot = member.commit + 1;
  const canElect = Object.values(world.members).some(({ isRebuilding }) => !isRebuilding);
  if (slot > world.slotMax || !canElect) return undefined;
  const applied = member.isRebuilding ? member.applied : Math.max(member.applied, slot);
  return update(world, r, { commit: slot, applied });
}

export function keep(world: World, r: string): World | undefined {
  const member = world.members[r]!;
  return member.kept < member.commit ? update(world, r, { kept: member.commit }) : undefined;
}

export function truncate(world: World, r: string): World | undefined {
  const { first, incoming } = world.members[r]!;
  const isKeptByAll = Object.values(world.members).every(({ kept }) => first < kept);
  return isKeptByAll && incoming === 0 ? update(world, r, { first: first + 1 }) : undefined;
}

function startCopy(world: World, r: string, slot: number): World | undefined {
  const { isRebuilding, incoming } = world.members[r]!;
  return isRebuilding && incoming === 0 ? update(world, r, { incoming: slot }) : undefined;
}

export function copyFromMember(world: World, r: string, q: string): World | undefined {
  const { isRebuilding, applied } = world.members[q]!;
  return isRebuilding ? undefined : startCopy(world, r, applied);
}

export function copyFromArchive(world: World, r: string): World | undefined {
  return startCopy(world, r, world.members[r]!.first);
}
