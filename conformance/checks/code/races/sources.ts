/** The sources of the tasks of a search of schedules. `plan.ts` chooses among them. */
import { hashParts } from '../../../base/cache/contentHash.ts';
import { Random } from '../../../base/runtime/random.ts';
import type { Cost } from '../../../base/runtime/scheduler.ts';
import type { RaceModel } from './dependencies.ts';
import { GroupSearch } from './groupSearch.ts';
import { PctScheduler } from './pct.ts';
import type { SearchRuns } from './searchRuns.ts';
import { ShortRaces } from './shortRaces.ts';
import { SystematicSearch } from './systematic.ts';

export type ClaimName = 'firstBound' | 'pairBound' | 'initialRaces' | 'shortRaces' | 'groups';

export interface Task {
  /** The claim that cannot hold while this task is pending. */
  readonly claim?: ClaimName | undefined;
  run(): Promise<void>;
}

export interface Claim {
  readonly name: ClaimName;
  /** Running a task may list further ones. */
  readonly pendingTasks: number;
  /** A quick, low estimate of the further calls that complete it, from the states that are known. */
  readonly callsNeeded: number;
  /** The same for advice, which includes the states and tasks that are still to be found. */
  readonly callsToFinish: number;
  readonly next: () => Task | undefined;
}

const sampledCalls = [6, 12, 24];

export class Sources<S> {
  readonly systematic: SystematicSearch;
  /** Absent if the code has no store, between whose calls it could be interrupted. */
  readonly races: { readonly short: ShortRaces<S>; readonly groups: GroupSearch<S> } | undefined;
  /** The lowest bound that is worth claiming, from every state. */
  readonly firstBound: Claim;
  /** Two calls with one interruption, from every state. */
  readonly pairBound: Claim;
  readonly #pairLevel: number;
  /** Each kind of pair of calls and of fault: in the initial state, and in every state that has a new kind. */
  readonly initialRaces: Claim;
  readonly shortRaces: Claim;
  /** All races of two and three calls that share data, near the initial state. */
  readonly groups: Claim;
  sampledRuns: number;
  readonly #random: Random;
  readonly #runs: SearchRuns<S>;

  constructor(runs: SearchRuns<S>, states: RaceModel) {
    this.#runs = runs;
    const { context } = runs.runner;
    const { settings, shard } = runs.context;
    const owns = (start: string): boolean =>
      shard.count === 1 ||
      Number.parseInt(hashParts([start]).slice(0, 8), 16) % shard.count === shard.index;
    this.systematic = new SystematicSearch({ bounds: runs.bounds, owns });
    this.#random = new Random(settings.seed, -2 - 2 * shard.index);
    this.sampledRuns = runs.runner.runs;
    if (context.policy.observed.usesStore) {
      const short = new ShortRaces(runs, states);
      this.races = { short, groups: new GroupSearch(runs, short, owns) };
    }
    const { nodeCount } = context.policy.rules;
    this.#pairLevel = runs.bounds.findIndex(({ calls }) => calls > 1);
    this.firstBound = boundClaim('firstBound', this, () => this.claimedLevel(), nodeCount);
    this.pairBound = boundClaim('pairBound', this, () => this.#pairLevel);
    this.initialRaces = this.races?.short.claim('initialRaces') ?? emptyClaim('initialRaces');
    this.shortRaces = this.races?.short.claim('shortRaces') ?? emptyClaim('shortRaces');
    this.groups = this.races?.groups ?? emptyClaim('groups');
  }

  /** One call cannot race, and a fault counts only if some store call can fail. */
  isWorthClaiming({ calls, faults }: Cost): boolean {
    const { hasFallibleCall } = this.#runs.runner;
    return faults > 0 ? hasFallibleCall && this.#runs.survivesFaults : calls > 1;
  }

  /** The index of the lowest bound that is worth claiming, among those from `level` on. */
  claimedLevel(level = 0): number {
    const found = this.#runs.bounds.findIndex(
      (each, i) => i >= level && this.isWorthClaiming(each),
    );
    return found < 0 ? this.#runs.bounds.length - 1 : found;
  }

  /** A race of two or three calls, in any state that their group reaches. */
  readonly likeliestDeeperRace = (): Task | undefined => {
    // Shards must list their short races alike, so nothing else may learn a dependency meanwhile.
    const mustWait = this.#runs.context.shard.count > 1 && this.shortRaces.pendingTasks > 0;
    return mustWait ? undefined : this.races?.groups.likeliest();
  };

  /** The untried schedule that is least like those that have run. */
  readonly novelSchedule = (): Task | undefined => this.#systematicTask('novelty');

  /** An untried schedule within the lowest open bound, from the nearest state. */
  readonly lowestBound = (): Task | undefined => this.#systematicTask('bound');

  /** Only these schedules are long, and begin a call a few microtasks after another. */
  readonly randomSchedule = (): Task | undefined => {
    const random = this.#random;
    const runs = this.#runs;
    const run = async (): Promise<void> => {
      const scheduler = new PctScheduler(random, random.pick(sampledCalls));
      await runs.run(scheduler, { seed: random.below(2 ** 31) });
      this.sampledRuns += 1;
    };
    return this.#hasStarts ? { run } : undefined;
  };

  /** Without a spec, the short races find the states from which other schedules start. */
  get #hasStarts(): boolean {
    return this.#runs.runner.context.policy.hasSpec || this.shortRaces.pendingTasks === 0;
  }

  #systematicTask(order: 'novelty' | 'bound'): Task | undefined {
    const { systematic } = this;
    const runs = this.#runs;
    const level = this.claimedLevel(systematic.openLevel);
    const scheduler = this.#hasStarts ? systematic.next(order, level) : undefined;
    if (scheduler === undefined) return undefined;
    const isClaimed = order === 'bound' && level <= this.#pairLevel;
    const claim = level === this.claimedLevel() ? 'firstBound' : 'pairBound';
    return {
      claim: isClaimed ? claim : undefined,
      run: async () => systematic.endRun(runs.isWhole(await runs.run(scheduler, {}))),
    };
  }
}

const emptyClaim = (name: ClaimName): Claim => ({
  name,
  pendingTasks: 0,
  callsNeeded: 0,
  callsToFinish: 0,
  next: () => undefined,
});

/** `stateCount` is absent for a bound that has no gap, and so needs no advice. */
function boundClaim<S>(
  name: ClaimName,
  sources: Sources<S>,
  levelOf: () => number,
  stateCount?: number,
): Claim {
  const { systematic } = sources;
  return {
    name,
    get pendingTasks() {
      return systematic.pendingWithin(levelOf());
    },
    get callsNeeded() {
      return systematic.estimateCalls(levelOf(), 0);
    },
    get callsToFinish() {
      return stateCount === undefined ? 0 : systematic.estimateCalls(levelOf(), stateCount);
    },
    next: sources.lowestBound,
  };
}
