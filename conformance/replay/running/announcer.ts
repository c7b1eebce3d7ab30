/**
 * Announces to a remote subject which calls a path or walk will make, as far ahead as the model
 * determines them.
 */
import type { Path } from '../../graph/tour.ts';
import { disabledCalls, edgesOf, type Nodes, targets } from './possible.ts';
import { remoteOf } from './remote.ts';
import type { Session } from './session.ts';

export interface PlannedStep {
  /** Whether the disabled actions are offered first. */
  readonly offers: boolean;
  /** Negative at the end. */
  readonly edge: number;
}

/**
 * Announces one step from `nodes`, and returns where it must lead. Returns undefined if the subject
 * is not remote or may correctly go elsewhere: later calls might then be ones the model disables.
 */
export function announceStep<S>(
  session: Session<S>,
  nodes: Nodes,
  { offers, edge }: PlannedStep,
): Nodes | undefined {
  const { context } = session;
  const { graph } = context;
  const remote = remoteOf<S>(context.binding);
  if (remote === undefined) return undefined;
  const calls = edge < 0 ? [] : context.candidates(edge);
  const call = calls.length === 1 ? calls[0] : undefined;
  remote.announce(session.live.subject, offers ? disabledCalls(context, nodes) : [], call);
  if (call === undefined || session.mayDecline) return undefined;
  const label = graph.edgeLabel[edge]!;
  const edges: number[] = [];
  for (const other of edgesOf(context, nodes, undefined)) {
    if (graph.edgeLabel[other] === label) edges.push(other);
    else if (isOtherOutcome(other)) return undefined;
  }
  const isDetermined =
    edges.every((other) => context.sameView(graph.edgeTarget[other]!, graph.edgeTarget[edge]!)) &&
    (nodes.length === 1 || nodes.every((node) => edgesOf(context, [node], label).length > 0));
  return isDetermined ? targets(context, edges) : undefined;

  function isOtherOutcome(other: number): boolean {
    const { action } = graph.labels[graph.edgeLabel[other]!]!;
    return action !== call!.label.action && context.binding.actions[action] === call!.action;
  }
}

/** Also decides where the path offers disabled actions, so that its prediction is exact. */
export class PathAnnouncer<S> {
  /** By position on the path, as far as announced: whether disabled actions are offered there. */
  private readonly offers: boolean[] = [];
  private readonly offeredNodes = new Set<number>();

  constructor(
    private readonly session: Session<S>,
    private readonly path: Path,
  ) {
    const { context } = session;
    this.announce(
      Array.from(context.graph.initial).filter((at) => context.sameView(at, path.start)),
    );
  }

  /** To be called once at each position of the path, in order. */
  offersAt(at: number): boolean {
    if (at === this.offers.length) this.announce(this.session.nodes);
    return this.offers[at]!;
  }

  private announce(from: Nodes): void {
    const { context } = this.session;
    const isNew = (node: number): boolean =>
      context.offered[node] !== 1 && !this.offeredNodes.has(node);
    for (let nodes: Nodes | undefined = from; nodes !== undefined;) {
      const at = this.offers.length;
      const offers: boolean =
        context.offers && nodes.some(isNew) && !nodes.some((node) => context.isLeaf(node));
      if (offers) for (const node of nodes) this.offeredNodes.add(node);
      this.offers.push(offers);
      nodes = announceStep(this.session, nodes, { offers, edge: this.path.edges[at] ?? -1 });
    }
  }
}
