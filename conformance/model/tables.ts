/**
 * The tables beside the specs: models.json (what each model must show) and mutants.json (the
 * seeded bugs and what kills them). Read strictly: a misspelt key is an error, not a default.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { UsageError } from '../sources/usageError.ts';

const expectation = z.strictObject({
  verdict: z.enum(['ok', 'violation']).default('ok'),
  /** The property a model that must fail fails. */
  property: z.string().optional(),
  distinct: z.number().int().nonnegative().optional(),
  generated: z.number().int().nonnegative().optional(),
  depth: z.number().int().nonnegative().optional(),
});

const anyRow = z.strictObject({
  model: z.string().min(1),
  /** The root module's name, where it is not the model's. */
  module: z.string().min(1).optional(),
  cfg: z.string().endsWith('.cfg'),
  mode: z.enum(['check', 'simulate', 'liveness', 'guided']),
  replay: z.boolean().default(false),
  /** Are histories of tours over the graph checked for linearizability? */
  tours: z.boolean().default(false),
  /** For a running binding: the steps of its walks and of its overlapping calls, instead of a time budget. */
  steps: z.number().int().positive().optional(),
  tier: z.enum(['fast', 'long']).default('fast'),
  expect: expectation.default({ verdict: 'ok' }),
  about: z.string().default(''),
  /** What the run took where the row was written; it orders the work. */
  seconds: z.number().nonnegative().optional(),
  simulate: z
    .strictObject({
      num: z.number().int().positive(),
      depth: z.number().int().positive(),
      seed: z.number().int(),
    })
    .optional(),
  /** The budget of guided mode. */
  guided: z
    .strictObject({
      steps: z.number().int().positive().optional(),
      seconds: z.number().positive().optional(),
      depth: z.number().int().positive().optional(),
    })
    .optional(),
});

export const modelRow = anyRow
  .refine(({ mode, guided }) => guided === undefined || mode === 'guided', {
    path: ['guided'],
    error: 'this budget requires "mode": "guided"',
  })
  .refine(
    ({ mode, tours, expect: { verdict, ...counts } }) =>
      mode !== 'guided' || (!tours && verdict === 'ok' && Object.keys(counts).length === 0),
    {
      error: '`tours` and `expect` need a whole state graph, which is not available in guided mode',
    },
  );

const proofRow = z.strictObject({
  name: z.string().min(1),
  module: z.string().min(1),
  cfg: z.string().endsWith('.cfg'),
  invariant: z.string().min(1),
  /** The default is the cfg's invariants. */
  properties: z.array(z.string()).optional(),
  /** Required, so that an edit of the spec cannot narrow the proof unnoticed. */
  any: z.array(z.string()),
  uses: z.record(z.string(), z.array(z.string())).optional(),
  rlimit: z.int32().positive().optional(),
  tier: z.enum(['fast', 'long']).default('fast'),
  about: z.string().default(''),
});

const modelsSchema = z
  .strictObject({
    models: z.array(modelRow).default([]),
    proofs: z.array(proofRow).default([]),
    mutants: z.string().optional(),
  })
  .refine(({ models, proofs }) => models.length + proofs.length > 0, {
    path: ['models'],
    error: 'list at least one model or proof',
  });

const mutantsSchema = z.array(
  z.strictObject({
    id: z.string().min(1),
    title: z.string().min(1),
    file: z.string().min(1),
    find: z.string().min(1),
    replace: z.string(),
    killedBy: z.string().min(1),
    property: z.string().min(1),
    control: z.string().min(1),
    /** Only for the mutants of a proof. */
    tier: z.enum(['fast', 'long']).optional(),
  }),
);

export type ModelRow = z.output<typeof modelRow>;
export type ProofRow = z.output<typeof proofRow>;
export type MutantRow = z.output<typeof mutantsSchema>[number];

export function readModels(path: string): z.output<typeof modelsSchema> {
  return read(path, modelsSchema);
}

export function readMutants(path: string): MutantRow[] {
  return read(path, mutantsSchema);
}

function read<T>(path: string, schema: z.ZodType<T>): T {
  let json: unknown;
  try {
    json = JSON.parse(readFileSync(path, 'utf8'));
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new UsageError('bad-table', `${path} cannot be read: ${reason}`, 'Correct it.', cause);
  }
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  throw new UsageError(
    'bad-table',
    `${path} is not as expected:\n${z.prettifyError(result.error)}`,
    'Correct the rows named.',
  );
}
