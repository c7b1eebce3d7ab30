/**
 * Binds specs/placement/ChildPlacement.tla to the functions with which the splitter and the control
 * plane update a table's record, a leader splits its group, and a disk creates or drops a replica.
 *
 * A group's phase is 'making' (reserved), 'made' (serving), 'ending' (being deleted) or 'ended'.
 * `Strike` removes the record of a deleted table.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import * as placement from '../../src/protocol/placement.ts';
import type { Disk, State } from '../../src/protocol/placement.ts';
import { isQuorum } from '../../src/protocol/replication/operators.ts';
import { init, split } from '../../src/protocol/split.ts';
import type { Range } from '../../src/protocol/split.ts';
import * as children from '../../src/services/metadata/childGroups.ts';
import { contentKey } from './contentKey.ts';

interface World {
  readonly record: State;
  /** The parent group's own record of its key range. */
  readonly range: Range;
  readonly disks: Readonly<Record<string, Disk>>;
  readonly generationsMax: number;
  /** The generation in which the child was reserved, or 0 if it has not been reserved yet. */
  readonly reserved: number;
  /** For each splitter, the generation in which it requests the split, or 0. */
  readonly working: Readonly<Record<string, number>>;
  /** The splitters that saw their generation end without a split. */
  readonly givenUp: ReadonlySet<string>;
  /** The generations in which the split has been requested. */
  readonly asked: ReadonlySet<number>;
}

type SplitterArgs = { readonly s: string };
type DiskArgs = { readonly d: string };

const [parent, child, splitKey] = [1, 2, 'm'];
const childViews = { making: 'listed', made: 'born', ending: 'listed', ended: 'ended' };

const membersOf = ({ disks }: World): string[] => Object.keys(disks);
const disksWhere = (world: World, test: (disk: Disk) => boolean): string[] =>
  Object.values(world.disks).flatMap((disk) => (test(disk) ? disk.id : []));
const disksHolding = (world: World, number: number): string[] =>
  disksWhere(world, ({ held }) => held.has(number));
const disksThatDropped = (world: World, number: number): string[] =>
  disksWhere(world, ({ known, held }) => known.has(number) && !held.has(number));

const withRecord = (world: World, record: State | undefined): World | undefined =>
  record && { ...world, record };
const withDisk = (world: World, disk: Disk | undefined): World | undefined =>
  disk && { ...world, disks: { ...world.disks, [disk.id]: disk } };

/**
 * The outcome that splitter `s` infers from the parent's range, or undefined if it is not working
 * on the split.
 */
function outcomeFor({ range, working }: World, s: string): children.SplitOutcome | undefined {
  return working[s] === 0 ? undefined : children.splitOutcome(range, child, working[s]!);
}

const endGroup = (world: World, number: number): State | undefined =>
  placement.end(world.record, { number, goneMembers: disksThatDropped(world, number) });

/** The control plane drops a replica only once the record marks its group as ending or ended. */
function drop(world: World, d: string, number: number): World | undefined {
  const group = world.record.groups.find((each) => each.number === number);
  if (group?.phase.startsWith('end') !== true) return undefined;
  return withDisk(world, placement.drop(world.disks[d]!, { number }));
}

export const childPlacementBinding = defineBinding<World>({
  name: 'childPlacement',
  spec: 'specs/placement/ChildPlacement.tla',
  key: contentKey,
  init: ({ Disks, Splitters, Generations }) => {
    const members = [...(Disks as ReadonlySet<string>)].sort();
    const [known, held] = [new Set([parent]), new Set([parent])];
    const first = { number: parent, from: '', phase: 'made', members } as const;
    return {
      record: { table: 'active', parts: [''], groups: [first] },
      range: init({ table: 'table', group: parent, from: '', until: null }),
      disks: Object.fromEntries(members.map((id) => [id, { id, known, held }])),
      generationsMax: Generations as number,
      reserved: 0,
      working: Object.fromEntries([...(Splitters as ReadonlySet<string>)].map((s) => [s, 0])),
      givenUp: new Set(),
      asked: new Set(),
    };
  },
  view: (world) => {
    const { record, range, reserved, working, givenUp, asked } = world;
    const childRecord = record.groups.find(({ number }) => number === child);
    return {
      table: record.table,
      child: childRecord ? childViews[childRecord.phase] : reserved === 0 ? 'none' : 'refused',
      reserved: Math.max(1, reserved),
      // In the code, the split itself starts a new generation, which the spec does not count.
      generation: range.generation - (range.child === null ? 0 : 1),
      split: range.child !== null,
      parents: new Set(disksHolding(world, parent)),
      children: new Set(disksHolding(world, child)),
      dropped: new Set(disksThatDropped(world, child)),
      ...{ working, givenUp, asked },
    };
  },
  actions: {
    Reserve: (world) => {
      const { generation } = world.range;
      const reservation = { number: child, from: splitKey, members: membersOf(world), generation };
      // A group number is allocated only once.
      if (world.reserved > 0) return undefined;
      const record = children.reserveChild(world.record, reservation);
      return withRecord({ ...world, reserved: generation }, record);
    },
    GoOn: (world, { s }: SplitterArgs) => {
      const [open] = children.pendingChildren(world.record);
      if (open === undefined || world.working[s] !== 0) return undefined;
      const generation = children.generationForSplit(open, world.range);
      return { ...world, working: { ...world.working, [s]: generation } };
    },
    Ask: (world, { s }: SplitterArgs) =>
      outcomeFor(world, s) === 'pending'
        ? { ...world, asked: new Set([...world.asked, world.working[s]!]) }
        : undefined,
    EndGeneration: (world) => {
      const { range } = world;
      if (range.child !== null || range.generation === world.generationsMax) return undefined;
      return { ...world, range: { ...range, generation: range.generation + 1 } };
    },
    GiveUp: (world, { s }: SplitterArgs) =>
      outcomeFor(world, s) === 'abandoned'
        ? { ...world, givenUp: new Set([...world.givenUp, s]) }
        : undefined,
    RefuseChild: (world, { s }: SplitterArgs) =>
      world.givenUp.has(s)
        ? withRecord(world, children.refuseChild(world.record, child))
        : undefined,
    Confirm: (world, { s }: SplitterArgs) =>
      outcomeFor(world, s) === 'created'
        ? withRecord(world, children.confirmChild(world.record, child))
        : undefined,
    Split: (world) => {
      const members = membersOf(world);
      if (!isQuorum(disksHolding(world, parent).length, members.length)) return undefined;
      const [halves] = [...world.asked].flatMap(
        (generation) =>
          split(world.range, { generation, at: splitKey, group: child, members }) ?? [],
      );
      return halves && { ...world, range: halves.parent };
    },
    Fork: (world, { d }: DiskArgs) => {
      const [disk, childRange] = [world.disks[d]!, world.range.child];
      if (childRange === null || !disk.held.has(parent)) return undefined;
      return withDisk(world, placement.bear(disk, { number: child, members: childRange.members }));
    },
    Delete: (world) => withRecord(world, placement.deleteTable(world.record)),
    DropParent: (world, { d }: DiskArgs) => drop(world, d, parent),
    DropChild: (world, { d }: DiskArgs) => drop(world, d, child),
    EndChild: (world) => withRecord(world, endGroup(world, child)),
    Strike: (world) => withRecord(world, placement.strike(endGroup(world, parent) ?? world.record)),
  },
});
