import { z } from 'zod';

const count = z.number().int().nonnegative();

/** Of the behaviours that were run, those that the system followed to their end. */
const behaviours = z.object({ run: count, followed: count });

export const harnessReportSchema = z.object({
  /** The name of the harness's file, without its extension. */
  name: z.string(),
  room: z.string(),
  tier: z.enum(['fast', 'long']),
  verdict: z.enum(['ok', 'violation', 'unknown']),
  tours: behaviours,
  /** A correct system deviates from most of these, at the step that only the mutant allows. */
  counterexamples: behaviours,
  /** Runs without a behaviour. */
  seeds: count,
  /** For each behaviour that was not followed: its first such step, counted from 1. */
  deviations: z.array(
    z.object({ behaviour: z.string(), step: count, action: z.string(), reason: z.string() }),
  ),
  /** What the runs covered, in the harness's own terms. */
  counts: z.record(z.string(), z.number()),
  problems: z.array(z.string()),
  seconds: z.number(),
});

/** The results of one harness in a {@link VerifyReport}. */
export type HarnessReport = z.output<typeof harnessReportSchema>;
