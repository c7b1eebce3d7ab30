/**
 * Binds specs/placement/ChildPlacement.tla to the functions with which the splitter and the control
 * plane update a table's record, a leader splits its group, and a disk creates or drops a replica.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import * as placement from '../../src/protocol/placement.ts';
import type { Disk, State } from '../../src/protocol/placement.ts';
import { isQuorum } from '../../src/protocol/replication/operators.ts';
import { init, split } from '../../src/protocol/split.ts';
import type { Range } from '../../src/protocol/split.ts';
import * as children from '../../src/services/metadata/children.ts';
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

type OfSplitter = { readonly s: string };
type OfDisk = { readonly d: string };

const [parent, child, at] = [1, 2, 'm'];
const childViews = { making: 'listed', made: 'born', ending: 'listed', ended: 'ended' };

const membersOf = ({ disks }: World): string[] => Object.keys(disks);
const disksWhere = (world: World, test: (disk: Disk) => boolean): string[] =>
  Object.values(world.disks).flatMap((disk) => (test(disk) ? disk.id : []));
const holding = (world: World, number: number): string[] =>
  disksWhere(world, ({ held }) => held.has(number));
const without = (world: World, number: number): string[] =>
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

const ended = (world: World, number: number): State | undefined =>
  placement.end(world.record, { number, without: without(world, number) });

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
    const listed = record.groups.find(({ number }) => number === child);
    return {
      table: record.table,
      child: listed ? childViews[listed.phase] : reserved === 0 ? 'none' : 'refused',
      reserved: Math.max(1, reserved),
      // In the code, the split itself starts a new generation, which the spec does not count.
      generation: range.generation - (range.child === null ? 0 : 1),
      split: range.child !== null,
      parents: new Set(holding(world, parent)),
      children: new Set(holding(world, child)),
      dropped: new Set(without(world, child)),
      ...{ working, givenUp, asked },
    };
  },
  actions: {
    Reserve: (world) => {
      const { generation } = world.range;
      const reserving = { number: child, from: at, members: membersOf(world), generation };
      // A group number is allocated only once.
      if (world.reserved > 0) return undefined;
      const record = children.reserveChild(world.record, reserving);
      return withRecord({ ...world, reserved: generation }, record);
    },
    GoOn: (world, { s }: OfSplitter) => {
      const [open] = children.openChildren(world.record);
      if (open === undefined || world.working[s] !== 0) return undefined;
      const generation = children.generationToAsk(open, world.range);
      return { ...world, working: { ...world.working, [s]: generation } };
    },
    Ask: (world, { s }: OfSplitter) =>
      outcomeFor(world, s) === 'open'
        ? { ...world, asked: new Set([...world.asked, world.working[s]!]) }
        : undefined,
    EndGeneration: (world) => {
      const { range } = world;
      if (range.child !== null || range.generation === world.generationsMax) return undefined;
      return { ...world, range: { ...range, generation: range.generation + 1 } };
    },
    GiveUp: (world, { s }: OfSplitter) =>
      outcomeFor(world, s) === 'over'
        ? { ...world, givenUp: new Set([...world.givenUp, s]) }
        : undefined,
    RefuseChild: (world, { s }: OfSplitter) =>
      world.givenUp.has(s)
        ? withRecord(world, children.childIsRefused(world.record, child))
        : undefined,
    Confirm: (world, { s }: OfSplitter) =>
      outcomeFor(world, s) === 'born'
        ? withRecord(world, children.childIsBorn(world.record, child))
        : undefined,
    Split: (world) => {
      const members = membersOf(world);
      if (!isQuorum(holding(world, parent).length, members.length)) return undefined;
      const [halves] = [...world.asked].flatMap(
        (generation) => split(world.range, { generation, at, group: child, members }) ?? [],
      );
      return halves && { ...world, range: halves.parent };
    },
    Fork: (world, { d }: OfDisk) => {
      const [disk, born] = [world.disks[d]!, world.range.child];
      if (born === null || !disk.held.has(parent)) return undefined;
      return withDisk(world, placement.bear(disk, { number: child, members: born.members }));
    },
    Delete: (world) => withRecord(world, placement.deleteTable(world.record)),
    DropParent: (world, { d }: OfDisk) => drop(world, d, parent),
    DropChild: (world, { d }: OfDisk) => drop(world, d, child),
    EndChild: (world) => withRecord(world, ended(world, child)),
    Strike: (world) => withRecord(world, placement.strike(ended(world, parent) ?? world.record)),
  },
});
