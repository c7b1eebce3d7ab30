/**
 * The metadata that a saved trace carries about its failure, so that it can be replayed without the
 * graph. If the code did something that the model forbids, the trace ends before that call, and
 * `probe` describes the call.
 */
import { z } from 'zod';
import { stateText } from '../graph/graph.ts';
import { writeItf } from '../graph/traces/itf.ts';
import type { Trace } from '../graph/traces/simulation.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { argumentTexts } from './coverage.ts';
import type { Probe } from './driver.ts';
import type { Failure } from './failure.ts';

const factName = 'bisim';

const factSchema = z.object({
  binding: z.string(),
  kind: z.string(),
  action: z.string().optional(),
  probe: z
    .object({
      label: z.object({ action: z.string(), args: z.array(z.string()) }),
      allowed: z.array(z.record(z.string(), z.string())),
    })
    .optional(),
});

export type KeptFacts = z.output<typeof factSchema>;

/** Serializes the trace and its failure as ITF text. */
export function savedTrace(
  trace: Trace,
  parameterNames: ParameterNames,
  binding: string,
  { kind, action, summary }: Failure,
  probe?: Probe,
): string {
  const saved: KeptFacts = {
    binding,
    kind,
    action,
    probe: probe && {
      label: { action: probe.label.action, args: argumentTexts(trace, probe.label) },
      allowed: probe.allowed.map((row) => stateText(trace, row)),
    },
  };
  const facts = { description: `${kind}: ${summary}`, [factName]: JSON.stringify(saved) };
  return writeItf(trace, { parameterNames, facts });
}

/** Undefined if the trace is not a saved failure. */
export function keptFacts(facts: Readonly<Record<string, string>>): KeptFacts | undefined {
  const text = facts[factName];
  if (text === undefined) return undefined;
  try {
    const read = factSchema.safeParse(JSON.parse(text));
    return read.success ? read.data : undefined;
  } catch {
    return undefined;
  }
}
