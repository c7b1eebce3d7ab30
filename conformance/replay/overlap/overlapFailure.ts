/** Reports on overlapping calls: what each returned, and what the model allows instead. */
import { edgeSource } from '../../graph/graph.ts';
import { labelText } from '../coverage.ts';
import type { Failure, FailureReport } from '../failure.ts';
import { withText } from '../failureText.ts';
import { NoAnswer } from '../running/answerLimit.ts';
import type { Nodes, Rejection } from '../compare.ts';
import { Session } from '../running/session.ts';
import type { PathEdge } from '../failureLocator.ts';
import { modelOrders, type Order } from './orders.ts';
import type { OverlapReport } from './overlapReport.ts';
import type { Gap } from './plan.ts';
import type { BegunCall } from './together.ts';

/** Calls that were begun together at `node`, which `path` leads to. */
export interface Group<S> {
  readonly session: Session<S>;
  readonly node: number;
  readonly path: readonly PathEdge[];
  /** Where the model could be then, given hidden variables. */
  readonly nodes: Nodes;
  readonly calls: readonly BegunCall[];
  readonly gap: Gap;
}

type Problem =
  | { readonly rejection: Rejection }
  | { readonly row: Int32Array; readonly explaining: readonly Order[] };

const ordersMax = 6;

/** The group itself failed. `failing` is omitted, since no sequential path reproduces it. */
export function groupFailure<S>(group: Group<S>, problem: Problem): Failure {
  const { session, node, nodes, path, calls } = group;
  const { driver } = session;
  const { failing: _, enabled: __, ...place } = driver.where.of(node, path);
  const labels = calls.map(({ label }) => label);
  const orders = modelOrders(driver, nodes, labels);
  const report: FailureReport = {
    ...('row' in problem ? mismatch(group, problem, orders) : thrown(group, problem.rejection)),
    ...driver.where.label(labels[0]!),
    ...place,
    step: path.length + 1,
    overlap: {
      ...overlapOf(group, path.length + 1),
      orders: [...new Set(orders.map((order) => orderText(group, order)))].slice(0, ordersMax),
    },
  };
  return withText(report);
}

/** A later step failed. The path shows the group in an order that matched. */
export function followUpFailure<S>(
  group: Group<S>,
  orders: readonly Order[],
  rejection: Rejection,
): Failure {
  const { session, calls, path: before } = group;
  const { driver } = session;
  const node = session.nodes[0]!;
  const after = session.pathTo(node);
  const resumed = after[0] === undefined ? node : edgeSource(driver.graph, after[0].edge);
  const during = (orders.find(({ end }) => end === resumed) ?? orders[0]!).steps.flatMap(
    ({ call, edge }) => (edge === undefined ? [] : [{ edge, choice: calls[call]!.choice }]),
  );
  const path = [...before, ...during, ...after];
  const { text: _, ...plain } = Session.failure(driver, session, rejection);
  const { failing: __, ...report }: FailureReport = {
    ...plain,
    ...driver.where.of(node, path),
    summary: `after ${namesOf(group)} overlapped, ${plain.summary}`,
    step: path.length + 1,
    overlap: overlapOf(group, before.length + 1),
  };
  return withText(report);
}

type Verdict = Pick<
  FailureReport,
  'kind' | 'summary' | 'differences' | 'after' | 'comparedWith' | 'error'
>;

function mismatch<S>(
  group: Group<S>,
  { row, explaining }: Extract<Problem, { row: Int32Array }>,
  all: readonly Order[],
): Verdict {
  const { where } = group.session.driver;
  const ends = (explaining.length > 0 ? explaining : all).map(({ end }) => where.row(end));
  const what = explaining.length > 0 ? 'reaches this state' : 'gives these results';
  return {
    kind: 'forbidden',
    summary: `${namesOf(group)} overlapped, and no order of them in the model ${what}`,
    after: where.view(row),
    differences: where.differences(row, where.nearest(row, ends)!),
    comparedWith: 'the closest order',
  };
}

function thrown<S>(group: Group<S>, { kind, summary, error }: Rejection): Verdict {
  return {
    kind,
    summary: `when ${namesOf(group)} overlapped, ${summary}`,
    differences: [],
    ...(error !== undefined && { error }),
  };
}

function namesOf<S>({ session, calls }: Group<S>): string {
  const names = calls.map(({ label }) => labelText(session.driver.graph, label));
  return new Intl.ListFormat('en-GB').format(names);
}

function overlapOf<S>({ session, calls, gap }: Group<S>, step: number): OverlapReport {
  const { graph, where } = session.driver;
  return {
    step,
    calls: calls.map(({ label, choice, result, after }) => ({
      label: labelText(graph, label),
      ...(choice !== undefined && { choice: where.choice(choice) }),
      result: resultText(result),
      ...(after.length > 0 && { after: after.map((i) => i + 1) }),
    })),
    ...(gap.count > 0 && { gap: `${gap.count} ${gap.unit}${gap.count > 1 ? 's' : ''}` }),
  };
}

function resultText(result: BegunCall['result']): string {
  if (result === undefined) return 'blocked';
  if ('error' in result) return result.error instanceof NoAnswer ? 'blocked' : 'threw';
  if (typeof result.answer === 'string') return `taken as ${result.answer}`;
  return result.answer ? 'taken' : 'refused';
}

function orderText<S>({ session, calls }: Group<S>, { steps }: Order): string {
  const { graph, where } = session.driver;
  const texts = steps.map(({ call, edge }) => {
    const { label, choice } = calls[call]!;
    const name =
      labelText(graph, label) + (choice === undefined ? '' : ` with ${where.choice(choice)}`);
    return edge === undefined ? `${name} refused` : name;
  });
  return texts.join(', then ');
}
