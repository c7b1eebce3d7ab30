/** The one object that `bisim explore --json` prints, as soon as the page is ready. */
import { z } from 'zod';

export const exploreReportSchema = z.object({
  schema: z.literal('bisim.explore.1'),
  /** The model has opened. Nothing was checked. */
  verdict: z.literal('ok'),
  model: z.string(),
  /** The served page, with its token; null with --out. */
  url: z.string().nullable(),
  /** The offline page that --out wrote. */
  file: z.string().nullable(),
});

export type ExploreReport = z.output<typeof exploreReportSchema>;
