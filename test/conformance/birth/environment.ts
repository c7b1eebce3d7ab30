/**
 * The environment of specs/split/Birth.tla: the disks and processes of the members of a child
 * group, which a split creates. A member's `begun` is the state on disk of its record that the
 * child has started.
 */
import type { Constants } from '../../../conformance/binding/binding.ts';
import * as birth from '../../../src/protocol/birth.ts';
import type { ForkedState } from '../../../src/protocol/birth.ts';
import { put } from '../../../src/protocol/membership/epoch.ts';
import type { State } from '../../../src/protocol/membership/state.ts';
import { valueIn } from '../../../src/protocol/replication/commandLog.ts';
import { noCalls, startMember } from '../split/replicas.ts';

export interface Member {
  readonly begun: 'no' | 'written' | 'durable';
  /** Undefined if no replica of the child is running on this member. */
  readonly state?: State;
}

export interface World {
  /** The first member is the leader. */
  readonly members: readonly string[];
  readonly at: Readonly<Record<string, Member>>;
  readonly proposed: readonly string[];
  readonly crashes: number;
}

/** The slot of the split in the parent's log. */
export const slot = 7;
const key = 'item';

const forkedStateOf = ({ members }: World, r: string): ForkedState => birth.begin(r, members, slot);

const startReplica = (world: World, r: string, isNew: boolean): State =>
  startMember(forkedStateOf(world, r), slot, isNew);

const withMember = (world: World, r: string, member: Member): World => {
  return { ...world, at: { ...world.at, [r]: member } };
};

export function init(constants: Constants): World {
  const leader = constants.Leader as string;
  const members = [...new Set([leader, ...(constants.Members as ReadonlySet<string>)])];
  const memberById = Object.fromEntries(members.map((r): [string, Member] => [r, { begun: 'no' }]));
  return { members, at: memberById, proposed: [], crashes: 0 };
}

/** A member applies the split. Followers start at once, while the leader starts in `lead`. */
export function begin(world: World, r: string): World | undefined {
  if (world.at[r]!.begun !== 'no') return undefined;
  if (r === world.members[0]) return withMember(world, r, { begun: 'written' });
  return withMember(world, r, { begun: 'written', state: startReplica(world, r, true) });
}

export function persist(world: World, r: string): World | undefined {
  const member = world.at[r]!;
  if (member.begun !== 'written') return undefined;
  return withMember(world, r, { ...member, begun: 'durable' });
}

export function lead(world: World): World | undefined {
  const r = world.members[0]!;
  const { begun, state } = world.at[r]!;
  if (begun === 'no' || state !== undefined) return undefined;
  if (begun !== 'durable' && birth.waitsForDisk(forkedStateOf(world, r))) return undefined;
  return withMember(world, r, { begun, state: startReplica(world, r, true) });
}

/** Proposes a value for the child's first slot. The spec omits later slots. */
export function propose(world: World, r: string, value: string): World | undefined {
  const { begun, state } = world.at[r]!;
  if (state?.log.length !== slot) return undefined;
  const step = put(state, { call: value, key, value, known: noCalls, applied: () => null });
  if (step === undefined) return undefined;
  const sent = valueIn(step.state.log.at(slot + 1), key)!;
  const proposed = [...world.proposed, sent];
  return { ...withMember(world, r, { begun, state: step.state }), proposed };
}

export function crash(world: World, r: string, crashMax: number): World | undefined {
  if (world.crashes >= crashMax) return undefined;
  const isDurable = world.at[r]!.begun === 'durable';
  const member: Member = isDurable
    ? { begun: 'durable', state: startReplica(world, r, false) }
    : { begun: 'no' };
  return { ...withMember(world, r, member), crashes: world.crashes + 1 };
}
