/**
 * The schema of the output of `bisim check --json`. With several cfgs, the top-level fields are
 * those of the worst run, except that `claims` and `gaps` cover all runs, and `runs` lists them.
 *
 * Adding a field keeps the version in `schema`. Changing the meaning of one must increment it.
 */
import { z } from 'zod';
import type { VariableGrowth, VariableProfile } from '../../tla/tlc/result.ts';
import { conclusionFields } from './conclusion.ts';
import { logRejectionSchema, quotedConjunctSchema } from './conjunct.ts';
import { diagnosticSchema } from './diagnostic.ts';
import { goalSchema } from '../../tla/transitions/goalSchema.ts';
import { sampleSchema } from './sample.ts';
import { secondOpinionSchema } from './secondOpinion.ts';
import { specKindSchema } from './specKind.ts';
import { symmetrySchema } from './symmetry.ts';
import { exploreField } from './scenario.ts';
import { count, location, values, type FieldsOf } from './fields.ts';
import { modelFlagsSchema } from '../../project/config/flagModel/modelFlagsSchema.ts';
import { flagModelFields } from './flagModel.ts';
import { historyCoverageSchema, illegalHistorySchema } from './historyCoverage.ts';

const step = z.object({
  /** The label of the action that led to this state, or `Init` for an initial state. */
  action: z.string(),
  /** The action's arguments as TLA+ text, if they could be determined. */
  args: z.array(z.string()).optional(),
  /** The message handler within `action` that took the step, with all its arguments. */
  handler: z
    .object({
      action: z.string(),
      args: z.array(z.object({ name: z.string(), value: z.string() })),
    })
    .optional(),
  /** The value of each variable, as TLA+ text. */
  state: values,
});

const checkRun = z.object({
  verdict: z.enum(['ok', 'violation', 'error', 'unknown']),
  /**
   * Why the verdict is not ok: invariant, action-property, liveness, deadlock, assume, assert,
   * empty, … It is `gap` if the model passed, but has a gap that the project does not accept.
   */
  kind: z.string().nullable(),
  property: z.string().nullable(),
  message: z.string().nullable(),
  location: location.nullable(),
  /** For an error in the spec or the cfg: its place, the values involved and the likely fix. */
  diagnostics: z.array(diagnosticSchema).optional(),
  /** The numbers of distinct, generated and initial states. */
  distinct: count,
  generated: count,
  initial: count,
  depth: count,
  /** The number of states that were still to be searched when the run ended. */
  queue: count,
  /**
   * Set if the search was stopped, and the counts are the engine's at that moment: each variable's
   * number of values in `sampled` states, the largest first. `growth` is set if the size of its
   * values, or their largest integer, rose in each quarter of the depth.
   */
  profile: z
    .object({
      sampled: count,
      variables: z
        .array(
          z.object({
            name: z.string(),
            values: count,
            growth: z
              .object({
                measure: z.enum(['size', 'integer']),
                largest: z.array(count).readonly(),
              } satisfies FieldsOf<VariableGrowth>)
              .optional(),
          } satisfies FieldsOf<VariableProfile>),
        )
        .readonly(),
    })
    .optional(),
  /** Set if the search was stopped, and the counts are those that TLC reported this long before. */
  countsAgeSeconds: z.number().optional(),
  trace: z.array(step),
  /** The innermost false part of a violated invariant or action property, at the trace's end. */
  falseConjunct: quotedConjunctSchema.optional(),
  /** Set if a trace spec cannot follow its log to the end. */
  rejection: logRejectionSchema.optional(),
  log: z
    .object({
      matched: count,
      lines: count,
      endedBy: z.string().optional(),
      endsInDeadlock: z.boolean().optional(),
    })
    .optional(),
  /** Present if the kind is declared, or if the spec reads a file. */
  specKind: specKindSchema.optional(),
  /**
   * A liveness counterexample stutters for ever, or loops back to this state of the trace (from 1).
   */
  lasso: z.union([z.literal('stuttering'), count]).nullable(),
  /** The step that closes the loop. */
  back: step.omit({ state: true }).nullable().optional(),
  /** The files to which --save wrote the counterexamples. */
  saved: z.array(z.string()).optional(),
  /** Other violated properties, with --continue. */
  further: z.array(
    z.object({
      kind: z.string(),
      property: z.string().nullable(),
      message: z.string(),
      trace: z.array(step),
      falseConjunct: quotedConjunctSchema.optional(),
    }),
  ),
  /** How often each action was taken, and how many of these steps led to a new state. */
  actions: z.array(z.object({ action: z.string(), location, distinct: count, generated: count })),
  /** Actions that no reachable state enables. */
  neverTaken: z.array(z.string()),
  /** The goals of --reach, if the model passed. If one was not reached, `kind` is `goal`. */
  goals: z.array(goalSchema).optional(),
  /** The history of `trace`, if `kind` is `history` and it is not linearizable. */
  history: illegalHistorySchema.optional(),
  /** What --history has covered, if it passed. */
  historyCoverage: historyCoverageSchema.optional(),
  /** With --coverage: how often each expression was evaluated. */
  expressions: z.array(z.object({ location, depth: count, count })),
  /** The lines that the spec printed with Print, PrintT or PlusCal's print. */
  prints: z.array(z.string()).optional(),
  warnings: z.array(z.string()),
  notes: z.array(z.string()),
  /** The warnings about a place in the spec, which `warnings` has as text. */
  lints: z.array(diagnosticSchema).optional(),
  /** How far the cfg's SYMMETRY was tested. Present after a pass, or if it was found to be false. */
  symmetry: symmetrySchema.optional(),
  /** Path of the jar that was run. */
  jar: z.string(),
  tlc: z.object({ version: z.string(), sha256: z.string(), source: z.string() }),
  spec: z.string(),
  cfg: z.string(),
  /** The flags that changed the cfg. With `withoutCfg`, `cfg` is the path of the spec. */
  modelFlags: modelFlagsSchema.optional(),
  workers: z.union([count, z.literal('auto')]),
  mode: z.enum(['check', 'simulate', 'dfid', 'distributed', 'search']),
  /** With --budget or --steps. `distinct` is then a lower bound, and `generated` counts the steps. */
  search: sampleSchema.optional(),
  /** Whether every reachable state of the model was searched. */
  exhaustive: z.boolean(),
  /**
   * Whether the engine confirms the result. Present only if TLC found no error, rejected the
   * engine's counterexample, or was stopped after the engine had passed the model.
   */
  secondOpinion: secondOpinionSchema.optional(),
  /**
   * Which model checker reached the verdict. It is the engine with `--checker engine`, if this
   * version of TLC cannot run the spec, or if `--checker auto` did not have TLC search.
   */
  decidedBy: z.enum(['tlc', 'engine']).optional(),
  /** Set if the engine found the violation, and TLC confirmed it along its trace. */
  foundBy: z.literal('engine').optional(),
  ...conclusionFields,
  cached: z.boolean(),
  seconds: z.number(),
  exitCode: z.number().int(),
});

export const checkReportSchema = checkRun.extend({
  schema: z.literal('bisim.check.1'),
  ...flagModelFields,
  explore: exploreField,
  runs: z.array(checkRun).optional(),
});

export type CheckRun = z.output<typeof checkRun>;
export type CheckReport = z.output<typeof checkReportSchema>;
