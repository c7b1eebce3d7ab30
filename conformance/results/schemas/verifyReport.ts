/**
 * The schema of the output of `bisim verify --json`.
 *
 * Adding a field keeps the version in `schema`. Changing the meaning of one must increment it.
 */
import { z } from 'zod';
import { conclusionFields } from './conclusion.ts';
import { quotedConjunctSchema } from './conjunct.ts';
import { tiers, tierSelections } from '../../base/limits/tiers.ts';
import { combinationsSchema } from './combinationsReport.ts';
import { diagnosticSchema } from './diagnostic.ts';
import { goalSchema } from '../../tla/transitions/goalSchema.ts';
import { fuzzReportSchema } from './fuzzReport.ts';
import { guidedCoverageSchema } from './guidedCoverage.ts';
import { harnessReportSchema } from './harnessReport.ts';
import { proofSchema } from './proveReport.ts';
import { verifiedSampleSchema } from './sample.ts';
import { scheduleCoverageSchema } from './schedule.ts';
import { secondOpinionSchema } from './secondOpinion.ts';
import { specKindSchema } from './specKind.ts';
import { exploreField } from './scenario.ts';
import { count, location } from './fields.ts';
import { codeSchema } from '../../base/codeCoverage/schema.ts';
import { mutateReportSchema } from './mutateReport.ts';
import { baselineReportSchema } from './baselineReport.ts';
import { historyCoverageSchema } from './historyCoverage.ts';
import { stateSearchSchema } from './stateSearch.ts';

const verdict = z.enum(['ok', 'violation', 'error', 'unknown', 'skipped']);

const modelReport = z.object({
  name: z.string(),
  /** The spec directory. */
  room: z.string(),
  mode: z.enum(['check', 'simulate', 'liveness', 'guided', 'search']),
  /** The overall verdict of the model, which combines model checking and all of its replays. */
  verdict,
  /**
   * Where the states and the verdict came from: a run of TLC, or a graph that an earlier run saved
   * (`recording`).
   */
  source: z.enum(['tlc', 'recording', 'none']),
  /** Whether the model was checked. False if only a recorded graph was replayed. */
  modelChecked: z.boolean(),
  /** Which model checker reached the verdict. It is the engine if TLC cannot evaluate the model. */
  decidedBy: z.enum(['tlc', 'engine']).optional(),
  /** Present if the kind is declared, or if the spec reads a file. */
  specKind: specKindSchema.optional(),
  /** Whether the engine confirms the result. Present only if TLC found no error. */
  secondOpinion: secondOpinionSchema.optional(),
  /** Set if the model's check came from the cache, and it has no code to run. */
  cached: z.boolean(),
  /** Set if the model's own check came from the cache. */
  modelCheckCached: z.boolean().optional(),
  distinct: count,
  generated: count,
  depth: count,
  /**
   * The new values of the counts that differ from models.json, if the model passes otherwise.
   * The verdict is `ok` if `--record` wrote them, and else `violation`.
   */
  changedCounts: z.record(z.string(), count).optional(),
  /** The time that TLC took. For a cached result, the time of the original run. */
  seconds: z.number(),
  /** The number of distinct edges in the graph, and the number that were replayed on the code. */
  edges: count,
  replayed: count,
  replaySeconds: z.number(),
  actions: z.array(z.object({ action: z.string(), edges: count, replayed: count })),
  /** In guided mode, the coverage of the walks and their number of steps. */
  guided: guidedCoverageSchema.extend({ steps: count }).optional(),
  /** What the search within a budget reached, and its score. */
  search: verifiedSampleSchema.optional(),
  /** Present if a running binding has `key`, and nothing failed. */
  stateSearch: stateSearchSchema.optional(),
  /** What the search of schedules covered, if it ran and found no failure. */
  schedules: scheduleCoverageSchema.optional(),
  /** The goals of `reach`: whether the code reached each or, if no code ran, the model. */
  goals: z.array(goalSchema).optional(),
  /** For a sampled model: the runs of the code along its paths, which may repeat. */
  behaviours: count,
  /** The different histories of the code that were checked one by one. */
  histories: count,
  /** Which histories of the code were checked. Absent if none has a result to compare. */
  historyCoverage: historyCoverageSchema.optional(),
  /** The same for the spec, if the model declares its `history`. */
  specHistoryCoverage: historyCoverageSchema.optional(),
  /** The innermost false part of an unexpectedly violated property. `file` is relative to the root. */
  falseConjunct: quotedConjunctSchema.optional(),
  /** The file of the binding, relative to the root, if its replay found a violation. */
  failedBinding: z.string().optional(),
  /** Human-readable descriptions of the failures. Empty if there are none. */
  problems: z.array(z.string()),
  /** The warnings of TLC and SANY, including those of a cached run. */
  warnings: z.array(z.string()).optional(),
  /** The one of `warnings` that only restates the constraints, which bound the model's claims. */
  constraintNote: z.string().optional(),
  /**
   * The premises that never hold in this model, although `models` models check their property. One
   * that all of them list is also among the `warnings` of the first.
   */
  falsePremises: z
    .array(z.object({ place: z.string(), models: count, warning: z.string() }))
    .optional(),
});

const verifiedProof = z.object({
  name: z.string(),
  /** The spec directory. */
  room: z.string(),
  /** `violation` if the proof is refuted, or has an action that is never enabled. */
  verdict: z.enum(['ok', 'violation', 'unknown']),
  ...proofSchema.shape,
});

const verifiedRaces = z.object({
  name: z.string(),
  /** The file of the binding, relative to the root. */
  binding: z.string(),
  verdict: z.enum(['ok', 'violation', 'unknown']),
  seconds: z.number(),
  /** What the search covered, if it found no failure. */
  schedules: scheduleCoverageSchema.optional(),
  /** Human-readable descriptions of the failures. Empty if there are none. */
  problems: z.array(z.string()),
  warnings: z.array(z.string()),
});

/** `name` is the cluster's name in the config. */
const verifiedCluster = z.object({ name: z.string(), ...fuzzReportSchema.shape });

/** The part of the spec that a code mutant violates. */
const breach = z.object({
  action: z.string(),
  /**
   * - `guard`: the code takes the action although a guard is false.
   * - `effect`: the code reaches a different state from the one that the action specifies.
   * - `refusal`: the code refuses a step that the action allows.
   */
  what: z.enum(['guard', 'effect', 'refusal']),
  /** The location of the false conjunct or, for a refusal, of the action. */
  location,
});

const mutantReport = z.object({
  id: z.string(),
  title: z.string(),
  file: z.string(),
  model: z.string(),
  property: z.string(),
  /** A hash of `file`, `find` and `replace`. Entries that share it count as one mutant. */
  edit: z.string().optional(),
  verdict: z.enum(['killed', 'survived', 'error', 'skipped']),
  reason: z.string(),
  cached: z.boolean(),
  seconds: z.number(),
  /** For a spec mutant, the evaluator that reached the verdict. */
  judgedBy: z.enum(['engine', 'tlc', 'engine and tlc']).optional(),
  /**
   * For a code mutant that is killed with `--tier long`, the part of the spec that it violates.
   * Null if that cannot be determined.
   */
  breaks: breach.nullable().optional(),
});

const sampledMutant = mutateReportSchema.shape.mutants.element.extend({
  /** The model under which it is counted. */
  model: z.string().optional(),
  /** Set for a survivor that the baseline listed. The totals then leave it out. */
  isKnown: z.boolean().optional(),
});

const bail = z.object({
  /** The last task that ended. */
  after: z.string(),
  /** The tasks that were stopped or never started. */
  unfinished: z.array(
    z.object({
      name: z.string(),
      /** Its spec directory, if it has one. */
      room: z.string().optional(),
      /** The checks whose verdicts it could have changed. */
      checks: z.array(z.string()),
    }),
  ),
});

/** The checks of one tier that a run left out, because it ran another tier. */
const omittedTier = z.object({
  tier: z.enum(tiers),
  /** The command that runs them. */
  command: z.string(),
  models: count,
  mutants: count,
  proofs: count,
  combinations: count,
  /** The harnesses of which some or all runs were left out. */
  harnesses: count,
  /** The bindings without a spec. Absent if there are none. */
  races: count.optional(),
  clusters: count,
  /** The spec directories that have checks in this tier, and of which the run checked nothing. */
  directories: z.array(z.string()),
});

const guardsReport = z.object({
  total: count,
  /** The guards that forbid no step of the measured models. `file` is relative to the root. */
  idle: z.array(
    z.object({
      file: z.string(),
      line: count,
      definition: z.string(),
      text: z.string(),
      /**
       * - `new`: added or edited after `--record` first wrote `recorded/guards.json`.
       * - `recorded`: there from the start, or has forbidden a step of a recorded replay.
       * - `unrecorded`: there is no record from which to tell whether it is new.
       */
      status: z.enum(['new', 'recorded', 'unrecorded']),
      /** The other models in which it forbade a step when they were last measured. */
      decidesIn: z.array(z.string()),
    }),
  ),
  unmeasured: z.array(z.object({ model: z.string(), reason: z.string() })),
});

const otherProblem = z.object({
  text: z.string(),
  /** The spec directory that it concerns. If absent, it may concern any. */
  room: z.string().optional(),
  /** Whether it is a finding about the project, rather than a check that could not run. */
  isViolation: z.boolean().optional(),
  diagnostic: diagnosticSchema.optional(),
});

const stepTime = z.object({
  name: z.string(),
  seconds: z.number(),
  /** The tasks, and the steps of the same task, that had to end before it could start. */
  after: z.array(z.string()).optional(),
});

const taskTime = stepTime.extend({
  /** The steps of a harness, each of which occupied one thread. `seconds` is their sum. */
  steps: z.array(stepTime).optional(),
});

/** The zod schema of the output of `bisim verify --json`. */
export const verifyReportSchema = z.object({
  schema: z.literal('bisim.verify.1'),
  explore: exploreField,
  verdict: z.enum(['ok', 'violation', 'error', 'unknown', 'interrupted']),
  exitCode: z.number().int(),
  ...conclusionFields,
  code: codeSchema.optional(),
  /** The gaps that the config accepts although they did not occur. A partial run lists none. */
  unusedAcceptances: z.array(z.string()).optional(),
  baseline: baselineReportSchema.optional(),
  /** The value of `--shard`, such as `2/4`. */
  shard: z.string().optional(),
  /**
   * The value of `--tier`, with `fast` for `default`. `fast` includes `first`, `long` includes `fast`,
   * and `rest` is `fast` without `first`. Absent if the run could not start.
   */
  tier: z.enum(tierSelections).optional(),
  /** What the tier left out, which the verdict does not cover. `skipped` names each check. */
  omitted: z.array(omittedTier).optional(),
  models: z.array(modelReport),
  /** Present if the project declares proofs. */
  proofs: z.array(verifiedProof).optional(),
  /** Present if the project declares combinations. */
  combinations: z.array(combinationsSchema).optional(),
  /** Whole-system results. Present if the project declares harnesses. */
  harnesses: z.array(harnessReportSchema).optional(),
  /** One report for each binding without a spec. Present if the project declares `races`. */
  races: z.array(verifiedRaces).optional(),
  /** One report for each shard of each cluster. Present if the project declares clusters. */
  clusters: z.array(verifiedCluster).optional(),
  /** The titles that the config gives to spec directories, keyed by a model's `room`. */
  titles: z.record(z.string(), z.string()).optional(),
  /**
   * The number of distinct edges (source, action with arguments, target) that were replayed on the
   * code, out of `edgesTotal`.
   */
  edges: count,
  edgesTotal: count,
  /** Present if a state graph was replayed. */
  guards: guardsReport.optional(),
  behaviours: count,
  /** The sum of the models' `histories`. Two models may have a history in common. */
  histories: count,
  mutants: z.object({ killed: count, total: count, list: z.array(mutantReport) }),
  /** The generated mutants that the config's `sampleMutants` asks for. A survivor is a `hole`. */
  sampledMutants: z.array(sampledMutant).optional(),
  /** The negative controls: deliberately wrong cases that the checks must reject. */
  knownBad: z.object({ rejected: count, total: count }),
  skipped: z.array(
    z.object({
      what: z.string(),
      reason: z.string(),
      /** Its spec directory. Absent for the mutant of a proof, which is skipped with it. */
      room: z.string().optional(),
      /** Absent for a part of a check, or a check of another kind. `liveness` is a model of that mode. */
      kind: z.enum(['model', 'liveness', 'proof', 'mutant']).optional(),
      /** The flag that left the check out, with `unchanged` for `--changed`. Absent if it could not run. */
      cause: z.enum(['tier', 'only', 'except', 'shard', 'unchanged']).optional(),
      /** Whether an earlier run made this check, and recorded its result with the graph. */
      isRecorded: z.boolean().optional(),
    }),
  ),
  /** What the config says that each tier covers. */
  tierDescriptions: z.record(z.string(), z.string()).optional(),
  /** Present if `--bail` ended the run early. */
  bail: bail.optional(),
  /** Human-readable descriptions of the failures of models, mutants and negative controls. */
  problems: z.array(z.string()),
  /** Those of the problems that are not in the report of a check or of a mutant. */
  otherProblems: z.array(otherProblem).optional(),
  /** Those of the problems that are errors in a spec or a cfg. */
  diagnostics: z.array(diagnosticSchema).optional(),
  cached: z.boolean(),
  environment: z.object({
    java: z.string().nullable(),
    tlc: z.string().nullable(),
    node: z.string(),
  }),
  seed: count,
  /** The elapsed time of each task, in the order of the plan. Tasks run in parallel. */
  tasks: z.array(taskTime).optional(),
  seconds: z.number(),
});

/** The output of `bisim verify --json`. */
export type VerifyReport = z.output<typeof verifyReportSchema>;
export type TaskTime = z.output<typeof taskTime>;
export type VerifiedProof = z.output<typeof verifiedProof>;
export type VerifiedRaces = z.output<typeof verifiedRaces>;
export type VerifiedCluster = z.output<typeof verifiedCluster>;
export type SampledMutant = z.output<typeof sampledMutant>;
export type OtherProblem = z.output<typeof otherProblem>;
export type BailReport = z.infer<typeof bail>;
export type OmittedTier = z.output<typeof omittedTier>;
export type GuardsReport = z.output<typeof guardsReport>;
export type Breach = z.output<typeof breach>;
/** The results for one model in a {@link VerifyReport}. */
export type ModelReport = z.output<typeof modelReport>;
/** The result for one mutant in a {@link VerifyReport}. */
export type MutantReport = z.output<typeof mutantReport>;
