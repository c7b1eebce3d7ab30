/**
 * The schema of a scenario: a path through a model that `bisim explore` can open. It is either a
 * saved failure or written by hand.
 */
import { z } from 'zod';
import { scheduleReportSchema } from './schedule.ts';
import { count, values } from './fields.ts';
import { modelFlagsSchema } from '../../project/config/flagModel/modelFlagsSchema.ts';

const identifier = z.string().regex(/^\w+$/);
const path = z.string().regex(/^[^\0]{1,4096}$/);

const model = z.object({
  spec: path,
  cfg: path,
  /** The flags that changed the cfg. With `withoutCfg`, `cfg` is the path of the spec. */
  flags: modelFlagsSchema.optional(),
  libraries: z.array(path).readonly().optional(),
  /**
   * The path of the binding. It is loaded only if the command line or the project's config names it
   * too.
   */
  binding: path.optional(),
  seed: count.optional(),
  /** These constants and invariants replace those of the cfg. */
  constants: z.record(identifier, z.string()).optional(),
  invariants: z.array(identifier).readonly().optional(),
  /** Ignores the cfg's constraints, which bound model checking but not recorded runs or proofs. */
  isUnconstrained: z.boolean().optional(),
});

/** Any field that a step omits is filled in from the spec. */
const step = z.object({
  action: z.string().optional(),
  args: values.optional(),
  state: values.optional(),
  /** An alternative to `state`: only the variables that differ from the previous step. */
  changes: values.optional(),
  /** Describes a first state that need not be an initial state. */
  label: z.string().optional(),
  problem: z.string().optional(),
});

const scenario = z.object({
  title: z.string(),
  description: z.string(),
  model,
  /** The expressions whose values the explorer shows in each state. */
  watches: z.array(z.string()).max(100).optional(),
  steps: z.array(step).min(1),
  /**
   * How an infinite behaviour continues: it stutters, or loops back to this step, counted from 1.
   */
  lasso: z.union([z.literal('stuttering'), z.number().int().positive()]).optional(),
  /** The interleaving of calls that led to a failure. The steps cannot express it. */
  schedule: scheduleReportSchema.optional(),
});

export const scenarioFileSchema = scenario.extend({
  schema: z.literal('bisim.scenario.1'),
  /** The base directory of the model's paths, relative to this file. */
  directory: path.optional(),
});

/**
 * The `explore` field of a report: its failures as scenarios, with paths relative to the working
 * directory.
 */
export const exploreField = z
  .array(
    scenario.extend({
      /** The command that opens the failure. Absent if the failure could not be saved. */
      command: z.string().optional(),
    }),
  )
  .optional();

export type SavedScenario = z.output<typeof scenario>;
export type SavedModel = z.output<typeof model>;
export type SavedStep = z.output<typeof step>;
