/**
 * The schema of what the code alone can do, which is searched after a pure binding has diverged from
 * its model. No verdict depends on it.
 */
import { z } from 'zod';
import type { Operation } from '../../project/binding/operation.ts';
import type { PartDifference } from '../../tla/value/rowDifference.ts';
import { count, namedValue, values, type FieldsOf } from './fields.ts';
import { operationSchema } from './operation.ts';

export const partSchema = z.object({
  at: z.string(),
  code: z.string().exactOptional(),
  model: z.string().exactOptional(),
} satisfies FieldsOf<PartDifference>);

/** A path of the code. Its states lack the hidden variables. */
const codePath = z.object({
  initial: values,
  path: z.array(
    z.object({
      label: z.string(),
      action: z.string(),
      args: z.array(namedValue),
      choice: z.string().optional(),
      /** In each, `code` is the value after the step, and `model` the value before. */
      changes: z.array(partSchema),
      /** The state after the step. */
      state: values,
    }),
  ),
  /**
   * The first step that the model does not allow, where step 1 is the initial state. Null if the model
   * allows the whole path, and absent if there was no state graph to tell.
   */
  divergesAt: count.nullable().optional(),
});

export const consequencesSchema = z.object({
  /** The number of states that were reached. A state counts once for each history that leads to it. */
  states: count,
  /** Every path of at most this many steps was tried, within the cfg's constraints. */
  depth: count,
  /**
   * Why the search ended: nothing was left to look for (`found`), no state was left (`exhausted`), it
   * used up its budget of states (`budget`), or it was cut short for the given `reason` (`stopped`).
   */
  end: z.enum(['found', 'exhausted', 'budget', 'stopped']),
  reason: z.string().optional(),
  /** The invariants and action properties that were evaluated to the end, and found no violation. */
  unviolated: z.array(z.string()),
  /** Whether the binding has `history`, so that histories were judged. */
  hasHistories: z.boolean(),
  /** The formulas that were not evaluated everywhere, and the actions that were not always taken. */
  skipped: z.array(z.object({ names: z.array(z.string()), reason: z.string() })),
  /**
   * A shortest path to a violation. If that violates only a type invariant, a path to another
   * violation may follow.
   */
  violations: z.array(codePath.extend({ properties: z.array(z.string()) })),
  /** A shortest path whose history is not linearizable. Times are the numbers of events. */
  history: codePath
    .extend({
      operations: z.array(operationSchema as z.ZodType<Operation>),
      /** The indexes of the operations that are a violation on their own. */
      involved: z.array(count),
      reason: z.string(),
    })
    .optional(),
});
