/** The schema of the output of `bisim mutate --json`. */
import { z } from 'zod';
import { conclusionFields } from './conclusion.ts';
import { count } from './fields.ts';
import { flagModelFields } from './flagModel.ts';

const mutant = z.object({
  id: z.string(),
  /** Like `id`, but with a hash of the change in place of its line. */
  key: z.string().optional(),
  kind: z.enum(['spec', 'code']),
  operator: z.string(),
  file: z.string(),
  line: count,
  /** The action or function that contains the mutation. */
  inside: z.string(),
  /** The affected source lines, before and after the mutation. */
  before: z.string(),
  after: z.string(),
  /**
   * The fate of the mutant:
   * - `killed`: a check detects it.
   * - `equivalent`: it changes no behaviour.
   * - `outside`: the model never runs the mutated part.
   * - `hole`: the model runs it, but no check fails.
   * - `invalid`: it cannot be parsed or evaluated.
   * - `unknown`: it could not be judged.
   */
  verdict: z.enum(['killed', 'equivalent', 'outside', 'hole', 'invalid', 'unknown']),
  /** The check that killed the mutant: a property, replay or a limit. Empty for survivors. */
  by: z.string(),
  reason: z.string(),
  /** The reason in the comment that accepts this survivor. The totals then leave it out. */
  accepted: z.string().optional(),
  seconds: z.number(),
  cached: z.boolean(),
  /** For a mutant of the spec, the evaluator that ran the model. */
  judgedBy: z.enum(['engine', 'tlc']).optional(),
});

/** The zod schema of the output of `bisim mutate --json`. */
export const mutateReportSchema = z.object({
  schema: z.literal('bisim.mutate.1'),
  ...flagModelFields,
  verdict: z.enum(['ok', 'violation', 'unknown', 'interrupted']),
  binding: z.string(),
  model: z.string(),
  /** The number of mutants that could be generated, and the number that were run. */
  possible: count,
  judged: count,
  /**
   * The numbers of mutants with each verdict. `holes` counts the undetected ones, which show gaps
   * in the checks.
   */
  killed: count,
  equivalent: count,
  outside: count,
  holes: count,
  /** The fraction `killed / (killed + holes)`, or null if both are zero. */
  score: z.number().nullable(),
  mutants: z.array(mutant),
  ...conclusionFields,
  seed: count,
  seconds: z.number(),
});

/** The output of `bisim mutate --json`. */
export type MutateReport = z.infer<typeof mutateReportSchema>;
export type MutantRow = MutateReport['mutants'][number];
