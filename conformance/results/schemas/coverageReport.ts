/**
 * The schema of the output of `bisim coverage --json`.
 *
 * Adding a field keeps the version in `schema`. Changing the meaning of one must increment it.
 */
import { z } from 'zod';
import { conclusionFields } from './conclusion.ts';
import { count } from './fields.ts';
import { flagModelFields } from './flagModel.ts';

/** The coverage of one call, that is, of an action with specific arguments. */
const callCoverage = z.object({
  /** The action with its arguments, such as `Accept("r1")`. */
  label: z.string(),
  action: z.string(),
  edges: count,
  /** The number of these edges that were taken. */
  reached: count,
  /**
   * The numbers of reached states in which the model enables this call, and in which it does not.
   */
  allowedIn: count,
  forbiddenIn: count,
});

const action = z.object({
  action: z.string(),
  ignored: z.boolean(),
  edges: count,
  reached: count,
  /** The number of steps in recorded traces. Several steps may take the same edge. */
  recorded: count,
});

const coveredBinding = z.object({
  binding: z.string(),
  model: z.string(),
  states: count,
  statesReached: count,
  edges: count,
  reached: count,
  actions: z.array(action),
  /** One entry for each combination of an action and its arguments. */
  guards: z.array(callCoverage),
  /**
   * The actions that no run or trace took, followed by the untaken arguments of the other actions.
   */
  never: z.array(z.string()),
  /** The sources of the coverage: a replay, or trace files. */
  from: z.array(z.string()),
  problems: z.array(z.string()),
});

export const coverageReportSchema = z.object({
  schema: z.literal('bisim.coverage.1'),
  ...flagModelFields,
  /** `violation` means that a run or a trace failed. */
  verdict: z.enum(['ok', 'violation', 'unknown']),
  bindings: z.array(coveredBinding),
  seconds: z.number(),
  ...conclusionFields,
});

export type CoverageReport = z.output<typeof coverageReportSchema>;
export type CoveredBinding = CoverageReport['bindings'][number];
