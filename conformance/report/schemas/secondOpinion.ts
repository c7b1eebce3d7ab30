// The engine's result for a model in which TLC found no error. Part of the check and verify
// reports.

import { z } from 'zod';

export const secondOpinionSchema = z.object({
  /**
   * `agreed`: a complete search found the model safe too. `partial`: the search reached its budget
   * without a difference. `unavailable`: the engine cannot evaluate the model. `off`: it was not run.
   */
  status: z.enum(['agreed', 'partial', 'unavailable', 'disagreed', 'off']),
  /** The number of distinct states that the engine found. */
  distinct: z.number().int().nonnegative(),
  reason: z.string().optional(),
  /** Liveness properties, which only TLC checks. */
  tlcOnly: z.array(z.string()).optional(),
});

export type SecondOpinion = z.output<typeof secondOpinionSchema>;
