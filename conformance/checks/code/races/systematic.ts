/**
 * Systematic search of schedules within a growing bound, in the manner of CHESS (Musuvathi and
 * Qadeer, PLDI 2007). The search is stateless: each run repeats the picks of an earlier run, makes
 * one different choice, and then takes the fallbacks. The choices that it passes over on the way
 * join the frontier.
 *
 * A depth-first order would spend a small budget in one corner of the tree, so the frontier is
 * served in either of two orders. By bound, it completes one from each checkpoint in turn, nearest
 * first. By novelty, it finds bugs early, and some runs go to checkpoints that are not yet reached.
 *
 * Invariant: a bound is reported as complete only if no choice within it is untried or was dropped.
 */
import { isWithin, noCost } from '../../../base/runtime/scheduler.ts';
import type { Choice, Cost, Point, Scheduler } from '../../../base/runtime/scheduler.ts';

/** An untried choice, with the picks that lead to it: the first `depth` of `trail`. */
interface Branch {
  readonly trail: readonly string[];
  readonly depth: number;
  readonly id: string;
  /** The total since the last checkpoint, including this choice. */
  readonly cost: Cost;
  /** The index of the first bound that admits `cost`. */
  readonly level: number;
  readonly pattern: Pattern;
  readonly start: Start;
  isTried: boolean;
}

/** A sequence of kinds of choice since a checkpoint, as a node of a trie. */
class Pattern {
  runs = 0;
  readonly #extensions = new Map<string, Pattern>();
  readonly #groups = new Map<string | undefined, Group>();

  constructor(readonly rank: number) {}

  extendedBy({ kind, rank }: Choice): Pattern {
    let pattern = this.#extensions.get(kind);
    if (pattern === undefined)
      this.#extensions.set(kind, (pattern = new Pattern(this.rank + rank)));
    return pattern;
  }

  group(variant: string | undefined): Group {
    let group = this.#groups.get(variant);
    if (group === undefined) this.#groups.set(variant, (group = new Group(this)));
    return group;
  }
}

/** First in, first out, ignoring branches that were meanwhile tried through another queue. */
class BranchQueue {
  readonly #branches: Branch[] = [];
  #head = 0;

  push(branch: Branch): void {
    this.#branches.push(branch);
  }

  peek(): Branch | undefined {
    while (this.#branches[this.#head]?.isTried === true) this.#head += 1;
    return this.#branches[this.#head];
  }
}

/** A checkpoint, or the beginning of a run, with the branches that follow it. */
class Start {
  readonly byLevel: BranchQueue[] = [];
  readonly successors = new Set<Start>();
  /** The lowest level from which a branch was dropped. */
  droppedLevel = Infinity;

  /** `calls` is the number of calls on the way to it. */
  constructor(readonly calls: number) {}

  firstWithin(level: number): Branch | undefined {
    return this.byLevel.find((queue, i) => i <= level && queue?.peek() !== undefined)?.peek();
  }
}

/** Visits the starts breadth first, and leaves each once it has no branch within a level. */
class Sweep {
  readonly depthByStart: Map<Start, number>;
  readonly #unfinished: Iterator<Start, undefined>;
  #current: Start | undefined;

  constructor(
    readonly level: number,
    root: Start,
  ) {
    this.depthByStart = new Map([[root, -1]]);
    this.#unfinished = this.depthByStart.keys();
    this.#current = this.#unfinished.next().value;
  }

  next(): Branch | undefined {
    const { depthByStart, level } = this;
    for (; this.#current !== undefined; this.#current = this.#unfinished.next().value) {
      const branch = this.#current.firstWithin(level);
      if (branch !== undefined) return branch;
      for (const each of this.#current.successors)
        if (!depthByStart.has(each)) depthByStart.set(each, depthByStart.get(this.#current)! + 1);
    }
    return undefined;
  }
}

/** The branches with one pattern and variant. */
class Group extends BranchQueue {
  runs = 0;
  isQueued = false;

  constructor(readonly pattern: Pattern) {
    super();
  }

  /** Lower is sooner. It only grows, so a queued group can be moved back when it is reached. */
  get priority(): number {
    const { rank, runs } = this.pattern;
    return Math.floor(rank + Math.log2(1 + runs) + 2 * Math.log2(1 + this.runs));
  }
}

/** The first pick at which a subject did not repeat an earlier run. */
export interface Nondeterminism {
  /** The picks that both runs share. */
  readonly after: readonly string[];
  readonly expected: string;
  readonly found: string;
}

export interface SystematicOptions {
  /** In the order in which they are to be completed. */
  readonly bounds: readonly Cost[];
  /**
   * With several shards: whether this one searches beyond single calls from this start, which is a
   * checkpoint and the next pick. It must not depend on the way there, since that differs by shard.
   */
  readonly owns?: (start: string) => boolean;
}

/** Bounds the memory of the frontier. Beyond it, only the lowest open bound still gains branches. */
const branchesMax = 2_000_000;
/** A run that makes more picks than this since its checkpoint, as in polling, stops branching. */
const picksMax = 200;
/** At most one run in this many goes to a new checkpoint, since there may be more than the budget. */
const runsPerDiscovery = 4;

const keyOf = ({ id, position }: Choice): string => position ?? id;

const sum = (a: Cost, b: Cost): Cost => ({
  calls: a.calls + b.calls,
  preemptions: a.preemptions + b.preemptions,
  faults: a.faults + b.faults,
});

const sumTo = (level: number, counts: readonly number[]): number =>
  counts.slice(0, level + 1).reduce((a, b) => a + b, 0);

export class SystematicSearch {
  readonly #checkpoints = new Map<string, Start>();
  nondeterminism: Nondeterminism | undefined;
  readonly #root = new Pattern(0);
  readonly #firstStart = new Start(0);
  #sweep: Sweep | undefined;
  /** The groups that have branches, indexed by their priority when they were queued. */
  readonly #byPriority: Group[][] = [];
  /** For each checkpoint that some choice leads to, the first such choice. */
  readonly #discoveries = new BranchQueue();
  readonly #expectedCheckpoints = new Set<string>();
  #runs = 0;
  #branchCount = 0;
  readonly #branchCountByLevel: number[];
  readonly #pendingByLevel: number[];
  /** The calls on the ways to all checkpoints. */
  #pathCalls = 0;
  /** The lowest level from which a branch was dropped. */
  #droppedLevel = Infinity;
  #hasStarted = false;
  /** The level of the current run, until it has passed all its points. */
  #runningLevel = Infinity;
  #runningStart = this.#firstStart;
  readonly #options: SystematicOptions;

  constructor(options: SystematicOptions) {
    this.#options = options;
    this.#pendingByLevel = options.bounds.map(() => 0);
    this.#branchCountByLevel = options.bounds.map(() => 0);
  }

  /** The number of bounds, from the first, within which every schedule has been run. */
  get completedCount(): number {
    if (!this.#hasStarted || this.nondeterminism !== undefined) return 0;
    return Math.min(this.openLevel, this.#droppedLevel, this.#runningLevel);
  }

  get reachedCheckpoints(): string[] {
    return [...this.#checkpoints.keys()];
  }

  /** The lowest level that has an untried branch. */
  get openLevel(): number {
    const level = this.#hasStarted ? this.#pendingByLevel.findIndex((count) => count > 0) : 0;
    return level < 0 ? this.#pendingByLevel.length : level;
  }

  /** The open bound, if it is complete from all `states` that are up to `depth` calls from the start. */
  get nearStart(): { bound: Cost; depth: number; states: number } | undefined {
    const sweep = this.#sweep;
    if (sweep === undefined || sweep.level < this.completedCount) return undefined;
    sweep.next();
    const isOpen = (start: Start): boolean =>
      start.droppedLevel <= sweep.level || start.firstWithin(sweep.level) !== undefined;
    const starts = [...sweep.depthByStart];
    const depth = (starts.find(([start]) => isOpen(start))?.[1] ?? 0) - 1;
    const states = starts.filter(([, each]) => each >= 0 && each <= depth).length;
    return states === 0 ? undefined : { bound: this.#options.bounds[sweep.level]!, depth, states };
  }

  pendingWithin(level: number): number {
    if (this.nondeterminism !== undefined) return 0;
    return this.#hasStarted ? sumTo(level, this.#pendingByLevel) : 1;
  }

  /**
   * Estimates the further calls that complete the bounds up to `level` from `checkpointCount`
   * checkpoints, by assuming that the untried calls and the unreached checkpoints branch like the others.
   */
  estimateCalls(level: number, checkpointCount: number): number {
    const known = this.#checkpoints.size || 1;
    const [lowest = 0, pendingLowest = 0] = [this.#branchCountByLevel[0], this.#pendingByLevel[0]];
    const higher = sumTo(level, this.#branchCountByLevel) - lowest;
    const followers = higher / Math.max(1, lowest - pendingLowest);
    const unreached = Math.max(0, checkpointCount - known);
    const runs =
      this.pendingWithin(level) +
      pendingLowest * followers +
      ((unreached * lowest) / known) * (1 + followers);
    return runs * (this.#pathCalls / known + this.#options.bounds[level]!.calls);
  }

  /**
   * Returns the scheduler of the next run, or undefined if the search is finished. By bound, it
   * works on all levels up to `level`.
   */
  next(order: 'novelty' | 'bound', level: number = this.openLevel): Scheduler | undefined {
    if (this.nondeterminism !== undefined) return undefined;
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      return this.#schedulerFor(undefined);
    }
    const branch = order === 'bound' ? this.#nearestWithin(level) : this.#mostNovel();
    if (branch === undefined) return undefined;
    branch.isTried = true;
    this.#pendingByLevel[branch.level]! -= 1;
    branch.pattern.runs += 1;
    return this.#schedulerFor(branch);
  }

  /** Call this after each run. `isWhole` is false if the run was interrupted. */
  endRun(isWhole: boolean): void {
    if (!isWhole) this.#drop(this.#runningStart, this.#runningLevel);
    this.#runningLevel = Infinity;
    if (isWhole) this.#checkRepeated?.();
  }

  #drop(start: Start, level: number): void {
    start.droppedLevel = Math.min(start.droppedLevel, level);
    this.#droppedLevel = Math.min(this.#droppedLevel, level);
  }

  /** Reports the current run if it ended before the pick that it was meant to change. */
  #checkRepeated: (() => void) | undefined;

  #nearestWithin(level: number): Branch | undefined {
    if (this.#sweep?.level !== level) this.#sweep = new Sweep(level, this.#firstStart);
    return this.#sweep.next();
  }

  #mostNovel(): Branch | undefined {
    this.#runs += 1;
    const discovery = this.#runs % runsPerDiscovery === 0 ? this.#discoveries.peek() : undefined;
    if (discovery !== undefined) return discovery;
    for (let priority = 0; priority < this.#byPriority.length; priority += 1) {
      const groups = this.#byPriority[priority] ?? [];
      for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
        group.isQueued = false;
        const branch = group.peek();
        if (branch === undefined) continue;
        const isDue = group.priority <= priority;
        if (isDue) group.runs += 1;
        this.#enqueue(group);
        if (isDue) return branch;
      }
    }
    return undefined;
  }

  #enqueue(group: Group): void {
    if (!group.isQueued) (this.#byPriority[group.priority] ??= []).push(group);
    group.isQueued = true;
  }

  #schedulerFor(branch: Branch | undefined): Scheduler {
    const planned = branch === undefined ? [] : [...branch.trail.slice(0, branch.depth), branch.id];
    const trail: string[] = [];
    let { cost, pattern, start } = branch ?? {
      cost: noCost,
      pattern: this.#root,
      start: this.#firstStart,
    };
    /** The picks up to and including the first call since the last checkpoint. */
    let startDepth = 0;
    let lastCheckpoint = '';
    let isPruned = false;
    this.#runningLevel = branch?.level ?? 0;
    this.#runningStart = start;
    const diverge = (found: string): void => {
      this.nondeterminism ??= { after: [...trail], expected: planned[trail.length]!, found };
      isPruned = true;
    };
    this.#checkRepeated = () => void (trail.length < planned.length && diverge('the run ended'));
    const repeat = <C extends Choice>(point: Point<C>): C | undefined => {
      const id = planned[trail.length];
      if (point.fallback && keyOf(point.fallback) === id) return point.fallback;
      const choice = point.alternatives(id).find((each) => keyOf(each) === id);
      if (choice === undefined) diverge(point.fallback?.id ?? 'nothing was in progress');
      return choice ?? point.fallback;
    };
    const branchAt = (point: Point): void => {
      const { checkpoint } = point;
      if (checkpoint !== undefined) {
        isPruned = this.#checkpoints.has(checkpoint);
        const reached = this.#startAt(checkpoint, start.calls + cost.calls);
        start.successors.add(reached);
        [cost, pattern, start] = [noCost, this.#root, reached];
      }
      if (isPruned) return;
      const isOwned =
        this.#options.owns?.(`${lastCheckpoint} ${trail[startDepth - 1] ?? ''}`) ?? true;
      for (const choice of point.alternatives()) {
        const total = sum(cost, choice.cost);
        if (choice.isSampledOnly === true) continue;
        if (!isOwned && !isWithin(total, { ...noCost, calls: 1 })) continue;
        const depth = trail.length;
        const place = { trail, depth, cost: total, pattern, start };
        this.#add(choice, place, depth - startDepth > picksMax);
      }
    };
    return {
      pick: (point) => {
        if (point.checkpoint !== undefined)
          [lastCheckpoint, startDepth] = [point.checkpoint, trail.length + 1];
        const isRepeating = trail.length < planned.length && !isPruned;
        if (!isRepeating && !isPruned) branchAt(point);
        const choice = isRepeating ? repeat(point) : point.fallback;
        if (choice !== undefined) trail.push(keyOf(choice));
        return choice;
      },
    };
  }

  #startAt(checkpoint: string, calls: number): Start {
    if (!this.#checkpoints.has(checkpoint)) {
      this.#checkpoints.set(checkpoint, new Start(calls));
      this.#pathCalls += calls;
    }
    return this.#checkpoints.get(checkpoint)!;
  }

  #add(choice: Choice, place: Omit<Branch, 'id' | 'level' | 'isTried'>, isTooDeep: boolean): void {
    const { trail, depth, cost, start } = place;
    const level = this.#options.bounds.findIndex((bound) => isWithin(cost, bound));
    if (level < 0) return;
    if (isTooDeep || (this.#branchCount >= branchesMax && level > this.openLevel)) {
      this.#drop(start, level);
      return;
    }
    const pattern = place.pattern.extendedBy(choice);
    const id = keyOf(choice);
    // A search makes millions of these, and a spread is several times as slow.
    const branch = { trail, depth, id, cost, level, pattern, start, isTried: false };
    const group = pattern.group(choice.variant);
    this.#branchCount += 1;
    this.#branchCountByLevel[level]! += 1;
    this.#pendingByLevel[level]! += 1;
    (start.byLevel[level] ??= new BranchQueue()).push(branch);
    group.push(branch);
    this.#enqueue(group);
    const { leadsTo } = choice;
    if (leadsTo === undefined || this.#expectedCheckpoints.has(leadsTo)) return;
    this.#expectedCheckpoints.add(leadsTo);
    if (!this.#checkpoints.has(leadsTo)) this.#discoveries.push(branch);
  }
}
