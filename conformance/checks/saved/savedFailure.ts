/**
 * The metadata that a saved trace carries about its failure, so that it can be replayed without the
 * graph. If the code did something that the model forbids, a replay ends before that call, and
 * `probe` describes the call.
 */
import { z } from 'zod';
import { attempt } from '../../base/errors/attempt.ts';
import { rowOf, stateText } from '../../tla/graph/graph.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { NamedTrace } from '../../tla/graph/traces/traceFile.ts';
import { rejectIfDamaged } from './checksum.ts';
import { argumentTexts } from '../../tla/graph/labelText.ts';
import { savedTraceText } from './savedTrace.ts';
import { tracePrefix, type Probe } from '../../tla/graph/traces/tracePaths.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { setOrderSchema } from '../../results/schemas/schedule.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { isValueText } from '../../tla/value/table.ts';
import type { StoredFailure } from './savedOrder.ts';
import type { ParameterNames } from '../../tla/spec/parameterNames.ts';

const metadataKey = 'bisim';

const valueTextsSchema = z.array(z.string().refine(isValueText, 'Expected a TLA+ value'));

const savedFailureSchema = z.strictObject({
  binding: z.string(),
  kind: z.string(),
  action: z.string().optional(),
  setOrder: setOrderSchema.optional(),
  members: z.object({ constants: valueTextsSchema, steps: valueTextsSchema }).optional(),
  /** For each step, and then for the probe, the choice that running code was given. */
  choices: z.array(z.string().nullable()).optional(),
  /** The number of leading states that the model allows, if the trace goes on beyond them. */
  allowedStates: z.number().int().nonnegative().optional(),
  probe: z
    .object({
      label: z.object({ action: z.string(), args: z.array(z.string()) }),
      allowed: z.array(z.record(z.string(), z.string())),
    })
    .optional(),
});

export type SavedFailureInfo = z.output<typeof savedFailureSchema> & StoredFailure;

/** Serializes the trace and its failure as ITF text. */
export function serializeFailureTrace(
  trace: Trace,
  { parameterNames }: { readonly parameterNames: ParameterNames },
  binding: string,
  { kind, action, summary }: ReplayFailure,
  probe?: Probe,
): string {
  const saved: SavedFailureInfo = {
    binding,
    kind,
    action,
    setOrder: 'sorted',
    choices: trace.choices?.some(Boolean) ? [...trace.choices] : undefined,
    probe: probe && {
      label: { action: probe.label.action, args: argumentTexts(trace, probe.label) },
      allowed: probe.allowed.map((row) => stateText(trace, row)),
    },
  };
  const notes = { description: `${kind}: ${summary}`, [metadataKey]: JSON.stringify(saved) };
  return savedTraceText({ trace, parameterNames, model: undefined, notes });
}

/**
 * The steps of a saved trace that the code must take. Requiring those that the model forbids would
 * pass the bug, and fail its repair.
 */
export function requiredSteps(
  trace: NamedTrace,
  failure: SavedFailureInfo | undefined,
  file: string,
): Trace {
  const { allowedStates = trace.length, probe } = failure ?? {};
  if (allowedStates < trace.length && (probe === undefined || allowedStates === 0)) {
    const message = `${file}: the model does not allow state ${allowedStates + 1}, and no call of the code is known to lead there`;
    throw new GraphError('bad-trace', message, 'Open it with bisim explore or bisim validate.');
  }
  return withoutStutters(tracePrefix(trace, allowedStates - 1), trace.facts['stutters']);
}

function withoutStutters(trace: Trace, stutters: string | undefined): Trace {
  if (stutters === undefined) return trace;
  const listed = new Set(stutters.split(',').map(Number));
  const isStutter = (k: number): boolean =>
    k > 0 && listed.has(k) && rowOf(trace, k).join() === rowOf(trace, k - 1).join();
  const kept = Array.from({ length: trace.length }, (_, k) => k).filter((k) => !isStutter(k));
  return {
    variables: trace.variables,
    values: trace.values,
    length: kept.length,
    states: Int32Array.from(kept.flatMap((k) => [...rowOf(trace, k)])),
    labels: kept.slice(1).map((k) => trace.labels[k - 1]),
  };
}

/**
 * Reads the failure from a trace's metadata. Returns undefined if the trace is not a saved failure.
 */
export function parseSavedFailure(
  metadata: Readonly<Record<string, string>>,
  file: string,
): SavedFailureInfo | undefined {
  const text = metadata[metadataKey];
  if (text === undefined) return undefined;
  const { data, error } = savedFailureSchema.safeParse(attempt((): unknown => JSON.parse(text)));
  if (data !== undefined) return data;
  const { path, message } = error.issues[0]!;
  return reject(file, `${path.join('.') || metadataKey}: ${message}`);
}

function reject(file: string, problem: string): never {
  const next = 'Save the failure again with bisim replay --save.';
  throw new GraphError('bad-trace', `${file} is not a valid saved failure: ${problem}`, next);
}

interface ItfFile {
  readonly '#meta'?: Readonly<Record<string, unknown>>;
  readonly states?: readonly { readonly '#meta'?: { readonly index?: unknown } }[];
}

/** Throws if an ITF text is a saved failure that has lost a part. Without a checksum, only some losses show. */
export function rejectDamagedTrace(text: string, file: string): void {
  const json = Object(attempt((): unknown => JSON.parse(text))) as ItfFile;
  const metadata = Object(json['#meta']) as Record<string, unknown>;
  if (metadataKey in metadata || 'bisimEvidence' in metadata) {
    const record = metadata[metadataKey];
    if (typeof record !== 'string') reject(file, `its #meta has no text under "${metadataKey}"`);
    parseSavedFailure({ [metadataKey]: record }, file);
    const lost = json.states?.findIndex((state, i) => (state['#meta']?.index ?? i) !== i) ?? -1;
    if (lost >= 0) reject(file, `its state ${lost} is missing`);
  }
  rejectIfDamaged(json, file);
}
