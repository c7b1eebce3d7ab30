/**
 * The metadata that a saved trace carries about its failure, so that it can be replayed without the
 * graph. If the code did something that the model forbids, the trace ends before that call, and
 * `probe` describes the call.
 */
import { z } from 'zod';
import { stateText } from '../../tla/graph/graph.ts';
import { factsOfItf, withItfFacts, writeItf } from '../../tla/graph/traces/itf.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { argumentTexts } from './coverage.ts';
import type { DriverOptions, Probe } from './driver.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { setOrderSchema } from '../../results/schemas/schedule.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { isValueText } from '../../tla/value/table.ts';
import { withScheduleFields } from './schedules/savedSchedule.ts';
import { memberTexts } from './valueOrder.ts';

const metadataKey = 'bisim';

const savedFailureSchema = z.object({
  binding: z.string(),
  kind: z.string(),
  action: z.string().optional(),
  /** For each step, and then for the probe, the choice that running code was given. */
  choices: z.array(z.string().nullable()).optional(),
  probe: z
    .object({
      label: z.object({ action: z.string(), args: z.array(z.string()) }),
      allowed: z.array(z.record(z.string(), z.string())),
    })
    .optional(),
});

const valueTextsSchema = z.array(z.string().refine(isValueText, 'Expected a TLA+ value'));

/** The order in which sets arrived. Up to 0.5.0, it was not recorded. */
const orderSchema = z.object({
  setOrder: setOrderSchema.optional(),
  /**
   * The former order follows the whole state graph, so a trace alone would give another. These are the
   * members of its sets in that order. A guided walk has one order for the constants, and one for its steps.
   */
  members: z.object({ constants: valueTextsSchema, steps: valueTextsSchema }).optional(),
});

export type SavedFailureInfo = z.output<typeof savedFailureSchema> & z.output<typeof orderSchema>;

function membersOfSteps({ values, states, labels }: Trace, probe: Probe | undefined): string[] {
  const args = [...labels, probe?.label].flatMap((label) => label?.args ?? []);
  return memberTexts(values, [...states, ...args.map((arg) => values.intern(arg))]);
}

/** Serializes the trace and its failure as ITF text. */
export function serializeFailureTrace(
  trace: Trace,
  { parameterNames, setOrder = 'sorted', constantMembers }: DriverOptions,
  binding: string,
  { kind, action, summary }: ReplayFailure,
  probe?: Probe,
): string {
  const saved: SavedFailureInfo = {
    binding,
    kind,
    action,
    setOrder,
    members: constantMembers && {
      constants: [...constantMembers],
      steps: membersOfSteps(trace, probe),
    },
    choices: trace.choices?.some(Boolean) ? [...trace.choices] : undefined,
    probe: probe && {
      label: { action: probe.label.action, args: argumentTexts(trace, probe.label) },
      allowed: probe.allowed.map((row) => stateText(trace, row)),
    },
  };
  const facts = { description: `${kind}: ${summary}`, [metadataKey]: JSON.stringify(saved) };
  return writeItf(trace, { parameterNames, facts });
}

/**
 * Marks a failure as one that occurs in both orders of sets. `formerFile` is its file from the run in the
 * former order, which alone records that order.
 */
export function savedForEitherOrder(failure: ReplayFailure, formerFile: string): ReplayFailure {
  const change = { setOrder: 'either' } as const;
  if (failure.schedule !== undefined) {
    const schedule = { ...failure.schedule, ...change };
    return { ...failure, schedule, trace: withScheduleFields(formerFile, change) };
  }
  const saved = JSON.parse(factsOfItf(formerFile)[metadataKey]!) as SavedFailureInfo;
  const facts = { [metadataKey]: JSON.stringify({ ...saved, ...change }) };
  return { ...failure, trace: withItfFacts(formerFile, facts) };
}

function parseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}

/**
 * Reads the failure from a trace's metadata. Returns undefined if the trace is not a saved failure.
 */
export function parseSavedFailure(
  metadata: Readonly<Record<string, string>>,
  file: string,
): SavedFailureInfo | undefined {
  const json = parseJson(metadata[metadataKey]);
  const failure = savedFailureSchema.safeParse(json).data;
  if (failure === undefined) return undefined;
  const { data: order, error } = orderSchema.safeParse(json);
  if (order !== undefined) return { ...failure, ...order };
  const { path, message } = error.issues[0]!;
  const problem = `${file} is not a valid saved failure: ${path.join('.')}: ${message}`;
  throw new GraphError('bad-trace', problem, 'Save the failure again with bisim replay --save.');
}
