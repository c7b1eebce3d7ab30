/** The schema of the --json output of any command that could not run at all. */
import { z } from 'zod';
import { problemFields } from './problem.ts';
import { diagnosticSchema } from './diagnostic.ts';

export const errorReportSchema = z.object({
  schema: z.literal('bisim.error.1'),
  ...problemFields,
  /** The command that failed. */
  verb: z.string(),
  verdict: z.enum(['error', 'interrupted']),
  exitCode: z.number().int(),
  message: z.string(),
  /** Advice on how to fix the error. */
  next: z.string().optional(),
  /** For an error in a spec or a cfg: its place, the values involved and the likely fix. */
  diagnostics: z.array(diagnosticSchema).optional(),
});

export type ErrorReport = z.output<typeof errorReportSchema>;
