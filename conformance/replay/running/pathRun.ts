/**
 * One path on fresh subjects: each step must be one the subject takes, and lead to what the model
 * shows there. Where an action has choices, the one that leads on is found by trying: a subject that
 * took another, as the model allows, is stopped, and the next is brought to the same place.
 */
import type { HistoryEvent } from '../../history/operation.ts';
import { callText } from '../coverage.ts';
import type { Probe } from '../pure/behaviours.ts';
import type { Failure } from '../failure.ts';
import type { TlaValue } from '../../value/value.ts';
import type { Path } from '../../graph/tour.ts';
import { PathAnnouncer } from './announcer.ts';
import { RunEnded } from './answerLimit.ts';
import type { Call } from './calls.ts';
import { asOrigin } from './origins.ts';
import { allLead } from './possible.ts';
import { changedByRefusing, Rejected, rejectionOf, type Rejection } from './rejected.ts';
import { remoteOf } from './remote.ts';
import { runningFailure } from './runningFailure.ts';
import { stays } from './stays.ts';
import { Session } from './session.ts';
import type { RunningContext } from './runningContext.ts';

export interface PathResult {
  /**
   * `diverged`: hidden variables or `refines` let the subject be where the path does not lead. `unknown`: the limit
   * of restarts, or the end of the run, was reached first.
   */
  readonly verdict: 'ok' | 'violation' | 'diverged' | 'unknown';
  /** Steps of the path that were taken. */
  readonly steps: number;
  readonly events: readonly HistoryEvent[];
  readonly failure?: Failure;
}

const restartsMax = 100;
const rowsMax = 20;

/** With a `probe`, the subject is asked for it after the last step. */
export function runPath<S>(
  context: RunningContext<S>,
  path: Path,
  probe?: Probe,
): Promise<PathResult> {
  return asOrigin(() => new PathRun(context, path, probe).run());
}

interface Attempt<S> {
  readonly call: Call<S>;
  readonly choice: unknown;
  readonly key: string;
}

type Went = 'on' | 'again' | 'diverged';

class PathRun<S> {
  private readonly context: RunningContext<S>;
  private readonly path: Path;
  /** Per step: attempts that were taken and led elsewhere, how often, and what was shown then. */
  private readonly tried = new Map<number, Map<string, number>>();
  private readonly rows = new Map<number, Int32Array[]>();
  private readonly probe: Probe | undefined;
  /** Choices of the probe that were taken, and allowed. */
  private readonly probed = new Set<string>();
  /** The step before which every refusal is to be looked at alone. */
  private careful = -1;
  private announcer: PathAnnouncer<S> | undefined;

  constructor(context: RunningContext<S>, path: Path, probe?: Probe) {
    this.context = context;
    this.path = path;
    this.probe = probe;
  }

  async run(): Promise<PathResult> {
    for (let restarts = 0; restarts <= restartsMax && !this.context.ended; restarts += 1) {
      const result = await this.once();
      if (result !== undefined) return result;
    }
    return { verdict: 'unknown', steps: 0, events: [] };
  }

  /** Undefined: to be run again, on another subject. */
  private async once(): Promise<PathResult | undefined> {
    const { context, path } = this;
    let session: Session<S> | undefined;
    let rejection: Rejection | undefined;
    let went: Went = 'on';
    try {
      session = await Session.start(context, path.start);
      if (remoteOf(context.binding)) this.announcer = new PathAnnouncer(session, path);
      went = await this.begin(session);
      for (let at = 0; at < path.edges.length && went === 'on' && !context.ended; at += 1) {
        if (!(await this.offered(session, at))) went = 'again';
        else went = await this.step(session, at);
      }
      if (went === 'on' && !(await this.offered(session, path.edges.length))) went = 'again';
      if (went === 'on' && !(await this.asked(session))) went = 'again';
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection = rejectionOf(error, session?.asked);
    }
    const stopped = await this.stop(session);
    rejection ??= stopped;
    const { steps = [], events = [] } = session ?? {};
    if (rejection !== undefined) {
      const failure = runningFailure(context, session, rejection);
      return { verdict: 'violation', steps: steps.length, events, failure };
    }
    if (context.ended) return { verdict: 'unknown', steps: steps.length, events };
    if (went === 'again') return undefined;
    return { verdict: went === 'on' ? 'ok' : went, steps: steps.length, events };
  }

  private async stop(session: Session<S> | undefined): Promise<Rejection | undefined> {
    try {
      await session?.stop();
      return undefined;
    } catch (error) {
      return error instanceof RunEnded ? undefined : rejectionOf(error);
    }
  }

  private async begin(session: Session<S>): Promise<Went> {
    await session.begin();
    const { start } = this.path;
    if (session.nodes.includes(start)) return 'on';
    if (session.mayDecline) return 'diverged';
    throw new Rejected({
      kind: 'init',
      summary: 'the model has an initial state in which the code does not start',
      rows: [session.row.slice()],
      expected: start,
    });
  }

  /** Asks, once a node, for what the model does not allow there; false: to be run again. */
  private async offered(session: Session<S>, at: number): Promise<boolean> {
    const { context, careful } = this;
    const { nodes } = session;
    const isDue =
      this.announcer?.offersAt(at) ??
      (careful === at || nodes.some((node) => context.offered[node] !== 1));
    if (!context.offers || !isDue) return true;
    if (nodes.some((node) => context.isLeaf(node))) return true;
    for (const node of nodes) context.offered[node] = 1;
    // Observing a remote subject costs nothing, because its state comes with each reply.
    if (await session.offer(careful === at || this.announcer !== undefined)) return true;
    if (careful === at) throw changedByRefusing(await session.look());
    this.careful = at;
    return false;
  }

  /** Asks for the probe, with every choice; false: to be run again, for the choices left. */
  private async asked(session: Session<S>): Promise<boolean> {
    const { context, probe, probed } = this;
    if (probe === undefined) return true;
    const call = context.calls.of(probe.label);
    for (const [i, choice] of (await session.choices(call)).entries()) {
      const key = this.keyOf(choice, i);
      if (probed.has(key)) continue;
      const taken = await session.perform(call, choice);
      const shown = await session.look();
      // A refusal, or another outcome of the same call, is the right response to a disabled action.
      const isOtherOutcome = session.done?.label.action !== call.label.action;
      const declined = !taken || (isOtherOutcome && probe.allowed.length === 0);
      if (declined && session.isUnchanged()) continue;
      const allowed = probe.allowed.some((row) => context.reader.equal(shown, row, 0));
      if (!taken || !allowed) session.forbid(session.done?.label ?? call.label, choice, taken);
      probed.add(key);
      return false;
    }
    return true;
  }

  private async step(session: Session<S>, at: number): Promise<Went> {
    const { context, path } = this;
    const edge = path.edges[at]!;
    const calls = context.candidates(edge);
    const refused: string[] = [];
    const repeats = calls.length > 1 || session.mayDecline ? 1 : 2;
    const tried = this.tried.get(at) ?? new Map<string, number>();
    this.tried.set(at, tried);
    for (const attempt of await this.attempts(session, edge, calls)) {
      const { call, choice, key } = attempt;
      if ((tried.get(key) ?? 0) >= repeats) continue;
      const answer = session.perform(call, choice);
      if (!(typeof answer === 'boolean' ? answer : await answer)) {
        refused.push(callText(context.graph, call.label));
        continue;
      }
      const went = await this.taken(session, at, attempt);
      if (went) return 'on';
      tried.set(key, (tried.get(key) ?? 0) + 1);
      return 'again';
    }
    if (await stays(session, edge)) return 'on';
    if (!session.mayDecline) return this.untaken(session, at, refused);
    if (refused.length > 0) await session.declined(calls[0]!.label);
    return 'diverged';
  }

  /** Whether the step led where the path does. */
  private async taken(session: Session<S>, at: number, attempt: Attempt<S>): Promise<boolean> {
    const { context, path } = this;
    const { choice, key } = attempt;
    const call = session.done ?? attempt.call;
    const edge = path.edges[at]!;
    const shown = await session.look();
    const isOther = call !== attempt.call;
    const edges = session.reached(
      isOther ? context.graph.labels.indexOf(call.label) : context.graph.edgeLabel[edge],
    );
    if (edges.includes(edge)) {
      context.coverage.cover(edge);
      if (key !== '') context.choices.set(edge, key);
      session.moved(edges, call, choice);
      return true;
    }
    if (context.whole && edges.length === 0) session.forbid(call.label, choice, true);
    const [other] = edges;
    if (other !== undefined && edges.length === 1) context.coverage.cover(other);
    const rows = this.rows.get(at) ?? [];
    if (rows.length < rowsMax) this.rows.set(at, [...rows, shown.slice()]);
    return false;
  }

  /** No attempt leads on: the code cannot do it, unless it is where the model could not either. */
  private untaken(session: Session<S>, at: number, refused: readonly string[]): Went {
    const { context, path } = this;
    const { graph } = context;
    const edge = path.edges[at]!;
    const target = graph.edgeTarget[edge]!;
    const number = graph.edgeLabel[edge]!;
    const label = graph.labels[number]!;
    if (!allLead(context, session.nodes, { label: number, target })) return 'diverged';
    const rows = this.rows.get(at) ?? [];
    const name = callText(graph, label);
    throw new Rejected({
      kind: 'missing',
      summary:
        rows.length === 0
          ? `the model can do ${name} here, but it is not enabled in the code`
          : `the model's ${name} reaches a state that the code's does not`,
      label,
      rows,
      edge,
      expected: target,
      refused: [...new Set(refused)],
    });
  }

  /** All that may be this step, what led there before first. */
  private async attempts(
    session: Session<S>,
    edge: number,
    calls: readonly Call<S>[],
  ): Promise<readonly Attempt<S>[]> {
    const [only] = calls;
    if (only !== undefined && calls.length === 1 && only.choices === undefined)
      return [{ call: only, choice: undefined, key: '' }];
    const attempts: Attempt<S>[] = [];
    for (const [number, call] of calls.entries()) {
      const choices = await session.choices(call);
      choices.forEach((choice, i) => {
        attempts.push({ call, choice, key: `${number} ${this.keyOf(choice, i)}` });
      });
    }
    const known = this.context.choices.get(edge);
    const first = attempts.findIndex(({ key }) => key === known);
    if (first > 0) attempts.unshift(...attempts.splice(first, 1));
    return attempts;
  }

  /** Names a choice on another subject: by its value, or by its place where it is none. */
  private keyOf(choice: unknown, place: number): string {
    if (choice === undefined) return '';
    try {
      return String(this.context.graph.values.intern(choice as TlaValue));
    } catch {
      return `#${place}`;
    }
  }
}
