/** The schema of the output of `bisim graph --json`. */
import { z } from 'zod';
import type { GraphSummary } from '../../tla/graph/graphSummary.ts';
import { conclusionFields } from './conclusion.ts';
import { count, type FieldsOf } from './fields.ts';
import { flagModelFields } from './flagModel.ts';

const degrees = z.object({ min: count, mean: z.number(), max: count } satisfies FieldsOf<
  GraphSummary['in']
>);

export const graphReportSchema = z.object({
  schema: z.literal('bisim.graph.1'),
  ...flagModelFields,
  /** Not `ok` if a violation, an error or a limit kept TLC from completing the graph. */
  verdict: z.enum(['ok', 'violation', 'error', 'unknown']),
  kind: z.string().nullable(),
  property: z.string().nullable(),
  message: z.string().nullable(),
  spec: z.string(),
  cfg: z.string(),
  summary: z
    .object({
      states: count,
      initial: count,
      edges: count,
      depth: count,
      out: degrees,
      in: degrees,
      deadlocks: count,
      loops: count,
      actions: z.array(z.object({ action: z.string(), edges: count })),
    } satisfies FieldsOf<GraphSummary>)
    .extend({
      /** Whether the cfg has an ACTION_CONSTRAINT. States on its bound count as deadlocks here. */
      boundedLeaves: z.boolean(),
    })
    .nullable(),
  /** The file to which the graph was written. */
  out: z.string().nullable(),
  /** The lines that the spec printed with Print, PrintT or PlusCal's print. */
  prints: z.array(z.string()).optional(),
  /** The warnings of TLC and SANY, including those of a cached run. */
  warnings: z.array(z.string()).optional(),
  ...conclusionFields,
  jar: z.string(),
  cached: z.boolean(),
  seconds: z.number(),
});

export type GraphReport = z.output<typeof graphReportSchema>;
