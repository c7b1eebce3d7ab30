/** The log, the parent's items, the sources and the faults around a child's replica on one node. */
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { giveUp, handOver, nextSource, startFromLog } from '../../../../src/protocol/childStart.ts';
import type { Phase } from '../../../../src/protocol/childStart.ts';

type Values = Readonly<Record<string, TlaValue>>;
type ParentItems = 'before' | 'after' | 'lost';
type ItemsArgs = { readonly items: ParentItems };

/** The variables of the spec, and its constants. */
export interface World {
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

export const init = (constants: Values): World => ({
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
export const isSourceDown = (world: World): boolean => world.down.has(sourceOf(world));

export function become(world: World, child: Phase | undefined): World | undefined {
  if (child === undefined) return undefined;
  const isCreated = world.child === 'absent' && isRunning(child);
  const failed = lacksItems(child) ? world.failed : [];
  return { ...world, child, failed, starts: world.starts + Number(isCreated) };
}

export function applySplit(world: World): World | undefined {
  if (world.entry !== 'committed' || world.parent !== 'before') return undefined;
  return become({ ...world, parent: 'after' }, handOver(world.child) ?? world.child);
}

export function failCopy(world: World): World | undefined {
  if (!lacksItems(world.child)) return undefined;
  return { ...world, child: 'rebuilding', failed: giveUp(world.failed, sourceOf(world)) };
}

export function restart(world: World, { items }: ItemsArgs): World | undefined {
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

export const commitSplit = (world: World): World | undefined => {
  if (world.entry !== 'uncommitted') return undefined;
  const committed: World = { ...world, entry: 'committed' };
  const applied = applySplit(committed) ?? committed;
  return become(applied, startFromLog(applied.child)) ?? applied;
};

export const skipSplit = (world: World): World | undefined =>
  world.entry === 'uncommitted' && world.parent === 'after' && world.child === 'absent'
    ? { ...world, entry: 'committed', skipped: true }
    : undefined;

export const rebuildParent = (world: World, { items }: ItemsArgs): World | undefined => {
  const fitsLog = items === 'after' || (items === 'before' && world.entry !== 'truncated');
  return world.parent === 'lost' && fitsLog ? { ...world, parent: items } : undefined;
};

export const truncate = (world: World): World | undefined =>
  world.entry === 'committed' && world.parent !== 'before'
    ? { ...world, entry: 'truncated' }
    : undefined;

export const forget = (world: World): World | undefined =>
  world.entry === 'truncated' && world.child !== 'absent'
    ? become({ ...world, forgotten: true }, 'absent')
    : undefined;

export const end = (world: World): World | undefined =>
  world.child === 'ended' ? undefined : become(world, 'ended');

const breakSource = (world: World, { s }: { readonly s: number }): World | undefined =>
  world.down.has(s) || world.down.size + 1 === world.sources.length
    ? undefined
    : { ...world, down: new Set([...world.down, s]) };

export { breakSource as break };

export const receive = (world: World): World | undefined =>
  lacksItems(world.child) && !isSourceDown(world)
    ? become(world, world.child === 'rebuilding' ? 'installing' : 'ready')
    : undefined;

export const interrupt = (world: World): World | undefined =>
  isSourceDown(world) || world.restarts >= world.restartMax
    ? undefined
    : failCopy({ ...world, restarts: world.restarts + 1 });
