/**
 * Lists the shortest races: each kind of pair of calls, and each kind of call with a fault.
 *
 * Two pairs are of one kind if their calls take the same branches, alone and after each other, and
 * share the same arguments and store calls. `Pay(a, b) || Pay(b, a)` from a state in which both
 * succeed is one kind, and from a state in which only one can, another. States are visited nearest
 * first, with a detour for those that a new kind of call reaches.
 */
import type { Scheduler } from '../../../base/runtime/scheduler.ts';
import type { SearchContext } from './scheduledRun.ts';
import type { ScheduleStep } from './steps.ts';

export interface RaceStep<State> {
  readonly to: State;
  readonly isWrite: boolean;
  /** Equal for calls that take the same branch. */
  readonly kind: string;
  /** Its store calls with their arguments, if they are known. */
  readonly requests: readonly string[];
}

/** A model as far as it tells races apart. Equal states must be identical. */
export interface RaceModel<State> {
  initial(): Promise<State[]>;
  pathTo(state: State): RacePath;
  step(from: State, label: number): Promise<RaceStep<State>>;
}

export interface RacePath {
  /** The initial node, if there may be several. */
  readonly start?: number;
  readonly labels: readonly number[];
}

/** `second` overtakes `first` at one of its steps, or `first` meets a fault there. */
export interface Race {
  readonly path: RacePath;
  readonly first: number;
  readonly second: number | 'crash' | 'fail';
}

/** States without a new kind of race after which no further one is visited. */
const staleStatesMax = 16;
const statesMax = 200;
const depthMax = 8;
/** Added to the rank of a state. */
const delays = { fault: 0.3, readers: 3, idleCall: 1.2, unrelated: 1.1, similarState: 1.5 };

export class ShortRaces<S, State> {
  /** The paths to the states whose races have been listed. */
  readonly visited: RacePath[] = [];
  private readonly queue: ({ rank: number } & ({ race: Race } | { state: State }))[] = [];
  private readonly reached = new Set<State>();
  private readonly kinds = new Set<string>();
  private staleStates = 0;

  constructor(
    private readonly context: SearchContext<S>,
    private readonly model: RaceModel<State>,
  ) {}

  async *list(): AsyncGenerator<Race> {
    const { queue } = this;
    for (const state of await this.model.initial()) queue.push({ rank: 0, state });
    for (let next; (next = queue.sort((a, b) => a.rank - b.rank).shift());) {
      if ('race' in next) yield next.race;
      else if (this.staleStates < staleStatesMax && this.visited.length < statesMax)
        await this.visit(next.state, next.rank);
    }
  }

  private isNew(...parts: unknown[]): boolean {
    return this.kinds.size < this.kinds.add(JSON.stringify(parts)).size;
  }

  private async visit(state: State, rank: number): Promise<void> {
    const { model, queue } = this;
    const { policy } = this.context;
    const path = model.pathTo(state);
    const steps = new Map<number, RaceStep<State>>();
    const add = (delay: number, first: number, second: Race['second']): void => {
      queue.push({ rank: rank + delay, race: { path, first, second } });
      this.staleStates = 0;
    };
    this.reached.add(state);
    this.visited.push(path);
    this.staleStates += 1;
    for (const label of policy.labels) steps.set(label, await model.step(state, label));
    for (const [a, step] of steps) {
      const isNewCall = this.isNew(policy.actionOf(a), step.kind);
      this.reach(step.to, rank + (isNewCall ? 0.6 : 1));
      if (!policy.mayOverlap(a) || !policy.traitsOf(a).pauses) continue;
      if (isNewCall && policy.faultsMax > 0)
        for (const fault of ['crash', 'fail'] as const)
          add(step.isWrite ? delays.fault : delays.readers, a, fault);
      for (const [b, other] of steps) {
        const delay = await this.delayOfNewPair(a, step, b, other);
        if (delay !== undefined) add(delay, a, b);
      }
    }
  }

  private reach(state: State, rank: number): void {
    if (this.reached.has(state)) return;
    this.reached.add(state);
    const { labels } = this.model.pathTo(state);
    const { policy, lister } = this.context;
    // Paths that differ only in the names of their arguments probably lead to similar states.
    const shape = labels.map((label, i) => [
      policy.actionOf(label),
      ...labels.slice(0, i).map((earlier) => lister.sharedArguments(earlier, label)),
    ]);
    const delay = this.isNew('path', shape) ? 0 : delays.similarState;
    if (labels.length <= depthMax) this.queue.push({ rank: rank + delay, state });
  }

  /** Undefined if this kind of pair is known. Pairs of related writes come first. */
  private async delayOfNewPair(
    a: number,
    first: RaceStep<State>,
    b: number,
    second: RaceStep<State>,
  ): Promise<number | undefined> {
    const { policy, lister, driver } = this.context;
    if (!policy.mayOverlap(b)) return undefined;
    const shared = lister.sharedArguments(a, b);
    const hasNoArguments = [a, b].some((label) => driver.graph.labels[label]!.args.length === 0);
    const isSameAction = policy.actionOf(a) === policy.actionOf(b);
    const isRelated = hasNoArguments || isSameAction || shared.some((at) => at >= 0);
    const later = async (before: RaceStep<State>, label: number): Promise<RaceStep<State>> =>
      this.model.step(before.to, label);
    const afterFirst = isRelated && first.isWrite ? await later(first, b) : second;
    const afterSecond = isRelated && second.isWrite ? await later(second, a) : first;
    const conflicts = second.requests.map((request) => first.requests.indexOf(request));
    const kinds = [first, second, afterFirst, afterSecond].map(({ kind }) => kind);
    if (!this.isNew(policy.actionOf(a), policy.actionOf(b), shared, conflicts, kinds))
      return undefined;
    const isActive = (label: number, ...each: RaceStep<State>[]): boolean =>
      each.some(({ isWrite }) => isWrite) || this.context.readers().includes(label);
    if (!first.isWrite && !second.isWrite) return delays.readers;
    const areActive = isActive(a, first, afterSecond) && isActive(b, second, afterFirst);
    return (areActive ? 0 : delays.idleCall) + (isRelated ? 0 : delays.unrelated);
  }
}

/** Runs a race with its preemption or fault at the `position`th step at which one is possible. */
export class RaceScheduler implements Scheduler {
  hasStruck = false;
  private opportunities = 0;
  private begun = 0;

  constructor(
    private readonly race: Race,
    private readonly position: number,
  ) {}

  pick: Scheduler['pick'] = (point) => {
    const { path, first, second } = this.race;
    const stepOf = (choice: unknown): Partial<ScheduleStep> & { node?: number } => Object(choice);
    const find = (test: (move: ScheduleStep['move'] | undefined) => boolean): typeof fallback =>
      point.alternatives().find((choice) => test(stepOf(choice).move));
    const begin = (label: number): typeof fallback =>
      find((move) => move?.type === 'begin' && move.label === label);
    const { fallback } = point;
    if (fallback?.kind === 'start')
      return point.alternatives().find((each) => stepOf(each).node === path.start) ?? fallback;
    if (fallback === undefined) {
      const label = [...path.labels, first][(this.begun += 1) - 1];
      const choice = label === undefined ? undefined : begin(label);
      if (choice === undefined) this.begun = Infinity;
      return choice;
    }
    const { move } = stepOf(fallback);
    if (this.hasStruck || this.begun <= path.labels.length || move?.type !== 'resume')
      return fallback;
    // Between the end of one store call and the next, other calls see the same store.
    if (second !== 'fail' && move.held.pause.kind === 'before') return fallback;
    const choice =
      typeof second === 'number' ? begin(second) : find((each) => each?.type === second);
    this.hasStruck = choice !== undefined && (this.opportunities += 1) > this.position;
    return this.hasStruck ? choice : fallback;
  };
}
