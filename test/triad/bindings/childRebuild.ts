/**
 * Checks the two rules of src/storage/archive/splitArchives.ts against
 * specs/repair/ChildRebuild.tla: when a group may split, and whose archive supplies its items.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { hasArchiveBegun, needsParentArchive } from '../../../src/storage/archive/splitArchives.ts';

type Groups = ReadonlySet<number>;
type GroupArgs = { readonly g: number };

/** The variables of the spec, and its constants. */
interface World {
  readonly created: Groups;
  readonly rebuilding: Groups;
  readonly begun: Groups;
  readonly begunEarly: Groups;
  readonly splitArchived: Groups;
  readonly losses: number;
  readonly groupMax: number;
  readonly lossMax: number;
}

const init = (constants: Readonly<Record<string, TlaValue>>): World => ({
  created: new Set([1]),
  rebuilding: new Set(),
  begun: new Set([1]),
  begunEarly: new Set([1]),
  splitArchived: new Set(),
  losses: 0,
  groupMax: constants.GroupMax as number,
  lossMax: constants.LossMax as number,
});

const add = (groups: Groups, ...added: number[]): Groups => new Set([...groups, ...added]);
const hasLeader = ({ created, rebuilding }: World, g: number): boolean =>
  created.has(g) && !rebuilding.has(g);

/** The spec has no slots. Here each group splits in its first slot, and its archive begins before that. */
const splitSlotOf = (g: number): number => g - 1;
const archiveStartOf = ({ begun }: World, g: number): number | undefined =>
  begun.has(g) ? splitSlotOf(g) : undefined;
const needsParent = (world: World, g: number): boolean =>
  needsParentArchive(splitSlotOf(g), archiveStartOf(world, g));

function rebuild(world: World, g: number): World | undefined {
  if (!world.rebuilding.has(g)) return undefined;
  return { ...world, rebuilding: new Set([...world.rebuilding].filter((each) => each !== g)) };
}

export const childRebuild = defineBinding<World>({
  name: 'childRebuild',
  spec: 'specs/repair/ChildRebuild.tla',
  init,
  decode: (values, constants) => ({ ...init(constants), ...values }),
  view: ({ groupMax: _, lossMax: __, ...variables }) => variables,
  actions: {
    Split: (world, { g }: GroupArgs) => {
      if (!hasLeader(world, g) || g === world.groupMax || world.created.has(g + 1))
        return undefined;
      if (!hasArchiveBegun(splitSlotOf(g), archiveStartOf(world, g) ?? 0)) return undefined;
      return { ...world, created: add(world.created, g + 1) };
    },
    BeginArchive: (world, { g }: GroupArgs) => {
      if (!hasLeader(world, g) || world.begun.has(g)) return undefined;
      const begunEarly = world.created.has(g + 1) ? world.begunEarly : add(world.begunEarly, g);
      return { ...world, begun: add(world.begun, g), begunEarly };
    },
    ArchiveSplit: (world, { g }: GroupArgs) => {
      if (!hasLeader(world, g) || !world.created.has(g + 1)) return undefined;
      if (!world.begunEarly.has(g) || world.splitArchived.has(g)) return undefined;
      return { ...world, splitArchived: add(world.splitArchived, g) };
    },
    LoseItems: (world, { groups }: { readonly groups: Groups }) => {
      const allExist = [...groups].every((g) => world.created.has(g));
      if (world.losses >= world.lossMax || groups.size === 0 || !allExist) return undefined;
      return { ...world, losses: world.losses + 1, rebuilding: add(world.rebuilding, ...groups) };
    },
    CopyFromArchive: (world, { g }: GroupArgs) =>
      needsParent(world, g) ? undefined : rebuild(world, g),
    CopyFromParentArchive: (world, { g }: GroupArgs) =>
      needsParent(world, g) && world.splitArchived.has(g - 1) ? rebuild(world, g) : undefined,
  },
});
