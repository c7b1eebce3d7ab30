/**
 * Offers the deeper races as tasks, and says how far each group of calls has got.
 *
 * To finish the groups, all their pairs first race in the initial state. Then the smallest group
 * goes first, and within it the nearest states.
 */
import { sum } from '../../../base/collections/sum.ts';
import type { ScheduleCoverage } from '../../../results/schemas/schedule.ts';
import { DeeperRaces, targetDepths, type DeeperTask } from './deeperRaces.ts';
import type { Dependencies } from './dependencies.ts';
import type { SearchRuns } from './searchRuns.ts';
import type { ShortRaces } from './shortRaces.ts';
import type { Claim, Task } from './sources.ts';

/** For an estimate: the calls that one schedule takes, with its path and its sequential runs. */
const callsPerSchedule = 4;
/** A call that has not been raced yet is assumed to have this many steps. */
const positionsMin = 3;

type Group = readonly number[];
type Placed = Pick<DeeperTask, 'path' | 'calls'>;

export class GroupSearch<S> implements Claim {
  readonly name = 'groups';
  readonly #dependencies: Dependencies<S>;
  readonly #races: DeeperRaces<S>;
  /** The tasks that finish a group next, last first. Some may have run as the likeliest. */
  #batch: DeeperTask[] = [];
  readonly #runs: SearchRuns<S>;
  readonly #shortRaces: ShortRaces<S>;

  constructor(runs: SearchRuns<S>, shortRaces: ShortRaces<S>, owns: (start: string) => boolean) {
    this.#runs = runs;
    this.#shortRaces = shortRaces;
    this.#dependencies = shortRaces.dependencies;
    this.#races = new DeeperRaces(runs.runner.context, shortRaces, owns);
  }

  get pendingTasks(): number {
    this.#races.refresh();
    return this.#races.withinTarget.size;
  }

  get callsNeeded(): number {
    return callsPerSchedule * this.pendingTasks;
  }

  /** Unlike `callsNeeded`, it includes the tasks that are not listed yet. */
  get callsToFinish(): number {
    return sum(this.#dependencies.groups(), (group) => {
      const positions = Math.max(positionsMin, this.#shortRaces.runner.positionsOf(group));
      const tasks = this.#requiredIn(group);
      return callsPerSchedule * sum(tasks, (task) => schedulesOf(task, group.length, positions));
    });
  }

  likeliest(): Task | undefined {
    if (this.#shortRaces.visited.size === 0) return undefined;
    this.#races.refresh();
    return this.#taskOf(this.#races.queue.likeliest());
  }

  readonly next = (): Task | undefined => {
    const { withinTarget } = this.#races;
    while (this.#batch.length > 0 && !withinTarget.has(this.#batch.at(-1)!)) this.#batch.pop();
    if (this.#batch.length === 0) this.#batch = this.#nextBatch().toReversed();
    return this.#taskOf(this.#batch.at(-1));
  };

  #nextBatch(): DeeperTask[] {
    const initialPairs = [...this.#races.withinTarget].filter(
      ({ claim, path }) => claim === 'pairs' && path.length === 1,
    );
    if (initialPairs.length > 0) return initialPairs;
    for (const group of this.#dependencies.groups().toSorted((a, b) => a.length - b.length)) {
      const tasks = this.#requiredIn(group);
      const depth = nearestOf(tasks);
      if (depth !== undefined) return tasks.filter(({ path }) => path.length - 1 === depth);
    }
    return [];
  }

  #taskOf(task: DeeperTask | undefined): Task | undefined {
    if (task === undefined) return undefined;
    const { runner } = this.#runs;
    return {
      claim: this.#races.withinTarget.has(task) ? this.name : undefined,
      run: async () => {
        const callsBefore = runner.calls;
        const hasEnded = (await task.run()) && !runner.driver.isStopped;
        if (hasEnded) this.#races.finish(task, runner.calls - callsBefore);
      },
    };
  }

  #requiredIn(group: Group): DeeperTask[] {
    return [...this.#races.withinTarget].filter((task) => this.#isIn(group, task));
  }

  /** A reader may be in several groups, so the calls that write decide. */
  #isIn(group: Group, { path, calls }: Placed): boolean {
    const labels = [...path.slice(1), ...calls];
    const writers = labels.filter((label) => this.#dependencies.isWriter(label));
    const deciding = writers.length > 0 ? writers : labels;
    return deciding.length === 0 || deciding.some((label) => group.includes(label));
  }

  /** The pending tasks of a kind, and the states that are too deep to have any. */
  #left(claim: DeeperTask['claim']): Placed[] {
    const tooDeep = this.#races.beyondReach.map((path) => ({ path, calls: [] }));
    return [...tooDeep, ...[...this.#races.queue.pending].filter((task) => task.claim === claim)];
  }

  coverage(): Pick<ScheduleCoverage, 'groups' | 'unrelatedRacesLeft'> {
    this.#races.refresh();
    const [pairs, triples] = [this.#left('pairs'), this.#left('triples')];
    const groups = this.#dependencies.groups().map((group) => {
      const isIn = (placed: Placed): boolean => this.#isIn(group, placed);
      const pairsLeftAt = nearestOf(pairs.filter(isIn));
      const triplesLeftAt = nearestOf([...pairs, ...triples].filter(isIn));
      return {
        calls: this.#namesOf(group),
        isFinished: this.#requiredIn(group).length === 0,
        ...(pairsLeftAt !== undefined && { pairsLeftAt }),
        ...(triplesLeftAt !== undefined && { triplesLeftAt }),
      };
    });
    const unrelated = [...this.#races.queue.pending].filter(({ claim }) => claim === 'unrelated');
    return { groups, unrelatedRacesLeft: unrelated.length };
  }

  /** The calls that lead to the nearest state whose races were never listed. */
  unvisited(): { unvisited?: string[] } {
    const { lister } = this.#runs.runner.context;
    const visited = new Set([...this.#shortRaces.visited.values()].map((path) => path.join()));
    const left = this.#left('pairs').filter(
      ({ path, calls }) => calls.length === 0 && !visited.has(path.join()),
    );
    const depth = nearestOf(left);
    const nearest = left.find(({ path }) => path.length - 1 === depth);
    return nearest ? { unvisited: nearest.path.slice(1).map((label) => lister.textOf(label)) } : {};
  }

  /** An action stands for all its calls. */
  #namesOf(group: Group): string[] {
    const { policy, lister } = this.#runs.runner.context;
    const outside = policy.labels.filter((label) => !group.includes(label));
    const divided = new Set(outside.map((label) => policy.actionOf(label)));
    const nameOf = (label: number): string =>
      divided.has(policy.actionOf(label)) ? lister.textOf(label) : policy.actionOf(label);
    return [...new Set(group.map(nameOf))];
  }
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
