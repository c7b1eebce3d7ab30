/**
 * Checks src/protocol/placement.ts, which creates and deletes a table's replication groups, against
 * specs/placement/Placement.tla. The simulated state is the record of a table with one key range,
 * and the disks on which its groups can be placed. In the actions, `n` is a group number and `d` a
 * disk.
 *
 * A group's phase is 'making' (reserved), 'made' (serving), 'ending' (being deleted) or 'ended'. A
 * disk's `held` lists the groups that it has a replica of, and `known` the groups whose replica it
 * has ever created or dropped.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import * as placement from '../../../src/protocol/placement.ts';
import type { Disk, State } from '../../../src/protocol/placement.ts';
import { groupOf, lose, disksWithReplica, write } from './placement/environment.ts';
import type { World } from './placement/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type GroupArgs = { readonly n: number };
type DiskArgs = GroupArgs & { readonly d: string };

const rangeStart = '';
const sortedNames = (set: TlaValue | undefined): string[] =>
  [...(set as ReadonlySet<string>)].sort();

/** A group as the spec represents it. 'free' means that its number has not been used. */
interface GroupValue {
  readonly phase: 'free' | State['groups'][number]['phase'];
  readonly members: TlaValue;
}
interface ReplicaValue {
  readonly disk: string;
  readonly number: number;
  readonly members: TlaValue;
  readonly written: boolean;
}

function disksOf(
  known: Readonly<Record<string, ReadonlySet<number>>>,
  replicas: World['replicas'],
): World['disks'] {
  const diskOf = (id: string): Disk => {
    const held = replicas.flatMap((replica) => (replica.disk === id ? replica.number : []));
    return { id, known: known[id]!, held: new Set(held) };
  };
  return Object.fromEntries(Object.keys(known).map((id) => [id, diskOf(id)]));
}

function withRecord(world: World, record: State | undefined): World | undefined {
  return record && { ...world, record };
}

function reserve(world: World, n: number, members: readonly string[]): World | undefined {
  // Group numbers come from one counter that all tables share.
  if (n !== world.record.groups.length + 1) return undefined;
  const group = { from: rangeStart, number: n, members };
  return withRecord(world, placement.reserve(world.record, group));
}

function createReplica(world: World, { d, n }: DiskArgs): World | undefined {
  const { members = [] } = groupOf(world, n) ?? {};
  const disk = placement.bear(world.disks[d]!, { number: n, members });
  if (disk === undefined || world.lost.includes(d)) return undefined;
  const replica = { disk: d, number: n, members, written: false };
  const replicas = [...world.replicas, replica];
  return { ...world, disks: { ...world.disks, [d]: disk }, replicas };
}

/** The process that deletes a group asks each of its remaining members to drop its replica. */
function drop(world: World, { d, n }: DiskArgs): World | undefined {
  const { phase = '', members = [] } = groupOf(world, n) ?? {};
  const disk = placement.drop(world.disks[d]!, { number: n });
  const isRequested = phase.startsWith('end') && members.includes(d) && !world.lost.includes(d);
  if (disk === undefined || !isRequested) return undefined;
  const replicas = world.replicas.filter((replica) => replica.disk !== d || replica.number !== n);
  return { ...world, disks: { ...world.disks, [d]: disk }, replicas };
}

function endGroup(world: World, n: number): World | undefined {
  const goneMembers = (groupOf(world, n)?.members ?? []).filter((d) => {
    const { known, held } = world.disks[d]!;
    return world.lost.includes(d) || (known.has(n) && !held.has(n));
  });
  return withRecord(world, placement.end(world.record, { number: n, goneMembers }));
}

const boundsOf = (constants: Constants): Pick<World, 'numbersMax' | 'lossMax'> => ({
  numbersMax: constants.NumbersMax as number,
  lossMax: constants.LossMax as number,
});

export const placementBinding = defineBinding<World>({
  name: 'placement',
  spec: 'specs/placement/Placement.tla',
  init: (constants) => {
    const known = Object.fromEntries(
      sortedNames(constants.Disks).map((id) => [id, new Set<number>()]),
    );
    const record = placement.init([rangeStart]);
    const emptyLists = { replicas: [], lost: [], acked: [] };
    return { record, disks: disksOf(known, []), ...emptyLists, ...boundsOf(constants) };
  },
  decode: (values, constants) => {
    const replicas = [...(values.replicas as ReadonlySet<TlaValue>)].map((value) => {
      const { members, ...replica } = value as unknown as ReplicaValue;
      return { ...replica, members: sortedNames(members) };
    });
    const groups = (values.groups as unknown as readonly GroupValue[]).flatMap(
      ({ phase, members }, i) =>
        phase === 'free'
          ? []
          : { number: i + 1, from: rangeStart, phase, members: sortedNames(members) },
    );
    const known = values.known as unknown as Readonly<Record<string, ReadonlySet<number>>>;
    return {
      record: { table: values.table as State['table'], parts: [rangeStart], groups },
      disks: disksOf(known, replicas),
      replicas,
      lost: sortedNames(values.lost),
      acked: [...(values.acked as ReadonlySet<number>)],
      ...boundsOf(constants),
    };
  },
  view: (world) => {
    const { record, disks, replicas, lost, acked, numbersMax } = world;
    const groups = Array.from({ length: numbersMax }, (_, i) => {
      const { phase = 'free', members = [] } = groupOf(world, i + 1) ?? {};
      return { phase, members: new Set(members) };
    });
    // The spec's `starts` are the requests to create a replica, which are sent when a group is
    // reserved.
    const starts = record.groups.map(({ number, members }) => ({
      number,
      members: new Set(members),
    }));
    return {
      table: record.table,
      groups,
      starts: new Set(starts),
      known: Object.fromEntries(Object.values(disks).map(({ id, known }) => [id, new Set(known)])),
      replicas: new Set(
        replicas.map((replica) => ({ ...replica, members: new Set(replica.members) })),
      ),
      lost: new Set(lost),
      acked: new Set(acked),
    };
  },
  actions: {
    Reserve: (world, { n, members }: GroupArgs & { readonly members: TlaValue }) =>
      reserve(world, n, sortedNames(members)),
    // The table abandons a group that did not start in time, and will reserve another number.
    GiveUp: (world, { n }: GroupArgs) =>
      n < world.numbersMax
        ? withRecord(world, placement.giveUp(world.record, { number: n }))
        : undefined,
    Confirm: (world, { n }: GroupArgs) =>
      withRecord(
        world,
        placement.confirm(world.record, { number: n, startedMembers: disksWithReplica(world, n) }),
      ),
    Bear: createReplica,
    Drop: drop,
    End: (world, { n }: GroupArgs) => endGroup(world, n),
    DeleteTable: (world) => withRecord(world, placement.deleteTable(world.record)),
    // The deleted table's record is removed.
    Strike: (world) => withRecord(world, placement.strike(world.record)),
    Write: (world, { n, some: quorum }: GroupArgs & { readonly some: TlaValue }) =>
      write(world, n, sortedNames(quorum)),
    Lose: (world, { d }: { readonly d: string }) => lose(world, d),
  },
});
