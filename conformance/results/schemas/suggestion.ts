/**
 * The result of `bisim prove --suggest`, which proposes lemmas that make an invariant inductive. It
 * never affects the verdict.
 */
import { z } from 'zod';
import { count } from './fields.ts';

export const suggestionSchema = z.object({
  /**
   * - `proved`: the solver proved the strengthened invariant.
   * - `finite`: it did so only for the cfg's constants.
   * - `unproved`: there is neither a proof nor a known counterexample.
   * - `incomplete`: the lemmas, if any, exclude only some counterexamples.
   * - `violated`: a reachable state is at fault, so no lemma can help.
   */
  result: z.enum(['proved', 'finite', 'unproved', 'incomplete', 'violated']),
  /** The scope of the proof, or why there is none. */
  detail: z.string(),
  /** TLA+ definitions for the end of the root module. The last is the strengthened invariant. */
  definitions: z.array(z.object({ name: z.string(), body: z.string() })),
  /** Formulas to ASSUME as well, because the invariant is false where these constants overlap. */
  assumptions: z.array(z.string()).optional(),
  /** The number of reachable states, under the cfg's constants, in which the lemmas hold. */
  states: count,
  /** Whether there may be further reachable states. */
  truncated: z.boolean(),
  /** The same for a second instance, with the `constants` that are larger than in the cfg. */
  largerInstance: z
    .object({
      constants: z.record(z.string(), z.string()),
      states: count,
      truncated: z.boolean(),
    })
    .optional(),
});

export type Suggestion = z.output<typeof suggestionSchema>;
