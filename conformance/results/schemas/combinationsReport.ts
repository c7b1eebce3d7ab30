/**
 * The result for one `combinations` entry of models.json, within the report of `bisim verify`. An
 * entry lists alternative values for constants. Bisim finds the pairs and triples of alternatives
 * that no model listed in models.json combines, and generates models that do. The "narrowest" model
 * uses the first alternative of each constant.
 */
import { z } from 'zod';
import { symmetrySchema } from './symmetry.ts';
import { count } from './fields.ts';

const generatedModel = z.object({
  /** The alternatives in which this model differs from the narrowest model. */
  alternatives: z.array(z.string()),
  /**
   * `complete`: all states were searched. `partial`: all states up to `depth` were.
   * `invalid`: the constants violate an ASSUME. `not-searched`: the budget or the run ended first.
   */
  status: z.enum([
    'complete',
    'partial',
    'invalid',
    'not-searched',
    'violation',
    'error',
    'unknown',
  ]),
  distinct: count,
  /** Counted as TLC does: initial states have depth 1. */
  depth: count,
  reason: z.string().optional(),
  /** How far the cfg's SYMMETRY was tested in this model. */
  symmetry: symmetrySchema.optional(),
  /** The text of the generated cfg, if the model failed. */
  cfg: z.string().optional(),
});

/** The coverage of tuples: pairs or triples of alternative values for different constants. */
const tupleCoverage = z.object({
  /** The number of tuples, not counting excluded ones. */
  total: count,
  /** The number of tuples that no listed model combines. */
  uncovered: count,
  /**
   * The numbers of uncovered tuples in generated models that were searched completely or partially.
   */
  complete: count,
  partial: count,
  /** The uncovered tuples. Triples that contain an uncovered pair are omitted. */
  list: z.array(z.array(z.string())),
});

export const combinationsSchema = z.object({
  name: z.string(),
  /** The spec directory. */
  room: z.string(),
  /** `ok` only means that the searches in `generated` found nothing. */
  verdict: z.enum(['ok', 'violation', 'error', 'unknown']),
  /**
   * The listed models that count as coverage: those that are searched exhaustively, and check
   * everything that the entry's cfg checks.
   */
  listed: z.array(z.string()),
  /** The first alternative of each constant or group. */
  narrowest: z.array(z.string()),
  pairs: tupleCoverage,
  triples: tupleCoverage,
  tier: z.enum(['fast', 'long']),
  /**
   * The number of states that may be searched in this tier (the fast or the long run of `verify`).
   */
  budget: count,
  generated: z.array(generatedModel),
  /** Liveness properties of the cfg, which these searches do not check. */
  unchecked: z.array(z.string()),
  problems: z.array(z.string()),
  cached: z.boolean(),
  seconds: z.number(),
});

export type CombinationsReport = z.output<typeof combinationsSchema>;
export type GeneratedModel = z.output<typeof generatedModel>;
export type TupleCoverage = z.output<typeof tupleCoverage>;
