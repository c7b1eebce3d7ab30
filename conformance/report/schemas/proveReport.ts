/** The output of `bisim prove --json`. */
import { z } from 'zod';
import { suggestionSchema } from './suggestion.ts';
import type { ProofCounterexample } from './proofCounterexample.ts';
import { exploreField } from './scenario.ts';

const count = z.number().int().nonnegative();
const location = z.object({ file: z.string(), line: count, column: count });
/** TLA+ text, by name. */
const values = z.record(z.string(), z.string());
const result = z.enum(['proved', 'refuted', 'undecided']);

const namedValues = z.array(z.object({ name: z.string(), value: z.string() }));

const counterexample: z.ZodType<ProofCounterexample> = z.object({
  title: z.string(),
  confirmed: z.boolean(),
  unconfirmedReason: z.string().exactOptional(),
  constants: values,
  overrides: values,
  reachability: z.enum(['reachable', 'unreachable', 'unknown']),
  steps: z.array(
    z.object({ action: z.string().exactOptional(), args: namedValues, state: values }),
  ),
  culprit: z
    .object({
      text: z.string(),
      location: location,
      bindings: namedValues,
      undefinedReason: z.string().exactOptional(),
    })
    .exactOptional(),
});

const obligation = z.object({
  id: z.string(),
  kind: z.enum(['definedness', 'initiation', 'consecution', 'implication']),
  action: z.string().optional(),
  goal: z.string().optional(),
  location,
  /** `skipped`: the run ended before all limits were tried. */
  status: z.enum([...result.options, 'skipped']),
  /** Zero if simplification proved it. */
  queries: count,
  reason: z.string().optional(),
  counterexample: counterexample.optional(),
  /** The constants of the counterexample that the solver chose. The others are as in the cfg. */
  chosenConstants: z.array(z.string()).optional(),
  seconds: z.number(),
});

const satisfiability = z.object({
  kind: z.enum(['assumptions', 'init', 'invariant', 'action']),
  name: z.string(),
  location,
  answer: z.enum(['sat', 'unsat', 'unknown']),
});

const problem = z.object({
  kind: z.enum(['untranslatable', 'vacuous', 'timeout', 'solver']),
  message: z.string(),
  location: location.optional(),
  next: z.string().optional(),
});

export const proofSchema = z.object({
  result,
  invariants: z.array(z.string()),
  properties: z.array(z.string()),
  lemmas: z.array(z.string()),
  /** The scope of the result. `reason` says why a constant could not be opened. */
  constants: z.array(
    z.object({
      name: z.string(),
      isOpen: z.boolean(),
      isRestored: z.boolean().optional(),
      description: z.string(),
      reason: z.string().optional(),
    }),
  ),
  /** For the cfg's constants, if tried before a wider scope. `excluded`: they violate an ASSUME. */
  instance: z.enum([...result.options, 'excluded']).optional(),
  obligations: z.array(obligation),
  satisfiability: z.array(satisfiability),
  /** What prevents a proof, apart from single obligations. */
  problems: z.array(problem),
  /** Entries of the cfg that were neither assumed nor proved. */
  unused: z.array(z.string()),
  notes: z.array(z.string()),
  suggestion: suggestionSchema.optional(),
  solver: z.object({
    name: z.string(),
    version: z.string(),
    build: z.enum(['wasm', 'native']),
    rlimit: count,
  }),
  /** Whether the cache answered every query. */
  cached: z.boolean(),
  seconds: z.number(),
});

export const proveReportSchema = z.object({
  schema: z.literal('bisim.prove.1'),
  explore: exploreField,
  /** `result` in the terms that all reports share. */
  verdict: z.enum(['ok', 'violation', 'unknown']),
  exitCode: z.number().int(),
  spec: z.string(),
  cfg: z.string(),
  ...proofSchema.shape,
});

export type ProveReport = z.output<typeof proveReportSchema>;
export type ProofReport = z.output<typeof proofSchema>;
export type ObligationReport = z.output<typeof obligation>;
export type SatisfiabilityReport = z.output<typeof satisfiability>;
export type ProofProblem = z.output<typeof problem>;
export type SourceLocation = z.output<typeof location>;
