/** The schema of the output of `bisim init --json`. */
import { z } from 'zod';
import { flagModelFields } from './flagModel.ts';

export const initReportSchema = z.object({
  schema: z.literal('bisim.init.1'),
  ...flagModelFields,
  verdict: z.literal('ok'),
  /** The directory in which the project was created. */
  folder: z.string(),
  /** The files that were written, relative to `folder`. */
  written: z.array(z.string()),
  /** The existing files that were left unchanged, each with what the user should check in it. */
  notes: z.array(z.string()),
  /** The commands to run next. */
  next: z.array(z.string()),
  /**
   * Present if `folder` is below the root of a git repository, where GitHub ignores the workflow.
   * The user must move the file `from` to the path `to`, whose directory may not exist. Both are absolute.
   */
  workflowMove: z.object({ from: z.string(), to: z.string() }).optional(),
});

export type InitReport = z.output<typeof initReportSchema>;
