/** Chooses the runs of a cluster: random schedules, variations of earlier ones, long delays, crashes and aimed faults. */
import type { Shard } from '../../base/collections/shard.ts';
import type { SavedSchedule } from '../../results/schemas/schedule.ts';
import { Random } from '../../base/runtime/random.ts';
import { SwarmScheduler } from './swarm.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { ClusterRun, type CallCounts, type Interjection, type RunSetup } from './clusterRun.ts';
import { Crashes } from './crashes.ts';
import { Pauses, Stalls } from './delays.ts';
import { abstractState, Guidance } from './guidance.ts';
import { chooseAwkwardOutage, chooseOutage, promisesToSurvive } from './outages.ts';
import { Probes } from './probes.ts';
import type { ProgressPromise } from './promises.ts';
import { Proposals } from './proposals.ts';
import { Reigns } from './reigns.ts';
import { differenceBetween, finishRun, replaySchedule } from './runSchedule.ts';
import { Traffic } from './traffic.ts';

export interface SearchOptions {
  readonly seed?: number | undefined;
  /** No run starts after this many events. Default: 200,000, or no limit with `budgetMs`. */
  readonly steps?: number | undefined;
  readonly budgetMs?: number | undefined;
  /** The most events that a run adds before the network heals. Default: 300. */
  readonly depth?: number | undefined;
  readonly shard?: Shard | undefined;
  readonly signal: AbortSignal;
  /** `isFailure` marks the report that precedes shrinking, which can take longer than the search. */
  readonly onProgress?: ((text: string, isFailure?: boolean) => void) | undefined;
}

export interface Totals {
  runs: number;
  events: number;
  /** The runs whose progress was judged. */
  healedRuns: number;
  /** The runs in which the other nodes served while some were down. */
  outages: number;
  /** The nodes that were members at the end of a run whose progress was judged. */
  readonly members: Set<string>;
  /** For each excuse, the number of runs that made no progress. */
  readonly excusedRuns: Map<string, number>;
  /** See `ClusterRun.unkeptPromises`. */
  readonly unkeptPromises: Map<ProgressPromise, string>;
  /** The client histories that were checked, and those that were too hard to check. */
  histories: number;
  undecidedHistories: number;
  /** The states and steps that the rules judged. */
  observations: number;
  /** The client calls that succeeded, and those of them that the check of a history depended on. */
  readonly answeredCalls: CallCounts;
  readonly checkedCalls: CallCounts;
  /** For each node, the reads that it accepted, and those that it answered in either way. */
  readonly readsByNode: ReadonlyMap<string, { accepted: number; answered: number }>;
  conflictingAnswers: number;
  /** See `ClusterRun.unequalField`. */
  unequalField?: string | undefined;
  readonly eventCounts: Record<string, number>;
  /** For each waiver, the number of runs in which it applied. */
  readonly waivedRuns: Map<string, number>;
}

export const stepsDefault = 200_000;
const depthDefault = 300;
const depthFractions = [0.2, 0.5, 1];
const guidedShare = 0.7;
const guidedDepthFraction = 0.15;
/** The share of all events that goes to aimed faults, if more than three nodes elect leaders. */
const aimedShare = 0.75;
/** Such a run spans several elections, and may therefore be so many times as deep. */
const aimedDepthFactor = 2;
/** One in so many of them has well-timed crashes. */
const aimedCrashOdds = 8;
/** The shares below are those of the other events. This one goes to runs with long delays. */
const delayedShare = 0.25;
/** These runs have no slow links, so that the other nodes get far enough during a delay. */
const delayedSpeeds = [1, 4];
/** The share that goes to runs with well-timed crashes, if nodes restart. */
const crashShare = 0.1;
/** If views show what is durable, one in so many of the other runs has such crashes too. */
const durableCrashOdds = 3;
/** The share that goes to the healing of runs that end with an outage. */
const outageShare = 0.25;
/** The share of a time budget that the probes may add to it. */
const probeTimeShare = 0.1;

function increment(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

/** An empty run must also use up the budget. The wait for an undeclared promise could use all of it. */
const costOf = ({ decisions, wastedEvents }: ClusterRun): number =>
  Math.max(1, decisions.length - wastedEvents);

function interjectionsOf(run: ClusterRun, random: Random, hasCrashes = false): Interjection[] {
  const { changes, restarts } = run.setup.nodes.description;
  const showsDisk = restarts && [...run.views.values()].some((view) => 'durable' in view);
  const crashes = hasCrashes || (showsDisk && random.below(durableCrashOdds) === 0);
  return [
    ...(crashes ? [new Crashes(random, run)] : []),
    ...(changes.length > 0 ? [new Proposals(random, run)] : []),
  ];
}

export class FuzzSearch {
  readonly guidance: Guidance;
  readonly totals: Totals;
  /** What the probes found after a search that passed. */
  probeGaps: readonly Gap[] = [];
  /** Describes the first run that did not repeat. */
  nondeterminism: string | undefined;
  /** The events of saved schedules that were left out. */
  inapplicableEvents = 0;
  #spentEvents = 0;
  readonly #probes: Probes;
  readonly #random: Random;
  /** Runs with long delays use neither `random` nor the guidance, so tuning them changes no other run. */
  readonly #delayedRandom: Random;
  #delayedEvents = 0;
  /** The same holds for the runs with crashes, and for the choice of outages. */
  readonly #crashRandom: Random;
  #crashEvents = 0;
  readonly #outageRandom: Random;
  #outageEvents = 0;
  readonly #aimedRandom: Random;
  #aimedEvents = 0;
  readonly #occasionalTimers = new Set<string>();
  readonly #compactions = new Set<string>();
  #hasShownLeader = false;
  #setup: RunSetup;
  readonly #options: SearchOptions;

  constructor(setup: RunSetup, options: SearchOptions) {
    this.#setup = setup;
    this.#options = options;
    this.#random = new Random(options.seed ?? 1, options.shard?.index ?? 0);
    this.#delayedRandom = new Random(options.seed ?? 1, -1 - (options.shard?.index ?? 0));
    this.#crashRandom = new Random(~(options.seed ?? 1), options.shard?.index ?? 0);
    this.#outageRandom = new Random(~(options.seed ?? 1), -1 - (options.shard?.index ?? 0));
    this.#aimedRandom = new Random((options.seed ?? 1) ^ (2 ** 30), options.shard?.index ?? 0);
    if (!setup.nodes.description.repeatable)
      this.#noteNondeterminism('the cluster declares that its runs do not repeat');
    this.guidance = new Guidance(this.#random);
    this.#probes = new Probes(setup);
    this.totals = {
      runs: 0,
      events: 0,
      healedRuns: 0,
      outages: 0,
      members: new Set(),
      excusedRuns: new Map(),
      unkeptPromises: new Map(),
      histories: 0,
      undecidedHistories: 0,
      observations: 0,
      answeredCalls: { write: 0, read: 0 },
      checkedCalls: { write: 0, read: 0 },
      readsByNode: new Map(
        setup.nodes.description.nodes.map((node) => [node, { accepted: 0, answered: 0 }]),
      ),
      conflictingAnswers: 0,
      eventCounts: Object.fromEntries(setup.network.choices.map(({ kind }) => [kind, 0])),
      waivedRuns: new Map(),
    };
  }

  /**
   * Returns the first failed run. A failure that follows a waived one may only be its effect, so it
   * is returned only if the budget ends without an independent failure.
   */
  async explore(onSuspect?: (run: ClusterRun) => Promise<void>): Promise<ClusterRun | undefined> {
    const { totals, guidance } = this;
    const { budgetMs = Infinity, shard, signal, onProgress } = this.#options;
    const { steps = budgetMs === Infinity ? stepsDefault : Infinity } = this.#options;
    const deadline = performance.now() + budgetMs;
    const eventsMax = steps / (shard?.count ?? 1);
    let suspect: ClusterRun | undefined;
    while (this.#spentEvents < eventsMax && performance.now() < deadline && !signal.aborted) {
      let run = await this.#nextRun();
      if (run.unkeptPromises.size > 0)
        this.#setup = { ...this.#setup, unkeptPromises: new Set(totals.unkeptPromises.keys()) };
      // Repeating the 1st, 4th, 16th… run costs little, and finds state that leaks between runs.
      if (Math.log2(totals.runs) % 2 === 0 && run.finding === undefined)
        run = (await this.#repeat(run)) ?? run;
      if (run.finding !== undefined && run.waived.size === 0) return run;
      if (run.finding !== undefined && suspect === undefined) {
        suspect = run;
        await onSuspect?.(run);
      }
      onProgress?.(`${totals.runs} runs, ${totals.events} events, ${guidance.stateCount} states`);
    }
    // A probe compares two runs, which says nothing if they differ anyway.
    if (suspect !== undefined || this.nondeterminism !== undefined) return suspect;
    return this.#probe(performance.now() + probeTimeShare * budgetMs);
  }

  /** Returns a run of the probes that failed. Its failure stands even if it does not recur. */
  async #probe(deadline: number): Promise<ClusterRun | undefined> {
    const probes = this.#probes;
    const options = this.#options;
    const gaps = await probes.gaps(() => options.signal.aborted || performance.now() > deadline);
    const failed =
      probes.failedRun && ((await this.replayAll([probes.failedRun])) ?? probes.failedRun);
    if (failed === undefined) this.probeGaps = gaps;
    return failed;
  }

  /** Returns the first failed run. */
  async replayAll(
    schedules: readonly Pick<SavedSchedule, 'seed' | 'decisions'>[],
  ): Promise<ClusterRun | undefined> {
    const { choiceById } = this.#setup.network;
    for (const schedule of schedules) {
      const unknown = schedule.decisions.find(({ take }) => !choiceById.has(take));
      if (unknown !== undefined)
        throw new UsageError(
          'schedule',
          `this cluster has no event "${unknown.take}"`,
          'Use the cluster with which the schedule was saved.',
        );
      const run = await replaySchedule(this.#setup, schedule);
      if (!run.isOver) this.inapplicableEvents += schedule.decisions.length - run.decisions.length;
      await finishRun(run);
      this.#count(run);
      const failed = run.finding === undefined ? await this.#repeat(run) : run;
      if (failed !== undefined) return failed;
    }
    return undefined;
  }

  /** Returns the repeat if it failed, because it is as valid a run as any other. */
  async #repeat(run: ClusterRun): Promise<ClusterRun | undefined> {
    if (this.nondeterminism !== undefined) return undefined;
    const repeated = await replaySchedule(run.setup, run);
    const difference = differenceBetween(run, repeated);
    if (difference !== undefined) this.#noteNondeterminism(difference);
    return repeated.finding && repeated;
  }

  #noteNondeterminism(text: string): void {
    this.nondeterminism = text;
    this.#setup = { ...this.#setup, describesMessages: true };
  }

  #nextRun(): Promise<ClusterRun> {
    const { nodes, timeouts, restarts } = this.#setup.nodes.description;
    const canAim = nodes.length > 3 && timeouts.length > 0 && this.#hasShownLeader;
    if (canAim && this.#aimedEvents < aimedShare * this.#spentEvents) return this.#aimedRun();
    const events = this.#spentEvents - this.#aimedEvents;
    if (this.#delayedEvents < delayedShare * events) return this.#delayedRun();
    return restarts && this.#crashEvents < crashShare * events
      ? this.#crashRun()
      : this.#randomRun();
  }

  /** An outage is the last event of the schedule, so it is saved and shrunk like any other. */
  async #finish(run: ClusterRun): Promise<void> {
    const { length } = run.decisions;
    const isDue =
      this.#allowsOutage(run) &&
      this.#outageEvents <= outageShare * (this.#spentEvents - this.#aimedEvents);
    const outage = isDue ? chooseOutage(run, this.#outageRandom) : undefined;
    if (outage !== undefined) await run.takeIfPossible(outage);
    await finishRun(run);
    if (outage !== undefined) this.#outageEvents += costOf(run) - length;
    this.#count(run);
  }

  #allowsOutage(run: ClusterRun): boolean {
    const { nodes, waivers } = this.#setup;
    return (
      !run.isOver &&
      !waivers.has('progress') &&
      run.expects('outage') &&
      promisesToSurvive(nodes.description, run.views.values().next().value!)
    );
  }

  async #aimedRun(): Promise<ClusterRun> {
    const random = this.#aimedRandom;
    const { depth = depthDefault } = this.#options;
    const { changes, restarts } = this.#setup.nodes.description;
    const run = new ClusterRun(this.#setup, random.below(2 ** 31));
    await run.start();
    const proposals = changes.length > 0 ? new Proposals(random, run) : undefined;
    const crashes = restarts && random.below(aimedCrashOdds) === 0 && new Crashes(random, run);
    const interjections = [...(crashes ? [crashes] : []), ...(proposals ? [proposals] : [])];
    const eventsMax = aimedDepthFactor * depth;
    const traffic = new Traffic(random, run, interjections, this.#occasionalTimers, eventsMax);
    const propose = async (node: string): Promise<void> => proposals?.proposeAt(node);
    if (!run.isOver) await new Reigns(random, run, traffic, propose, this.#compactions).play();
    const outage = this.#allowsOutage(run) ? chooseAwkwardOutage(run, random) : undefined;
    if (outage !== undefined) await run.takeIfPossible(outage);
    await finishRun(run);
    this.#count(run);
    this.#aimedEvents += costOf(run);
    return run;
  }

  async #crashRun(): Promise<ClusterRun> {
    const random = this.#crashRandom;
    const { depth = depthDefault } = this.#options;
    const run = new ClusterRun(this.#setup, random.below(2 ** 31));
    const steps = Math.ceil(depth * random.pick(depthFractions));
    const swarm = new SwarmScheduler(random, random.below(2 ** 31), steps, delayedSpeeds);
    await run.start();
    await run.follow(swarm, interjectionsOf(run, random, true));
    await this.#finish(run);
    this.#crashEvents += costOf(run);
    return run;
  }

  async #randomRun(): Promise<ClusterRun> {
    const { guidance } = this;
    const random = this.#random;
    const { depth = depthDefault } = this.#options;
    const prefix = random.fraction() < guidedShare ? guidance.pick() : undefined;
    const seed = prefix?.seed ?? random.below(2 ** 31);
    const mixSeed = prefix?.mixSeed ?? random.below(2 ** 31);
    const run = new ClusterRun(this.#setup, seed);
    const lengths = new Map<number, number>();
    run.onChange = (node, before) => {
      const state = abstractState(node, before, run.views);
      const { length } = run.decisions;
      // What follows a waived failure is rare, but not worth repeating.
      if (!lengths.has(state) && run.waived.size === 0 && length <= depth)
        lengths.set(state, length);
    };
    await run.start();
    await run.replay(prefix?.decisions ?? []);
    const steps = Math.ceil(depth * (prefix ? guidedDepthFraction : random.pick(depthFractions)));
    await run.follow(new SwarmScheduler(random, mixSeed, steps), interjectionsOf(run, random));
    run.onChange = undefined;
    guidance.record({ seed, mixSeed, decisions: run.decisions }, lengths);
    await this.#finish(run);
    return run;
  }

  async #delayedRun(): Promise<ClusterRun> {
    const random = this.#delayedRandom;
    const { depth = depthDefault } = this.#options;
    const run = new ClusterRun(this.#setup, random.below(2 ** 31));
    const swarm = new SwarmScheduler(random, random.below(2 ** 31), depth, delayedSpeeds);
    const delays = new (random.pick([Pauses, Stalls]))(random, run);
    await run.start();
    await run.follow(swarm, interjectionsOf(run, random), (choices) => delays.allowed(choices));
    await this.#finish(run);
    this.#delayedEvents += costOf(run);
    return run;
  }

  #count(run: ClusterRun): void {
    const { decisions, isProgressJudged, historyCheck, waived } = run;
    const { totals } = this;
    const { choiceById } = this.#setup.network;
    totals.runs += 1;
    this.#hasShownLeader ||= run.hasShownLeader;
    this.#spentEvents += costOf(run);
    totals.events += Math.max(1, decisions.length);
    if (isProgressJudged) totals.healedRuns += 1;
    if (run.isOutageJudged) totals.outages += 1;
    for (const node of run.finalMembers) totals.members.add(node);
    if (run.progressExcuse !== undefined) increment(totals.excusedRuns, run.progressExcuse);
    for (const [promise, summary] of run.unkeptPromises)
      totals.unkeptPromises.set(promise, summary);
    if (historyCheck?.isDecided === true) totals.histories += 1;
    if (historyCheck?.isDecided === false) totals.undecidedHistories += 1;
    totals.checkedCalls.write += historyCheck?.write ?? 0;
    totals.checkedCalls.read += historyCheck?.read ?? 0;
    for (const [id, { op, status }] of run.history.entries()) {
      if (status === 'ok') totals.answeredCalls[op as keyof CallCounts] += 1;
      if (op !== 'read') continue;
      const reads = totals.readsByNode.get(run.servers[id]!)!;
      reads.accepted += 1;
      if (status !== 'info') reads.answered += 1;
    }
    totals.unequalField ??= run.unequalField;
    this.#probes.observe(run);
    totals.observations += run.observations;
    totals.conflictingAnswers += run.conflictingAnswers;
    for (const { take } of decisions) {
      const { kind } = choiceById.get(take)!;
      totals.eventCounts[kind] = (totals.eventCounts[kind] ?? 0) + 1;
    }
    for (const name of waived) increment(totals.waivedRuns, name);
  }
}
