/** Describes a failed run: the path to the failing episode, what went wrong, and the schedule. */
import { isDeepStrictEqual } from 'node:util';
import type { StoreChoice } from '../../../base/runtime/storeHost.ts';
import type { OverlapReport } from '../../../results/schemas/replayReport.ts';
import type { SavedSchedule, ScheduleReport } from '../../../results/schemas/schedule.ts';
import { edgesOf } from '../../../tla/graph/edgesOf.ts';
import {
  forbiddenStep,
  missingEdge,
  failureOf,
  type RejectedStep,
  causeIn,
} from '../drivers/compare.ts';
import { callText } from '../../../tla/graph/labelText.ts';
import {
  withHint,
  type ReplayFailure,
  type FailureLocation,
} from '../../../results/replay/failure.ts';
import { replyText } from './sequential/transcript.ts';
import type { ScheduledCall } from './callControl.ts';
import { requestsIn, type RunEvent } from './callRunner.ts';
import type { Episode } from './episode.ts';
import type { Mismatch, ScheduledRun, SearchContext, SequentialMismatch } from './scheduledRun.ts';
import { sourceOf } from '../../../base/runtime/callSites.ts';
import { isUnserved } from './recoveryCheck.ts';
import { callsTo } from './callRules.ts';

const ordersMax = 6;

export function scheduleFailure<S>(
  context: SearchContext<S>,
  run: ScheduledRun<S>,
  mismatch: Mismatch | SequentialMismatch,
  saved: SavedSchedule,
  path: FailureLocation = {},
): ReplayFailure {
  const describer = new FailureDescriber(context, run);
  const hints = choiceHints(run);
  const isStop = 'report' in mismatch ? hasStopped(run) : run.judge.recovery.hasRejectedStop;
  if (isStop && context.policy.declared.recovers === undefined)
    hints.push('if the code may stop serving after a fault, set `overlap: { recovers: false }`');
  if (run.judge.hasRetriedInVain) hints.push('a retry of the call does not repair this');
  hints.push(...waitHints(context, run));
  let failure: ReplayFailure;
  if ('report' in mismatch) failure = describer.describeRun(mismatch.report, saved, path);
  else if ('row' in mismatch || context.policy.hasSpec)
    failure = describer.describe(mismatch, saved);
  else failure = describer.describeRun(bareReport(mismatch.rejection), saved, path);
  return hints.reduce(withHint, failure);
}

/** Two overlapping calls that sleep take only as long as one, so their action may be a wait. */
function waitHints<S>({ policy }: SearchContext<S>, run: ScheduledRun<S>): string[] {
  if (policy.strict || policy.declared.waits !== undefined) return [];
  const sleepers = firstDisturbed(run).calls.filter(({ label }) => {
    const { sleepsMs, advancesTime, usesStore } = policy.traitsOf(label);
    return advancesTime === true || (sleepsMs > 0 && usesStore !== true);
  });
  const call = sleepers.find(({ label }) => !policy.passesTime(label));
  if (sleepers.length < 2 || call === undefined) return [];
  return [`if ${policy.actionOf(call.label)} only passes time, list it in \`overlap.waits\``];
}

/** How to declare that a call gives up after a choice of its store, and how to leave each choice out. */
function choiceHints<S>(run: ScheduledRun<S>): string[] {
  const { calls } = firstDisturbed(run);
  const reasonsToGiveUp = (calls.length === 1 ? calls[0]!.storeChoices : []).filter(
    (choice) => choice.kind !== 'repeat' || wasRepeatRejected(run.events, choice),
  );
  const choices = run.calls.flatMap((call) => call.storeChoices);
  const hints = new Set([
    ...reasonsToGiveUp.flatMap(({ hint }) => hint ?? []),
    ...choices.flatMap(({ omissionHint }) => omissionHint ?? []),
  ]);
  return [...hints];
}

function wasRepeatRejected(events: readonly RunEvent[], choice: StoreChoice): boolean {
  const requests = requestsIn(events);
  const [first, ...later] = requests.slice(requests.findIndex(({ chosen }) => chosen === choice));
  const repeat = later.find(({ args }) => isDeepStrictEqual(args, first!.args));
  return repeat?.result !== undefined && 'error' in repeat.result;
}

function hasStopped<S>({ transcript }: ScheduledRun<S>): boolean {
  const calls = transcript?.calls ?? [];
  if (calls.some(({ fault }) => fault === 'crash')) return false;
  return calls.some((call) => call.hasThrown && isUnserved(call));
}

function bareReport(rejection: RejectedStep, prefix = ''): ReplayFailure {
  return { ...causeIn(rejection), summary: prefix + rejection.summary, differences: [] };
}

/** An uncaught error may arrive after the last episode has passed. */
const lastWithCall = <S>({ episodes, episode }: ScheduledRun<S>): Episode<S> =>
  episodes.findLast(({ calls }) => calls.length > 0) ?? episode;

/** The first episode with an overlap or a fault, or else the last with a call. */
export const firstDisturbed = <S>(run: ScheduledRun<S>): Episode<S> =>
  run.episodes.find(({ isDisturbed }) => isDisturbed) ?? lastWithCall(run);

class FailureDescriber<S> {
  readonly #episode: Episode<S>;
  readonly #disturbed: readonly Episode<S>[];
  readonly #context: SearchContext<S>;
  readonly #run: ScheduledRun<S>;

  constructor(context: SearchContext<S>, run: ScheduledRun<S>) {
    this.#context = context;
    this.#run = run;
    this.#episode = lastWithCall(run);
    this.#disturbed = run.episodes.filter(({ isDisturbed }) => isDisturbed);
  }

  describe(mismatch: Mismatch, saved: SavedSchedule): ReplayFailure {
    const episode = this.#episode;
    const disturbed = this.#disturbed;
    const { locator } = this.#context.driver;
    const [start] = episode.starts;
    const { failing, enabled, ...place } = this.#context.policy.rules.describe(start!);
    const location = { ...place, step: callsTo(start!).length + 1 };
    const cause = disturbed.findLast((each) => each.calls.length > 1) ?? disturbed.at(-1);
    const isPlain = episode.calls.length <= 1 && episode.calls[0]?.fault === undefined;
    const report = isPlain
      ? this.#plainReport(mismatch, {
          ...location,
          ...(enabled && { enabled }),
          ...(failing && disturbed.length === 0 && { failing }),
        })
      : {
          ...this.#episodeReport(mismatch),
          ...locator.label(episode.calls[0]!.label),
          ...location,
        };
    const hasPrefix = isPlain && cause && (cause !== episode || !episode.isPlain);
    const prefix = hasPrefix ? `after ${this.#eventOf(cause)}, ` : '';
    const overlap = isPlain ? cause : episode;
    return {
      ...report,
      summary: prefix + report.summary,
      ...(overlap && { overlap: this.#overlapReport(overlap, !isPlain) }),
      schedule: { ...saved, ...this.#lanesFrom(firstDisturbed(this.#run)) },
    };
  }

  /** Describes a failure that is not tied to one episode of the model. */
  describeRun(report: ReplayFailure, saved: SavedSchedule, states: FailureLocation): ReplayFailure {
    const { locator } = this.#context.driver;
    const first = firstDisturbed(this.#run);
    if (first.calls.length === 0) return report;
    const causes = this.#disturbed.map((each) => this.#eventOf(each));
    const start = first.starts[0]!;
    const { failing: _, enabled: __, ...place } = this.#context.policy.rules.describe(start);
    const { orders } = report.overlap ?? {};
    return {
      ...locator.label(first.calls[0]!.label),
      ...place,
      ...states,
      ...report,
      step: callsTo(start).length + 1,
      summary: [...causes, report.summary].join(', and '),
      overlap: { ...this.#overlapReport(first, false), ...(orders && { orders }) },
      schedule: { ...saved, ...this.#lanesFrom(first) },
      isSelfCompared: true,
    };
  }

  /** What a call returned, if its value counts. */
  #replyOf(call: ScheduledCall): string | undefined {
    const reply = this.#run.transcript?.replyOf(call);
    return reply && replyText(reply);
  }

  /** A single undisturbed call fails in the same words as in a tour. */
  #plainReport(mismatch: Mismatch, location: FailureLocation): ReplayFailure {
    const { driver } = this.#context;
    const [call] = this.#episode.calls;
    const nodes = this.#episode.starts.map(({ node }) => node);
    const request = call && { label: driver.graph.labels[call.label], choice: call.choice };
    const rejection =
      'rejection' in mismatch
        ? { ...mismatch.rejection, ...request }
        : this.#plainRejection(call!, mismatch.row!);
    return failureOf(
      driver.locator,
      { location, nodes, row: this.#run.judge.rowBefore },
      rejection,
    );
  }

  #plainRejection({ label, choice, result }: ScheduledCall, row: Int32Array): RejectedStep {
    const { driver } = this.#context;
    const { graph } = driver;
    const { answer } = result as { answer: boolean | string };
    const bound = driver.call(label);
    const performed =
      typeof answer === 'string' ? driver.outcome(bound, answer).label : bound.label;
    const nodes = this.#episode.starts.map(({ node }) => node);
    const isStateUnchanged = driver.reader.equal(row, this.#run.judge.rowBefore, 0);
    if (answer === false && isStateUnchanged) {
      const edge = this.#context.policy.edgeOf(label, nodes[0]!);
      return { ...missingEdge(graph, edge!), refused: [callText(graph, performed)] };
    }
    const isEnabled = edgesOf(driver, nodes, graph.labels.indexOf(performed)).length > 0;
    const forbidden = forbiddenStep(graph, performed, {
      choice,
      row,
      isEnabled,
      isStateUnchanged,
      isOutcome: typeof answer === 'string',
      checksAtRest: driver.binding.settle !== undefined,
    });
    const summary = `the code refused ${callText(graph, performed)} here, but its state changed`;
    return answer === false ? { ...forbidden, kind: 'mutated', summary } : forbidden;
  }

  #episodeReport(mismatch: Mismatch): ReplayFailure {
    const episode = this.#episode;
    const event = this.#eventOf(episode);
    if ('rejection' in mismatch) return bareReport(mismatch.rejection, `when ${event}, `);
    const { locator } = this.#context.driver;
    const { row } = mismatch;
    const { ends } = episode.linearize();
    const candidates = ends.length > 0 ? ends : episode.linearizeFreely().ends;
    const rows = candidates.map(({ node }) => locator.row(node));
    const nearest = row && locator.nearest(row, rows);
    const isAlone = episode.calls.length === 1;
    const { isTaken, open } = episode.calls[0]!;
    const aloneProblem =
      isTaken && open!.isVoid !== true
        ? 'it reported a step that the model does not have'
        : 'it took effect only in part';
    const orderProblem = ends.length > 0 ? 'reaches this state' : 'gives these results';
    const problem = isAlone ? aloneProblem : `no order of them in the model ${orderProblem}`;
    return {
      kind: 'forbidden',
      summary: `${event}, and ${problem}`,
      ...(row && { after: locator.formatView(row) }),
      differences: row && nearest ? locator.differences(row, nearest) : [],
      comparedWith: isAlone ? 'the closest legal state' : 'the closest order',
    };
  }

  /** What disturbed an episode, as in `A and B overlapped`. */
  #eventOf({ calls }: Episode<S>): string {
    const names = calls.map(({ label }) => this.#context.lister.textOf(label));
    if (calls.length > 1) return `${new Intl.ListFormat('en-GB').format(names)} overlapped`;
    const [name = 'a call'] = names;
    const { fault, storeChoices } = calls[0]!;
    if (fault === 'crash') return `${name} crashed`;
    if (fault === 'timeout') return `a timer of ${name} fired during its store call`;
    if (fault === 'failure') return `a store call of ${name} failed`;
    if (storeChoices.length > 0) return `${name} met ${storeChoices[0]!.text}`;
    return `the events of ${name} were reordered`;
  }

  #overlapReport(episode: Episode<S>, hasFailed: boolean): OverlapReport {
    const { driver, lister } = this.#context;
    const { calls } = episode;
    const gap = this.#run.events.find(({ type, call }) => type === 'delay' && calls.includes(call));
    return {
      step: callsTo(episode.starts[0]!).length + 1,
      calls: calls.map((call) => {
        const after = calls.flatMap(({ closedAt }, i) => (closedAt < call.beganAt ? [i + 1] : []));
        return {
          label: lister.textOf(call.label),
          ...(call.choice !== undefined && { choice: driver.locator.choice(call.choice) }),
          result: this.#replyOf(call) ?? resultText(call),
          ...(after.length > 0 && { after }),
        };
      }),
      ...(gap && { gap: gap.text! }),
      ...(hasFailed && { orders: this.#modelOrders(episode) }),
    };
  }

  /** Some orders that the model allows. In each, a call is refused exactly where it is disabled. */
  #modelOrders({ calls, starts }: Episode<S>): string[] {
    const { driver, policy } = this.#context;
    const orders = new Set<string>();
    const extend = (node: number, left: readonly ScheduledCall[], texts: string[]): void => {
      if (left.length === 0) orders.add(texts.join(', then '));
      for (const call of left) {
        if (orders.size >= ordersMax || left.some(({ closedAt }) => closedAt < call.beganAt))
          continue;
        const rest = left.filter((each) => each !== call);
        const edge = policy.edgeOf(call.label, node);
        const name = this.#laneLabel(call);
        if (edge === undefined) extend(node, rest, [...texts, `${name} refused`]);
        else extend(driver.graph.edgeTarget[edge]!, rest, [...texts, name]);
      }
    };
    if (calls.length > 1) extend(starts[0]!.node, calls, []);
    return [...orders];
  }

  #laneLabel({ label, choice }: ScheduledCall): string {
    const { driver, lister } = this.#context;
    return (
      lister.textOf(label) + (choice === undefined ? '' : ` with ${driver.locator.choice(choice)}`)
    );
  }

  /** The lanes from `first` to the wrong episode. Their steps are numbered after the path to it. */
  #lanesFrom(first: Episode<S>): Pick<ScheduleReport, 'lanes' | 'events' | 'wrongAt'> {
    const { episodes, events: all } = this.#run;
    const end = episodes.findLastIndex((each) => each.calls.some(({ isWrong }) => isWrong)) + 1;
    const start = episodes.indexOf(first);
    const calls = episodes
      .slice(start, end > start ? end : undefined)
      .flatMap((episode) => episode.calls);
    const events: ScheduleReport['events'] = [];
    let step = callsTo(first.starts[0]!).length;
    const overtaken = overtakenStatements(all);
    let running: ScheduledCall | undefined;
    for (const event of all.filter(({ call }) => calls.includes(call))) {
      const { call, type, held } = event;
      if (held?.pause.kind === 'commit' && !overtaken.has(held.details)) continue;
      // A reply is shown only if the call waited for it while another ran.
      const isPromptReply = type === 'resume' && held!.pause.kind === 'after' && call === running;
      if (type !== 'return' && type !== 'callbacks' && call !== running)
        [step, running] = [step + 1, call];
      if (isPromptReply && held!.details.waitsFor === undefined) continue;
      const crashed = type === 'crash' ? calls.filter(({ fault }) => fault === 'crash') : [call];
      const isRetry = this.#run.transcript?.segments.some(({ retries }) => retries.includes(call));
      const text =
        type === 'return' ? this.#replyOf(call) : type === 'begin' && isRetry && 'is retried';
      const details = { ...describeEvent(event), ...(text && { text }) };
      if (held?.pause.kind === 'before' && overtaken.has(held.details))
        details.result = `(not yet committed) ${details.result ?? ''}`.trim();
      for (const each of crashed) events.push({ step, lane: calls.indexOf(each), ...details });
    }
    const lanes = calls.map((call) => ({
      label: this.#laneLabel(call),
      result: this.#replyOf(call) ?? resultText(call),
    }));
    const wrongAt = events.findLastIndex(({ lane }) => calls[lane]!.isWrong);
    return { lanes, events, wrongAt: wrongAt < 0 ? Math.max(0, events.length - 1) : wrongAt };
  }
}

/** The statements whose commit was not the next step. The other commits are not shown. */
function overtakenStatements(events: readonly RunEvent[]): Set<object> {
  return new Set(
    events.flatMap(({ held }, i) =>
      held?.pause.kind === 'commit' && events[i - 1]?.held?.details !== held.details
        ? held.details
        : [],
    ),
  );
}

type EventDetails = Omit<ScheduleReport['events'][number], 'step' | 'lane'>;

function describeEvent({ call, type, held, text }: RunEvent): EventDetails {
  if (type === 'begin') return { kind: type, text: 'begins' };
  if (type === 'return') return { kind: type, text: resultText(call, true) };
  if (type === 'callbacks')
    return { kind: type, text: 'the next call began before the promises of this one had settled' };
  if (type === 'crash') return { kind: type, text: 'crashes' };
  if (type === 'delay') return { kind: type, text: `runs for ${text}` };
  if (type === 'sleep') return { kind: 'time', text: `sleeps for ${text}` };
  if (held === undefined) return { kind: 'time', text: `stalls for ${text}, and a timer fires` };
  const { pause, details } = held;
  if (!('storeCall' in pause))
    return {
      kind: pause.kind,
      text: pause.kind === 'pause' ? 'resumes' : `${details.text} arrives`,
    };
  const { method, site, chosen } = pause.storeCall;
  const source = sourceOf(site.stack, site.origin);
  if (pause.kind === 'commit') return { kind: 'store', text: `its ${method} commits`, ...source };
  const { waitsFor, ...statement } = details;
  if (waitsFor !== undefined && type === 'resume') {
    return pause.kind === 'before'
      ? { kind: 'store', text: `${details.text} waits for ${waitsFor}`, ...source }
      : { kind: 'store', ...statement, text: `its ${method} ends`, ...source };
  }
  if (pause.kind === 'after') {
    return type === 'fail'
      ? { kind: 'fault', text: `the reply to ${method} is lost, and it throws`, ...source }
      : { kind: 'store', text: `receives the reply to ${method}` };
  }
  if (type === 'fail')
    return { kind: 'fault', text: details.text, result: 'throws, without effect', ...source };
  return { kind: chosen?.kind === 'stale' ? 'stale' : 'store', ...statement, ...source };
}

function resultText({ result, fault }: ScheduledCall, withMessage = false): string {
  if (result === undefined) return fault === 'crash' ? 'crashed' : 'blocked';
  if ('error' in result)
    return withMessage ? `threw: ${(result.error as Error).message.split('\n')[0]!}` : 'threw';
  if (typeof result.answer === 'string') return `taken as ${result.answer}`;
  return result.answer ? 'taken' : 'refused';
}
