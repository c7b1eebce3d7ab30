// The second opinion on a model in which TLC found no error: the result of searching it with the
// engine. Part of the reports of `bisim check` and `bisim verify`.

import { z } from 'zod';
import { count } from './fields.ts';

const auditSchema = z.object({
  /** With `confirmed`, TLC did not search the model itself. Otherwise it did, for the `reason`. */
  status: z.enum(['confirmed', 'differed', 'failed', 'unsuitable']),
  /** The number of states that TLC confirmed, and of the steps from them. */
  states: count,
  steps: count,
  reason: z.string().optional(),
});

export type Audit = z.output<typeof auditSchema>;

export const secondOpinionSchema = z.object({
  /**
   * `agreed`: a complete search found the model safe too. `partial`: the search reached its budget
   * without a difference. `unavailable`: the engine cannot evaluate the model, or an `audit` showed
   * that it does so wrongly. `off`: it was not run.
   * `unconfirmed`: the engine passed the model, but TLC was stopped, so the result is inconclusive.
   */
  status: z.enum(['agreed', 'partial', 'unavailable', 'disagreed', 'off', 'unconfirmed']),
  /** The number of distinct states that the engine found. */
  distinct: count,
  reason: z.string().optional(),
  /** With `partial`, the limit that stopped the engine, unless TLC finished first. */
  limit: z.enum(['timeout', 'memory']).optional(),
  /**
   * With `agreed`, what was compared besides the verdict: nothing (under VIEW or SYMMETRY), the
   * number of states (and of steps, for a graph), or every state and labelled edge of the graphs.
   * Absent if an audit replaced TLC's search.
   */
  compared: z.enum(['verdict', 'counts', 'graph']).optional(),
  /** With `--checker auto` and a large model: TLC's check of a sample of the engine's states. */
  audit: auditSchema.optional(),
  /** The liveness properties that both checked, or that an audit confirmed. */
  liveness: z.array(z.string()).optional(),
  /** The liveness properties that only TLC checked. */
  tlcOnly: z.array(z.string()).optional(),
});

export type SecondOpinion = z.output<typeof secondOpinionSchema>;
