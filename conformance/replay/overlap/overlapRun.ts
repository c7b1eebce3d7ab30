/**
 * Runs one case on a new subject: the path to its state, the overlapping calls, and the follow-up.
 * The results and the final state must match an order of the calls that the model allows.
 */
import { pathTree } from '../../graph/tour.ts';
import { real } from '../../runtime/realTimers.ts';
import type { Failure } from '../failure.ts';
import { Random } from '../../runtime/random.ts';
import { NoAnswer, RunEnded } from '../running/answerLimit.ts';
import { asOrigin, describeUncaught } from '../running/origins.ts';
import { edgesOf } from '../compare.ts';
import { choiceKey } from '../running/instance.ts';
import { rejectionOf, type Session } from '../running/session.ts';
import type { RunningDriver } from '../running/runningDriver.ts';
import { type Answer, explainingOrders, isContested, modelOrders, type Order } from './orders.ts';
import { followUpFailure, type Group, groupFailure } from './overlapFailure.ts';
import type { OverlapCase } from './plan.ts';
import type { Policy, SocketWatch } from './policy.ts';
import { type BegunCall, beginTogether, isTaken, type PlannedCall } from './together.ts';

/**
 * `skipped`: the code did not reach the state, or the calls could not all be begun. `blocked` and
 * `threw`: a call did so where another can disable it, which is legal and leaves nothing to compare.
 */
export type CaseResult = 'matched' | 'skipped' | 'blocked' | 'threw' | Failure;

/** The state after the calls, and the orders that explain both it and their results. */
interface Match {
  readonly row: Int32Array;
  readonly orders: readonly Order[];
}

/** `observe` may wait only for the latest call. The others get these delays before a mismatch counts. */
const lateEffectsMs = [25, 200];
/** Code that picks among results at random may take an edge the next time. */
const missesMax = 8;

export class OverlapRunner<S> {
  steps = 0;
  /** By edge that was taken alone: the key of its choice, and the virtual time that it took. */
  private readonly known = new Map<number, { readonly key: string; readonly virtualMs: number }>();
  private readonly wrongChoices = new Set<string>();
  /** How many times in a row the code has failed to take each edge. */
  private readonly misses = new Map<number, number>();

  constructor(
    private readonly driver: RunningDriver<S>,
    private readonly policy: Policy<S>,
    private readonly sockets: SocketWatch,
  ) {}

  async run(given: OverlapCase): Promise<CaseResult> {
    const { known } = this;
    // Each call runs alone first, which finds its choice.
    for (const edge of given.edges) {
      if (known.has(edge)) continue;
      const result = await this.after(given, [edge], () => Promise.resolve('skipped'));
      if (result !== 'skipped' || !known.has(edge)) return result;
    }
    return this.after(given, [], (session) => this.overlap(session, given));
  }

  /** Runs `body` on a subject that has reached the case's state and then taken `more`. */
  private async after(
    { node, seed }: OverlapCase,
    more: readonly number[],
    body: (session: Session<S>) => Promise<CaseResult>,
  ): Promise<CaseResult> {
    const { misses } = this;
    const { start, edges } = pathTree(this.driver.graph).pathTo(node);
    const path = [...edges, ...more];
    if (path.some((edge) => (misses.get(edge) ?? 0) >= missesMax)) return 'skipped';
    const attempt = async (session: Session<S>): Promise<CaseResult | undefined> => {
      await session.checkInitial();
      if (!session.nodes.includes(start)) return 'skipped';
      for (const edge of path) {
        const followed = await this.follow(session, edge);
        if (followed === 'wrong-choice') return undefined;
        misses.set(edge, followed === 'missed' ? (misses.get(edge) ?? 0) + 1 : 0);
        if (followed === 'missed') return 'skipped';
      }
      return body(session);
    };
    while (!this.driver.isStopped) {
      let result: CaseResult | undefined;
      const steer = async (session: Session<S>): Promise<void> => {
        result = await attempt(session);
      };
      const { failure } = await asOrigin(() => this.driver.execute(start, steer, seed));
      // An instance may well fail to stop while a call is blocked.
      if (result !== 'blocked' && result !== 'threw' && typeof result !== 'object')
        result = failure ?? result;
      if (result !== undefined) return result;
    }
    return 'skipped';
  }

  /**
   * `wrong-choice`: the choice led elsewhere, so a new instance must try the next one. `missed`: the
   * code refused the step, or picked another of its legal results.
   */
  private async follow(
    session: Session<S>,
    edge: number,
  ): Promise<'arrived' | 'wrong-choice' | 'missed'> {
    const { driver, known, wrongChoices } = this;
    const { instance } = session;
    const call = driver.call(driver.graph.edgeLabel[edge]!);
    if (call.action === undefined) return 'missed';
    const knownKey = known.get(edge)?.key;
    const attempts = (await instance.choices(call))
      .map((choice, i) => ({ choice, key: choiceKey(driver.graph.values, choice, i) }))
      .filter(({ key }) => !wrongChoices.has(`${edge} ${key}`))
      .sort((a, b) => Number(b.key === knownKey) - Number(a.key === knownKey));
    for (const { choice, key } of attempts) {
      const before = instance.runtime?.now ?? 0;
      const edges = await session.attempt(call, choice);
      if (edges === undefined) continue;
      this.count(edges);
      const virtualMs = (instance.runtime?.now ?? 0) - before;
      // Without choices, the call is the same whichever of its results the code picks.
      for (const each of call.choices === undefined ? [edge] : edges)
        known.set(each, { key, virtualMs });
      if (edges.includes(edge)) return 'arrived';
      if (key === known.get(edge)?.key) return 'missed';
      wrongChoices.add(`${edge} ${key}`);
      return 'wrong-choice';
    }
    return call.choices === undefined && (await session.stutters(edge)) ? 'arrived' : 'missed';
  }

  /** Takes random steps, and tries the disabled actions in between. */
  private async wander(session: Session<S>, random: Random, count: number): Promise<void> {
    const { driver } = this;
    for (let i = 0; i < count && !session.nodes.some((node) => driver.isLeaf(node)); i += 1) {
      if (driver.offers && !(await session.checkDisabled(false))) await session.rejectRefusals();
      const { nodes } = session;
      const edges = edgesOf(driver, nodes.slice(0, 1)).filter((edge) => {
        const label = driver.graph.edgeLabel[edge]!;
        const isCertain = nodes.every((node) => edgesOf(driver, [node], label).length > 0);
        return isCertain && driver.call(label).action !== undefined;
      });
      if (edges.length === 0) return;
      const step = await session.take(random.pick(edges), (n) => random.permutation(n));
      if (typeof step === 'object') this.count(step.edges);
    }
  }

  private count(edges: readonly number[]): void {
    this.steps += 1;
    if (edges.length === 1) this.driver.coverage.cover(edges[0]!);
  }

  private async overlap(session: Session<S>, given: OverlapCase): Promise<CaseResult> {
    const { driver, known } = this;
    const planned = this.planned(session, given);
    if (planned === undefined || this.sockets.seen) return 'skipped';
    const { runtime } = session.instance;
    const advances = runtime?.advances;
    const virtualMs = given.edges.reduce((ms, edge) => ms + known.get(edge)!.virtualMs, 0);
    const calls = await beginTogether(session, planned, { gap: given.gap, virtualMs });
    this.steps += calls.length;
    const { node, gap } = given;
    const path = session.pathTo(node);
    const group: Group<S> = { session, calls, gap, node, nodes: session.nodes, path };
    describeUncaught((rejection) => groupFailure(group, { rejection }));
    const thrown = calls.find((call) => this.isFault(call, calls))?.result;
    if (thrown !== undefined && 'error' in thrown) return this.threw(group, thrown.error);
    if (calls.some(({ result }) => result === undefined)) return 'blocked';
    if (calls.some(({ result }) => 'error' in result!)) return 'threw';
    // A guard before `advance` runs before the other calls have taken effect.
    const answers = calls.map((call) => this.answerOf(call, runtime?.advances === advances));
    const explaining = explainingOrders(driver, session.nodes, answers);
    let match: Match;
    try {
      match = await this.matching(session, explaining);
    } catch (error) {
      return this.threw(group, error);
    }
    if (match.orders.length === 0) return groupFailure(group, { row: match.row, explaining });
    if (calls.length < 2) return 'skipped';
    return (await this.followUp(group, { ...match, explaining }, given)) ?? 'matched';
  }

  private planned(session: Session<S>, { edges }: OverlapCase): PlannedCall[] | undefined {
    const { driver, known } = this;
    const labels = edges.map((edge) => driver.graph.edgeLabel[edge]!);
    const keys = edges.map((edge) => known.get(edge)!.key);
    const choices = keys.filter((key) => key !== '');
    // A binding may assume that a choice is used once, as when it removes a message.
    const ids = keys.map((key, i) => (this.policy.strict ? `${labels[i]} ${key}` : key));
    if (new Set(ids.filter((_, i) => keys[i] !== '')).size < choices.length) return undefined;
    if (!this.policy.allows(session.nodes, labels)) return undefined;
    const orders = modelOrders(driver, session.nodes, labels);
    return labels.map((label, i) => ({
      label,
      contested: isContested(orders, i),
      find: (offered) =>
        offered.findIndex((choice, at) => choiceKey(driver.graph.values, choice, at) === keys[i]),
    }));
  }

  private isFault({ result, contested }: BegunCall, calls: readonly BegunCall[]): boolean {
    if (result === undefined || !('error' in result)) return false;
    if (!contested || this.policy.strict || result.error instanceof RunEnded) return true;
    if (calls.some(isTaken)) return false;
    // Every call lost. Refining code may refuse them all, but it may not deadlock.
    return this.driver.binding.refines !== true || result.error instanceof NoAnswer;
  }

  private threw(group: Group<S>, error: unknown): CaseResult {
    if (error instanceof RunEnded) return 'skipped';
    return groupFailure(group, { rejection: rejectionOf(error) });
  }

  private answerOf(
    { label, result, immediate, isVoid, after }: BegunCall,
    isTimeStill: boolean,
  ): Answer {
    const { driver } = this;
    const { answer } = result as { readonly answer: boolean | string };
    const done =
      typeof answer === 'string'
        ? driver.graph.labels.indexOf(driver.outcome(driver.call(label), answer).label)
        : label;
    const confirmed = isVoid === true ? 'void' : 'awaited';
    const trust = immediate || !isTimeStill ? 'unconfirmed' : confirmed;
    const taken = answer !== false;
    // By default an action may return before its effect, so real time does not order the calls.
    return this.policy.strict
      ? { label: done, taken, trust: 'strict', after }
      : { label: done, taken, trust, after: [] };
  }

  private async matching(session: Session<S>, orders: readonly Order[]): Promise<Match> {
    const observe = async (): Promise<Match> => {
      const row = await session.look();
      return { row, orders: orders.filter(({ end }) => this.driver.shows(row, end)) };
    };
    let found = await observe();
    if (orders.length === 0 || session.instance.runtime?.autoAdvance === true) return found;
    for (const ms of lateEffectsMs) {
      if (found.orders.length > 0) break;
      await new Promise((resolve) => real.setTimeout(resolve, ms));
      found = await observe();
    }
    return found;
  }

  private async followUp(
    group: Group<S>,
    { orders, row, explaining }: Match & { readonly explaining: readonly Order[] },
    { seed, followUp }: OverlapCase,
  ): Promise<Failure | undefined> {
    const { session, calls } = group;
    // A call that ran where the model disables it may have left the binding's bookkeeping wrong.
    const isIdle = ({ call, edge }: Order['steps'][number]): boolean =>
      edge === undefined && isTaken(calls[call]!);
    if (orders.every(({ steps }) => steps.some(isIdle))) return undefined;
    describeUncaught((rejection) => followUpFailure(group, orders, rejection));
    // No single edge describes the group, so the session's path starts again after it.
    session.steps.length = 0;
    session.nodes = [...new Set(orders.map(({ end }) => end))];
    session.row.set(row);
    try {
      await this.wander(session, new Random(seed), followUp);
      return undefined;
    } catch (error) {
      if (error instanceof RunEnded) return undefined;
      const rejection = rejectionOf(error, session.asked);
      // The late effect of one call may turn the result of one legal order into that of another.
      const [shown] = rejection.kind === 'mutated' ? (rejection.rows ?? []) : [];
      const isLegal = shown && explaining.some(({ end }) => this.driver.shows(shown, end));
      if (isLegal && session.steps.length === 0) return undefined;
      return followUpFailure(group, orders, rejection);
    }
  }
}
