/**
 * Converts a TLC counterexample or a trace to the form that reports display, in which each step has
 * its action, its named arguments and its changes.
 */
import { logRejectionLines } from '../text/rejectionText.ts';
import { stateText } from '../../tla/graph/graph.ts';
import type { NamedTrace } from '../../tla/graph/traces/traceFile.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { formatDiagnostic } from '../../base/errors/diagnostic.ts';
import type { TlcTraceStep } from '../../tla/tlc/result.ts';
import { failureTitle, type SearchFailure } from '../../results/model/searchProblem.ts';
import type { StepText } from '../../tla/value/stepText.ts';
import type { BehaviourView } from './reportPage.ts';
import { toStepViews } from './stepView.ts';
import { illegalHistoryLines } from '../text/timelineText.ts';

interface BehaviourViewOptions {
  /** The parameter names of each action. */
  readonly parameterNames?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly title?: string;
  readonly reason?: string;
  /** The command that reproduces the behaviour. */
  readonly repeat?: string;
}

/**
 * Converts TLC's counterexample. If TLC was not run with named arguments, call `labelCounterexample` first.
 */
export function toBehaviourView(
  failure: SearchFailure,
  options: BehaviourViewOptions = {},
): BehaviourView {
  const { trace = [] } = failure;
  const steps = trace.map(({ state, handler, ...call }) => ({
    ...(handler ?? namedCall(call, options)),
    state,
  }));
  // A cfg's ALIAS replaces the printed state, and a handler the action. The explorer needs the
  // model's own variables, and the actions that a binding implements.
  const modelSteps = trace.map((step, i) => ({
    ...steps[i]!,
    ...namedCall(step, options),
    state: step.unaliased ?? step.state,
  }));
  return {
    title: options.title ?? failureTitle(failure) ?? failure.kind ?? failure.verdict,
    reason: options.reason ?? reasonOf(failure),
    isTitleInReason: (options.title ?? options.reason) === undefined && explainsItself(failure),
    steps: toStepViews(steps),
    ...(failure.falseConjunct && { falseConjunct: failure.falseConjunct }),
    ...(trace.some((step) => step.unaliased ?? step.handler) && { modelSteps }),
    ...(failure.rejection && {
      rejection: failure.rejection,
      modelSteps: [...modelSteps, { state: {}, problem: logRejectionLines(failure.rejection)[0] }],
    }),
    // For a liveness violation, `lasso` is where the behaviour loops back to, and `back` is the
    // step that closes the loop.
    ...(failure.lasso === undefined ? {} : { lasso: failure.lasso }),
    ...(failure.back === undefined
      ? {}
      : { back: failure.back.handler ?? namedCall(failure.back, options) }),
    ...(options.repeat === undefined ? {} : { repeat: options.repeat }),
  };
}

function namedCall(
  { action, args = [] }: Pick<TlcTraceStep, 'action' | 'args'>,
  { parameterNames }: BehaviourViewOptions,
): Omit<StepText, 'state'> {
  const hasNames = action !== undefined && parameterNames !== undefined;
  const names =
    hasNames && Object.hasOwn(parameterNames, action) ? parameterNames[action] : undefined;
  return {
    ...(action === undefined ? {} : { action }),
    args: args.map((value, index) => ({ name: names?.[index] ?? '', value })),
  };
}

/** The messages of these failures say all that their titles would, such as the limit or the goal. */
function explainsItself({ verdict, kind, property, diagnostic }: SearchFailure): boolean {
  if (kind === 'history') return true;
  if (verdict === 'violation') return false;
  if (kind === 'disagreement') return property !== undefined;
  return (
    diagnostic !== undefined ||
    ((kind === 'config' || kind === 'unsupported') && property === undefined) ||
    ['memory', 'disk', 'states', 'goal', 'interrupted'].includes(kind ?? '')
  );
}

function reasonOf(finding: SearchFailure): string {
  const { message, location, property, kind, verdict, diagnostic } = finding;
  const text = message ?? `TLC: ${property ?? kind ?? verdict}`;
  if (finding.history) return [text, ...illegalHistoryLines(finding.history), ''].join('\n');
  if (finding.rejection) return [...logRejectionLines(finding.rejection), text].join('\n');
  // The fix is printed last, after the behaviour.
  const explanation = diagnostic && formatDiagnostic({ ...diagnostic, fix: undefined });
  if (explanation && verdict !== 'violation') return explanation;
  if (diagnostic?.file !== undefined) return `${text}\n${explanation}`;
  if (location === undefined || finding.falseConjunct) return text;
  const { file, line, column } = location;
  const module = file.endsWith('.tla') ? file : `${file}.tla`;
  return `${text}\nat ${module}, line ${line}, column ${column}`;
}

/** Converts a simulated behaviour, a trace file or a failing path. */
export function traceToBehaviourView(
  trace: Trace & Partial<Pick<NamedTrace, 'named' | 'loop'>>,
  options: BehaviourViewOptions & { readonly title: string; readonly reason: string },
): BehaviourView {
  const { values, length } = trace;
  const text = (value: Parameters<typeof values.intern>[0]) => values.format(values.intern(value));
  const steps = Array.from({ length }, (_, k): StepText => {
    const state = stateText(trace, k);
    const [label, named] = [trace.labels[k - 1], trace.named?.[k - 1]];
    const hasFullLabel = label !== undefined && (label.args.length > 0 || !named?.args.size);
    if (hasFullLabel)
      return { ...namedCall({ ...label, args: label.args.map(text) }, options), state };
    if (named === undefined) return { args: [], state };
    const args = [...named.args].map(([name, value]) => ({ name, value: text(value) }));
    return { action: named.action, args, state };
  });
  const { loop } = trace;
  const lasso = loop === undefined ? undefined : loop === length - 1 ? 'stuttering' : loop + 1;
  return {
    title: options.title,
    reason: options.reason,
    steps: toStepViews(steps),
    ...(lasso === undefined ? {} : { lasso }),
    ...(options.repeat === undefined ? {} : { repeat: options.repeat }),
  };
}
