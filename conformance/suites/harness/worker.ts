/**
 * The worker thread in which a harness (user code that drives a whole system) runs. The thread can
 * be terminated at any time, and it isolates any changes that the harness makes to global state.
 */
import { workerData } from 'node:worker_threads';
import { z } from 'zod';
import type { Harness, HarnessRun, ModelBehaviour } from '../../project/binding/harness.ts';
import type { CheckedHistory } from '../../checks/linearize/linearizability.ts';
import { sampleFindings } from '../../checks/linearize/readings/reviewInMemory.ts';
import { kv } from '../../checks/linearize/models/kv.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { type Operation } from '../../project/binding/operation.ts';
import { holdOutput, releaseOutput } from '../../base/userCode/heldOutput.ts';
import { createJobHandler } from '../../project/tasks/workerJob.ts';
import { onlyExport } from '../../base/userCode/onlyExport.ts';
import { loadModule } from '../../base/userCode/loadModule.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';

export interface HarnessSetup {
  readonly path: string;
  /** The cache directory for transpiled TypeScript. */
  readonly transpiled: string;
}

export type HarnessJob =
  | { readonly kind: 'describe' }
  | { readonly kind: 'follow'; readonly behaviour: ModelBehaviour<string>; readonly seed: number }
  | { readonly kind: 'run'; readonly seed: number }
  | { readonly kind: 'control'; readonly name: string };

/**
 * The settings of a harness, without its functions, so that they can be sent between threads.
 * - `first`, `fast` and `long` give the number of tours (paths through a model) and of seeded runs
 *   in each tier.
 * - `follows` is true if the harness has a `follow` function, which steers the system along a
 *   model's behaviour.
 * - `controls` names its negative controls, which are runs that must fail.
 * - `required` names the counters that some run must increment.
 * - `followedMin` is the fraction of tours that the system must follow to the end.
 */
export interface HarnessDescription extends Pick<Harness, 'fast' | 'long'> {
  readonly first: NonNullable<Harness['first']>;
  readonly follows: boolean;
  readonly concurrent: boolean;
  readonly controls: readonly string[];
  readonly required: readonly string[];
  readonly followedMin: number;
}

export interface CheckedRun extends HarnessRun {
  /** Present if the run returned a history that is not empty. */
  readonly historyResult?: CheckedHistory;
}

const callable = z.custom((value) => typeof value === 'function', 'expected a function');
const count = z.number().int().nonnegative();
const budget = z.strictObject({ tours: count, seeds: count });

const harnessSchema = z
  .strictObject({
    follow: callable.optional(),
    run: callable.optional(),
    controls: z
      .record(z.string(), callable)
      .refine(
        (controls) => Object.keys(controls).length > 0,
        'a harness needs a run that must fail',
      ),
    concurrent: z.boolean().optional(),
    required: z.array(z.string()).optional(),
    followedMin: z.number().min(0).max(1).optional(),
    first: budget.extend({ required: z.array(z.string()).optional() }).optional(),
    fast: budget,
    long: budget,
  })
  .refine(
    ({ follow, fast, long }) => follow !== undefined || fast.tours + long.tours === 0,
    'a harness with tours needs a follow function',
  )
  .refine(
    ({ first, fast }) => !first || (first.tours <= fast.tours && first.seeds <= fast.seeds),
    'the budget of first must not exceed that of fast, of which it is a part',
  )
  .refine(
    ({ run, fast, long }) => run !== undefined || fast.seeds + long.seeds === 0,
    'a harness with seeds needs a run function',
  );

/** The schema is strict, so that a misspelled `failure` is not mistaken for a pass. */
const runSchema = z.strictObject({
  failure: z.string().optional(),
  deviation: z.strictObject({ step: count, reason: z.string() }).optional(),
  counts: z.record(z.string(), z.number()),
  skipped: z.record(z.string(), count).optional(),
  timeUnit: z.string().optional(),
  countsUnder: z.string().optional(),
  history: z
    .array(
      z.looseObject({
        process: z.union([z.string(), z.number()]),
        op: z.string(),
        status: z.enum(['ok', 'fail', 'info']),
        invoke: z.number(),
        return: z.number().nullable(),
      }),
    )
    .optional(),
});

function validate<T>(schema: z.ZodType, value: unknown, problem: string): T {
  const { error } = schema.safeParse(value);
  if (error === undefined) return value as T;
  const advice = 'Correct the harness. Wrap it in defineHarness to have it type-checked.';
  throw new UsageError('bad-harness', `${problem}:\n${z.prettifyError(error)}`, advice);
}

async function load({ path, transpiled }: HarnessSetup): Promise<Harness> {
  const module = await loadModule(path, { cacheFolder: transpiled });
  const harnesses = Object.entries(module).filter(
    ([name, value]) =>
      ['harness', 'default'].includes(name) && harnessSchema.safeParse(value).success,
  );
  onlyExport(path, 'harness', harnesses);
  const exported = module['harness'] ?? module['default'];
  return validate(harnessSchema, exported, `${path} does not export a valid harness`);
}

function parseBehaviour({ constants, initial, steps }: ModelBehaviour<string>): ModelBehaviour {
  const table = new ValueTable();
  const parseValue = (text: string): TlaValue => table.value(table.parse(text));
  const parseValues = (texts: typeof initial): Record<string, TlaValue> =>
    Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, parseValue(text)]));
  return {
    constants: parseValues(constants),
    initial: parseValues(initial),
    steps: steps.map(({ action, args, state }) => ({
      action,
      args: args.map(parseValue),
      state: parseValues(state),
    })),
  };
}

function performJob(
  harness: Harness,
  job: Exclude<HarnessJob, { kind: 'describe' }>,
): Promise<HarnessRun> {
  if (job.kind === 'follow') return harness.follow!(parseBehaviour(job.behaviour), job.seed);
  return job.kind === 'run' ? harness.run!(job.seed) : harness.controls[job.name]!();
}

function checkHistory(history: readonly Operation[]): CheckedHistory {
  try {
    return sampleFindings(history, kv);
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    const problem = `a run returned a history that cannot be checked: ${error.message}`;
    const advice = 'Return only operations of the kv model, or check the history in the harness.';
    throw new UsageError('bad-harness', problem, advice);
  }
}

/** The history is checked in this thread, so that the run's time limit covers the check. */
function checkRun(result: unknown): CheckedRun {
  const run = validate<HarnessRun>(runSchema, result, 'a run returned an invalid result');
  if (!run.history?.length) return run;
  const historyResult = checkHistory(run.history);
  if (historyResult.verdict !== 'violation') return { ...run, historyResult };
  const failure = run.failure ?? `history is not linearizable\n${historyResult.reason ?? ''}`;
  return { ...run, failure, historyResult };
}

let harnessPromise: Promise<Harness> | undefined;

holdOutput();

export const run = createJobHandler<HarnessJob, HarnessDescription | CheckedRun, never>(
  'harness',
  async (job) => {
    const harness = await (harnessPromise ??= load(workerData as HarnessSetup));
    if (job.kind !== 'describe') {
      const checked = checkRun(await performJob(harness, job));
      // A control is meant to fail.
      if (checked.failure !== undefined && job.kind !== 'control') releaseOutput(true);
      return checked;
    }
    const { follow, controls, required = [], followedMin = 1, fast, long } = harness;
    return {
      follows: follow !== undefined,
      concurrent: harness.concurrent ?? false,
      controls: Object.keys(controls),
      required,
      followedMin,
      first: harness.first ?? { tours: 1, seeds: 1 },
      fast,
      long,
    };
  },
);
