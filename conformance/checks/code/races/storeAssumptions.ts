/**
 * Reviews a failure that may rest on something that the binding has not declared about its store.
 * If it does, it becomes a gap that says what to declare.
 *
 * - A choice may be one that correct code can rule out, as it can a short page of ten small items.
 * - The duration of a request is assumed. A call that returns how long it took differs from every
 *   sequential run once requests take time, and a timestamp is no version while they take none.
 */
import type { StoreCall } from '../../../base/runtime/controller.ts';
import { ReplayScheduler, type Scheduler } from '../../../base/runtime/scheduler.ts';
import { withHint } from '../../../results/replay/failure.ts';
import type { SequentialModel } from './sequential/sequentialModel.ts';
import type { SequenceNode } from './sequential/sequentialRuns.ts';
import { fingerprint, isList, type Data } from '../drivers/running/snapshot.ts';
import { requestOf } from './sequential/transcript.ts';
import type { ScheduledCall } from './callControl.ts';
import { requestsIn } from './callRunner.ts';
import type { ScheduledRun, SearchContext } from './scheduledRun.ts';
import type { RunResult } from './scheduleRunner.ts';

const stillClockHint =
  'this fails only on a clock that stands still during requests; to give them distinct timestamps, set `requestMs: 1` in scratchTables';
const movingClockAdvice =
  'If the outcome must not depend on how long requests take, set `requestMs: 1` in scratchTables, which makes this a violation with a schedule. If it may, as a duration does, set that to 0.';

type Rerun<S> = (scheduler: Scheduler) => Promise<RunResult<S>>;

export class StoreAssumptions<S> {
  #hasSeenClockDependence = false;
  readonly #context: SearchContext<S>;
  readonly #sequential: SequentialModel<S>;

  constructor(context: SearchContext<S>, sequential: SequentialModel<S>) {
    this.#context = context;
    this.#sequential = sequential;
  }

  async review(result: RunResult<S>, rerun: Rerun<S>, isDetailed: boolean): Promise<RunResult<S>> {
    const { policy, excuses } = this.#context;
    const { run, failure } = result;
    if (run === undefined || failure === undefined) return result;
    const choice = run.undeclaredChoice;
    if (choice && policy.excusesChoice(choice, () => this.#isSilent(result, choice.call))) {
      const { name, next } = choice.undeclared!;
      excuses.addUndeclaredFault(failure.summary, { name, next });
      return { ...result, failure: undefined };
    }
    const mayMatter = run.assumesRequestTime && (policy.timesRequests || isDetailed);
    if (!mayMatter || !(await this.#dependsOnClock(result, rerun))) return result;
    if (!policy.timesRequests) return { ...result, failure: withHint(failure, stillClockHint) };
    const text = `only if requests take time: ${failure.summary}`;
    const details = { name: 'request-time', next: movingClockAdvice };
    excuses.addUndeclaredFault(text, details);
    return { ...result, failure: undefined };
  }

  async #dependsOnClock({ schedule }: RunResult<S>, rerun: Rerun<S>): Promise<boolean> {
    const { policy, driver } = this.#context;
    const fails = async (): Promise<boolean> =>
      (await rerun(new ReplayScheduler(schedule.decisions))).failure !== undefined;
    policy.timesRequests = !policy.timesRequests;
    try {
      if ((await fails()) || driver.isStopped) return false;
    } finally {
      policy.timesRequests = !policy.timesRequests;
    }
    // A failure that does not repeat at all says nothing about the clock.
    this.#hasSeenClockDependence ||= await fails();
    return this.#hasSeenClockDependence;
  }

  /** Whether a call has only omitted work, and left no sign of that in its reply or anywhere else. */
  #isSilent({ run, schedule }: RunResult<S>, call: ScheduledCall): boolean {
    const { policy } = this.#context;
    const { likeness, runs } = this.#sequential;
    if (call.isRunning || call.hasThrown || policy.isExpected(call)) return false;
    const { calls } = run!;
    const labels = calls.slice(0, calls.indexOf(call) + 1).map(({ label }) => label);
    const node = runs.root(schedule.seed).after(...labels);
    const mayHaveKeptWork =
      run!.hasDeferredWork ||
      writesElsewhere(run!, call, node) ||
      differsInMemory(run!, call, node);
    if (mayHaveKeptWork) return false;
    const usual = node.reply;
    const reply = run!.transcript?.replyOf(call);
    // A spec has rejected the step before any values were compared.
    if (usual === undefined || reply === undefined)
      return call.open!.value === undefined || call.open!.value === true;
    if (likeness.compare(policy.actionOf(call.label), reply, usual) !== undefined) return true;
    // A writer that returns a lower count has said what it did.
    return !call.accesses.has('write') && reply.data !== null && isPartOf(reply.data, usual.data);
  }
}

/** Whether a call follows its store's choice with a write that is neither usual nor a resent part. */
function writesElsewhere<S>(
  run: ScheduledRun<S>,
  call: ScheduledCall,
  usual: SequenceNode,
): boolean {
  const requests = requestsIn(run.events.filter((event) => event.call === call));
  const [batch, ...later] = requests.slice(requests.findIndex(({ chosen }) => chosen));
  const wordsOf = (request: StoreCall): string[] => [
    request.method,
    ...fingerprint(request.args).split(/\W+/),
  ];
  const batchWords = new Set(wordsOf(batch!));
  return later
    .filter(({ access = 'write' }) => access === 'write')
    .filter((request) => usual.reply?.requests.includes(requestOf(request)) !== true)
    .some((request) => !wordsOf(request).every((word) => batchWords.has(word)));
}

/** Whether `observe` shows something after a call that it does not show after the usual one. */
function differsInMemory<S>(
  run: ScheduledRun<S>,
  call: ScheduledCall,
  usual: SequenceNode,
): boolean {
  const state = run.transcript?.segments.find(({ calls }) => calls.includes(call))?.state;
  const expected = usual.state?.data;
  if (state === undefined || expected === undefined) return false;
  return Object.entries(state.data).some(
    ([name, data]) => !state.keys.has(name) && !isPartOf(data, expected[name]),
  );
}

/** Whether `part` only lacks something of `whole`: it has no further field, entry, word or amount. */
function isPartOf(part: Data, whole: Data | undefined): boolean {
  if (part === null) return true;
  if (typeof part === 'number' && typeof whole === 'number') return part <= whole;
  if (typeof part !== 'object' || typeof whole !== 'object' || whole === null)
    return part === whole;
  if (isList(part) || isList(whole))
    return isList(part) && isList(whole) && part.length <= whole.length;
  return Object.entries(part).every(([key, value]) => isPartOf(value, whole[key]));
}
