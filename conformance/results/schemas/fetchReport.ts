/** The schema of the output of `bisim fetch --json`. */
import { z } from 'zod';

export const fetchReportSchema = z.object({
  schema: z.literal('bisim.fetch.1'),
  verdict: z.literal('ok'),
  jar: z.string(),
  version: z.string(),
  sha256: z.string(),
  source: z.enum(['option', 'environment', 'cache', 'release', 'maven']),
  /** The features of this TLC that the 1.7 series lacks. */
  features: z.array(z.string()),
  /** The sources that were tried first, each with the reason why it was not used. */
  notes: z.array(z.string()),
});

export type FetchReport = z.output<typeof fetchReportSchema>;
