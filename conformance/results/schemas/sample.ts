/** What a search within a budget reached. Part of the reports of `bisim check` and `bisim verify`. */
import { z } from 'zod';
import { count } from './fields.ts';

export const sampleSchema = z.object({
  seed: count,
  steps: count,
  /** A lower bound on the distinct states that were visited. */
  states: count,
  /** The number of states in the longest path. */
  depth: count,
  actions: z.array(z.object({ name: z.string(), steps: count })),
  /** A property is evaluated only if a step gives its variables values that were not seen recently. */
  properties: z.array(z.object({ name: z.string(), evaluations: count })),
  /** How often a conjunct was skipped because it had held for values with the same 32-bit hash. */
  skipped: count,
  /** The value of --steps that repeats the run. After a failure, only the worker that found it runs. */
  repeatSteps: z.array(count),
  /** The command that repeats the run. */
  repeat: z.string().optional(),
  /** The number of states that the counterexample had before it was shrunk. */
  shrunkFrom: count.optional(),
});

export const verifiedSampleSchema = sampleSchema.extend({
  seeds: count,
  /** The number of rare paths that were replayed on the code. */
  paths: count,
  /** For each listed mutant of the model's modules and properties, how many seeds killed it. */
  mutants: z.array(z.object({ id: z.string(), room: z.string(), kills: count })),
});

export type Sample = z.output<typeof sampleSchema>;
export type VerifiedSample = z.output<typeof verifiedSampleSchema>;
