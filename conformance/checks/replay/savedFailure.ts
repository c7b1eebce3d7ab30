/**
 * The metadata that a saved trace carries about its failure, so that it can be replayed without the
 * graph. If the code did something that the model forbids, the trace ends before that call, and
 * `probe` describes the call.
 */
import { z } from 'zod';
import { stateText } from '../../tla/graph/graph.ts';
import { writeItf } from '../../tla/graph/traces/itf.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { argumentTexts } from './coverage.ts';
import type { DriverOptions, Probe } from './driver.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { setOrderSchema } from '../../results/schemas/schedule.ts';

const metadataKey = 'bisim';

const savedFailureSchema = z.object({
  binding: z.string(),
  kind: z.string(),
  action: z.string().optional(),
  setOrder: setOrderSchema.optional(),
  /**
   * The former order follows the whole state graph, so a trace alone would give another. These are
   * the members of its sets, as TLA+ text, each after its rank in that graph.
   */
  ranks: z.array(z.tuple([z.number(), z.string()])).optional(),
  /** For each step, and then for the probe, the choice that running code was given. */
  choices: z.array(z.string().nullable()).optional(),
  probe: z
    .object({
      label: z.object({ action: z.string(), args: z.array(z.string()) }),
      allowed: z.array(z.record(z.string(), z.string())),
    })
    .optional(),
});

export type SavedFailureInfo = z.output<typeof savedFailureSchema>;

function ranksOf(
  { values, states, labels }: Trace,
  constants: DriverOptions['constants'],
  probe: Probe | undefined,
): SavedFailureInfo['ranks'] {
  const args = [...labels, probe?.label].flatMap((label) => label?.args ?? []);
  const given = [...Object.values(constants), ...args].map((value) => values.intern(value));
  return values.membersWithin([...states, ...given]).map((id) => [id, values.format(id)]);
}

/** The ranked values of all the failures, in the order in which a table must meet them. */
export function rankedTexts(failures: readonly SavedFailureInfo[]): string[] {
  const ranks = failures.flatMap((failure) => failure.ranks ?? []).sort(([a], [b]) => a - b);
  return [...new Set(ranks.map(([, text]) => text))];
}

/** Serializes the trace and its failure as ITF text. */
export function serializeFailureTrace(
  trace: Trace,
  { parameterNames, constants, setOrder = 'sorted' }: DriverOptions,
  binding: string,
  { kind, action, summary }: ReplayFailure,
  probe?: Probe,
): string {
  const saved: SavedFailureInfo = {
    binding,
    kind,
    action,
    setOrder,
    ranks: setOrder === 'former' ? ranksOf(trace, constants, probe) : undefined,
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
 * Reads the failure from a trace's metadata. Returns undefined if the trace is not a saved failure.
 */
export function parseSavedFailure(
  metadata: Readonly<Record<string, string>>,
): SavedFailureInfo | undefined {
  const text = metadata[metadataKey];
  if (text === undefined) return undefined;
  try {
    const parsed = savedFailureSchema.safeParse(JSON.parse(text));
    return parsed.success ? parsed.data : undefined;
  } catch {
    return undefined;
  }
}
