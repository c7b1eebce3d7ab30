/** Sequential steps before and after a group of overlapping calls. */
import type { TlaValue } from '../../value/value.ts';
import { callText } from '../coverage.ts';
import type { Random } from '../../runtime/random.ts';
import type { Call } from '../running/calls.ts';
import { edgesOf } from '../running/possible.ts';
import { changedByRefusing, Rejected } from '../running/rejected.ts';
import type { Session } from '../running/session.ts';
import { stays } from '../running/stays.ts';
import type { RunningContext } from '../running/runningContext.ts';

/** What was learned by taking an edge alone. */
export interface KnownStep {
  /** Identifies the choice on another subject. */
  readonly key: string;
  /** How much virtual time the call took. */
  readonly virtualMs: number;
}

/**
 * `wrong-choice`: the choice led elsewhere, so a new subject must try the next one. `missed`: the code
 * refused the step, or picked another of its legal results.
 */
export type Followed = 'arrived' | 'wrong-choice' | 'missed';

export class Stepper<S> {
  readonly known = new Map<number, KnownStep>();
  steps = 0;
  private readonly wrongChoices = new Set<string>();

  constructor(private readonly context: RunningContext<S>) {}

  /** A choice is identified by its value, or by its position if it is not a TLA+ value. */
  keyOf(choice: unknown, position: number): string {
    if (choice === undefined) return '';
    try {
      return String(this.context.graph.values.intern(choice as TlaValue));
    } catch {
      return `#${position}`;
    }
  }

  async follow(session: Session<S>, edge: number): Promise<Followed> {
    const { graph } = this.context;
    const call = this.context.call(graph.edgeLabel[edge]!);
    if (call.action === undefined) return 'missed';
    const known = this.known.get(edge)?.key;
    const attempts = (await session.choices(call))
      .map((choice, i) => ({ choice, key: this.keyOf(choice, i) }))
      .filter(({ key }) => !this.wrongChoices.has(`${edge} ${key}`))
      .sort((a, b) => Number(b.key === known) - Number(a.key === known));
    for (const { choice, key } of attempts) {
      const before = session.live.runtime?.now ?? 0;
      const edges = await this.attempt(session, call, choice);
      if (edges === undefined) continue;
      const virtualMs = (session.live.runtime?.now ?? 0) - before;
      // Without choices, the call is the same whichever of its results the code picks.
      for (const each of call.choices === undefined ? [edge] : edges)
        this.known.set(each, { key, virtualMs });
      if (edges.includes(edge)) return 'arrived';
      if (key === this.known.get(edge)?.key) return 'missed';
      this.wrongChoices.add(`${edge} ${key}`);
      return 'wrong-choice';
    }
    return call.choices === undefined && (await stays(session, edge)) ? 'arrived' : 'missed';
  }

  /** Takes random steps, checking each, and tries the disabled actions in between. */
  async wander(session: Session<S>, random: Random, count: number): Promise<void> {
    const { context } = this;
    for (let i = 0; i < count && !session.nodes.some((node) => context.isLeaf(node)); i += 1) {
      if (context.offers && !(await session.offer(false)))
        throw changedByRefusing(await session.look());
      const { nodes } = session;
      const edges = edgesOf(context, nodes.slice(0, 1), undefined).filter((edge) => {
        const label = context.graph.edgeLabel[edge]!;
        const isCertain = nodes.every((node) => edgesOf(context, [node], label).length > 0);
        return isCertain && context.call(label).action !== undefined;
      });
      if (edges.length === 0) return;
      await this.anyChoice(session, random.pick(edges), random);
    }
  }

  private async anyChoice(session: Session<S>, edge: number, random: Random): Promise<void> {
    const { graph } = this.context;
    const call = this.context.call(graph.edgeLabel[edge]!);
    for (const choice of random.shuffled(await session.choices(call)))
      if ((await this.attempt(session, call, choice)) !== undefined) return;
    if (await stays(session, edge)) return;
    if (session.mayDecline) return session.declined(call.label);
    const name = callText(graph, call.label);
    throw new Rejected({
      kind: 'missing',
      summary: `the model can do ${name} here, but it is not enabled in the code`,
      label: call.label,
      expected: graph.edgeTarget[edge]!,
      refused: [name],
    });
  }

  /** The edges that the step can have been, or undefined if the code refused it. */
  private async attempt(
    session: Session<S>,
    call: Call<S>,
    choice: unknown,
  ): Promise<number[] | undefined> {
    if (!(await session.perform(call, choice))) return undefined;
    this.steps += 1;
    await session.look();
    const done = session.done ?? call;
    const edges = session.reached(this.context.graph.labels.indexOf(done.label));
    if (edges.length === 0) session.forbid(done.label, choice, true);
    if (edges.length === 1) this.context.coverage.cover(edges[0]!);
    session.moved(edges, done, choice);
    return edges;
  }
}
