/** The schema of the output of `bisim eval --json`. */
import { z } from 'zod';
import { count } from './fields.ts';
import { flagModelFields } from './flagModel.ts';
import { problemFields } from './problem.ts';

const answer = z.object({
  expression: z.string(),
  /** The number of the trace's state, counted from 1. */
  state: count.optional(),
  /** As TLA+ text. Absent if there is an `error`. */
  value: z.string().optional(),
  error: z.string().optional(),
  next: z.string().optional(),
});

export const evalReportSchema = z.object({
  schema: z.literal('bisim.eval.1'),
  ...problemFields,
  ...flagModelFields,
  /** `ok` only means that every expression has a value, which may be FALSE. */
  verdict: z.enum(['ok', 'error']),
  spec: z.string(),
  cfg: z.string().nullable(),
  /** The value of the expression on the command line. */
  value: z.string().optional(),
  /** The answer to that expression, or to each line of the standard input. */
  answers: z.array(answer),
});

export type Answer = z.output<typeof answer>;
export type EvalReport = z.output<typeof evalReportSchema>;
