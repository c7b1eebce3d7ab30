/** The schema of the output of `bisim init --json`. */
import { z } from 'zod';

export const initReportSchema = z.object({
  schema: z.literal('bisim.init.1'),
  verdict: z.literal('ok'),
  /** The directory in which the project was created. */
  folder: z.string(),
  /** The files that were written, relative to `folder`. */
  written: z.array(z.string()),
  /** The existing files that were left unchanged, each with what the user should check in it. */
  notes: z.array(z.string()),
  /** The commands to run next. */
  next: z.array(z.string()),
});

export type InitReport = z.output<typeof initReportSchema>;
