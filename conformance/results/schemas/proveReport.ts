/** The schema of the output of `bisim prove --json`. */
import { z } from 'zod';
import type { StepText } from '../../tla/value/stepText.ts';
import { conclusionFields } from './conclusion.ts';
import { exploreField } from './scenario.ts';
import { suggestionSchema } from './suggestion.ts';
import { count, location, namedValue, values, type FieldsOf, type Infer } from './fields.ts';
import { flagModelFields } from './flagModel.ts';

const result = z.enum(['proved', 'refuted', 'undecided']);

const step = z.object({
  action: z.string().exactOptional(),
  args: z.array(namedValue),
  state: values,
} satisfies FieldsOf<StepText>);

/** Why a proof obligation fails. */
const counterexample = z.object({
  title: z.string(),
  /** Whether the engine reproduced the failure that the solver found. */
  confirmed: z.boolean(),
  unconfirmedReason: z.string().exactOptional(),
  /** The values of the open constants, and those that the cfg assigns with `=`. */
  constants: values,
  /** The cfg's `<-` substitutions that still apply. */
  overrides: values,
  /** Whether these constants can reach the failure. If so, `steps` start in an initial state. */
  reachability: z.enum(['reachable', 'unreachable', 'unknown']),
  /** The failure is in the last state or step. */
  steps: z.array(step),
  /** The innermost false conjunct, or the expression that has no value. */
  culprit: z
    .object({
      text: z.string(),
      location,
      /** The quantified variables and parameters in scope. */
      bindings: z.array(namedValue),
      /** Present if the expression has no value. */
      undefinedReason: z.string().exactOptional(),
    })
    .exactOptional(),
});

const obligation = z.object({
  id: z.string(),
  /**
   * What must be proved: that an expression has a value (`definedness`), that the initial predicate
   * establishes a lemma (`initiation`), that an action preserves it (`consecution`), or that a
   * property or an intermediate lemma follows (`implication`).
   */
  kind: z.enum(['definedness', 'initiation', 'consecution', 'implication']),
  action: z.string().optional(),
  goal: z.string().optional(),
  location,
  /** `skipped`: the run ended before the solver had tried all its resource limits. */
  status: z.enum([...result.options, 'skipped']),
  /** For a skipped obligation on which the solver had begun, the resource limit that it had reached. */
  lastRlimit: count.optional(),
  /** The number of solver queries. Zero if simplification proved the obligation. */
  queries: count,
  /** The imported proof that proved the obligation, so that none of its own queries was solved. */
  importedFrom: z.string().optional(),
  /** Set if the goal is a property that is true in every state, whatever the invariant. */
  isTrivial: z.boolean().optional(),
  reason: z.string().optional(),
  /**
   * The likely reason why the obligation is undecided: quantifiers that form a `cycle` of
   * instantiations, `nonlinear` terms, or else the quantifiers with the most `instances`.
   */
  suspects: z
    .object({
      cause: z.enum(['cycle', 'nonlinear', 'instances']),
      items: z.array(z.object({ location, text: z.string() })),
    })
    .optional(),
  counterexample: (counterexample as z.ZodType<ProofCounterexample>).optional(),
  /** The constants of the counterexample that the solver chose. The others are as in the cfg. */
  chosenConstants: z.array(z.string()).optional(),
  seconds: z.number(),
});

/** A check that a hypothesis is satisfiable, which guards against a vacuous proof. */
const satisfiability = z.object({
  kind: z.enum(['assumptions', 'init', 'invariant', 'action']),
  name: z.string(),
  location,
  answer: z.enum(['sat', 'unsat', 'unknown']),
  /** Set if the solver found no model, and the witness is a reachable state of the cfg's model. */
  isFromModelCheck: z.boolean().optional(),
});

const problem = z.object({
  kind: z.enum(['untranslatable', 'vacuous', 'timeout', 'solver']),
  message: z.string(),
  location: location.optional(),
  /** For a timeout, the ids of the obligations that were not proved. */
  open: z.array(z.string()).optional(),
  next: z.string().optional(),
});

export const proofSchema = z.object({
  result,
  invariants: z.array(z.string()),
  properties: z.array(z.string()),
  /** The conjuncts of the invariants. */
  lemmas: z.array(z.string()),
  /** The conjuncts of the predicates of `--lemma`, in the order in which they are proved. */
  intermediateLemmas: z.array(z.string()).optional(),
  /**
   * The imported proofs, direct or not, each with the number of obligations that it proved. Unless
   * it is `cached`, the solver had to prove some of its queries again.
   */
  imports: z
    .array(z.object({ name: z.string(), obligations: count, cached: z.boolean() }))
    .optional(),
  /**
   * The scope of the result. An open constant ranges over every value that the assumptions allow.
   * `reason` says why a constant had to stay fixed.
   */
  constants: z.array(
    z.object({
      name: z.string(),
      isOpen: z.boolean(),
      isRestored: z.boolean().optional(),
      /** Set for a fixed constant that is more than a name, so that its value limits the claim. */
      isGeneralizable: z.boolean().optional(),
      description: z.string(),
      reason: z.string().optional(),
    }),
  ),
  /**
   * What the result assumes in addition to the spec's ASSUME statements: the formulas of `--assume`,
   * and the types that were guessed from the cfg.
   */
  assumed: z.array(z.string()).optional(),
  /**
   * Present if a counterexample needs constants to overlap that do not in the cfg. `assumptions` are
   * the formulas that separate them, and `result` is that of the proof with these formulas.
   */
  separation: z.object({ assumptions: z.array(z.string()), result }).optional(),
  /**
   * The result for the cfg's constants, if they were tried before a wider scope. `excluded` means
   * that they violate an ASSUME.
   */
  instance: z.enum([...result.options, 'excluded']).optional(),
  /** The other values that were tried for the constants that had to stay fixed. */
  otherInstances: z.array(z.object({ constants: values, result })).optional(),
  obligations: z.array(obligation),
  satisfiability: z.array(satisfiability),
  /** The problems that prevent a proof, other than failed obligations. */
  problems: z.array(problem),
  /** Entries of the cfg that were neither assumed nor proved. */
  unused: z.array(z.string()),
  /** The same entries, as data. */
  unusedEntries: z.array(z.object({ keyword: z.string(), name: z.string() })).optional(),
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
  ...flagModelFields,
  explore: exploreField,
  /** Follows `result`, unless the project's policy on gaps makes a proof inconclusive. */
  verdict: z.enum(['ok', 'violation', 'unknown']),
  exitCode: z.number().int(),
  spec: z.string(),
  cfg: z.string(),
  ...proofSchema.shape,
  ...conclusionFields,
});

export type ProveReport = z.output<typeof proveReportSchema>;
export type ProofReport = z.output<typeof proofSchema>;
export type ObligationReport = z.output<typeof obligation>;
export type SatisfiabilityReport = z.output<typeof satisfiability>;
export type ProofProblem = z.output<typeof problem>;
export type SourceLocation = z.output<typeof location>;
export type ProofCounterexample = Infer<typeof counterexample>;
