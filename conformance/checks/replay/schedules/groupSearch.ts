/**
 * Searches each group of calls beyond its short races, and says how far it got.
 *
 * The likeliest deeper races run first. Then the groups are completed near the start, the cheapest
 * first. Last, each group gets a systematic search of its own, which also combines races and faults.
 */
import { sum } from '../../../base/collections/sum.ts';
import type { Cost, Scheduler } from '../../../base/runtime/scheduler.ts';
import type { ScheduleCoverage } from '../../../results/schemas/schedule.ts';
import { DeeperRaces, type DeeperTask } from './deeperRaces.ts';
import type { Dependencies } from './dependencies.ts';
import { moveOf, type RaceRunner, type TryRun } from './raceRunner.ts';
import type { Race, ShortRaces } from './shortRaces.ts';
import type { ScheduleRunner } from './scheduleRunner.ts';
import { SystematicSearch, type SystematicOptions } from './systematic.ts';

/** A group is finished once its races have run in the states within this many calls of the start. */
const targetDepths = { pairs: 2, triples: 0 } as const;
/** The fractions of the budget at which the stages end. */
export const likeliestShare = 0.6;
const finishingShare = 0.85;
const noveltyShare = 0.95;
/** For an estimate: the calls that one schedule takes, with its path and its sequential runs. */
const callsPerSchedule = 8;
/** A call that has not been raced yet is assumed to have this many steps. */
const positionsMin = 3;

type Group = readonly number[];
type Placed = Pick<DeeperTask, 'path' | 'calls'>;

export class GroupSearch<S> {
  private readonly searchByGroup = new Map<string, SystematicSearch>();
  private readonly dependencies: Dependencies<S>;
  private readonly races: DeeperRaces<S>;

  constructor(
    private readonly runner: ScheduleRunner<S>,
    shortRaces: ShortRaces<S>,
    private readonly raceRunner: RaceRunner<S>,
    private readonly options: Required<SystematicOptions> & { readonly tryRun: TryRun<S> },
  ) {
    const owns = ({ first, second }: Race): boolean => options.owns(`${first} ${second}`);
    this.dependencies = shortRaces.dependencies;
    this.races = new DeeperRaces(runner.context, shortRaces, raceRunner, options.tryRun, owns);
  }

  /** `hasSearchedAll`: a systematic search of all calls has run, which a single group would repeat. */
  async run(hasBudget: (share: number) => boolean, hasSearchedAll: boolean): Promise<void> {
    const isSystematic = this.groups.length > 1 || !hasSearchedAll;
    // With a spec, a bound in each group makes up for one that all calls together cannot complete.
    if (isSystematic && this.runner.context.policy.hasSpec)
      await this.searchSystematically(
        'bound',
        () => hasBudget(finishingShare) && !this.havePairBounds,
      );
    await this.runLikeliest(() => hasBudget(likeliestShare));
    await this.finishGroups(() => hasBudget(isSystematic ? finishingShare : 1));
    if (isSystematic) {
      await this.searchSystematically('novelty', () => hasBudget(noveltyShare));
      await this.searchSystematically('bound', () => hasBudget(1));
    }
    await this.runLikeliest(() => hasBudget(1));
  }

  private get havePairBounds(): boolean {
    const level = this.options.bounds.findIndex(({ calls }) => calls > 1);
    return this.searches.every(({ completedCount }) => completedCount > level);
  }

  get groups(): Group[] {
    return this.dependencies.groups();
  }

  async runLikeliest(hasBudget: () => boolean): Promise<void> {
    while (hasBudget()) {
      this.races.refresh();
      const task = this.races.queue.likeliest();
      if (task === undefined || !(await this.runTask(task))) return;
    }
  }

  private async finishGroups(hasBudget: () => boolean): Promise<void> {
    while (hasBudget()) {
      this.races.refresh();
      const [tasks] = this.groups
        .toSorted((a, b) => a.length - b.length)
        .map((group) => this.pendingIn(group).filter(isWithinTarget))
        .filter(({ length }) => length > 0);
      if (tasks === undefined) return;
      const nearest = tasks.reduce((least, { path }) => Math.min(least, path.length), Infinity);
      for (const task of tasks.filter(({ path }) => path.length === nearest))
        if (!hasBudget() || !(await this.runTask(task))) return;
    }
  }

  private async runTask(task: DeeperTask): Promise<boolean> {
    const callsBefore = this.runner.calls;
    if (!(await task.run())) return false;
    this.races.queue.finish(task, this.runner.calls - callsBefore);
    return true;
  }

  /** In each round, a group gets as many runs as it has calls. By bound, only the lowest groups do. */
  private async searchSystematically(
    order: 'novelty' | 'bound',
    hasBudget: () => boolean,
  ): Promise<void> {
    const open = new Map(this.groups.map((group) => [group, this.searchOf(group)]));
    while (open.size > 0) {
      const lowest = Math.min(...[...open.values()].map(({ completedCount }) => completedCount));
      for (const [group, search] of open) {
        if (order === 'bound' && search.completedCount > lowest) continue;
        const mayReadAgain = (label: number): boolean => group.includes(label);
        for (let i = 0; i < group.length; i += 1) {
          if (!hasBudget()) return;
          const scheduler = search.next(order);
          if (scheduler === undefined) {
            open.delete(group);
            break;
          }
          const result = await this.options.tryRun(confinedTo(group, scheduler), { mayReadAgain });
          search.endRun(result !== undefined && !result.failure && !this.runner.driver.isStopped);
        }
      }
    }
  }

  private searchOf(group: Group): SystematicSearch {
    const search = this.searchByGroup.get(group.join()) ?? new SystematicSearch(this.options);
    this.searchByGroup.set(group.join(), search);
    return search;
  }

  get searches(): SystematicSearch[] {
    return [...this.searchByGroup.values()];
  }

  private pendingIn(group: Group): DeeperTask[] {
    return [...this.races.queue.pending].filter(
      (task) => (task.claim === 'pairs' || task.claim === 'triples') && this.isIn(group, task),
    );
  }

  /** A reader may be in several groups, so the calls that write decide. */
  private isIn(group: Group, { path, calls }: Placed): boolean {
    const labels = [...path.slice(1), ...calls];
    const writers = labels.filter((label) => this.dependencies.isWriter(label));
    const deciding = writers.length > 0 ? writers : labels;
    return deciding.length === 0 || deciding.some((label) => group.includes(label));
  }

  /** `boundsOf` selects the bounds that a search may claim. */
  coverage(
    boundsOf: (search: SystematicSearch) => Cost[],
  ): Pick<ScheduleCoverage, 'groups' | 'unrelatedRacesLeft'> {
    this.races.refresh();
    const groups = this.groups.map((group) => {
      const pending = this.pendingIn(group);
      const tooDeep = this.races.beyondReach
        .map((path) => ({ path, calls: [] }))
        .filter((state) => this.isIn(group, state));
      const pairsLeftAt = nearestOf([...tooDeep, ...pending.filter((t) => t.claim === 'pairs')]);
      const triplesLeftAt = nearestOf([...tooDeep, ...pending]);
      const search = this.searchByGroup.get(group.join());
      return {
        calls: this.namesOf(group),
        isFinished: !pending.some(isWithinTarget),
        ...(pairsLeftAt !== undefined && { pairsLeftAt }),
        ...(triplesLeftAt !== undefined && { triplesLeftAt }),
        completed: search === undefined ? [] : boundsOf(search),
      };
    });
    const unrelated = [...this.races.queue.pending].filter(({ claim }) => claim === 'unrelated');
    return { groups, unrelatedRacesLeft: unrelated.length };
  }

  /** Estimates the further calls with which every group would be finished. */
  get budgetToFinish(): number {
    const needed = sum(this.groups, (group) => {
      const positions = Math.max(positionsMin, this.raceRunner.positionsOf(group));
      const tasks = this.pendingIn(group).filter(isWithinTarget);
      return callsPerSchedule * sum(tasks, (task) => schedulesOf(task, group.length, positions));
    });
    return needed / (finishingShare - likeliestShare);
  }

  /** An action stands for all its calls. */
  private namesOf(group: Group): string[] {
    const { policy, lister } = this.runner.context;
    const outside = policy.labels.filter((label) => !group.includes(label));
    const divided = new Set(outside.map((label) => policy.actionOf(label)));
    const nameOf = (label: number): string =>
      divided.has(policy.actionOf(label)) ? lister.textOf(label) : policy.actionOf(label);
    return [...new Set(group.map(nameOf))];
  }
}

function isWithinTarget({ claim, path }: DeeperTask): boolean {
  return path.length - 1 <= targetDepths[claim === 'pairs' ? 'pairs' : 'triples'];
}

/** Estimates the schedules of a task and of those that follow from it, in a group of `size` calls. */
function schedulesOf({ claim, path, calls }: DeeperTask, size: number, positions: number): number {
  if (claim === 'triples') return calls.length > 2 ? 1 : size;
  const depth = path.length - 1;
  const withTriples = depth <= targetDepths.triples ? 1 + size : 1;
  if (calls.length > 0) return positions * withTriples;
  // About half of the calls lead to a new state, and half of the pairs share data.
  const successors = Math.max(1, size / 2);
  const levels = Array.from({ length: targetDepths.pairs - depth }, (_, i) => i + 1);
  const laterStates = sum(levels, (level) => successors ** level);
  return size * successors * positions * (withTriples + laterStates);
}

function nearestOf(tasks: readonly Placed[]): number | undefined {
  if (tasks.length === 0) return undefined;
  return tasks.reduce((least, { path }) => Math.min(least, path.length - 1), Infinity);
}

/** Hides the calls of other groups from a scheduler. */
function confinedTo(group: Group, scheduler: Scheduler): Scheduler {
  const isAllowed = (choice: unknown): boolean => {
    const move = moveOf(choice);
    return move?.type !== 'begin' || group.includes(move.label);
  };
  return {
    pick: (point) =>
      scheduler.pick({ ...point, alternatives: () => point.alternatives().filter(isAllowed) }),
  };
}
