/**
 * Lists and runs the races that the short races leave out, because those try each kind of pair once.
 *
 * - Two calls that share data are raced in every state that their group reaches.
 * - Two calls that share none may share memory, so they are raced wherever one has a new result.
 * - Each schedule of a pair is extended by a third call, or by a switch to the other call.
 *
 * Each task adds those that follow from it: a state its pairs and successors, and a schedule its
 * extensions. So a group is complete to a depth exactly if none of its tasks within that depth is
 * pending. The ranks only order the tasks, and no claim depends on them.
 *
 * The best sign of a race of three calls is contention between two: a call waited, or took a branch
 * that it takes in neither sequential order. That is the code of locks, retries and shared requests.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { Dependencies, RacePath, RaceStep } from './dependencies.ts';
import { RaceQueue, type RankedTask } from './raceQueue.ts';
import { raceKey, type Interruption, type Opening, type RaceOutcome } from './raceRunner.ts';
import type { RaceRunner } from './raceRunner.ts';
import type { SearchContext } from './scheduledRun.ts';
import type { Race, ShortRaces } from './shortRaces.ts';

export interface DeeperTask extends RankedTask {
  /** What is incomplete at the depth of `path` while it is pending. Triples build on pairs. */
  readonly claim: 'pairs' | 'triples' | 'unrelated' | 'none';
  readonly path: RacePath;
  /** The calls that race. Empty for the visit of a state. */
  readonly calls: readonly number[];
  /** Returns false if the budget ended first. */
  run(): Promise<boolean>;
}

type RaceTask = Omit<DeeperTask, 'owner' | 'path' | 'calls'> & { furtherCalls?: number[] };
type RaceOfCalls = Race & { readonly second: number };

/** A pair in one state, with what its calls do there in either order. */
interface Pair extends RaceOfCalls {
  readonly alone: readonly [RaceStep, RaceStep];
  readonly afterOther: readonly [RaceStep, RaceStep];
  /** The actions, and which of their arguments are equal. */
  readonly actions: string;
  readonly kind: string;
}

/** What each circumstance adds to the rank of a task. */
const ranks = {
  callOnPath: 0.25,
  /** A call that can write, but does not here. */
  idleCall: 3,
  unrelatedActions: 2,
  uncontended: 1.5,
  /** The interrupted call has made its last store call, so only memory could be affected. */
  afterLastStep: 4,
  outsideStall: { contended: 0.5, uncontended: 2.5 },
  reader: 1.5,
  furtherInterruption: 1,
};
/** A group is finished once its races have run in the states within this many calls of the start. */
export const targetDepths = { pairs: 2, triples: 0 } as const;
const depthMax = 16;
/** Correct code may give up after a few attempts, so no more calls contend. A wait does not count. */
const contendersMax = 3;
const interruptionsMax = 3;
/** Later openings, as of a call that polls, are used only while the first call is stalled. */
const openingsMax = 24;

export class DeeperRaces<S> {
  readonly queue: RaceQueue<DeeperTask> = new RaceQueue();
  /** The pending tasks that keep a group from being finished. */
  readonly withinTarget: Set<DeeperTask> = new Set();
  /** The states that are too deep to visit. A counter has no last state. */
  readonly beyondReach: RacePath[] = [];
  readonly #dependencies: Dependencies<S>;
  readonly #runner: RaceRunner<S>;
  readonly #known = new Set<string>();
  readonly #pathByState = new Map<string, RacePath>();
  /** For each call, where it does the most. A call that is refused at once shares nothing. */
  readonly #busiest = new Map<number, { path: RacePath; requests: number }>();
  /** The schedules whose third calls have been listed, and how many calls were then related. */
  readonly #extended = new Map<RaceOutcome, { pair: Pair; relatedCount: number }>();
  #knownEdges = -1;
  readonly #context: SearchContext<S>;
  readonly #shortRaces: ShortRaces<S>;
  /** With several shards: whether this one runs a pair. */
  readonly #owns: (pair: string) => boolean;

  constructor(
    context: SearchContext<S>,
    shortRaces: ShortRaces<S>,
    owns: (pair: string) => boolean,
  ) {
    this.#context = context;
    this.#shortRaces = shortRaces;
    this.#owns = owns;
    this.#dependencies = shortRaces.dependencies;
    this.#runner = shortRaces.runner;
  }

  /** Adds the states of the short races, and all states again if a dependency has been learned. */
  refresh(): void {
    if (this.#knownEdges !== this.#dependencies.edges.size) {
      this.#knownEdges = this.#dependencies.edges.size;
      const paths = [...this.#pathByState.values()];
      this.#pathByState.clear();
      for (const node of this.#context.policy.rules.starts) this.#addState([node]);
      for (const path of paths) this.#enqueue({ ...this.#visitOf(path), likenesses: [] });
      for (const [outcome, { pair, relatedCount }] of this.#extended) {
        if (relatedCount === this.#relatedTo(pair.first).length) continue;
        this.#extended.delete(outcome);
        this.#addExtensions(pair, outcome, 'triples');
      }
    }
    for (const path of this.#shortRaces.newlyVisited.splice(0)) this.#addState(path);
  }

  finish(task: DeeperTask, calls: number): void {
    this.withinTarget.delete(task);
    this.queue.finish(task, calls);
  }

  #enqueue(task: DeeperTask): void {
    const { claim, path } = task;
    this.queue.add(task);
    if ((claim === 'pairs' || claim === 'triples') && path.length - 1 <= targetDepths[claim])
      this.withinTarget.add(task);
  }

  #isNew(...parts: unknown[]): boolean {
    return addIfNew(this.#known, parts.join('|'));
  }

  #actionOf(label: number): string {
    return this.#context.policy.actionOf(label);
  }

  #relatedTo(label: number): number[] {
    return this.#context.policy.labels.filter((each) => this.#dependencies.areRelated(label, each));
  }

  #actionsOf(a: number, b: number): string {
    return [
      this.#actionOf(a),
      this.#actionOf(b),
      this.#context.lister.sharedArguments(a, b),
    ].join();
  }

  #add({ path, first, second }: RaceOfCalls, task: RaceTask): void {
    const calls = [first, second, ...(task.furtherCalls ?? [])];
    const rank = task.rank + ranks.callOnPath * (path.length - 1);
    // Extensions far outnumber the pairs, and must not use up their turns.
    const account = task.claim === 'none' ? 'triples' : task.claim;
    this.#enqueue({ ...task, path, calls, rank, owner: `${this.#actionOf(first)} ${account}` });
  }

  #addState(path: RacePath): void {
    if (this.#isNew('state', path)) this.#enqueue(this.#visitOf(path));
  }

  /** Repeating few actions approaches a limit, whereas mixing many mostly multiplies the states. */
  #visitOf(path: RacePath): DeeperTask {
    const actions = path.slice(1).map((label) => this.#actionOf(label));
    const owner = actions.at(-1) ?? '';
    const isMixed = new Set(actions).size > 1;
    return {
      owner,
      claim: 'pairs',
      path,
      calls: [],
      rank: ranks.callOnPath * (actions.length + 2 * new Set(actions).size),
      likenesses: [
        [`state ${actions.toSorted().join()}`, 1.5],
        [`state after ${owner} ${isMixed}`, isMixed ? 1.5 : 0],
      ],
      run: () => this.#visit(path),
    };
  }

  async #visit(path: RacePath): Promise<boolean> {
    const dependencies = this.#dependencies;
    const shortRaces = this.#shortRaces;
    const { policy } = this.#context;
    const key = await shortRaces.keyOf(path);
    if (path.length >= (this.#pathByState.get(key)?.length ?? Infinity)) return true;
    this.#pathByState.set(key, path);
    const steps = await shortRaces.stepsAt(path);
    // A state that only waits lead to belongs to every group, as the initial state does.
    const calls = path.slice(1);
    const isInGroup = calls.some((label) => dependencies.isWriter(label));
    const group = isInGroup ? dependencies.groupOf(calls) : policy.labels;
    for (const a of group) {
      const step = steps.get(a)!;
      if (shortRaces.changesState(a, step)) this.#addSuccessor([...path, a]);
      for (const b of this.#relatedTo(a)) {
        this.#addPair(path, a, b, [step, steps.get(b)!]);
        this.#addPair(path, b, a, [steps.get(b)!, step]);
      }
      if (this.#isNew('result', a, step.kind, step.results.at(-1)))
        this.#addUnrelated(path, a, steps);
    }
    return true;
  }

  #addSuccessor(path: RacePath): void {
    if (path.length <= depthMax) this.#addState(path);
    else this.beyondReach.push(path);
  }

  #mayRace({ first, second }: RaceOfCalls): boolean {
    const { policy } = this.#context;
    const mayOverlap = policy.mayOverlap(first) && policy.mayOverlap(second);
    return mayOverlap && policy.traitsOf(first).pauses === true && this.#owns(`${first} ${second}`);
  }

  /** Running the two orders is cheaper than the race, and shows how soon that is due. */
  #addPair(path: RacePath, first: number, second: number, alone: Pair['alone']): void {
    const race = { path, first, second };
    if (!this.#mayRace(race) || !this.#isNew('pair', raceKey(race))) return;
    const actions = this.#actionsOf(first, second);
    const idle = [first, second].filter((label, i) => this.#dependencies.isIdle(label, alone[i]!));
    this.#add(race, {
      claim: 'pairs',
      rank: idle.length === 2 ? 2 * ranks.idleCall : idle.length,
      likenesses: [
        [`orders ${actions} ${alone.map(({ kind }) => kind).join()} ${path.length}`, 1.5],
        [`orders ${actions}`, this.#actionOf(first) === this.#actionOf(second) ? 0.3 : 1],
        [`orders ${first} ${second} ${alone.map(({ results }) => results).join()}`, 4],
      ],
      run: async () => {
        this.#addRace(await this.#pairOf(race, alone));
        return true;
      },
    });
  }

  async #pairOf(race: RaceOfCalls, alone: Pair['alone']): Promise<Pair> {
    const dependencies = this.#dependencies;
    const { path, first, second } = race;
    const calls = [first, second];
    const after = async (own: 0 | 1): Promise<RaceStep> =>
      dependencies.writes(calls[1 - own]!, alone[1 - own]!)
        ? dependencies.step([...path, calls[1 - own]!], calls[own]!)
        : alone[own];
    const afterOther = [await after(0), await after(1)] as const;
    const actions = this.#actionsOf(first, second);
    const kind = [actions, ...[...alone, ...afterOther].map((step) => step.kind)].join();
    const splitsRetry = dependencies.affects(second, first);
    return { ...race, splitsRetry, alone, afterOther, actions, kind };
  }

  #idleRankOf({ first, second, alone, afterOther }: Pair): number {
    const idle = [first, second].filter((label, i) =>
      this.#dependencies.isIdle(label, alone[i]!, afterOther[i]!),
    );
    return idle.length * ranks.idleCall;
  }

  #addRace(pair: Pair): void {
    const { alone, afterOther, kind } = pair;
    const effect = alone.map((step, i) => differenceOf(step, afterOther[i]!)).join();
    this.#add(pair, {
      claim: 'pairs',
      rank: this.#idleRankOf(pair),
      likenesses: [
        [`pair ${kind} ${effect}`, 3],
        [`pair ${pair.actions}`, 0.5],
      ],
      run: () => this.#runPair(pair, 'triples'),
    });
  }

  #addUnrelated(path: RacePath, a: number, steps: ReadonlyMap<number, RaceStep>): void {
    const dependencies = this.#dependencies;
    const busiest = this.#busiest;
    const step = steps.get(a)!;
    const requests = step.requests.length;
    const known = busiest.get(a);
    const hasFirstData = requests === known?.requests && known.path.length === 1;
    const isBusier = requests > (known?.requests ?? -1);
    if (isBusier || (hasFirstData && !dependencies.visibleWriters.has(a)))
      busiest.set(a, { path, requests });
    for (const b of steps.keys()) {
      if (dependencies.areRelated(a, b)) continue;
      const setUp = busiest.get(b)?.path.slice(1) ?? [];
      for (const start of [[...path, ...setUp.filter((label) => !path.includes(label, 1))], path]) {
        const isSetUp = start.length > path.length || setUp.length === 0;
        this.#addUnrelatedPair({ path: start, first: a, second: b }, step, isSetUp);
        this.#addUnrelatedPair({ path: start, first: b, second: a }, step, isSetUp);
      }
    }
  }

  #addUnrelatedPair(race: RaceOfCalls, cause: RaceStep, isSetUp: boolean): void {
    const dependencies = this.#dependencies;
    const { path, first, second } = race;
    if (!this.#mayRace(race) || !this.#isNew('unrelated', raceKey(race))) return;
    const actions = [this.#actionOf(first), this.#actionOf(second)];
    const isOneStep = this.#busiest.get(first)?.requests === 1;
    const rank = (actions[0] === actions[1] ? 0 : ranks.unrelatedActions) + Number(isOneStep);
    this.#add(race, {
      claim: 'unrelated',
      // The short races cover the initial state.
      rank: rank + Number(!isSetUp) + Number(path.length === 1),
      likenesses: [
        [
          `unrelated ${actions.join()} ${cause.kind} ${Math.min(2, new Set(path.slice(1)).size)}`,
          1.5,
        ],
        [`unrelated ${actions.join()}`, 0.5],
        [`unrelated ${actions[0]!} ${rank}`, 0.3],
      ],
      run: async () => {
        const own = await dependencies.step(path, first);
        const other = await dependencies.step(path, second);
        return this.#runPair(await this.#pairOf(race, [own, other]), 'none');
      },
    });
  }

  async #runPair(pair: Pair, claim: 'triples' | 'none'): Promise<boolean> {
    const outcomes = await this.#runner.run(pair, 0, Infinity);
    for (const outcome of outcomes ?? [])
      if (claim === 'triples' || this.#isContended(pair, outcome))
        this.#addExtensions(pair, outcome, claim);
    return outcomes !== undefined;
  }

  #isContended({ alone, afterOther }: Pair, { hasWaited, branches }: RaceOutcome): boolean {
    const isUsual = (i: 0 | 1): boolean =>
      [alone[i], afterOther[i]].some(({ branch = branches[i] }) => branch === branches[i]);
    return hasWaited || !isUsual(0) || !isUsual(1);
  }

  /** Most schedules are never extended, so their extensions are listed only when they are due. */
  #addExtensions(pair: Pair, outcome: RaceOutcome, claim: 'triples' | 'none'): void {
    const { position, interruptions, branches } = outcome;
    const isContended = this.#isContended(pair, outcome);
    const rank =
      this.#idleRankOf(pair) +
      (isContended ? 0 : ranks.uncontended) +
      interruptions.length * ranks.furtherInterruption;
    this.#add(pair, {
      claim,
      rank,
      likenesses: [[`extend ${pair.kind} ${position} ${branches.join()}`, 2]],
      run: async () => {
        await this.#listExtensions(pair, outcome, claim, rank);
        return true;
      },
    });
  }

  async #listExtensions(
    pair: Pair,
    outcome: RaceOutcome,
    claim: 'triples' | 'none',
    baseRank: number,
  ): Promise<void> {
    const { interruptions, openings } = outcome;
    const isContended = this.#isContended(pair, outcome);
    const relatedCount = this.#relatedTo(pair.first).length;
    if (claim === 'triples') this.#extended.set(outcome, { pair, relatedCount });
    const thirds = await this.#thirdCalls(pair, outcome);
    // Through memory, the first call may still matter to others after its last store call.
    const mayUseMemory = isContended || this.#dependencies.isHiddenWriter(pair.first);
    const rankAt = ({ isInStall, isLast }: Opening): number =>
      (isInStall ? 0 : ranks.outsideStall[isContended ? 'contended' : 'uncontended']) +
      (isLast && !(isInStall && mayUseMemory) ? ranks.afterLastStep : 0);
    for (const [at, opening] of openings.entries()) {
      const isTooLate = at >= openingsMax && !opening.isInStall;
      if (at <= (interruptions.at(-1)?.at ?? -1) || isTooLate) continue;
      const switches = opening.maySwitch ? [{ by: 'switch', rank: 0, kind: '' } as const] : [];
      for (const { by, rank, kind } of [...switches, ...thirds]) {
        const isClaimed = opening.isInStall && by !== 'switch';
        const task = { claim: isClaimed ? claim : 'none', rank: baseRank + rankAt(opening) + rank };
        this.#addExtension(pair, outcome, { at, by }, kind, task);
      }
    }
    if (isContended && interruptions.length === 0) await this.#addLateRivals(pair, outcome);
  }

  /** A rival that joins or waits for the first call may be wrong to do so after a write. */
  async #addLateRivals(pair: Pair, { position, openings }: RaceOutcome): Promise<void> {
    const dependencies = this.#dependencies;
    const { path, first, second: rival } = pair;
    const isAfterLastStep = openings.find(({ isInStall }) => isInStall)?.isLast === true;
    if (!isAfterLastStep && dependencies.visibleWriters.has(rival)) return;
    for (const second of this.#context.policy.labels) {
      if (!dependencies.affects(second, rival)) continue;
      if (!dependencies.writes(second, await dependencies.step(path, second))) continue;
      const race = { path, first, second };
      this.#add(race, {
        claim: 'none',
        furtherCalls: [rival],
        rank: 0,
        likenesses: [[`late ${pair.actions} ${position} ${this.#actionOf(second)}`, 2]],
        run: async () => {
          const outcome = await this.#runner.runInterrupted(race, position, []);
          const at = outcome?.openings.findIndex(({ isInStall }) => isInStall);
          if (at === undefined) return false;
          const late = [{ at, by: rival }];
          return (await this.#runner.runInterrupted(race, position, late)) !== undefined;
        },
      });
    }
  }

  async #thirdCalls(
    pair: Pair,
    outcome: RaceOutcome,
  ): Promise<{ by: number; rank: number; kind: string }[]> {
    const dependencies = this.#dependencies;
    const { policy, lister } = this.#context;
    const { path, first, second, alone } = pair;
    const contenders = [first, second, ...outcome.interruptions.map(({ by }) => by)].filter(
      (by) => by !== 'switch' && policy.traitsOf(by).advancesTime !== true,
    );
    if (contenders.length >= contendersMax) return [];
    const isRival = (label: number): boolean =>
      policy.mayOverlap(label) && (label === second || dependencies.areRelated(first, label));
    const doesSecondWrite = dependencies.writes(second, alone[1]);
    // A second call that was turned away, or that waits, has left the state as it was.
    const isSecondHeldUp = outcome.hasWaited || outcome.branches[1] !== alone[1].branch;
    const thirds = [];
    for (const by of policy.labels.filter(isRival)) {
      const step = await dependencies.step(doesSecondWrite ? [...path, second] : path, by);
      const steps = isSecondHeldUp ? [step, await dependencies.step(path, by)] : [step];
      const readerCount = Number(!doesSecondWrite) + Number(!dependencies.writes(by, ...steps));
      // Two readers can disagree only about a call that writes twice.
      const readerRank = alone[0].changes.length > 1 ? 0.5 : ranks.reader;
      const rank = dependencies.isIdle(by, ...steps) ? ranks.idleCall : readerCount * readerRank;
      const shared = [first, second].map((label) => lister.sharedArguments(label, by));
      // Writing again what the path wrote may restore the state exactly, which hides a change.
      const kind = [...shared, step.kind, path.includes(by, 1)].join();
      thirds.push({ by, rank, kind });
    }
    return thirds;
  }

  #addExtension(
    pair: Pair,
    { position, interruptions: earlier }: RaceOutcome,
    added: Interruption,
    kind: string,
    { claim, rank }: Pick<DeeperTask, 'claim' | 'rank'>,
  ): void {
    const { first, second } = pair;
    const interruptions = [...earlier, added];
    const places = interruptions.map(({ at }) => at).join();
    const further = interruptions.map(({ by }) => by);
    if (!this.#isNew('extension', raceKey(pair), position, places, further, claim)) return;
    const names = [first, second, ...further].map((by) => by === 'switch' || this.#actionOf(by));
    const shape = `${names.join()} ${position} ${places}`;
    this.#add(pair, {
      claim,
      furtherCalls: further.filter((by) => by !== 'switch'),
      rank,
      likenesses: [
        [`${shape} ${pair.kind} ${kind}`, 2],
        [shape, 1],
        [names.join(), 0.3],
      ],
      run: async () => {
        const outcome = await this.#runner.runInterrupted(pair, position, interruptions);
        if (outcome === undefined) return false;
        if (interruptions.length < interruptionsMax && this.#isContended(pair, outcome))
          this.#addExtensions(pair, outcome, 'none');
        return true;
      },
    });
  }
}

/**
 * Where the requests and the result of a call change if another call precedes it. A count changes
 * in every state, but a price only at its limit.
 */
function differenceOf(alone: RaceStep, after: RaceStep): string {
  const fieldsOf = ({ requests, results }: RaceStep): string[] =>
    [...requests, results.at(-1)]
      .join()
      .replaceAll(/\[[^[\]]*\]/g, '')
      .split(',');
  const [before, now] = [fieldsOf(alone), fieldsOf(after)];
  const differing = [...before.keys()].filter((i) => before[i] !== now[i]);
  return `${differing.join()} ${after.changes.length - alone.changes.length}`;
}
