/** The orders in which the model can perform a group of overlapping calls. */
import { edgeSource } from '../../graph/graph.ts';
import { edgesOf, type Nodes } from '../compare.ts';
import type { RunningDriver } from '../running/runningDriver.ts';

/** The result that one call of a group reported. */
export interface CallResult {
  /** The label that the call performed, or the requested label if the call refused. */
  readonly label: number;
  readonly taken: boolean;
  /**
   * How far the result can be trusted to come from the code. A binding may guard an action with its
   * own bookkeeping. If an overlapping call has not updated that bookkeeping yet, the guard may
   * refuse wrongly, or report a step that did nothing.
   *
   * - `strict`: the binding has no such guards.
   * - `awaited`: the action returned a value after awaiting something.
   * - `void`: the action awaited something and returned nothing.
   * - `unconfirmed`: the action decided before the other calls could take effect.
   */
  readonly trust: 'strict' | 'awaited' | 'void' | 'unconfirmed';
  /** The calls that must precede this call, because they returned before it started. */
  readonly precedingCalls: readonly number[];
}

export interface Order {
  /** Each call by its index in the group, with its edge if it took a step. */
  readonly steps: readonly { readonly call: number; readonly edge?: number }[];
  readonly endNode: number;
}

/** The edges that a call may take from a node; undefined stands for no step. */
type MoveGenerator = (
  call: number,
  node: number,
  earlierSteps: Order['steps'],
) => readonly (number | undefined)[];

function enumerateOrders<S>(
  driver: RunningDriver<S>,
  nodes: Nodes,
  size: number,
  moves: MoveGenerator,
): Order[] {
  let orders: Order[] = nodes.map((endNode) => ({ steps: [], endNode }));
  const calls = Array.from({ length: size }, (_, call) => call);
  for (let length = 0; length < size; length += 1) {
    orders = orders.flatMap(({ steps, endNode }) =>
      calls
        .filter((call) => steps.every((step) => step.call !== call))
        .flatMap((call) =>
          moves(call, endNode, steps).map((edge): Order => {
            if (edge === undefined) return { steps: [...steps, { call }], endNode };
            return { steps: [...steps, { call, edge }], endNode: driver.graph.edgeTarget[edge]! };
          }),
        ),
    );
  }
  return orders;
}

/** Returns every order of the labels. In each, a call is refused exactly where it is disabled. */
export function modelOrders<S>(
  driver: RunningDriver<S>,
  nodes: Nodes,
  labels: readonly number[],
): Order[] {
  return enumerateOrders(driver, nodes, labels.length, (call, node) => {
    const edges = edgesOf(driver, [node], labels[call]);
    return edges.length === 0 ? [undefined] : edges;
  });
}

/** Returns the orders that are consistent with the results of the calls. */
export function consistentOrders<S>(
  driver: RunningDriver<S>,
  nodes: Nodes,
  results: readonly CallResult[],
): Order[] {
  const actionOf = (call: number): string => driver.graph.labels[results[call]!.label]!.action;
  const anyTaken = results.some(({ taken }) => taken);
  return enumerateOrders(driver, nodes, results.length, (call, node, earlierSteps) => {
    const { label, taken, trust, precedingCalls } = results[call]!;
    if (!precedingCalls.every((earlier) => earlierSteps.some((step) => step.call === earlier)))
      return [];
    const edges = edgesOf(driver, [node], label);
    if (taken) {
      // A call that another action preempted may have done nothing. This does not apply to two
      // calls of the same action: if both succeed, that is the classic race.
      const wasPreempted = earlierSteps.some(
        (step) => step.call < call && actionOf(step.call) !== actionOf(call),
      );
      const mayBeNoOp = trust === 'unconfirmed' || (trust === 'void' && wasPreempted);
      return edges.length === 0 && mayBeNoOp ? [undefined] : edges;
    }
    const mayRefuse =
      edges.length === 0 ||
      driver.binding.refines === true ||
      // An enabled label does not imply that this particular choice is enabled.
      driver.call(label).choices !== undefined ||
      trust === 'unconfirmed' ||
      (trust !== 'strict' && anyTaken);
    const controlOnlyEdges = edges.filter((edge) => isControlOnly(driver, edge));
    return mayRefuse ? [undefined, ...controlOnlyEdges] : controlOnlyEdges;
  });
}

/** Whether some order passes through a state on the model's bound, whose steps are unknown. */
export function crossesModelBound<S>(driver: RunningDriver<S>, orders: readonly Order[]): boolean {
  const { edgeTarget } = driver.graph;
  return orders.some(({ steps }) =>
    steps.slice(0, -1).some(({ edge }) => edge !== undefined && driver.isLeaf(edgeTarget[edge]!)),
  );
}

/** Whether the call is disabled in some order. */
export function isContested(orders: readonly Order[], call: number): boolean {
  return orders.some(({ steps }) =>
    steps.some((step) => step.call === call && step.edge === undefined),
  );
}

function isControlOnly<S>({ graph, reader, width }: RunningDriver<S>, edge: number): boolean {
  const [from, to] = [edgeSource(graph, edge), graph.edgeTarget[edge]!];
  return reader.isControlOnly(graph.states, from * width, to * width);
}
