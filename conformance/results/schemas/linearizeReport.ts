/** The schema of the output of `bisim linearize --json`. */
import { z } from 'zod';
import { conclusionFields } from './conclusion.ts';
import { count } from './fields.ts';
import { flagModelFields } from './flagModel.ts';
import { operationSchema } from './operation.ts';

const verdict = z.enum(['ok', 'violation', 'unknown']);

const file = z.object({
  file: z.string(),
  /** The name of the model that the history was checked against. */
  model: z.string().optional(),
  verdict,
  operations: count,
  seconds: z.number(),
  steps: count,
  /** If the verdict is `violation` or `unknown`, a one-sentence explanation. */
  reason: z.string().optional(),
  key: z.unknown().optional(),
  /** On a violation, a subset of the operations that is a violation on its own. */
  operationsInvolved: z.array(operationSchema).optional(),
  /** Descriptions of those operations, if the user's model provides them. */
  told: z.array(z.string()).optional(),
  /** Whether `operationsInvolved` is known to be a minimal set. */
  minimal: z.boolean().optional(),
  /** The longest legal order that was found, and why each remaining candidate cannot come next. */
  longestPrefix: z
    .object({
      /** The last operations of the prefix. `placed` is the length of the whole prefix. */
      operations: z.array(operationSchema),
      placed: count,
      /** Descriptions of `operations`, if the user's model provides them. */
      told: z.array(z.string()).optional(),
      state: z.string(),
      /**
       * The candidates that cannot come next, each with its description (`told`) and the reason
       * (`why`).
       */
      refused: z.array(
        z.object({ operation: operationSchema, told: z.string().optional(), why: z.string() }),
      ),
    })
    .optional(),
  /** The name of the anomaly, if the model classifies anomalies. */
  anomaly: z.string().optional(),
  /** The element of a queue or a set that the anomaly concerns, or whose repeats cause `unknown`. */
  element: z.unknown().optional(),
  notes: z.array(z.string()).optional(),
  /** For a linearizable history of registers: how well it would have exposed stale reads. */
  plantedReads: z.object({ planted: count, exposed: count, undecided: count }).optional(),
  /** What was inferred about the file: the settings of `--form`, and under `fields` those of `--field`. */
  inferredForm: z
    .record(z.string(), z.union([z.string(), z.record(z.string(), z.string())]))
    .optional(),
  /** For a violation that a flag may explain: what to pass. */
  advice: z.string().optional(),
  /** With --order and the verdict `ok`, the operations that took effect, in a legal order. */
  order: z.array(operationSchema).optional(),
  /**
   * If the verdict is `unknown`, the undecided keys. For each, `placed` is the number of operations
   * that were ordered, and `of` is the total.
   */
  undecided: z
    .array(z.object({ key: z.unknown().optional(), placed: count, of: count }))
    .optional(),
  /** The limit that was reached, if the verdict is `unknown`. */
  spent: z.enum(['steps', 'time', 'memory']).optional(),
});

export const linearizeReportSchema = z.object({
  schema: z.literal('bisim.linearize.1'),
  ...flagModelFields,
  /** The verdict of the worst file. */
  verdict,
  exitCode: z.number().int(),
  model: z.string(),
  consistency: z.string(),
  operations: count,
  seconds: z.number(),
  reason: z.string().optional(),
  operationsInvolved: z.array(operationSchema).optional(),
  files: z.array(file),
  /** The command that reproduces this run. */
  repeat: z.string(),
  ...conclusionFields,
});

export type LinearizeReport = z.output<typeof linearizeReportSchema>;
