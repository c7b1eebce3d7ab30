/** What may be given as a trace: steps in memory, a trace of the toolkit, or a trace file (ITF, NDJSON). */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { readItf } from '../graph/traces/itf.ts';
import { readNdjsonTrace } from '../graph/traces/ndjsonTrace.ts';
import type { Trace } from '../graph/traces/simulation.ts';
import type { NamedTrace } from '../graph/traces/traceFile.ts';
import type { TlaValue } from '../value/value.ts';
import { ConformanceError } from './conformanceError.ts';
import { testFile } from './testFile.ts';
import type { SeenStep } from './traceWalk.ts';

export type GivenTrace = string | Trace | readonly SeenStep[];

interface TraceNames {
  readonly variables: readonly string[];
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
}

export function traceSteps(given: GivenTrace, names: TraceNames): readonly SeenStep[] {
  if (typeof given === 'string') return stepsOf(readTrace(given, names), names);
  if (Array.isArray(given)) {
    for (const [at, step] of (given as readonly unknown[]).entries()) {
      const why = whyNoStep(step);
      if (why === undefined) continue;
      throw new ConformanceError(
        `element ${at} of the trace is not a valid { action, args, state }: ${why}`,
      );
    }
    const steps = given as readonly SeenStep[];
    if (steps.length === 0 || steps.some(tellsAnything)) return steps;
    throw new ConformanceError('the steps of the trace specify neither an action nor a variable');
  }
  const { states, variables } = (given ?? {}) as Partial<Trace>;
  if (states !== undefined && variables !== undefined) return stepsOf(given as Trace, names);
  throw new ConformanceError('expected a trace: an array of steps, a Trace object, or a file path');
}

const isByName = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value);

const tellsAnything = ({ action, state = {} }: SeenStep): boolean =>
  action !== undefined || Object.keys(state).length > 0;

/** A step may have fields of its own; but what is not read of these would fit any model. */
const meantBy = { changed: 'state', changes: 'state', arguments: 'args' };

function whyNoStep(step: unknown): string | undefined {
  if (!isByName(step)) return 'it is not an object';
  const { action = '', args = {}, state = {} } = step;
  const [other] =
    Object.entries(meantBy).find(([name, meant]) => isByName(step[name]) && !(meant in step)) ?? [];
  if (other !== undefined) return `it has \`${other}\``;
  if (!isByName(args) || !isByName(state)) return 'args and state must be objects keyed by name';
  return typeof action === 'string' ? undefined : 'its action is not a string';
}

function readTrace(path: string, { variables, parameterNames }: TraceNames): NamedTrace {
  const file = [resolve(path), resolve(dirname(testFile()), path)].find((one) => existsSync(one));
  if (file === undefined) throw new ConformanceError(`trace file not found: ${path}`);
  const text = readFileSync(file, 'utf8');
  const options = { file: path, variables, parameterNames };
  return /\.(nd)?jsonl?$/.test(path) && !/\.json$/.test(path)
    ? readNdjsonTrace(text, options)
    : readItf(text, options);
}

function stepsOf(trace: Trace | NamedTrace, { parameterNames }: TraceNames): SeenStep[] {
  const { variables, values, states, labels, length } = trace;
  const width = variables.length;
  return Array.from({ length }, (_, at): SeenStep => {
    const state = Object.fromEntries(
      variables.map((name, i) => [name, values.value(states[at * width + i]!)]),
    );
    const named = 'named' in trace ? trace.named[at - 1] : undefined;
    if (named !== undefined) {
      return { action: named.action, args: Object.fromEntries(named.args), state };
    }
    const label = labels[at - 1];
    if (label === undefined) return { state };
    return { action: label.action, args: argumentsOf(label, parameterNames), state };
  });
}

function argumentsOf(
  { action, args }: { readonly action: string; readonly args: readonly TlaValue[] },
  parameterNames: TraceNames['parameterNames'],
): Record<string, TlaValue> {
  const names = parameterNames[action] ?? [];
  return Object.fromEntries(args.map((value, i) => [names[i] ?? String(i), value]));
}
