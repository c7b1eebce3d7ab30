/**
 * Implements the `toBeBehaviorOf` matcher, which accepts an array of steps, a `Trace`, or a trace
 * file (ITF or NDJSON).
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { readItf, withoutStaleNames } from '../../tla/graph/traces/itf.ts';
import { readNdjsonTrace } from '../../tla/graph/traces/ndjsonTrace.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { NamedTrace } from '../../tla/graph/traces/traceFile.ts';
import type { BoundModel } from '../../project/config/bindingFiles.ts';
import type { GraphSystem } from '../../tla/transitions/graphSystem.ts';
import {
  GraphMatch,
  stepsToRun,
  observedSteps,
  type ObservedStep,
} from '../../checks/validate/graphTrace.ts';
import { stepsMaxDefault } from '../../checks/validate/matchTrace.ts';
import { falseGuardLine } from '../../results/rejectionSummary.ts';
import type { TraceRules } from '../../checks/validate/tracePlan.ts';
import { diagnoseRuns, bindingRules } from '../../checks/validate/validateTraces.ts';
import { sameValue } from '../../checks/linearize/interner.ts';
import { gap, type Findings } from '../../base/verdict/findings.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { readText } from '../../base/io/utf8.ts';
import { testFile } from './testFile.ts';
import { graphRejectionLines } from '../../report/text/rejectionText.ts';

/** Why the steps are not a behaviour of the model; undefined if they are. */
export async function traceFailure(
  steps: readonly ObservedStep[],
  system: GraphSystem,
  target: Pick<BoundModel, 'binding' | 'files'>,
): Promise<string | undefined> {
  if (steps.length === 0) throw new ConformanceError('the trace has no steps: nothing was checked');
  const rules = bindingRules(target.binding);
  for (const [index, step] of steps.entries()) {
    const problem = findInvalidContent(step, system, { stutter: [], ...rules.composed });
    if (problem !== undefined)
      throw new ConformanceError(`step ${index + 1} of the trace: ${problem}`);
  }
  const run = stepsToRun(steps);
  const match = new GraphMatch(system, run, rules);
  const { verdict, matched } = match.result;
  if (verdict === 'accepted') return undefined;
  if (verdict === 'unknown')
    throw new ConformanceError(
      `too many paths fit the trace to search in ${stepsMaxDefault} steps: give more arguments or variables, or use bisim validate --max-steps`,
    );
  // A state graph has no guards. If Java is available, evaluating the spec shows which guard is
  // false.
  const [diagnosis] = await diagnoseRuns(target, [
    { ...run, events: run.events.slice(0, matched + 1) },
  ]);
  const guard = diagnosis?.matched === matched ? diagnosis.rejection?.falseGuard : undefined;
  return [
    ...graphRejectionLines(match.rejection()),
    ...(guard === undefined ? [] : [falseGuardLine(guard)]),
    ...(diagnosis?.verdict === 'accepted'
      ? ['the spec allows this step, but the bounds of the model do not']
      : []),
  ].join('\n');
}

/** What the steps establish once they have matched the model. */
export function stepFindings(steps: readonly ObservedStep[], subject: string): Findings {
  const evidence = steps.filter(constrainsAnything).length;
  const fields = new Set(steps.flatMap((step) => Object.keys(step)));
  const gaps = [...fields]
    .filter((name) => !['action', 'args', 'state'].includes(name))
    .map((name) => gap('ignored-field', `the field ${name} of a step is not read`, { name }));
  if (evidence < steps.length)
    gaps.push(
      gap('unconstrained-event', 'a step matches any step', { count: steps.length - evidence }),
    );
  if (steps.some(({ action, args = {} }) => action === undefined && Object.keys(args).length > 0))
    gaps.push(
      gap('ignored-field', 'arguments without an action are not compared', { name: 'args' }),
    );
  const isConstant = ({ action, state }: ObservedStep): boolean =>
    action === undefined && sameValue(state, steps[0]!.state);
  if (steps.length > 1 && steps.every(isConstant))
    gaps.push(gap('constant-state', 'no step names an action or changes a value'));
  return {
    claims: [{ kind: 'trace', name: 'steps', subject, evidence, scope: 'exhaustive' }],
    gaps,
  };
}

/**
 * Describes an unknown name or invalid value in a step. Such a mistake must be an error: it would
 * make any trace fail to match, so an assertion with `.not` would wrongly pass.
 */
function findInvalidContent(
  { action, args = {}, state = {} }: ObservedStep,
  system: GraphSystem,
  composed: TraceRules['composed'],
): string | undefined {
  const { variables, parameterNames } = system;
  const unknown = Object.keys(state).filter((name) => !variables.includes(name));
  if (unknown.length > 0)
    return `the spec has no variable ${unknown.join(', ')}; it has ${variables.join(', ')}`;
  if (action !== undefined) {
    const isAction = Object.hasOwn(parameterNames, action);
    if (!isAction && !Object.hasOwn(composed, action))
      return `the spec has no action ${action}; it has ${Object.keys(parameterNames).join(', ')}`;
    const params = (isAction ? [action] : composed[action]!).flatMap(
      (each) => parameterNames[each],
    );
    const unknownParams = Object.keys(args).filter((name) => !params.includes(name));
    if (unknownParams.length > 0) return `${action} has no parameter ${unknownParams.join(', ')}`;
  }
  try {
    for (const value of [...Object.values(args), ...Object.values(state)]) system.valueOf(value);
    return undefined;
  } catch (error) {
    if (error instanceof ValueError) return error.message;
    throw error;
  }
}

export function traceSteps(input: unknown, system: GraphSystem): readonly ObservedStep[] {
  const { parameterNames } = system;
  if (typeof input === 'string') return observedSteps(readTrace(input, system), parameterNames);
  if (Array.isArray(input)) {
    for (const [index, step] of (input as readonly unknown[]).entries()) {
      const problem = invalidStepReason(step);
      if (problem === undefined) continue;
      throw new ConformanceError(
        `element ${index} of the trace is not a valid { action, args, state }: ${problem}`,
      );
    }
    const steps = input as readonly ObservedStep[];
    if (steps.length === 0 || steps.some(constrainsAnything)) return steps;
    throw new ConformanceError('the steps of the trace specify neither an action nor a variable');
  }
  const { states, variables } = (input ?? {}) as Partial<Trace>;
  if (states !== undefined && variables !== undefined)
    return observedSteps(withoutStaleNames(input as Trace), parameterNames);
  throw new ConformanceError('expected a trace: an array of steps, a Trace object, or a file path');
}

const isRecordObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value);

const constrainsAnything = ({ action, state = {} }: ObservedStep): boolean =>
  action !== undefined || Object.keys(state).length > 0;

/**
 * Likely misspellings of a step's fields. A step may have extra fields, but ignoring these would
 * let it match any model.
 */
const misspeltFields = { changed: 'state', changes: 'state', arguments: 'args' };

function invalidStepReason(step: unknown): string | undefined {
  if (!isRecordObject(step)) return 'it is not an object';
  const { action = '', args = {}, state = {} } = step;
  const [misspelt] =
    Object.entries(misspeltFields).find(
      ([name, intendedName]) => isRecordObject(step[name]) && !(intendedName in step),
    ) ?? [];
  if (misspelt !== undefined) return `it has \`${misspelt}\``;
  if (!isRecordObject(args) || !isRecordObject(state))
    return 'args and state must be objects keyed by name';
  return typeof action === 'string' ? undefined : 'its action is not a string';
}

function readTrace(path: string, { variables, parameterNames }: GraphSystem): NamedTrace {
  const file = [resolve(path), resolve(dirname(testFile()), path)].find((candidate) =>
    existsSync(candidate),
  );
  if (file === undefined) throw new ConformanceError(`trace file not found: ${path}`);
  const text = readText(file, path);
  const options = { file: path, variables, parameterNames };
  return /\.(nd)?jsonl?$/.test(path) && !path.endsWith('.json')
    ? readNdjsonTrace(text, options)
    : readItf(text, options);
}
