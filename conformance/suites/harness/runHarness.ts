/**
 * Runs a harness, which is user code that drives a whole system, and decides its verdict. The
 * harness steers the system along tours of the models (paths through their state graphs) and along
 * the counterexamples of spec mutants, and also runs it freely from random seeds. A run has
 * "followed" a behaviour if the system took all of its steps, and otherwise reports a deviation.
 * Finally, the harness's negative controls show that it can detect a failure.
 *
 * Invariant: the runs are counted in the order of their seeds, whenever they ended, so the result
 * does not depend on the number of threads.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { codeClosure } from '../../base/userCode/codeClosure.ts';
import { assumedBuildGaps } from '../../project/config/assumedBuild.ts';
import { parallelMax } from '../../base/limits/limits.ts';
import { includesTier } from '../../base/limits/tiers.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { PlannedRuns } from './behaviours.ts';
import { HarnessThreads, NoResponseError } from './harnessThreads.ts';
import { behaviourSources, runSlots } from './runSlots.ts';
import type { BehaviourSource, HarnessRequest, RunSlot } from './runSlots.ts';
import { RunTally, type HarnessResult, type PlannedRun } from './runTally.ts';
import type { CheckedRun, HarnessDescription, HarnessJob } from './worker.ts';

/** A part of a harness's work that occupies one thread. */
export interface HarnessStep {
  readonly name: string;
  /** The names of the steps that it has waited for. */
  readonly after: readonly string[];
  /** Aborted when its result is no longer needed. */
  readonly signal: AbortSignal;
}

/** Shares the machine between a harness and other work. */
export interface HarnessHost {
  readonly signal: AbortSignal;
  readonly stopsAtFirstFailure?: boolean;
  /** Calls `work` when a thread is free for this step. */
  readonly schedule: <T>(step: HarnessStep, work: () => Promise<T>) => Promise<T>;
  /** Computes behaviours, once the models or mutants that they come from have been checked. */
  readonly planRuns: (step: HarnessStep, source: BehaviourSource) => Promise<PlannedRuns>;
  /** Called for each step whose result counts, in an order that is the same in every run. */
  readonly onCounted: (name: string) => void;
  /** Called before the first run, and after each. */
  readonly onProgress: (endedRuns: number, allRuns: number) => void;
}

/** The harness stops after this many failures, because further ones usually have the same cause. */
const failuresMax = 3;
/** Enough to keep every thread busy. It bounds the results that pile up behind one slow run. */
const stepsAheadMax = 4 * parallelMax;
const loading = 'loading';

/** Returns undefined if all runs of the harness belong to another tier. */
export async function runHarness(
  request: HarnessRequest,
  context: RunContext,
  host: HarnessHost,
): Promise<HarnessResult | undefined> {
  const ended = new AbortController();
  const signal = AbortSignal.any([host.signal, ended.signal]);
  const threads = new HarnessThreads(request.harness.path, context, signal);
  const tally = new RunTally(
    request.harness,
    request.tier,
    request.directories,
    context.flaggedSeed,
  );
  try {
    host.onCounted(loading);
    const description = await host.schedule({ name: loading, after: [], signal }, () =>
      threads.run<HarnessDescription>(loading, { kind: 'describe' }),
    );
    const allSlots = runSlots(request, description, context.seed);
    const slots = allSlots.filter(({ tier }) => includesTier(request.tier, tier));
    if (slots.length === 0 && allSlots.length > 0) return undefined;
    const { tours } = description[request.tier === 'long' ? 'long' : 'fast'];
    if (tours > 0 && request.models.length === 0)
      throw new UsageError(
        'no-tours',
        `the harness has a budget of tours, but no model of ${request.harness.specDirectory} is replayed`,
        'Set "replay": true for a model in models.json. If random runs suffice, set `tours: 0` in each budget of the harness.',
      );
    for (const { id, text, ...details } of assumedBuildGaps(codeClosure(request.harness.path)))
      tally.addGap(id, text, details);
    const runner = new Runner({ host, signal, threads, tally, description, slots });
    await runner.makeRuns(tours);
    if (tally.failures.length > 0) return tally.result();
    await runner.runControls();
    threads.throwIfCrashed();
    const firstGoals = request.tier === 'first' ? (description.first.required ?? []) : [];
    const isPartOfFast = request.tier === 'first' && slots.length < allSlots.length;
    const goals = new Set([...firstGoals, ...(isPartOfFast ? [] : description.required)]);
    tally.checkGoals([...goals], description.followedMin);
    return tally.result();
  } catch (error) {
    // A run that has failed is reported, whatever happened to a later one.
    if (!(error instanceof NoResponseError) && tally.failures.length === 0) throw error;
    const next =
      error instanceof NoResponseError
        ? 'Find what the run waits for. If it is only slow, raise `timeoutMs` in bisim.config.ts.'
        : 'Make the run return a `failure` instead of throwing.';
    tally.addGap('unfinished', error instanceof Error ? error.message : String(error), { next });
    return tally.result();
  } finally {
    ended.abort();
    await threads.close();
  }
}

interface RunnerParts {
  readonly host: HarnessHost;
  /** Aborted when the harness ends, for whatever reason. */
  readonly signal: AbortSignal;
  readonly threads: HarnessThreads;
  readonly tally: RunTally;
  readonly description: HarnessDescription;
  readonly slots: readonly RunSlot[];
}

/** Waits for the result of a step, and first starts the step if it has not started yet. */
type Pending<T> = () => Promise<T>;

interface Batch {
  readonly runs: { readonly planned: PlannedRun; readonly outcome: Pending<CheckedRun> }[];
  readonly missing: readonly string[];
}

class Runner {
  readonly #parts: RunnerParts;
  readonly #counted = [loading];
  readonly #unstarted = new Set<Pending<unknown>>();
  /** The steps that have started, although their results have not been asked for. */
  readonly #ahead = new Set<Pending<unknown>>();
  #endedRuns = 0;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  async makeRuns(tours: number): Promise<void> {
    const { host, tally, slots } = this.#parts;
    this.#reportProgress();
    const seedRuns = slots
      .filter((slot) => slot.kind === 'seeds')
      .map(({ kind, index, seed }) => ({ kind, title: `run ${index + 1}`, seed }));
    const seeds = this.#batchOf({ runs: seedRuns, missing: [] }, loading);
    const others = behaviourSources(slots, tours).map((source) => this.#planBatch(source));
    for (const batch of [() => Promise.resolve(seeds), ...others]) {
      const { runs, missing } = await batch();
      const next =
        'Run bisim verify without --only, and correct the model or the mutant that it reports.';
      for (const reason of missing) tally.addGap('unfinished', reason, { next });
      // A counted run is removed, so that its history does not stay in memory.
      for (let run = runs.shift(); run !== undefined; run = runs.shift()) {
        await tally.addRun(run.planned, await run.outcome());
        if (tally.failures.length >= (host.stopsAtFirstFailure ? 1 : failuresMax)) return;
      }
    }
  }

  /** Controls come after all other runs, because they may leave their faults in a thread's modules. */
  async runControls(): Promise<void> {
    const { description, tally } = this.#parts;
    const after = [...this.#counted];
    const controls = description.controls.map((name) => ({
      name,
      outcome: this.#run(name, after, { kind: 'control', name }),
    }));
    for (const { name, outcome } of controls) tally.addControl(name, await outcome());
  }

  #planBatch(source: BehaviourSource): Pending<Batch> {
    const name = source.kind === 'tours' ? `tours of ${source.model.name}` : 'counterexamples';
    return this.#pending(name, [loading], async (step) =>
      this.#batchOf(await this.#parts.host.planRuns(step, source), name),
    );
  }

  #batchOf({ runs, missing }: PlannedRuns, plannedBy: string): Batch {
    const outcomeOf = ({ behaviour, title, seed }: PlannedRun): Pending<CheckedRun> => {
      const job: HarnessJob = behaviour
        ? { kind: 'follow', behaviour, seed }
        : { kind: 'run', seed };
      return this.#run(`${title} (seed ${seed})`, [plannedBy], job);
    };
    return { runs: runs.map((planned) => ({ planned, outcome: outcomeOf(planned) })), missing };
  }

  #run(name: string, after: readonly string[], job: HarnessJob): Pending<CheckedRun> {
    const { host, threads } = this.#parts;
    return this.#pending(name, after, async (step) => {
      const run = await host.schedule(step, () => threads.run<CheckedRun>(name, job));
      this.#endedRuns += 1;
      this.#reportProgress();
      return run;
    });
  }

  /** A step starts when its result is asked for, or earlier if the harness is concurrent. */
  #pending<T>(
    name: string,
    after: readonly string[],
    start: (step: HarnessStep) => Promise<T>,
  ): Pending<T> {
    const { host, signal, description } = this.#parts;
    let started: Promise<T> | undefined;
    const step: Pending<T> = () => {
      const awaited = description.concurrent ? after : this.#counted.slice(-1);
      return (started ??= start({ name, after: awaited, signal }));
    };
    if (description.concurrent) this.#unstarted.add(step);
    this.#startAhead();
    return () => {
      const result = step();
      this.#counted.push(name);
      host.onCounted(name);
      this.#unstarted.delete(step);
      this.#ahead.delete(step);
      this.#startAhead();
      return result;
    };
  }

  #startAhead(): void {
    for (const step of this.#unstarted) {
      if (this.#ahead.size >= stepsAheadMax) return;
      this.#unstarted.delete(step);
      this.#ahead.add(step);
      // Its error matters only if the harness has not stopped at an earlier step.
      step().catch(() => undefined);
    }
  }

  #reportProgress(): void {
    const { host, slots, description } = this.#parts;
    host.onProgress(this.#endedRuns, slots.length + description.controls.length);
  }
}
