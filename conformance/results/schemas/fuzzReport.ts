/**
 * The schema of the output of `bisim fuzz --json`.
 *
 * Adding a field keeps the version in `schema`. Changing the meaning of one must increment it.
 */
import { z } from 'zod';
import { conclusionFields } from './conclusion.ts';
import { scheduleReportSchema } from './schedule.ts';
import { quotedConjunctSchema } from './conjunct.ts';
import { count } from './fields.ts';
import { codeSchema } from '../../base/codeCoverage/schema.ts';
import { flagModelFields } from './flagModel.ts';

const failure = z.object({
  kind: z.enum(['rule', 'history', 'progress', 'crash', 'hang']),
  /** What `--waive` calls it: the name of a rule, or linearizability, progress, crash or hang. */
  name: z.string(),
  summary: z.string(),
  /** For a rule: the node that took the last step, then those that the false conjunct names. */
  nodes: z.array(z.string()).optional(),
  /** For a rule: the value of its quantified variable `index` or `slot`. */
  index: count.optional(),
  falseConjunct: quotedConjunctSchema.optional(),
  /** A stack trace, the adapter's last output, or the clients' history. */
  details: z.string().optional(),
  /** For an exception: its innermost frame in the project's code. */
  thrownAt: z.object({ file: z.string(), line: count }).optional(),
  /** With a lane per node. */
  schedule: scheduleReportSchema,
  /** Each node's last view, as JSON. */
  views: z.record(z.string(), z.string()),
  /** The messages that were neither delivered nor lost, oldest first. `step` sent the message. */
  inFlight: z
    .array(z.object({ from: z.string(), to: z.string(), step: count, text: z.string() }))
    .optional(),
  /** The number of events after shrinking, and before. */
  events: count,
  foundEvents: count,
  /** Remarks, such as that the failure did not repeat. */
  notes: z.array(z.string()),
  /** The file to which the failure was saved, and the command that reproduces it. */
  saved: z.string().optional(),
  repeat: z.string().optional(),
});

/** The zod schema of the output of `bisim fuzz --json`. */
export const fuzzReportSchema = z.object({
  schema: z.literal('bisim.fuzz.1'),
  ...flagModelFields,
  verdict: z.enum(['ok', 'violation', 'unknown']),
  /** Why the verdict is `unknown`. */
  reason: z.string().nullable(),
  cluster: z.string(),
  nodes: z.array(z.string()),
  seed: count,
  /** For example, `2/4` is the second of four shards. */
  shard: z.string().nullable(),
  runs: count,
  events: count,
  /** The number of distinct abstract states. */
  states: count,
  /** How often each kind of event took place. */
  eventCounts: z.record(z.string(), count),
  /** The judges that ran: rules by name, `linearizability` and `progress`. */
  checked: z.array(z.string()),
  notChecked: z.array(z.object({ name: z.string(), reason: z.string() })),
  goals: z.array(z.object({ name: z.string(), reached: z.boolean() })),
  /** Every waiver, with the number of runs in which it applied. */
  waivers: z.array(z.object({ name: z.string(), runs: count, reason: z.string().optional() })),
  failure: failure.optional(),
  ...conclusionFields,
  code: codeSchema.optional(),
  seconds: z.number(),
});

/** The output of `bisim fuzz --json`. */
export type FuzzReport = z.output<typeof fuzzReportSchema>;
export type FuzzFailure = NonNullable<FuzzReport['failure']>;
