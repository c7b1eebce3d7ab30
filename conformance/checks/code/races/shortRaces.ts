/**
 * Lists the shortest races: each kind of pair of calls, and each kind of call with a fault.
 *
 * Two pairs are of one kind if their calls take the same branches, alone and after each other, and
 * share the same arguments and store calls. `Pay(a, b) || Pay(b, a)` from a state in which both
 * succeed is one kind, and from a state in which only one can, another.
 *
 * A path grows only by calls that share data with it, so the states of unrelated features add up
 * instead of multiplying. Only the states that promise a new kind of race are visited, and the
 * others are left to the deeper races. The pairs of unrelated calls come last.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { ScheduleCoverage } from '../../../results/schemas/schedule.ts';
import { Dependencies, type RaceModel, type RacePath, type RaceStep } from './dependencies.ts';
import { racePositionsMax, RaceRunner } from './raceRunner.ts';
import type { SearchContext } from './scheduledRun.ts';
import type { SearchRuns } from './searchRuns.ts';
import type { Claim, Task } from './sources.ts';

/** `second` overtakes `first` at one of its steps, or `first` meets a fault or a store's choice. */
export interface Race {
  readonly path: RacePath;
  readonly first: number;
  readonly second: number | 'crash' | 'fail' | 'choice';
  /** Whether `second` also runs between a lost reply of `first` and the client's retry. */
  readonly splitsRetry?: boolean;
}

type Call = readonly [label: number, step: RaceStep];
/** The lowest rank goes first. It stays pending if `run` returns false, because the budget has ended. */
type Pending = Readonly<{ rank: number; path: RacePath; run(): Promise<boolean> }>;
type Place = Pick<Pending, 'rank' | 'path'>;

const depthMax = 8;
const initialStatesMax = 400;
/** The ranks of the tasks that precede or follow the visits of states and their races. */
const stages = { survey: -1, unrelated: 1_000, lateSteps: 2_000 };
/** For an estimate: the calls of one task. */
const callsPerTask = { few: 4, many: 60 };
/** This many states of a group at one depth weigh as one more call, so a wide group starves no other. */
const statesPerRank = 8;
/** Added to the rank of a state. */
const delays = { fault: 0.5, readers: 8, idleCall: 4, unrelated: 2 };

const isInInitialState = ({ rank, path }: Pending): boolean =>
  path.length === 1 && rank < stages.lateSteps;

export class ShortRaces<S> {
  /** The paths to the states whose races have been listed. */
  readonly visited: Map<string, RacePath> = new Map();
  /** Those that the deeper races have not taken yet. */
  readonly newlyVisited: RacePath[] = [];
  readonly dependencies: Dependencies<S>;
  readonly runner: RaceRunner<S>;
  hasRunInitial = false;
  isComplete = false;
  readonly #context: SearchContext<S>;
  #queue: Pending[] = [];
  readonly #kinds = new Set<string>();
  readonly #counts = new Map<string, number>();
  readonly #raced = { pairs: 0, faults: 0 };
  #listedRaces = 0;
  #knownEdges = -1;
  readonly #runs: SearchRuns<S>;
  readonly #model: RaceModel;

  constructor(runs: SearchRuns<S>, model: RaceModel) {
    this.#runs = runs;
    this.#model = model;
    this.#context = runs.runner.context;
    this.dependencies = new Dependencies(this.#context.policy, model);
    this.runner = new RaceRunner(this.dependencies, runs);
    const path = [this.#context.policy.rules.starts[0]!];
    this.#queue.push({ rank: stages.survey, path, run: () => this.#survey(path) });
  }

  claim(name: 'initialRaces' | 'shortRaces'): Claim {
    const isInitial = name === 'initialRaces';
    const pending = (): readonly Pending[] => {
      if (!isInitial) return this.#queue;
      return this.hasRunInitial ? [] : this.#queue.filter(isInInitialState);
    };
    return {
      name,
      get pendingTasks() {
        return pending().length;
      },
      get callsNeeded() {
        return callsPerTask.few * pending().length;
      },
      get callsToFinish() {
        return isInitial ? 0 : callsPerTask.many * pending().length;
      },
      next: () => this.#firstOf(pending()),
    };
  }

  coverage(): Omit<NonNullable<ScheduleCoverage['shortRaces']>, 'unvisited'> {
    const depths = [...this.visited.values()].map(({ length }) => length - 1);
    const hasAllStarts = this.#context.policy.rules.starts.length <= initialStatesMax;
    const isComplete = this.isComplete && hasAllStarts;
    return { ...this.#raced, isComplete, states: depths.length, depth: Math.max(0, ...depths) };
  }

  #firstOf(tasks: readonly Pending[]): Task | undefined {
    if (tasks.length === 0) return undefined;
    const first = tasks.reduce((a, b) => (b.rank < a.rank ? b : a));
    const run = async (): Promise<void> => {
      if (!(await first.run()) || this.#context.driver.isStopped) return;
      this.#queue.splice(this.#queue.indexOf(first), 1);
      this.#afterTask();
    };
    return { claim: 'shortRaces', run };
  }

  #afterTask(): void {
    const { dependencies } = this;
    const context = this.#context;
    const isListing = this.#queue.some(({ rank }) => rank < stages.unrelated);
    if (this.visited.size > 0) this.hasRunInitial ||= !this.#queue.some(isInInitialState);
    if (!isListing && this.#knownEdges !== dependencies.edges.size) {
      // Earlier visits ignored the dependencies that were learned since. Their runs are not repeated.
      this.#knownEdges = dependencies.edges.size;
      this.visited.clear();
      this.#counts.clear();
      for (const node of context.policy.rules.starts.slice(0, initialStatesMax))
        this.#addVisit({ rank: 0, path: [node] });
    }
    this.isComplete = this.#queue.length === 0;
    if (!this.isComplete) return;
    for (const path of this.visited.values()) context.checkpoints.add(path.slice(1).join());
  }

  /** One run shows whether repeating a call meets a limit. The race for the last place goes first. */
  async #survey(start: RacePath): Promise<boolean> {
    await this.dependencies.survey(start);
    for (const label of this.dependencies.visibleWriters) {
      const findLimit = async (): Promise<boolean> => {
        const repeats = Array.from({ length: depthMax }, () => label);
        const steps = await this.#model.steps(start, repeats);
        const limit = steps.findLastIndex(({ kind }) => kind !== steps.at(-1)!.kind);
        const path = [...start, ...repeats.slice(0, limit)];
        if (limit > 0) this.#addRace(stages.survey - 1, { path, first: label, second: label });
        return true;
      };
      this.#queue.push({ rank: stages.survey, path: start, run: findLimit });
    }
    return true;
  }

  #addVisit(place: Place): void {
    this.#queue.push({ ...place, run: () => this.#visit(place).then(() => true) });
  }

  /** The shards take turns, so they must all list the same races. */
  #addRace(rank: number, race: Race): void {
    const { index, count } = this.#runs.context.shard;
    const { path, second } = race;
    const run = async (): Promise<boolean> => {
      const outcomes = await this.runner.run(race);
      if (outcomes === undefined) return false;
      if (outcomes.length > 0) this.#raced[typeof second === 'number' ? 'pairs' : 'faults'] += 1;
      const runLateSteps = async (): Promise<boolean> =>
        (await this.runner.run(race, racePositionsMax, Infinity)) !== undefined;
      if (outcomes.length === racePositionsMax)
        this.#queue.push({ rank: stages.lateSteps, path, run: runLateSteps });
      return true;
    };
    if (this.#listedRaces % count === index) this.#queue.push({ rank, path, run });
    this.#listedRaces += 1;
  }

  #isNew(...parts: unknown[]): boolean {
    return addIfNew(this.#kinds, JSON.stringify(parts));
  }

  /** How often these parts have occurred before in the group of a call. */
  #count(label: number, ...parts: unknown[]): number {
    const key = JSON.stringify([this.dependencies.groupOf([label]), parts]);
    return this.#counts.set(key, (this.#counts.get(key) ?? -1) + 1).get(key)!;
  }

  async #visit(task: Place): Promise<void> {
    const { dependencies } = this;
    const { policy } = this.#context;
    const { path } = task;
    const key = await this.keyOf(path);
    if (path.length >= (this.visited.get(key)?.length ?? Infinity)) return;
    this.visited.set(key, path);
    this.newlyVisited.push(path);
    const steps = await this.stepsAt(path);
    this.#queueSuccessors(path, steps);
    for (const [a, step] of steps) {
      if (!policy.mayOverlap(a) || !policy.traitsOf(a).pauses) continue;
      if (policy.faultsMax > 0 && this.#isNew(policy.actionOf(a), step.kind))
        for (const fault of ['crash', 'fail'] as const)
          this.#add(task, dependencies.writes(a, step) ? delays.fault : delays.readers, a, fault);
      if (policy.observed.hasStoreChoices) this.#addChoices(task, [a, step], steps);
      for (const other of steps) await this.#addIfNew(task, [a, step], other);
    }
  }

  /** Equal for paths that lead to the same state. */
  async keyOf(path: RacePath): Promise<string> {
    let key = await this.#model.stateKey(path);
    for (const label of this.#witnesses)
      key += (await this.dependencies.step(path, label)).results.join();
    return key;
  }

  /** What each call does in a state. It also learns the dependencies of the branches that are new. */
  async stepsAt(path: RacePath): Promise<Map<number, RaceStep>> {
    const { dependencies } = this;
    const { policy } = this.#context;
    const steps = new Map<number, RaceStep>();
    for (const label of policy.labels) steps.set(label, await dependencies.step(path, label));
    for (const [label, step] of steps) {
      const { kind, changes } = step;
      const requests = step.requests.map((request) => request || label);
      // The probes of all writers include the requests of the initial state.
      if (path.length === 1) this.#isNew(requests);
      if (this.#isNew(changes.length > 0 ? requests.slice(0, -1) : requests) && path.length > 1)
        await dependencies.probeReads(path, label);
      const isIdle = dependencies.isIdle(label, step);
      // Other calls may notice only that a limit was reached.
      const isRepeat = path.slice(1).filter((each) => each === label).length > 1;
      const isLast = isRepeat && path.length > depthMax;
      if ((isIdle && !isRepeat) || !this.#isNew(label, kind, isLast)) continue;
      await dependencies.probeEffects(path, label, step);
    }
    return steps;
  }

  /** A stale read or a short page depends on the writes before it, so each kind of write goes first. */
  #addChoices(task: Place, [a, { kind }]: Call, others: Iterable<Call>): void {
    const { policy, lister } = this.#context;
    const affects = (label: number): boolean => this.dependencies.affects(label, a);
    const call = [policy.actionOf(a), kind, task.path.slice(1).some(affects)];
    if (this.#isNew(call)) this.#add(task, 0, a, 'choice');
    for (const [b, step] of others) {
      const write = [policy.actionOf(b), step.kind, lister.sharedArguments(a, b)];
      if (step.changes.length > 0 && affects(b) && this.#isNew(call, write))
        this.#add({ ...task, path: [...task.path, b] }, 1, a, 'choice');
    }
  }

  #add({ rank, path }: Place, delay: number, first: number, second: Race['second']): void {
    const splitsRetry = typeof second === 'number' && this.dependencies.affects(second, first);
    this.#addRace(rank + delay, { path, first, second, splitsRetry });
  }

  /** The calls that show the state which nothing observes, such as a warm cache. */
  get #witnesses(): number[] {
    const { labels } = this.#context.policy;
    const writers = labels.filter((a) => this.dependencies.isHiddenWriter(a));
    return labels.filter((b) => writers.some((a) => this.dependencies.affects(a, b)));
  }

  changesState(label: number, { changes }: RaceStep): boolean {
    return changes.length > 0 || this.#witnesses.some((b) => this.dependencies.affects(label, b));
  }

  /** A state is promising if its last call is of a new kind, affects one, or nears a limit by repeating. */
  #queueSuccessors(path: RacePath, steps: Map<number, RaceStep>): void {
    const { dependencies } = this;
    const { policy } = this.#context;
    const calls = path.slice(1);
    const group = dependencies.groupOf(calls);
    const novel = [...steps].filter(([a, { kind }]) => !this.#count(a, policy.actionOf(a), kind));
    for (const [label, step] of steps) {
      if (!this.changesState(label, step)) continue;
      let isPromising = calls.length === 0 || novel.some(([b]) => dependencies.affects(label, b));
      if (!isPromising && !group.includes(label)) continue;
      const action = policy.actionOf(label);
      const repeats = calls.filter((a) => policy.actionOf(a) === action).length;
      isPromising ||= repeats > 0 && !this.#count(label, action, repeats);
      if (!isPromising || calls.length >= depthMax) continue;
      const rank = path.length + this.#count(label, path.length) / statesPerRank;
      this.#addVisit({ rank, path: [...path, label] });
    }
  }

  /** Adds a pair unless its kind is known. Pairs of related writes come first. */
  async #addIfNew(at: Place, [a, first]: Call, [b, second]: Call): Promise<void> {
    const { dependencies } = this;
    const { policy, lister } = this.#context;
    if (!policy.mayOverlap(b)) return;
    const actions = [policy.actionOf(a), policy.actionOf(b)];
    const [writesA, writesB] = [dependencies.writes(a, first), dependencies.writes(b, second)];
    const isRelated = dependencies.areRelated(a, b);
    // Calls that are unrelated in a spec may share a row in the code, so they are only delayed.
    if (!isRelated && !policy.hasSpec) {
      const isNew = writesA && writesB ? this.#isNew(...actions) : this.#isNew(actions.sort());
      return isNew ? this.#add(at, stages.unrelated, a, b) : undefined;
    }
    const afterFirst = writesA ? await dependencies.step([...at.path, a], b) : second;
    const afterSecond = writesB ? await dependencies.step([...at.path, b], a) : first;
    const conflicts = second.requests.map((request) => first.requests.indexOf(request));
    const kinds = [first, second, afterFirst, afterSecond].map(({ kind }) => kind);
    if (!this.#isNew(actions, lister.sharedArguments(a, b), conflicts, kinds)) return;
    const hasIdleCall =
      dependencies.isIdle(a, first, afterSecond) || dependencies.isIdle(b, second, afterFirst);
    const delay = (hasIdleCall ? delays.idleCall : 0) + (isRelated ? 0 : delays.unrelated);
    this.#add(at, writesA || writesB ? delay : delays.readers, a, b);
  }
}
