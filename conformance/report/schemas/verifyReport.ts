/**
 * The one object that `bisim verify --json` prints, as a schema: what a run of the main job
 * came to. What must hold: additions keep `schema`, a change of meaning raises it.
 */
import { z } from 'zod';
import { combinationsSchema } from './combinationsReport.ts';
import { guidedCoverageSchema } from './guidedCoverage.ts';
import { harnessReportSchema } from './harnessReport.ts';
import { proofSchema } from './proveReport.ts';
import { secondOpinionSchema } from './secondOpinion.ts';
import { exploreField } from './scenario.ts';

const count = z.number().int().nonnegative();
const verdict = z.enum(['ok', 'violation', 'error', 'unknown', 'skipped']);

const modelReport = z.object({
  name: z.string(),
  room: z.string(),
  mode: z.enum(['check', 'simulate', 'liveness', 'guided']),
  /** Of the model as a whole: TLC's verdict and all that was replayed from it. */
  verdict,
  /** Where states and verdict come from. */
  source: z.enum(['tlc', 'recording', 'none']),
  /** Did TLC check it? False where only a recorded graph was replayed. */
  modelChecked: z.boolean(),
  /** The engine decides a model that TLC cannot evaluate. */
  decidedBy: z.enum(['tlc', 'engine']).optional(),
  /** Present where TLC found no error: whether the engine confirms that. */
  secondOpinion: secondOpinionSchema.optional(),
  cached: z.boolean(),
  distinct: count,
  generated: count,
  depth: count,
  /** Of TLC, as measured when it ran. */
  seconds: z.number(),
  /** Unique edges of the graph, and how many of them ran on the code. */
  edges: count,
  replayed: count,
  replaySeconds: z.number(),
  actions: z.array(z.object({ action: z.string(), edges: count, replayed: count })),
  /** In guided mode: what the walks covered, and in how many steps. */
  guided: guidedCoverageSchema.extend({ steps: count }).optional(),
  behaviours: count,
  histories: count,
  /** In the words shown to people; empty where all is well. */
  problems: z.array(z.string()),
  /** Of TLC and SANY, those of a cached run too. */
  warnings: z.array(z.string()).optional(),
});

const verifiedProof = z.object({
  name: z.string(),
  room: z.string(),
  /** `violation` if the proof is refuted, or has an action that is never enabled. */
  verdict: z.enum(['ok', 'violation', 'unknown']),
  ...proofSchema.shape,
});

const breach = z.object({
  action: z.string(),
  /**
   * The code takes the action where a `guard` is false; or leads elsewhere than an `effect` says; or, a `refusal`,
   * lacks a step that the action has.
   */
  what: z.enum(['guard', 'effect', 'refusal']),
  /** Of the conjunct; of a refusal, of the action. */
  location: z.object({ file: z.string(), line: count, column: count }),
});

const mutantReport = z.object({
  id: z.string(),
  title: z.string(),
  file: z.string(),
  model: z.string(),
  property: z.string(),
  verdict: z.enum(['killed', 'survived', 'error', 'skipped']),
  reason: z.string(),
  cached: z.boolean(),
  seconds: z.number(),
  /** Of a spec mutant: who found it so. */
  judgedBy: z.enum(['engine', 'tlc', 'engine and tlc']).optional(),
  /** Of a code mutant that the long tier kills: what of the spec it breaks; null where that cannot be told. */
  breaks: breach.nullable().optional(),
});

/** The zod schema of the output of `bisim verify --json`. */
export const verifyReportSchema = z.object({
  schema: z.literal('bisim.verify.1'),
  explore: exploreField,
  verdict: z.enum(['ok', 'violation', 'error', 'unknown', 'interrupted']),
  exitCode: z.number().int(),
  models: z.array(modelReport),
  /** Present if the project declares proofs. */
  proofs: z.array(verifiedProof).optional(),
  /** Present if the project declares combinations. */
  combinations: z.array(combinationsSchema).optional(),
  /** Whole-system results. Present if the project declares harnesses. */
  harnesses: z.array(harnessReportSchema).optional(),
  /** The titles that the config gives to spec directories, keyed by a model's `room`. */
  titles: z.record(z.string(), z.string()).optional(),
  /** Unique edges (source, action with arguments, target) that ran on the code, of `edgesTotal`. */
  edges: count,
  edgesTotal: count,
  behaviours: count,
  histories: count,
  mutants: z.object({ killed: count, total: count, list: z.array(mutantReport) }),
  /** Each check is given a case that it must reject. */
  knownBad: z.object({ rejected: count, total: count }),
  skipped: z.array(z.object({ what: z.string(), reason: z.string() })),
  /** What failed, in words: models, mutants, known-bad cases. */
  problems: z.array(z.string()),
  cached: z.boolean(),
  environment: z.object({
    java: z.string().nullable(),
    tlc: z.string().nullable(),
    node: z.string(),
  }),
  seed: count,
  seconds: z.number(),
});

/** The output of `bisim verify --json`. */
export type VerifyReport = z.output<typeof verifyReportSchema>;
export type VerifiedProof = z.output<typeof verifiedProof>;
export type Breach = z.output<typeof breach>;
/** The results for one model in a {@link VerifyReport}. */
export type ModelReport = z.output<typeof modelReport>;
/** The result for one mutant in a {@link VerifyReport}. */
export type MutantReport = z.output<typeof mutantReport>;
