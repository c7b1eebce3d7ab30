/**
 * Reviews a failure that may rest on something that the binding has not declared about its store.
 * If it does, it becomes a gap that says what to declare.
 *
 * - A choice may be one that correct code can rule out, as it can a short page of ten small items.
 * - The duration of a request is assumed. A call that returns how long it took differs from every
 *   sequential run once requests take time, and a timestamp is no version while they take none.
 */
import { ReplayScheduler, type Scheduler } from '../../../base/runtime/scheduler.ts';
import { gap } from '../../../base/verdict/findings.ts';
import { withHint } from '../../../results/replay/failure.ts';
import type { SequentialModel } from '../specFree/sequentialModel.ts';
import { isList, type Data } from '../specFree/snapshot.ts';
import type { ScheduledCall } from './callControl.ts';
import type { SearchContext } from './scheduledRun.ts';
import type { RunResult } from './scheduleRunner.ts';

const stillClockHint =
  'this fails only on a clock that stands still during requests; to give them distinct timestamps, set `requestMs: 1` in scratchTables';
const movingClockAdvice =
  'If the outcome must not depend on how long requests take, set `requestMs: 1` in scratchTables, which makes this a violation with a schedule. If it may, as a duration does, set that to 0.';

type Rerun<S> = (scheduler: Scheduler) => Promise<RunResult<S>>;

export class StoreAssumptions<S> {
  private hasSeenClockDependence = false;

  constructor(
    private readonly context: SearchContext<S>,
    private readonly sequential: SequentialModel<S>,
  ) {}

  async review(result: RunResult<S>, rerun: Rerun<S>, isDetailed: boolean): Promise<RunResult<S>> {
    const { policy, excuses } = this.context;
    const { run, failure } = result;
    if (run === undefined || failure === undefined) return result;
    const { call, undeclared } = run.undeclaredChoice ?? {};
    if (call && undeclared && !(undeclared.unlessSilent && this.isSilent(result, call))) {
      const { name, next } = undeclared;
      excuses.countOnce(gap('undeclared-fault', failure.summary, { name, next }), '0.5');
      return { ...result, failure: undefined };
    }
    const mayMatter = run.assumesRequestTime && (policy.timesRequests || isDetailed);
    if (!mayMatter || !(await this.dependsOnClock(result, rerun))) return result;
    if (!policy.timesRequests) return { ...result, failure: withHint(failure, stillClockHint) };
    const text = `only if requests take time: ${failure.summary}`;
    const details = { name: 'request-time', next: movingClockAdvice };
    excuses.countOnce(gap('undeclared-fault', text, details), '0.5');
    return { ...result, failure: undefined };
  }

  private async dependsOnClock({ schedule }: RunResult<S>, rerun: Rerun<S>): Promise<boolean> {
    const { policy, driver } = this.context;
    const fails = async (): Promise<boolean> =>
      (await rerun(new ReplayScheduler(schedule.decisions))).failure !== undefined;
    policy.timesRequests = !policy.timesRequests;
    try {
      if ((await fails()) || driver.isStopped) return false;
    } finally {
      policy.timesRequests = !policy.timesRequests;
    }
    // A failure that does not repeat at all says nothing about the clock.
    this.hasSeenClockDependence ||= await fails();
    return this.hasSeenClockDependence;
  }

  /** Whether the reply of a call gives its caller no sign that work is left. */
  private isSilent({ run, schedule }: RunResult<S>, call: ScheduledCall): boolean {
    const { policy } = this.context;
    const { likeness, runs } = this.sequential;
    if (call.isRunning || call.hasThrown || policy.isExpected(call)) return false;
    const calls = run!.episodes.flatMap((episode) => episode.calls);
    const labels = calls.slice(0, calls.indexOf(call) + 1).map(({ label }) => label);
    const usual = runs.root(schedule.seed).after(...labels).reply;
    const reply = run!.transcript?.replyOf(call);
    // A spec has rejected the step before any values were compared.
    if (usual === undefined || reply === undefined)
      return call.open!.value === undefined || call.open!.value === true;
    if (likeness.compare(policy.actionOf(call.label), reply, usual) !== undefined) return true;
    // A writer that returns a lower count has said what it did.
    return !call.accesses.has('write') && reply.data !== null && isPartOf(reply.data, usual.data);
  }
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
