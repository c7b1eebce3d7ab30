/**
 * Validates the trace that `toBeBehaviorOf` receives: a file, an array of steps, or a `Trace`. Steps
 * become the lines of a recording, so that they are read and judged as by `bisim validate`.
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { observedSteps, type ObservedStep } from '../../checks/validate/graphTrace.ts';
import type { LoadedModel } from '../../checks/validate/loadModel.ts';
import type { LoadedTraces } from '../../checks/validate/readTraces.ts';
import {
  loadTargetModel,
  readTracesFor,
  specNamesOf,
  validateLoaded,
  type SpecNames,
  type ValidateOutcome,
  type ValidationTarget,
} from '../../checks/validate/validateTraces.ts';
import { negativeControlProblems } from '../../checks/validate/verdict.ts';
import { actionNamesOf, modelFiles } from '../../project/config/bindingFiles.ts';
import { projectRoot } from '../../project/config/specFiles.ts';
import { encodeValue } from '../../project/recording/encodeValue.ts';
import { EventReader } from '../../project/recording/eventReader.ts';
import { mergeRun } from '../../project/recording/mergeRecordings.ts';
import { joinRemarks } from '../../project/recording/remarks.ts';
import { lackingParameters, UnreadFields } from '../../project/recording/unreadFields.ts';
import { withoutStaleNames } from '../../tla/graph/traces/itf.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { ParameterNames } from '../../tla/spec/parameterNames.ts';
import type { TestedCode } from './testedCode.ts';

/** A test file may check many traces against one model. */
const models = new Map<string, Promise<LoadedModel>>();

/** `cfg` replaces the binding's own model. The outcome has no policy on gaps yet. */
export async function validateTrace(
  input: unknown,
  { binding, from, path }: TestedCode,
  cfg: string | undefined,
): Promise<ValidateOutcome> {
  const files = await modelFiles(binding, { from: dirname(from), cfg }, projectRoot(dirname(path)));
  const target = { binding, files: { ...files, bound: actionNamesOf(binding) } };
  const model = await modelOf(target);
  const parameterNames = Object.fromEntries(
    model.spec.actions.map(({ name, params }) => [name, params]),
  );
  const loaded =
    typeof input === 'string'
      ? await readTracesFor(target, model, [findTraceFile(input, from)], {})
      : readSteps(traceSteps(input, parameterNames), specNamesOf(target, model));
  const outcome = await validateLoaded(target, model, loaded, {});
  const [problem] = negativeControlProblems(outcome);
  if (problem !== undefined) throw new ConformanceError(problem.summary);
  return outcome;
}

function modelOf(target: ValidationTarget): Promise<LoadedModel> {
  const key = JSON.stringify([target.files, target.binding?.skipProperties]);
  const model = models.get(key) ?? loadTargetModel(target, { cache: new Cache() });
  models.set(key, model);
  return model;
}

function findTraceFile(path: string, testFile: string): string {
  const file = [resolve(path), resolve(dirname(testFile), path)].find((each) => existsSync(each));
  if (file === undefined) throw new ConformanceError(`trace file not found: ${path}`);
  return file;
}

export function traceSteps(
  input: unknown,
  parameterNames: ParameterNames,
): readonly ObservedStep[] {
  if (Array.isArray(input)) return checkedSteps(input);
  const { states, variables } = (input ?? {}) as Partial<Trace>;
  if (states === undefined || variables === undefined)
    throw new ConformanceError(
      'expected a trace: an array of steps, a Trace object, or a file path',
    );
  return observedSteps(withoutStaleNames(input as Trace), parameterNames);
}

/** The number of a step is that of its line. A first step without an action is the initial state. */
function readSteps(steps: readonly ObservedStep[], names: SpecNames): LoadedTraces {
  const name = 'steps';
  const startsWithState = steps[0]!.action === undefined;
  const state = startsWithState ? encodeValue(steps[0]!.state ?? {}, 'step 1') : undefined;
  const header = JSON.stringify({ bisim: 'trace', version: 1, process: name, state });
  const lines = [header, ...steps.map(lineOf).slice(startsWithState ? 1 : 0)];
  const reader = new EventReader({ name, ...names });
  reader.restartLineNumbers(startsWithState ? 1 : 0);
  reader.lines(lines);
  reader.end();
  const recording = reader.recording();
  const unread = new UnreadFields(names.variables);
  for (const step of steps) {
    const actions = step.action === undefined ? [] : [step.action];
    const lacking = lackingParameters(actions, step.args, names.parametersOf);
    unread.add(step, ['action', 'args', 'state'], '', lacking);
  }
  const trace = mergeRun([{ ...recording, ...joinRemarks([recording, ...unread.gaps(name)]) }]);
  return { traces: [trace], readings: [], key: cacheKey(lines) };
}

function lineOf({ action, args = {}, state }: ObservedStep, index: number): string {
  const at = `step ${index + 1}`;
  const changed = state && encodeValue(state, at);
  return JSON.stringify({ action, args: encodeValue(args, at), changed, partial: true });
}

function checkedSteps(input: readonly unknown[]): readonly ObservedStep[] {
  if (input.length === 0) throw new ConformanceError('the trace has no steps: nothing was checked');
  for (const [index, step] of input.entries()) {
    const problem = invalidStepReason(step);
    if (problem === undefined) continue;
    throw new ConformanceError(
      `element ${index} of the trace is not a valid { action, args, state }: ${problem}`,
    );
  }
  const steps = input as readonly ObservedStep[];
  if (steps.some(constrainsAnything)) return steps;
  throw new ConformanceError('the steps of the trace specify neither an action nor a variable');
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
