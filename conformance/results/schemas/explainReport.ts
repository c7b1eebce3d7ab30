/** The schema of the output of `bisim explain --json`. */
import { z } from 'zod';
import { problemFields } from './problem.ts';

export const explainReportSchema = z.object({
  schema: z.literal('bisim.explain.1'),
  ...problemFields,
  /** The command whose result was explained, and the verdict of that result. */
  of: z.string(),
  verdict: z.enum(['ok', 'violation', 'error', 'unknown', 'skipped', 'interrupted']),
  /** A one-sentence summary. */
  summary: z.string(),
  /** The failures, each with its location. */
  findings: z.array(
    z.object({
      title: z.string(),
      /** A description of the failure, which may have several lines. */
      text: z.string(),
      /** The command that reproduces the failure. */
      repeat: z.string().nullable(),
    }),
  ),
  /** Advice on what to do next. */
  next: z.array(z.string()),
});

export type ExplainReport = z.output<typeof explainReportSchema>;
export type Finding = ExplainReport['findings'][number];
