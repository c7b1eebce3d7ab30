/** A rejected run in the words of replay: where, what was asked, what differs, what is enabled there. */
import type { EdgeLabel } from '../../graph/graph.ts';
import { callText, labelText } from '../coverage.ts';
import { asking, type Failure, type FailureReport, type NamedArgument } from '../failure.ts';
import { failureText } from '../failureText.ts';
import { edgesOf } from './possible.ts';
import type { Rejection } from './rejected.ts';
import type { Session } from './session.ts';
import type { RunningContext } from './runningContext.ts';

export function runningFailure<S>(
  context: RunningContext<S>,
  session: Session<S> | undefined,
  rejection: Rejection,
): Failure {
  const { kind, summary, label, choice, refused, error } = rejection;
  const report: FailureReport = {
    kind,
    summary,
    ...(label !== undefined && asked(context, label)),
    ...(choice !== undefined && { choice: context.where.choice(choice) }),
    ...failing(context, place(context, session), rejection),
    ...compared(context, session, rejection),
    ...(refused !== undefined && { refused }),
    ...(error !== undefined && { error }),
  };
  return { ...report, text: failureText(report) };
}

function asked<S>(
  { graph, options }: RunningContext<S>,
  label: EdgeLabel,
): { action: string; args: NamedArgument[] } {
  const { action, args } = label;
  const names = options.parameterNames[action] ?? [];
  const text = (value: EdgeLabel['args'][number]): string =>
    graph.values.format(graph.values.intern(value));
  return { action, args: args.map((value, i) => ({ name: names[i] ?? '?', value: text(value) })) };
}

function place<S>(
  context: RunningContext<S>,
  session: Session<S> | undefined,
): Partial<FailureReport> {
  const [node] = session?.nodes ?? [];
  if (session === undefined || node === undefined) return {};
  const { enabled: _, ...where } = context.where.of(node, session.pathTo(node));
  const step = session.steps.length + 1;
  return { step, ...where, ...(context.whole && { enabled: enabled(context, session.nodes) }) };
}

/** The case with what was asked for at its end; of no use where the graph is that of one trace. */
function failing<S>(
  context: RunningContext<S>,
  where: Partial<FailureReport>,
  { edge, label }: Rejection,
): Partial<FailureReport> {
  if (!context.whole) {
    const { failing: _, ...rest } = where;
    return rest;
  }
  const probe = label === undefined ? -1 : context.graph.labels.indexOf(label);
  if (edge !== undefined) return asking(where, { edge });
  return probe < 0 ? where : asking(where, { probe });
}

function enabled<S>(context: RunningContext<S>, nodes: readonly number[]): string[] {
  const { graph } = context;
  const labels = new Set(edgesOf(context, nodes, undefined).map((edge) => graph.edgeLabel[edge]!));
  return [...labels].map((label) => labelText(graph, label));
}

type Compared = Pick<FailureReport, 'after' | 'differences' | 'comparedWith' | 'alike'>;

function compared<S>(
  context: RunningContext<S>,
  session: Session<S> | undefined,
  { kind, label, rows = [], expected }: Rejection,
): Compared {
  const { where, graph } = context;
  if (expected !== undefined) {
    const target = where.row(expected);
    const near = rows[where.nearest(target, rows)];
    const code = near ?? session?.row;
    if (code === undefined) return { differences: [] };
    return {
      ...(near !== undefined && { after: where.view(near) }),
      differences: where.differences(code, target),
      comparedWith: kind === 'init' ? 'the requested initial state' : 'its state after the step',
    };
  }
  const [row] = rows;
  if (row === undefined || session === undefined) return { differences: [] };
  const number = label === undefined ? -1 : graph.labels.indexOf(label);
  const same = number < 0 ? [] : edgesOf(context, session.nodes, number);
  const successors = same.map((edge) => where.row(graph.edgeTarget[edge]!));
  const near = successors[where.nearest(row, successors)];
  return {
    after: where.view(row),
    differences: where.differences(row, near ?? session.row),
    comparedWith:
      near === undefined ? 'the state before the step' : 'the nearest of its successors',
    alike: alike(context, session, row).filter(
      (name) => label === undefined || name !== callText(graph, label),
    ),
  };
}

/** Steps of the model that lead to the very state the code showed. */
function alike<S>(context: RunningContext<S>, session: Session<S>, row: Int32Array): string[] {
  const { graph } = context;
  const edges = edgesOf(context, session.nodes, undefined);
  const leading = edges.filter((edge) => context.shows(row, graph.edgeTarget[edge]!));
  return [...new Set(leading.map((edge) => labelText(graph, graph.edgeLabel[edge]!)))];
}
