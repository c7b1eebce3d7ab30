/**
 * Takes the failures out of a search of schedules, so that the search continues as after a pass.
 *
 * A failure has effects: a wrong part of the state, a wrong result, an exception or a hang. A
 * "sighting" is an effect together with the step at which a call was disturbed. A failure whose
 * effects were all sighted before is only counted, which needs no further run. Any other is shrunk,
 * and each new effect is traced to its window (`raceWindow.ts`), which names the bug.
 */
import { performance } from 'node:perf_hooks';
import { ReplayScheduler, type Decision } from '../../../base/runtime/scheduler.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { argumentTexts } from '../../../tla/graph/labelText.ts';
import { serializeSchedule } from '../../saved/savedSchedule.ts';
import type { Disturbance, RunOptions } from './scheduledRun.ts';
import {
  shrinkPatienceMs,
  stepCountOf,
  type RunResult,
  type ScheduleRunner,
} from './scheduleRunner.ts';
import type { ReplaySettings } from '../settings/settings.ts';
import type { Waiver } from '../triage/waivers/readWaivers.ts';
import type { DistinctFailures } from '../triage/distinct/distinctFailures.ts';
import { decisiveOf, interruptEverywhere, kindOf, windowAround, windowName } from './raceWindow.ts';
import { errorSymptom, wordsOf, wrongPlaces } from '../triage/distinct/symptoms.ts';

/** Each takes up to several hundred runs. */
const diagnosesMax = 200;
/** More overlapping calls than this are tried alone only in the order in which they began. */
const permutedCallsMax = 4;

/** An effect of a shrunk schedule, traced to the steps at which a call must not be disturbed. */
interface Race<S> {
  readonly effect: string;
  readonly name: string;
  readonly sightings: readonly string[];
  /** The schedule in the window that has this effect, and the fewest others. */
  readonly example: RunResult<S>;
}

export class ScheduleTriage<S> {
  /** The time of the diagnoses, which is not taken from the search. */
  spentMs = 0;
  /** The number of failures that were recorded or counted. */
  count = 0;
  /** Once a call is known to hang, the search no longer waits the whole time limit for each. */
  runOptions: RunOptions = {};
  readonly #bugBySighting = new Map<string, ReplayFailure>();
  readonly #bugByWindow = new Map<string, ReplayFailure>();
  readonly #failureBySequence = new Map<string, RunResult<S> | undefined>();
  #diagnoses = 0;
  /** Failing runs have a budget of their own, as large as that of the search. */
  #refundableCalls: number;
  readonly #runner: ScheduleRunner<S>;
  readonly #distinct: DistinctFailures;
  readonly #settings: ReplaySettings;

  constructor(runner: ScheduleRunner<S>, distinct: DistinctFailures, settings: ReplaySettings) {
    this.#runner = runner;
    this.#distinct = distinct;
    this.#settings = settings;
    const { graph } = runner.driver;
    this.#refundableCalls = settings.steps;
    for (const name of wordsOf(graph.labels.flatMap((label) => argumentTexts(graph, label))))
      distinct.names.add(name);
  }

  /**
   * Returns the result without its failure, unless that lies outside the calls, as in `start`.
   * `waiver` is given if the run has repeated its schedule.
   */
  async absorb(result: RunResult<S>, options: RunOptions, waiver?: Waiver): Promise<RunResult<S>> {
    const runner = this.#runner;
    if (result.failure?.schedule === undefined) return result;
    const { calls, runs, disturbedRuns } = runner;
    const startedAt = performance.now();
    // A saved schedule is the subject of its run, so the failures of the calibration are not.
    if (this.#settings.schedules === undefined || options.learnsTraits !== true) {
      this.count += 1;
      const isAsSaved = waiver && this.#distinct.waivers!.isAsSaved(waiver, result.failure);
      await this.#record(result, isAsSaved ? waiver : undefined);
    }
    const refund = Math.min(this.#refundableCalls, result.run!.callCount);
    this.#refundableCalls -= refund;
    runner.calls = calls - refund - (result.judgingCalls ?? 0);
    runner.runs = runs;
    runner.disturbedRuns = disturbedRuns;
    this.spentMs += performance.now() - startedAt;
    return { ...result, failure: undefined };
  }

  /** Whether a failure is a known bug, or also occurs without its overlaps and faults. */
  async hasOtherCause(found: RunResult<S>): Promise<boolean> {
    if (this.#knownBug(found) !== undefined) return true;
    if ((await this.#sequentialCause(found)) !== undefined) return true;
    const { calls, runs, disturbedRuns } = this.#runner;
    const startedAt = performance.now();
    await this.#sightKnownRaces(found);
    Object.assign(this.#runner, { calls, runs, disturbedRuns });
    this.spentMs += performance.now() - startedAt;
    return this.#knownBug(found) !== undefined;
  }

  /** Attributes the new effects of a failure to the known bugs that have their windows. */
  async #sightKnownRaces(found: RunResult<S>): Promise<void> {
    const mayBeKnown = this.#bugByWindow.size > 0 && found.failure!.schedule !== undefined;
    // A hang or an exception has a name of its own, whatever its window.
    if (!mayBeKnown || !isWrongValue(found.failure!) || this.#diagnoses >= diagnosesMax) return;
    this.#diagnoses += 1;
    for (const { name, sightings } of await this.#racesOf(await this.#shrinkRace(found))) {
      const bug = this.#bugByWindow.get(name);
      if (bug === undefined) continue;
      for (const sighting of sightings) this.#bugBySighting.set(sighting, bug);
    }
  }

  async #record(found: RunResult<S>, waiver: Waiver | undefined): Promise<void> {
    const distinct = this.#distinct;
    const known = this.#knownBug(found);
    if (known !== undefined) {
      // Two waivers may list the same race.
      if (waiver && distinct.waivers!.covers(known))
        distinct.waivers!.addWindow(waiver, known.symptoms!.join());
      return distinct.add(known);
    }
    const sequential = await this.#sequentialCause(found);
    if (sequential !== undefined) return this.#recordSequential(sequential);
    if (this.#diagnoses >= diagnosesMax || distinct.isFull) {
      distinct.unsorted += 1;
      return;
    }
    this.#diagnoses += 1;
    if (!(await this.#isConfirmed(found))) return;
    const effects = this.#newEffects(found);
    const waive = (effect: string, name: string): void => {
      if (waiver && effects.includes(effect)) distinct.waivers!.addWindow(waiver, name);
    };
    await this.#recordRace(await this.#shrinkRace(found), stepCountOf(found.failure!), waive);
  }

  /** Shrinks a failure as long as it is a race, and keeps one of its new effects. */
  async #shrinkRace(found: RunResult<S>): Promise<RunResult<S>> {
    const effects = this.#newEffects(found);
    const shrunk = await this.#runner.shrink(
      found,
      found.failure!,
      async (each) =>
        this.#newEffects(each).some((effect) => effects.includes(effect)) &&
        (await this.#sequentialCause(each)) === undefined,
    );
    const isUsable = shrunk.failure.schedule !== undefined && this.#newEffects(shrunk).length > 0;
    return isUsable ? shrunk : found;
  }

  /** A hang that was found with little patience may be a call that is only slow. */
  async #isConfirmed({ failure, schedule }: RunResult<S>): Promise<boolean> {
    const runner = this.#runner;
    if (failure!.kind !== 'no-answer' || runner.context.policy.usesRealIo) return true;
    const wasPatient = this.runOptions.patienceMs === undefined;
    const again = new ReplayScheduler(schedule.decisions);
    const isHang = wasPatient || (await runner.run(again, schedule.seed)).failure !== undefined;
    this.runOptions = isHang ? { patienceMs: shrinkPatienceMs } : {};
    return isHang;
  }

  async #recordSequential(found: RunResult<S>): Promise<void> {
    const distinct = this.#distinct;
    const runner = this.#runner;
    const failure = found.failure!;
    const needsPatience = !distinct.has(failure) || this.runOptions.patienceMs === undefined;
    if (needsPatience && !(await this.#isConfirmed(found))) return;
    distinct.add(this.#saved(failure));
    await distinct.shrinkNew(async () => {
      const isAlike = (each: RunResult<S>): boolean => distinct.areAlike(each.failure!, failure);
      const shrunk = await runner.shrink(found, failure, isAlike);
      return this.#saved(shrunk.failure, shrunk.foundSteps);
    });
  }

  /** `onWindow` receives the name of each new race before it is recorded. */
  async #recordRace(
    shrunk: RunResult<S>,
    foundSteps: number,
    onWindow: (effect: string, name: string) => void,
  ): Promise<void> {
    const bugByExample = new Map<RunResult<S>, ReplayFailure>();
    for (const { effect, name, sightings, example } of await this.#racesOf(shrunk)) {
      let bug = this.#bugByWindow.get(name) ?? this.#bugAt(sightings) ?? bugByExample.get(example);
      if (bug === undefined) {
        const { seed, decisions } = example.schedule;
        const detailed = example === shrunk ? shrunk : await this.#follow(seed, decisions, true);
        const { failure } = this.#effectsOf(detailed).includes(effect) ? detailed : example;
        bug = { ...this.#saved(failure!, foundSteps), symptoms: [name] };
        onWindow(effect, name);
      }
      if (![...bugByExample.values()].includes(bug)) this.#distinct.add(bug);
      bugByExample.set(example, bug);
      this.#bugByWindow.set(name, bug);
      for (const sighting of sightings) this.#bugBySighting.set(sighting, bug);
    }
    await this.#distinct.shrinkNew(async (failure) => failure);
  }

  /** Traces each new effect of a shrunk schedule to its window. */
  async #racesOf(shrunk: RunResult<S>): Promise<Race<S>[]> {
    const { seed, decisions } = shrunk.schedule;
    const disturbance = decisiveOf(shrunk.run!.disturbances)!;
    const action = this.#runner.context.policy.actionOf(disturbance.call.label);
    const follow = this.#follow.bind(this, seed);
    const isSlow = shrunk.failure!.kind === 'no-answer' && this.runOptions.patienceMs === undefined;
    const isFixed =
      isSlow || this.#runner.driver.isStopped || this.#settings.schedules !== undefined;
    const interruptions = isFixed ? [] : await interruptEverywhere(decisions, disturbance, follow);
    const middle = interruptions.findIndex(({ held }) => held.place === disturbance.held!.place);
    return this.#newEffects(shrunk).map((effect) => {
      const shows = (result: RunResult<S>): boolean => this.#effectsOf(result).includes(effect);
      const window = windowAround(interruptions, middle, ({ result }) => shows(result));
      const place =
        window.length === 0
          ? `${this.#overlappingActions(shrunk).join()} ${effect}`
          : windowName(action, window[0]!.held, window.at(-1)!.held);
      // An exception or a hang is never taken for a wrong value that has the same window.
      const name = `${kindOf(disturbance)} ${place} ${isWrongValue(shrunk.failure!) ? '' : effect}`;
      const sightings = [disturbance, ...window.map(({ held }) => ({ ...disturbance, held }))].map(
        (each) => this.#sightingOf(each, effect),
      );
      // Where two windows overlap, a schedule shows both bugs. Another may show this one alone.
      const example = window
        .map(({ result }) => result)
        .filter(shows)
        .reduce((a, b) => (this.#effectsOf(b).length < this.#effectsOf(a).length ? b : a), shrunk);
      return { effect, name, sightings, example };
    });
  }

  #follow(seed: number, decisions: readonly Decision[], isDetailed = false): Promise<RunResult<S>> {
    const options = { ...this.runOptions, isDetailed };
    return this.#runner.run(new ReplayScheduler(decisions), seed, options);
  }

  #saved({ failing: _, ...failure }: ReplayFailure, foundSteps?: number): ReplayFailure {
    if (failure.schedule === undefined) return failure;
    const trace = serializeSchedule(this.#runner.driver.binding.name, failure);
    const steps = stepCountOf(failure);
    return { ...failure, trace, steps, foundSteps: foundSteps ?? steps };
  }

  /** A failing run of the same calls without overlaps and faults. Their bug is then no race. */
  async #sequentialCause(found: RunResult<S>): Promise<RunResult<S> | undefined> {
    const { lister, policy } = this.#runner.context;
    const { disturbances, episodes } = found.run!;
    if (disturbances.length === 0) return found;
    if (!policy.hasSpec) return undefined;
    const { seed, decisions } = found.schedule;
    const start = decisions.slice(0, 1).filter(({ insteadOf }) => insteadOf !== undefined);
    const calls = episodes
      .filter((episode) => episode.calls.length > 0)
      .map((episode) => episode.calls.map(({ label }) => ({ take: lister.textOf(label) })));
    const last = calls.pop() ?? [];
    for (const order of last.length > permutedCallsMax ? [last] : permutations(last)) {
      const sequence = [...start, ...calls.flat(), ...order];
      const key = JSON.stringify(sequence);
      if (!this.#failureBySequence.has(key)) {
        const result = await this.#runner.run(new ReplayScheduler(sequence), seed, this.runOptions);
        this.#failureBySequence.set(key, result.failure?.schedule && result);
      }
      const failed = this.#failureBySequence.get(key);
      if (failed !== undefined) return failed;
    }
    return undefined;
  }

  #effectsOf({ failure, run }: RunResult<S>): string[] {
    const { names } = this.#distinct;
    if (failure?.schedule === undefined) return [];
    if (!isWrongValue(failure)) return [errorSymptom(failure, names)];
    const places = wrongPlaces(failure, names);
    const hasWrongResult = failure.hasWrongReply ?? run!.episode.linearize().ends.length === 0;
    return hasWrongResult || places.length === 0 ? [...places, 'a result'] : places;
  }

  #newEffects(result: RunResult<S>): string[] {
    return this.#effectsOf(result).filter((effect) => !this.#bugBehind(result, effect));
  }

  /** Undefined unless known bugs explain every effect. */
  #knownBug(result: RunResult<S>): ReplayFailure | undefined {
    const bugs = this.#effectsOf(result).map((effect) => this.#bugBehind(result, effect));
    return bugs.includes(undefined) ? undefined : bugs[0];
  }

  #bugBehind({ run }: RunResult<S>, effect: string): ReplayFailure | undefined {
    return this.#bugAt(run!.disturbances.map((each) => this.#sightingOf(each, effect)));
  }

  #bugAt(sightings: readonly string[]): ReplayFailure | undefined {
    return sightings.map((each) => this.#bugBySighting.get(each)).find((bug) => bug !== undefined);
  }

  #sightingOf(disturbance: Disturbance, effect: string): string {
    const { call, held } = disturbance;
    const action = this.#runner.context.policy.actionOf(call.label);
    return [kindOf(disturbance), action, held?.place, held?.statement, effect].join(' ');
  }

  #overlappingActions({ run }: RunResult<S>): string[] {
    const { call } = decisiveOf(run!.disturbances)!;
    const { calls } = run!.episodes.find((episode) => episode.calls.includes(call))!;
    const { policy } = this.#runner.context;
    return [...new Set(calls.map(({ label }) => policy.actionOf(label)))].sort();
  }
}

const isWrongValue = ({ kind }: ReplayFailure): boolean => kind !== 'threw' && kind !== 'no-answer';

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((first, i) =>
    permutations(items.toSpliced(i, 1)).map((rest) => [first, ...rest]),
  );
}
