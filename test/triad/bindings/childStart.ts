/**
 * Checks src/protocol/childStart.ts, which decides when a child's replica is created and which source
 * it asks for items, against specs/repair/ChildStart.tla. The node's log and the faults are simulated.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import {
  giveUp,
  handOver,
  nextSource,
  startFromLog,
  startFromPeer,
} from '../../../src/protocol/childStart.ts';
import type { Phase } from '../../../src/protocol/childStart.ts';

type Values = Readonly<Record<string, TlaValue>>;
type ParentItems = 'before' | 'after' | 'lost';
type ItemsArgs = { readonly items: ParentItems };

/** The variables of the spec, and its constants. */
interface World {
  readonly entry: 'uncommitted' | 'committed' | 'truncated';
  readonly parent: ParentItems;
  readonly child: Phase;
  readonly forgotten: boolean;
  readonly failed: readonly number[];
  readonly down: ReadonlySet<number>;
  readonly skipped: boolean;
  readonly starts: number;
  readonly restarts: number;
  readonly sources: readonly number[];
  readonly restartMax: number;
}

const init = (constants: Values): World => ({
  entry: 'uncommitted',
  parent: 'before',
  child: 'absent',
  forgotten: false,
  failed: [],
  down: new Set(),
  skipped: false,
  starts: 0,
  restarts: 0,
  sources: Array.from({ length: constants.SourceMax as number }, (_, i) => i + 1),
  restartMax: constants.RestartMax as number,
});

const lacksItems = (child: Phase): boolean => child === 'rebuilding' || child === 'installing';
const isRunning = (child: Phase): boolean => child !== 'absent' && child !== 'ended';
const sourceOf = ({ sources, failed }: World): number => nextSource(sources, failed)!;
const isSourceDown = (world: World): boolean => world.down.has(sourceOf(world));

function become(world: World, child: Phase | undefined): World | undefined {
  if (child === undefined) return undefined;
  const isCreated = world.child === 'absent' && isRunning(child);
  const failed = lacksItems(child) ? world.failed : [];
  return { ...world, child, failed, starts: world.starts + Number(isCreated) };
}

function applySplit(world: World): World | undefined {
  if (world.entry !== 'committed' || world.parent !== 'before') return undefined;
  return become({ ...world, parent: 'after' }, handOver(world.child) ?? world.child);
}

function failCopy(world: World): World | undefined {
  if (!lacksItems(world.child)) return undefined;
  return { ...world, child: 'rebuilding', failed: giveUp(world.failed, sourceOf(world)) };
}

function restart(world: World, { items }: ItemsArgs): World | undefined {
  const isTruncated = world.entry === 'truncated';
  if (world.restarts >= world.restartMax) return undefined;
  if (items === 'after' || (items === 'before' && isTruncated)) return undefined;
  return {
    ...world,
    restarts: world.restarts + 1,
    parent: items,
    entry: isTruncated ? 'truncated' : 'uncommitted',
    child: isRunning(world.child) ? 'rebuilding' : world.child,
    failed: [],
  };
}

export const childStart = defineBinding<World>({
  name: 'childStart',
  spec: 'specs/repair/ChildStart.tla',
  init,
  decode: (values, constants) => ({ ...init(constants), ...values }),
  view: ({ sources: _, restartMax: __, ...variables }) => variables,
  actions: {
    CommitSplit: (world) => {
      if (world.entry !== 'uncommitted') return undefined;
      const committed: World = { ...world, entry: 'committed' };
      const applied = applySplit(committed) ?? committed;
      return become(applied, startFromLog(applied.child)) ?? applied;
    },
    ApplySplit: applySplit,
    SkipSplit: (world) =>
      world.entry === 'uncommitted' && world.parent === 'after' && world.child === 'absent'
        ? { ...world, entry: 'committed', skipped: true }
        : undefined,
    StartFromLog: (world) =>
      world.entry === 'committed' ? become(world, startFromLog(world.child)) : undefined,
    StartFromPeer: (world) =>
      world.parent === 'after'
        ? become(world, startFromPeer(world.child, { hasForgotten: world.forgotten }))
        : undefined,
    RebuildParent: (world, { items }: ItemsArgs) => {
      const fitsLog = items === 'after' || (items === 'before' && world.entry !== 'truncated');
      return world.parent === 'lost' && fitsLog ? { ...world, parent: items } : undefined;
    },
    Truncate: (world) =>
      world.entry === 'committed' && world.parent !== 'before'
        ? { ...world, entry: 'truncated' }
        : undefined,
    Restart: restart,
    Forget: (world) =>
      world.entry === 'truncated' && world.child !== 'absent'
        ? become({ ...world, forgotten: true }, 'absent')
        : undefined,
    End: (world) => (world.child === 'ended' ? undefined : become(world, 'ended')),
    Break: (world, { s }: { readonly s: number }) =>
      world.down.has(s) || world.down.size + 1 === world.sources.length
        ? undefined
        : { ...world, down: new Set([...world.down, s]) },
    Receive: (world) =>
      lacksItems(world.child) && !isSourceDown(world)
        ? become(world, world.child === 'rebuilding' ? 'installing' : 'ready')
        : undefined,
    GiveUp: (world) => (isSourceDown(world) ? failCopy(world) : undefined),
    Interrupt: (world) =>
      isSourceDown(world) || world.restarts >= world.restartMax
        ? undefined
        : failCopy({ ...world, restarts: world.restarts + 1 }),
  },
});
