import { z } from 'zod';

/** A state predicate or an action that the user requires a run to reach. */
export const goalSchema = z.object({
  name: z.string(),
  reached: z.boolean(),
  /** In a model check: the number of states in a shortest behaviour that reaches the goal. */
  depth: z.number().int().positive().optional(),
});

export type GoalResult = z.output<typeof goalSchema>;
