/** The schema of the output of `bisim explore --json`, which is printed once the page is ready. */
import { z } from 'zod';
import { flagModelFields } from './flagModel.ts';

export const exploreReportSchema = z.object({
  schema: z.literal('bisim.explore.1'),
  ...flagModelFields,
  /** `ok` only means that the model was opened. Nothing was checked. */
  verdict: z.literal('ok'),
  model: z.string(),
  /** The URL of the served page, including its access token. Null with --out. */
  url: z.string().nullable(),
  /** The offline page that --out wrote. */
  file: z.string().nullable(),
  /** The names of the environment variables whose values the offline page contains. */
  environment: z.array(z.string()).optional(),
});

export type ExploreReport = z.output<typeof exploreReportSchema>;
