/** Adds up the runs of one harness into its report and its findings. */
import { relative } from 'node:path';
import { serialize } from 'node:v8';
import { hashParts } from '../../base/cache/contentHash.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { formatDisjunctCall } from '../../tla/spec/actions.ts';
import type { HarnessRun, ModelBehaviour } from '../../project/binding/harness.ts';
import { comparedResults, recordingGaps } from '../../checks/linearize/evidence.ts';
import type { DeclaredHarness } from '../../project/config/project.ts';
import type { NegativeControl } from '../../results/negativeControl.ts';
import { deviationText, tierName, verifyOnlyCommand } from '../../results/verify/labels.ts';
import { sampleHistory, violationView } from '../../checks/linearize/historyView.ts';
import type { HistorySample, HistoryView } from '../../results/history/evidence.ts';
import type { HarnessShare } from '../../results/schemas/harnessReport.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import {
  gap,
  type Claim,
  type Findings,
  type Gap,
  type GapDetails,
} from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { CheckedRun } from './worker.ts';
import type { HarnessCheck } from '../../results/verify/verifyRun.ts';
import { plainError, type Problem } from '../../results/problem.ts';

export interface PlannedRun {
  readonly kind: 'seeds' | 'counterexamples' | 'tours';
  readonly title: string;
  readonly seed: number;
  readonly behaviour?: ModelBehaviour<string>;
}

export interface HarnessResult {
  readonly report: Omit<HarnessCheck, 'seconds'>;
  readonly findings: Findings;
  readonly negativeControls: readonly NegativeControl[];
  /** The timelines of the histories that are not linearizable. */
  readonly histories: readonly HistoryView[];
  readonly sample: HistorySample | undefined;
}

/** The number of deviations that explain a missed `followedMin`. */
const deviationsShownMax = 3;

/** Equal for histories with the same events in the same order, whatever their clocks show. */
function historyHash(history: readonly Operation[]): string {
  const times = new Set(history.flatMap((each) => [each.invoke, each.return ?? Infinity]));
  const ranks = new Map([...times].sort((a, b) => a - b).map((time, rank) => [time, rank]));
  const ranked = history.map((each) => ({
    ...each,
    invoke: ranks.get(each.invoke),
    return: ranks.get(each.return ?? Infinity),
  }));
  return hashParts([serialize(ranked)]);
}

export class RunTally {
  /** One for each run that failed. */
  readonly failures: Problem[] = [];
  readonly #harness: DeclaredHarness;
  readonly #tier: TierSelection;
  readonly #flaggedSeed: number | undefined;
  readonly #runs = {
    tours: { run: 0, followed: 0 },
    counterexamples: { run: 0, followed: 0 },
    seeds: { run: 0, followed: 0 },
  };
  readonly #deviations: HarnessCheck['deviations'] = [];
  readonly #tourDeviations: HarnessCheck['deviations'] = [];
  readonly #counts = new Map<string, number>();
  readonly #timelines: HistoryView[] = [];
  readonly #negativeControls: NegativeControl[] = [];
  /** The claims about goals and controls. */
  readonly #claims: Claim[] = [];
  readonly #gaps: Gap[] = [];
  /** One for each spec directory of the project. */
  readonly #shares: readonly HarnessShare[];
  readonly #historyHashes = new Set<string>();
  #comparedResults = 0;
  #sample: HistorySample | undefined;

  constructor(
    harness: DeclaredHarness,
    tier: TierSelection,
    directories: readonly string[],
    flaggedSeed?: number,
  ) {
    this.#harness = harness;
    this.#tier = tier;
    this.#flaggedSeed = flaggedSeed;
    this.#shares = directories.map((directory) => ({
      room: directory,
      runs: 0,
      histories: 0,
      verdict: 'ok',
    }));
  }

  addGap(id: GapId, text: string, details: GapDetails = {}): void {
    this.#gaps.push(gap(id, text, { subject: this.#harness.name, ...details }));
  }

  async addRun({ kind, title, behaviour, seed }: PlannedRun, run: CheckedRun): Promise<void> {
    const { failure, deviation, counts, skipped = {} } = run;
    const steps = (behaviour?.steps ?? []).map((step) => formatDisjunctCall(step, step.args));
    this.#runs[kind].run += 1;
    if (deviation === undefined) this.#runs[kind].followed += 1;
    else {
      const entry = { behaviour: title, action: steps[deviation.step - 1] ?? 'Init', ...deviation };
      this.#deviations.push(entry);
      if (kind === 'tours') this.#tourDeviations.push(entry);
    }
    for (const [name, count] of Object.entries(counts))
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
    for (const [name, count] of Object.entries(skipped))
      if (count > 0)
        this.addGap('skipped-by-harness', `the harness reports that it did not check: ${name}`, {
          name,
          count,
        });
    if (failure !== undefined) {
      const path = steps.length === 0 ? '' : `\nbehaviour: ${steps.join(', ')}`;
      this.failures.push(this.#problem('harness', `${title} (seed ${seed}): ${failure}${path}`));
    }
    const knownCount = this.#historyHashes.size;
    await this.#addHistory(`${title} (seed ${seed})`, run);
    this.#addToShare(title, run, this.#historyHashes.size - knownCount);
  }

  #addToShare(
    title: string,
    { countsUnder, failure, historyResult }: CheckedRun,
    newHistories: number,
  ): void {
    if (countsUnder === undefined) return;
    const share = this.#shares.find(({ room }) => relative(room, countsUnder) === '');
    if (share === undefined) {
      const problem = `${title} counts under ${countsUnder}, which is not a spec directory`;
      const advice = 'Set countsUnder to a directory that the config lists as `specs`.';
      throw new UsageError('bad-harness', problem, advice);
    }
    share.runs += 1;
    share.histories += newHistories;
    if (failure !== undefined) share.verdict = 'violation';
    else if (historyResult?.verdict === 'unknown' && share.verdict === 'ok')
      share.verdict = 'unknown';
  }

  async #addHistory(title: string, run: CheckedRun): Promise<void> {
    const { history = [], historyResult, timeUnit } = run;
    if (historyResult === undefined) return;
    const hash = historyHash(history);
    if (!this.#historyHashes.has(hash)) this.#comparedResults += comparedResults(historyResult);
    this.#historyHashes.add(hash);
    for (const { id, text, name, count } of recordingGaps(historyResult))
      this.addGap(id, text, { name, count });
    const { verdict, reason = '' } = historyResult;
    const source = `${this.#harness.name}, ${title}`;
    if (verdict === 'ok') this.#sample = sampleHistory(this.#sample, history, source, timeUnit);
    else if (verdict === 'violation')
      this.#timelines.push(await violationView(source, history, historyResult, timeUnit));
    else this.addGap('undecided', `${title}: its history could not be decided: ${reason}`);
  }

  addControl(name: string, { failure }: HarnessRun): void {
    const rejected = failure !== undefined;
    const what = `${this.#harness.name} with ${name}`;
    this.#negativeControls.push({ check: 'harness', what, rejected });
    const violation = rejected ? undefined : `harness did not reject a negative control: ${what}`;
    this.#claims.push({ ...this.#claim('control', name, 1), ...(violation && { violation }) });
  }

  /**
   * Call after the last run. Each of `goals` is a counter that some run must have incremented, and
   * the system must have followed the fraction `followedMin` of the tours.
   */
  checkGoals(goals: readonly string[], followedMin: number): void {
    if (this.#runCount === 0) {
      const next = 'Give the harness a `run` function, and set `seeds: 10` in its budgets.';
      this.addGap('nothing-checked', 'no run was made', { next });
    }
    for (const name of goals) {
      const evidence = Math.max(0, Math.ceil(this.#counts.get(name) ?? 0));
      this.#claims.push(this.#claim('goal', name, evidence));
      const next = `Make a run of the harness provoke this case, and report it in counts[${JSON.stringify(name)}]. If it is only rare, raise \`seeds\`.`;
      if (evidence === 0)
        this.addGap('unreached-goal', `no run covered ${name}, which is required`, { name, next });
    }
    const { run, followed } = this.#runs.tours;
    const summary = `the system followed ${followed} of ${run} paths through the model`;
    if (followed < followedMin * run) {
      const deviations = this.#tourDeviations.slice(0, deviationsShownMax).map(deviationText);
      const text = [`${summary}, and followedMin is ${followedMin}`, ...deviations].join('\n');
      const next =
        "Make the harness's `follow` take these steps. If the system may leave a path, lower `followedMin`, the share that it must follow.";
      this.addGap('unreached-goal', text, { name: 'followedMin', next });
    } else if (followed < run) {
      const accepted = `allowed by followedMin: ${followedMin}`;
      this.addGap('tour-not-followed', summary, { count: run - followed, accepted });
    }
  }

  result(): HarnessResult {
    const findings = this.#findings();
    const drawn = { histories: this.#timelines, sample: this.#sample };
    return {
      report: this.#report(findings),
      findings,
      negativeControls: this.#negativeControls,
      ...drawn,
    };
  }

  get #runCount(): number {
    return Object.values(this.#runs).reduce((sum, { run }) => sum + run, 0);
  }

  #claim(kind: Claim['kind'], name: string, evidence: number): Claim {
    return { kind, name, subject: this.#harness.name, evidence, scope: 'sampled' };
  }

  #problem(kind: string, message: string): Problem {
    const { name: subject, path: file } = this.#harness;
    const repeat = `${verifyOnlyCommand(subject, this.#flaggedSeed)} --tier ${tierName(this.#tier)}`;
    return { ...plainError(kind, message), subject, places: [{ file }], repeat };
  }

  #findings(): Findings {
    const violation = this.failures[0]?.summary;
    const runs = this.#claim('rule', 'whole-system runs', this.#runCount);
    const histories = this.#claim('history', 'whole-system histories', this.#comparedResults);
    const claims = [
      { ...runs, ...(violation !== undefined && { violation }) },
      ...(this.#historyHashes.size > 0 ? [histories] : []),
      ...this.#claims,
    ];
    return { claims, gaps: this.#gaps };
  }

  #report(findings: Findings): HarnessResult['report'] {
    const { tours, counterexamples, seeds } = this.#runs;
    // A control that passes is a problem of the project's negative controls, which are listed apart.
    const claims = findings.claims.filter(({ kind }) => kind !== 'control');
    const { verdict, gaps } = conclude({ ...findings, claims });
    const shares = this.#shares.filter(({ runs }) => runs > 0);
    return {
      name: this.#harness.name,
      room: this.#harness.specDirectory,
      tier: this.#tier,
      verdict: verdict === 'ok' || verdict === 'violation' ? verdict : 'unknown',
      tours,
      counterexamples,
      seeds: seeds.run,
      ...(this.#historyHashes.size > 0 && { histories: this.#historyHashes.size }),
      ...(shares.length > 0 && { shares }),
      deviations: this.#deviations,
      counts: Object.fromEntries(this.#counts),
      problems: [
        ...this.failures,
        ...gaps.flatMap(({ isFatal, id, text }) => (isFatal ? this.#problem(id, text) : [])),
      ],
    };
  }
}
