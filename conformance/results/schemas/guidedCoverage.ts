/**
 * The coverage of guided walks, as it appears in the reports of `bisim replay` and `bisim verify`.
 * Guided walks test code on sampled paths through a model that is evaluated on demand.
 */
import { z } from 'zod';
import { count } from './fields.ts';

export const guidedCoverageSchema = z.object({
  /** Walks sample the model; they never show that all of it conforms. */
  exhaustive: z.literal(false),
  endedBy: z.enum(['steps', 'time', 'failure', 'interruption']),
  /** A lower bound on the distinct states that were checked. */
  states: count,
  /** The length of the longest path from an initial state. */
  depth: count,
  /** `taken` counts the transitions on which the code matched the model. */
  actions: z.array(z.object({ action: z.string(), taken: count, ignored: z.boolean() })),
  /** The conditions in the spec's actions, and the values that they had. */
  guards: z.array(
    z.object({
      file: z.string(),
      line: count,
      column: count,
      wasTrue: z.boolean(),
      wasFalse: z.boolean(),
    }),
  ),
  /**
   * The alternatives inside the spec's actions, and whether a step of the code passed through
   * them. Absent if no code ran.
   */
  branches: z
    .array(
      z.object({
        file: z.string(),
        line: count,
        column: count,
        kind: z.enum(['THEN', 'ELSE', 'CASE arm', 'disjunct']),
        taken: z.boolean(),
      }),
    )
    .optional(),
  /** The cfg's invariants and properties that were checked at every step. */
  checked: z.array(z.string()),
  /** The cfg's temporal properties, which walks cannot decide. */
  unchecked: z.array(z.string()),
});

export type GuidedCoverage = z.output<typeof guidedCoverageSchema>;
