/**
 * Simulates what surrounds a region restore in specs/backup/RegionRestore.tla: two groups that run
 * a workload, and their archive. The restore itself is composed of the production functions. Each
 * action returns the next state, or undefined if it is disabled.
 *
 * A pass reads the commit slot of every group, one group at a time. Two consecutive passes form a
 * mark: the region had a consistent state between them. A restore picks a cut (one slot per group)
 * between two marks.
 */
import * as protocol from '../../../../src/protocol/regionRestore.ts';
import type { Mark, Slots, State } from '../../../../src/protocol/regionRestore.ts';

/** `first` is the slot of the group's snapshot, or 0, and `last` is its last archived slot. */
export interface ArchivedSlots {
  readonly first: number;
  readonly last: number;
}

/**
 * The outcome of a restore. It is 'refused' if the archive lacks needed data, 'proved' if the cut
 * is known to be consistent, and 'warned' if a snapshot has replaced the entries that would show
 * that. `promised` is the cut before dependencies were added, and `requeued` says whether an index
 * update was queued again.
 */
export type Result =
  | { readonly status: 'none' | 'refused' }
  | {
      readonly status: 'proved' | 'warned';
      readonly cut: readonly number[];
      readonly requeued: boolean;
      readonly promised: readonly number[];
    };

export interface Model {
  /**
   * Whether the workload is a transaction across both groups. Otherwise it is a write with an index
   * update.
   */
  readonly isTransfer: boolean;
  readonly passesMax: number;
  readonly lags: boolean; // If false, every step is archived as soon as it is committed.
  readonly lossesMax: number;
}

/** In the lists by group, group `g` is at index `g - 1`. */
export interface World {
  readonly model: Model;
  /** Each group's commit slot. */
  readonly chosen: readonly number[];
  readonly archived: readonly ArchivedSlots[];
  readonly losses: number;
  /** The state of the code that runs the passes. */
  readonly marker: State;
  /** The marks that the passes have produced. `marks` lists the numbers of the published ones. */
  readonly observed: readonly Mark[];
  readonly marks: readonly number[];
  readonly result: Result;
}

type GroupArgs = { readonly g: number };

export const groups = [1, 2];
const notArchived: ArchivedSlots = { first: 0, last: 0 };

export const initialWorld = (model: Model): World => ({
  model,
  chosen: [0, 0],
  archived: [notArchived, notArchived],
  losses: 0,
  marker: protocol.init,
  observed: [],
  marks: [],
  result: { status: 'none' },
});

export const hasResult = ({ result }: World): boolean => result.status !== 'none';

export const lastSlots = ({ archived }: World): Slots =>
  new Map(groups.map((g) => [g, archived[g - 1]!.last]));

/**
 * Returns the workload's log entries. Each waits for all entries of earlier phases. A transaction
 * prepares (1), decides (2), releases its locks (3) and finishes (4). An index update is queued
 * (1), applied (2) and dequeued (3).
 */
function stepsOf({ isTransfer }: Model): readonly protocol.Step[] {
  const phasesByGroup = isTransfer
    ? [
        [1, 2, 3, 4],
        [1, 3],
      ]
    : [[1, 3], [2]];
  return phasesByGroup.flatMap((phases, g) =>
    phases.map((phase, i) => ({ group: g + 1, slot: i + 1, phase })),
  );
}

const withArchived = (world: World, g: number, slots: ArchivedSlots): World => ({
  ...world,
  archived: world.archived.with(g - 1, slots),
});

/** Group `g` commits its next step of the workload. */
export function take(world: World, { g }: GroupArgs): World | undefined {
  const chosen = world.chosen.with(g - 1, world.chosen[g - 1]! + 1);
  const steps = stepsOf(world.model);
  const hasNextStep = steps.some(({ group, slot }) => group === g && slot === chosen[g - 1]);
  const cut = new Map(groups.map((each) => [each, chosen[each - 1]!]));
  if (hasResult(world) || !hasNextStep || !protocol.invariants.WholeInv(cut, steps))
    return undefined;
  return world.model.lags ? { ...world, chosen } : archive({ ...world, chosen }, { g });
}

export function archive(world: World, { g }: GroupArgs): World | undefined {
  const [slots, last] = [world.archived[g - 1]!, world.chosen[g - 1]!];
  return slots.last < last ? withArchived(world, g, { ...slots, last }) : undefined;
}

/** The archive loses all data of group `g`. */
export function lose(world: World, { g }: GroupArgs): World | undefined {
  if (world.losses >= world.model.lossesMax || world.archived[g - 1]!.last === 0) return undefined;
  return { ...withArchived(world, g, notArchived), losses: world.losses + 1 };
}

/** After such a loss, group `g` uploads a snapshot. */
export function seed(world: World, { g }: GroupArgs): World | undefined {
  const slot = world.chosen[g - 1]!;
  if (world.losses === 0 || world.archived[g - 1]!.last > 0 || slot === 0) return undefined;
  return withArchived(world, g, { first: slot, last: slot });
}

/**
 * Restores to the cut that the groups' timestamps suggest, adjusted to be consistent. Applies the
 * protocol's rules in the same order as src/services/backup/restorePlan.ts.
 */
function computeRestore(
  world: World,
  slotsByClock: readonly number[],
  lower: Mark,
  upper: Mark,
): Result {
  const { model, archived } = world;
  if (protocol.missing(upper, lastSlots(world)).length > 0) return { status: 'refused' };
  const bounds = { lower, upper };
  const initialCut = new Map(
    groups.map((g) => [g, protocol.clamped(g, slotsByClock[g - 1]!, bounds)]),
  );
  const isQuiescent = protocol.isQuiescent(initialCut, upper);
  const steps = stepsOf(model).filter(({ group, slot }) => {
    const { after, last } = protocol.window(group, bounds);
    return !isQuiescent && slot > Math.max(after, archived[group - 1]!.first) && slot <= last;
  });
  const cut = protocol.closure(initialCut, model.isTransfer ? [steps] : []);
  if (groups.some((g) => cut.get(g)! < archived[g - 1]!.first)) return { status: 'refused' };
  const hasArchiveGap = groups.some(
    (g) => archived[g - 1]!.first > protocol.window(g, bounds).after,
  );
  const queueSteps = steps.filter(({ phase }) => !model.isTransfer && phase !== 2);
  return {
    status: isQuiescent || !hasArchiveGap ? 'proved' : 'warned',
    cut: groups.map((g) => Math.min(cut.get(g)!, archived[g - 1]!.last)),
    requeued: queueSteps.some((s) => protocol.isRequeued({ ...s, isDequeued: s.phase === 3 }, cut)),
    promised: [...initialCut.values()],
  };
}

/**
 * Restores to a cut between marks `i` and `j`, where mark 0 is the region's initial state. The
 * timestamps suggest slot `a` for group 1 and slot `b` for group 2.
 */
export function restore(
  world: World,
  { i, j, a, b }: Readonly<Record<'i' | 'j' | 'a' | 'b', number>>,
): World | undefined {
  const { marks, observed } = world;
  if (!marks.includes(j) || (i > 0 && !marks.includes(i))) return undefined;
  const [lower, upper] = [observed[i - 1] ?? protocol.origin, observed[j - 1]!];
  if (!protocol.precedes(lower, upper)) return undefined;
  return { ...initialWorld(world.model), result: computeRestore(world, [a, b], lower, upper) };
}
