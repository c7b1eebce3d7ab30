/** Judges the runs of a search of schedules by the code's own sequential runs. */
import { Random } from '../../../../base/runtime/random.ts';
import type { Gap } from '../../../../base/verdict/findings.ts';
import type { ReplayFailure, FailureLocation } from '../../../../results/replay/failure.ts';
import type { NegativeControl } from '../../../../results/negativeControl.ts';
import { RunEnded } from '../../../../base/userCode/callTimeLimit.ts';
import type { ScheduledCall } from '../callControl.ts';
import { isUndisturbed, isUnserved } from '../recoveryCheck.ts';
import type { RaceModel, RacePath, RaceStep } from '../dependencies.ts';
import type { SearchContext } from '../scheduledRun.ts';
import { doubtGaps, toleranceGaps } from './differenceGaps.ts';
import { FieldHistory } from './fieldHistory.ts';
import { MatchingRunSearch, type Match, type OrderContext } from './matchingRun.ts';
import { Likeness, type Difference } from './likeness.ts';
import { differenceText, mismatchReport, pathReport } from './mismatchReport.ts';
import { SequentialRuns, type RunSequence, type SequenceNode } from './sequentialRuns.ts';
import { changedPlaces, fingerprint, type Data } from '../../drivers/running/snapshot.ts';
import { replyDataOf, replyText, type Reply, type Segment, type Transcript } from './transcript.ts';

const calibration = { runs: 6, callsPerRun: 16, confirmedRuns: 2 };

export class SequentialModel<S> {
  readonly runs: SequentialRuns;
  readonly likeness: Likeness;
  /** The calls that never changed the state. If no state is visible, that is all of them. */
  readers: readonly number[] = [];
  /** Whether a call changed the state, or replied differently after other calls. */
  hasSeenEffect = false;
  /** For each action, its sequential calls, and how many of them returned. */
  readonly tallies: Map<string, { calls: number; returned: number; last: Reply }> = new Map();
  readonly #history: FieldHistory;
  readonly #orderContext: OrderContext;
  readonly #lenientContext: OrderContext;
  readonly #toleratedPlaces = new Set<string>();
  readonly #doubts = new Map<string, Difference>();
  /** The declared errors and refusals that sequential runs have given. */
  readonly #replyKeys = new Set<string>();
  #lastMatched: { transcript: Transcript; seed: number } | undefined;
  readonly #context: Omit<SearchContext<S>, 'sequential'>;

  constructor(context: Omit<SearchContext<S>, 'sequential'>, runSequence: RunSequence) {
    this.#context = context;
    const { policy, lister } = context;
    this.likeness = new Likeness(policy.labels.map((label) => lister.textOf(label)).join());
    this.runs = new SequentialRuns(
      async (labels, seed, ...stops) => {
        const transcript = await runSequence(labels, seed, ...stops);
        // A sequential run matches itself. Around a saved schedule, there may be no other match.
        this.#lastMatched ??= { transcript, seed };
        return this.#tally(transcript);
      },
      this.likeness,
      (label) => lister.textOf(label),
      (label) => policy.actionOf(label),
      () => policy.timesRequests,
    );
    const { unordered } = policy.declared;
    this.#history = new FieldHistory(this.likeness);
    const { runs, likeness } = this;
    const history = this.#history;
    this.#orderContext = { runs, likeness, history, policy, unordered };
    this.#lenientContext = { ...this.#orderContext, admitsDoubts: true };
  }

  /** Finds the readers, by runs that together make every call several times. */
  async calibrate(seed: number): Promise<void> {
    const { policy, lister } = this.#context;
    const random = new Random(0);
    const [writers, keyByLabel] = [new Set<string>(), new Map<number, string>()];
    const length = Math.max(calibration.callsPerRun, policy.labels.length);
    for (let i = 0; i < calibration.runs; i += 1) {
      const labels: number[] = [];
      while (labels.length < length) labels.push(...random.shuffled(policy.labels));
      const last = this.runs.root(seed).after(...labels.slice(0, length));
      await this.runs.learn(last, last.lineage);
      if (i < calibration.confirmedRuns) await this.runs.confirm(last);
      this.#history.addRun(last.lineage.map((node) => this.#dataAt(node)));
      for (const node of last.lineage.slice(1)) {
        const label = node.labels.at(-1)!;
        const key = this.likeness.keyOf(policy.actionOf(label), node.reply!.data);
        const text = lister.textOf(label);
        this.likeness.learnSources(text, policy.actionOf(label), null, node.reply!.data);
        this.likeness.learnSources(text, '', node.parent!.state!.data, node.state!.data);
        // The key omits times, and a call may do nothing but extend one.
        const isAlike = this.likeness.compare('', node.state!, node.parent!.state!) !== undefined;
        if (!isAlike || this.#stateKey(node) !== this.#stateKey(node.parent!))
          writers.add(policy.actionOf(label));
        this.hasSeenEffect ||= writers.size > 0 || (keyByLabel.get(label) ?? key) !== key;
        keyByLabel.set(label, key);
      }
    }
    // An action that passes time changes no state either, but is no read.
    this.readers = policy.labels
      .filter((label) => !writers.has(policy.actionOf(label)) && policy.traitsOf(label).usesStore)
      .filter((label) => writers.size === 0 || !policy.passesTime(label));
  }

  /** The state of a node and the reply that led to it, by their places. */
  #dataAt({ labels, state, reply }: SequenceNode): Map<string, Data> {
    const data = new Map<string, Data>([['', state!.data]]);
    return reply ? data.set(this.#context.policy.actionOf(labels.at(-1)!), reply.data) : data;
  }

  /** The states that the runs reach, as the starts of short races. */
  states(seed: number): RaceModel {
    const learn = async (path: RacePath, labels: readonly number[]): Promise<SequenceNode[]> => {
      const last = this.runs.root(seed).after(...path.slice(1), ...labels);
      const nodes = last.lineage.slice(path.length - 1);
      await this.runs.learn(last, nodes);
      return nodes;
    };
    return {
      steps: async (path, labels) =>
        (await learn(path, labels)).slice(1).map((node) => (node.step ??= stepTo(node))),
      stateKey: async (path) => this.#stateKey((await learn(path, []))[0]!),
    };
  }

  #stateKey({ state }: SequenceNode): string {
    return this.likeness.keyOf('', state!.data) + this.likeness.keyOf('', state!.rowOrder);
  }

  /** Returns what is wrong with a run, or `bound` if it has too many orders to tell. */
  async judge(transcript: Transcript, seed: number): Promise<ReplayFailure | 'bound' | undefined> {
    const root = this.runs.root(seed);
    const { search, match } = await this.#findMatch(transcript, transcript.segments, root);
    if (match !== undefined) return this.#accept(transcript, seed, match);
    if (search.isExhausted) return 'bound';
    if (this.#context.policy.hasSpec) {
      // A spec may allow steps that the code takes only under contention.
      const context = { ...this.#lenientContext, ignoresValues: true };
      if ((await new MatchingRunSearch(context, transcript).find(root)) === undefined)
        return undefined;
    }
    return mismatchReport(this.#context, transcript, search.attempts);
  }

  /** Prefers a match without doubts. `search` has the orders that have no such match. */
  async #findMatch(
    transcript: Transcript,
    segments: readonly Segment[],
    root: SequenceNode,
  ): Promise<{ search: MatchingRunSearch; match: Match | undefined }> {
    let search = new MatchingRunSearch(this.#orderContext, transcript, segments);
    let match = await search.find(root);
    if (match === undefined && !search.isExhausted) {
      for (const { last } of search.attempts) await this.runs.confirm(last);
      search = new MatchingRunSearch(this.#orderContext, transcript, segments);
      match = await search.find(root);
    }
    match ??= await new MatchingRunSearch(this.#lenientContext, transcript, segments).find(root);
    return { search, match };
  }

  /** A late success excuses a lockout, so it must be that of a sequential run which waits as long. */
  async #judgeLateCalls(transcript: Transcript, seed: number, { orders }: Match): Promise<void> {
    const { excuses, policy } = this.#context;
    const excused = transcript.late.find(
      ({ first }) => first.isAfterFault || this.isLockedOut([first]),
    );
    if (excused === undefined) return;
    const segments = [...orders, ...transcript.late].map(({ segment }) => segment);
    const { search, match } = await this.#findMatch(transcript, segments, this.runs.root(seed));
    if (match !== undefined) return this.#noteDifferences(match);
    if (search.isExhausted) throw new RunEnded('the late calls have too many orders');
    const struck = transcript.calls.find(({ fault }) => fault !== undefined);
    const name = policy.actionOf(excused.call.label);
    excuses.addWrongLateCall(name, struck && policy.actionOf(struck.label));
  }

  #noteDifferences(match: Match): void {
    for (const { place, kind } of match.tolerated)
      this.#toleratedPlaces.add(kind === 'order' ? `the order of ${place}` : place);
    for (const doubt of match.doubts) this.#doubts.set(`${doubt.kind} ${doubt.place}`, doubt);
  }

  async #accept(transcript: Transcript, seed: number, match: Match): Promise<undefined> {
    const { excuses, policy } = this.#context;
    this.#noteDifferences(match);
    // A call that was cut short may have any result, so corrupting that would test nothing.
    const hasComparedResult = transcript.segments.some(
      ({ calls, retries, incomplete }) => calls.length + retries.length > incomplete.length,
    );
    if (hasComparedResult) this.#lastMatched = { transcript, seed };
    if (policy.hasSpec) return undefined;
    for (const { segment, calls, from } of match.orders) {
      const { incomplete, stateBeforeRetries: state } = segment;
      const isRefused = (call: ScheduledCall): boolean =>
        !calls.includes(call) && !incomplete.includes(call) && !policy.mayBeStale(call);
      for (const call of [...segment.calls, ...segment.retries].filter(isRefused)) {
        const name = policy.actionOf(call.label);
        excuses.addExpected(name, call);
        if (!isUndisturbed(call) || !this.isLockedOut([call])) continue;
        const struck = transcript.calls.find(({ fault }) => fault !== undefined);
        const mayStop = policy.declared.recovers === false;
        const isServedLater = this.#isServedLater(call);
        if (struck === undefined) excuses.addLockoutByRace(name, isServedLater);
        else excuses.addLockout(name, isServedLater, policy.actionOf(struck.label), mayStop);
      }
      if (incomplete.length === 0) continue;
      const before = [{ ...segment, retries: [], state }];
      const search = new MatchingRunSearch(this.#lenientContext, transcript, before);
      if (await search.find(from)) continue;
      const difference = differenceText(this.#context, transcript, search.attempts);
      excuses.addRetry(policy.actionOf(incomplete[0]!.label), difference, transcript.decisions);
    }
    await this.#judgeLateCalls(transcript, seed, match);
    return undefined;
  }

  /**
   * Whether a run is wrong only in that calls after a fault threw before they reached a store, and
   * the binding allows that. It is then recorded as a gap.
   *
   * Without `overlap.recovers`, the retry of the call that met the fault must be served, unless the
   * fault struck inside a callback: code may rightly stop if it cannot tell how a transaction ended.
   */
  async excusesStop(transcript: Transcript, seed: number): Promise<boolean> {
    const { excuses, policy } = this.#context;
    const struck = transcript.calls.find(({ fault }) => fault !== undefined);
    const hasCrashed = transcript.calls.some(({ fault }) => fault === 'crash');
    if (struck === undefined || hasCrashed || policy.mustRecover) return false;
    const isDeclared = policy.declared.recovers === false;
    const omitted = transcript.calls
      .filter((call) => call.hasThrown && isUnserved(call))
      .filter((call) => isDeclared || call.isAfterFault || struck.hasFaultInCallback);
    const [first] = omitted;
    if (first === undefined) return false;
    const segments = transcript.segments.map((segment) => ({
      ...segment,
      calls: segment.calls.filter((call) => !omitted.includes(call)),
      retries: segment.retries.filter((call) => !omitted.includes(call)),
    }));
    const find = (context: OrderContext): Promise<Match | undefined> =>
      new MatchingRunSearch(context, transcript, segments).find(this.runs.root(seed));
    const match = (await find(this.#orderContext)) ?? (await find(this.#lenientContext));
    if (match === undefined) return false;
    await this.#accept(transcript, seed, match);
    const summary = `${first.name} ${replyText(transcript.replyOf(first)!)}`;
    excuses.addStop(policy.actionOf(struck.label), summary, isDeclared);
    return true;
  }

  /**
   * Whether a call was told to wait, as for a lock of the crashed call. A refusal that sequential
   * runs give too, such as "already booked", tells the caller not to try again.
   */
  isLockedOut(calls: readonly ScheduledCall[]): boolean {
    const refused = calls.filter((call) => this.#context.policy.isExpected(call));
    return refused.some((call) => !this.#replyKeys.has(this.#keyOf(call)));
  }

  /** Whether a call that gave up has succeeded a day later, or got a refusal that sequential runs give too. */
  #isServedLater({ lateRepeat: repeat }: ScheduledCall): boolean {
    const { policy } = this.#context;
    if (repeat?.result === undefined) return false;
    if (!policy.isExpected(repeat)) return repeat.isTaken;
    return this.#replyKeys.has(this.#keyOf(repeat));
  }

  #keyOf(call: ScheduledCall): string {
    const action = this.#context.policy.actionOf(call.label);
    return `${action} ${this.likeness.keyOf(action, replyDataOf(call))}`;
  }

  /** The states on the way to a failure, which only a sequential run can show. */
  async describePath(labels: readonly number[], seed: number): Promise<FailureLocation> {
    const last = this.runs.root(seed).after(...labels);
    await this.runs.learn(last, last.lineage);
    return pathReport(this.#context, last);
  }

  /** Judges a run that has passed again, with a result that no call gives. */
  async runNegativeControls(): Promise<NegativeControl[]> {
    if (this.#lastMatched === undefined) return [];
    const { transcript, seed } = this.#lastMatched;
    const corrupted = Object.create(transcript) as Transcript;
    corrupted.replyOf = (call) => {
      const reply = transcript.replyOf(call);
      return reply && { ...reply, threw: true, data: { bisimCorrupted: true }, isId: false };
    };
    const actionOf = (label: number): string => this.#context.policy.actionOf(label);
    const policy = { actionOf, isExpected: () => false, mayBeStale: () => false };
    const search = new MatchingRunSearch({ ...this.#orderContext, policy }, corrupted);
    const rejected = (await search.find(this.runs.root(seed))) === undefined;
    const what = `a schedule of ${this.#context.driver.binding.name} with corrupted results`;
    return [{ check: 'replay', what, rejected }];
  }

  get gaps(): Gap[] {
    return [...toleranceGaps(this.#toleratedPlaces), ...doubtGaps([...this.#doubts.values()])];
  }

  /** For an action that has never returned, its last error. */
  errorOf(action: string): string | undefined {
    const tally = this.tallies.get(action);
    return tally?.returned === 0 ? replyText(tally.last) : undefined;
  }

  #tally(transcript: Transcript): Transcript {
    for (const call of transcript.calls) {
      const [action, last] = [this.#context.policy.actionOf(call.label), transcript.replyOf(call)!];
      if (this.#context.policy.isExpected(call)) this.#replyKeys.add(this.#keyOf(call));
      const tally = this.tallies.get(action) ?? { calls: 0, returned: 0 };
      const returned = tally.returned + Number(!last.threw);
      this.tallies.set(action, { calls: tally.calls + 1, returned, last });
    }
    return transcript;
  }
}

function stepTo({ reply, state, parent }: SequenceNode): RaceStep {
  const { requests, results, data, isId } = reply!;
  const changes = changedPlaces(parent!.state!.data, state!.data);
  const branch = branchOf(reply!);
  const kind = [changes.length > 0, branch].join();
  return { kind, branch, changes, requests, results: [...results, isId ? '' : fingerprint(data)] };
}

export const branchOf = (reply: Reply): string => [shapeOf(reply), ...reply.steps].join();

/** Keeps the words and booleans of a reply, which show its branch, and drops amounts and ids. */
function shapeOf({ threw, data }: Reply): string {
  const shape = JSON.stringify(data, (_, part: unknown) => {
    if (Array.isArray(part)) return part.length > 0;
    return typeof part === 'number' || (typeof part === 'string' && /\d/.test(part)) ? 0 : part;
  });
  return `${threw} ${shape}`;
}
