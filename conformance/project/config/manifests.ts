/**
 * Reads the manifests in a spec directory: models.json, which lists the models and their expected
 * results, and mutants.json, which lists seeded bugs and the models that kill them. A row is one
 * entry of such a list, and its `tier` says which runs of `verify` check it. Parsing is strict, so
 * a misspelt key is an error instead of falling back to a default.
 *
 * The comments and defaults of the keys also make the lists of docs/bisim/reference/config.md.
 */
import { z } from 'zod';
import { UsageError } from '../../base/errors/usageError.ts';
import { tierSchema, withStoredTierKeys } from '../../base/limits/tierSchema.ts';
import { storedTier } from '../../base/limits/tiers.ts';
import { specKinds } from '../../base/verdict/specKinds.ts';
import { NotUtf8Error, readText } from '../../base/io/utf8.ts';
import { isLaunchPath } from '../../tla/tlc/cfgText.ts';

const cfgFile = z.string().regex(/\.(cfg|tla)$/, {
  error: ({ input }) =>
    isLaunchPath(String(input))
      ? 'a listed model needs a cfg: convert this file with bisim check FILE --save-config MC.cfg'
      : 'expected a .cfg file, or a .tla file with a CONFIG section',
});

const expectation = z.strictObject({
  /** `ok` or `violation`. */
  verdict: z.enum(['ok', 'violation']).default('ok'),
  /** The property that the model must violate, if a violation is expected. */
  property: z.string().optional(),
  /** The number of distinct states. */
  distinct: z.number().int().nonnegative().optional(),
  /** The number of generated states. */
  generated: z.number().int().nonnegative().optional(),
  /** The depth of the search. */
  depth: z.number().int().nonnegative().optional(),
});

const historyDeclaration = z.strictObject({
  /** An action with one parameter, which is a call or a response of the step. */
  events: z.string().min(1),
  /** What the operations mean: a built-in model, a file that exports one, or a spec. Default: `kv`. */
  model: z.string().min(1).optional(),
  /** The constant or TLA+ value that stands for null, such as the result of reading a missing key. */
  null: z.string().min(1).optional(),
  /** The initial value, of each key. Default: that of the model. */
  init: z.unknown().optional(),
});

export type HistoryDeclaration = Readonly<z.infer<typeof historyDeclaration>>;

const modelRowFields = z.strictObject({
  /** The model's name: that of its module, optionally followed by a dash and a suffix. */
  model: z.string().min(1),
  /** The root module. Default: from `model`. */
  module: z.string().min(1).optional(),
  /** The TLC configuration file. */
  cfg: cfgFile,
  /**
   * `check` and `liveness` both check every property of the cfg in all states. `simulate`, `guided`
   * and `search` sample a model that is too large for that.
   */
  mode: z.enum(['check', 'simulate', 'liveness', 'guided', 'search']),
  /** Whether to run every transition on the code. */
  replay: z.boolean().default(false),
  /**
   * Whether to check the histories of the code, even without `replay`. The binding must then have
   * `history`.
   */
  tours: z.boolean().default(false),
  /** Checks all histories of the spec itself for linearizability, as `bisim check --history` does. */
  history: historyDeclaration.optional(),
  /**
   * For a running binding: the steps of its random paths, and the calls in its search of schedules,
   * which get twice as many with a store. Default: 10,000 steps and at most 12,000 calls, within 20 s
   * each unless the binding is deterministic.
   */
  steps: z.number().int().positive().optional(),
  /** Goals: state predicates and actions that the model, and the code if it runs, must reach. */
  reach: z.array(z.string().min(1)).optional(),
  /** `trace` or `design`, for a spec that reads a file. Default: a guess. */
  specKind: z.enum(specKinds).optional(),
  /** The tier: `first`, `default` or `long`. */
  tier: tierSchema,
  /** The result that the check must have. */
  expect: expectation.default({ verdict: 'ok' }),
  /** A description. */
  about: z.string().default(''),
  /** The typical duration of the model's check, which is used to schedule the work. */
  seconds: z.number().nonnegative().optional(),
  /** The budget of the mode `simulate`, which needs it. */
  simulate: z
    .strictObject({
      /** The number of behaviours. */
      num: z.number().int().positive(),
      /** The maximum length of a behaviour. */
      depth: z.number().int().positive(),
      /** The random seed. */
      seed: z.number().int(),
    })
    .optional(),
  /**
   * The budget of the mode `guided`, which runs the code on random paths without building a state
   * graph.
   */
  guided: z
    .strictObject({
      /** The steps of all paths. Only this budget gives the same result on every machine. */
      steps: z.number().int().positive().optional(),
      /** The time for all paths. Default: 10, or no limit with `steps`. */
      seconds: z.number().positive().optional(),
      /** The maximum length of a path. */
      depth: z.number().int().positive().optional(),
    })
    .optional(),
  /** The budget of the mode `search`. In the other sampled modes, it adds a search to the long tier. */
  search: z
    .strictObject({
      /** The steps with each seed. */
      steps: z.int().positive(),
      /** The number of independent searches, whose seeds derive from the config's `seed`. */
      seeds: z.int().min(1).max(1_000).default(1),
      /** How many of the rarest paths to replay through a TypeScript binding. */
      paths: z.int().nonnegative().default(0),
      /** Whether the binding must have `history`, with which those paths are checked anyway. */
      histories: z.boolean().default(false),
      /** The steps for each listed mutant and seed in the long tier. With 0, the model is not scored. */
      mutantSteps: z.int().nonnegative().default(0),
    })
    .refine(({ paths, histories }) => paths > 0 || !histories, '`histories` needs `paths`')
    .optional(),
});

export const modelRow = modelRowFields
  .refine(({ mode, search, replay }) => mode !== 'search' || (search !== undefined && !replay), {
    error: 'the mode search needs "search": { "steps": N }, in which `paths` replaces `replay`',
  })
  .refine(({ mode, search }) => !search || !(mode === 'check' || mode === 'liveness'), {
    path: ['search'],
    error: 'this budget requires the mode search, simulate or guided',
  })
  .refine(({ reach, expect }) => reach === undefined || expect.verdict === 'ok', {
    path: ['reach'],
    error: 'goals require a model that is expected to pass',
  })
  .refine(({ specKind, mode }) => specKind !== 'trace' || mode === 'check' || mode === 'liveness', {
    path: ['specKind'],
    error: 'a trace spec needs a full search, so its mode must be check or liveness',
  })
  .refine(({ history, mode }) => !history || mode === 'check' || mode === 'liveness', {
    path: ['history'],
    error: 'the histories of a spec need a full search, so its mode must be check or liveness',
  })
  .refine(({ mode, guided }) => guided === undefined || mode === 'guided', {
    path: ['guided'],
    error: 'this budget requires "mode": "guided"',
  })
  .refine(
    ({ mode, tours, expect: { verdict, ...counts } }) =>
      (mode !== 'guided' && mode !== 'search') ||
      (!tours && verdict === 'ok' && Object.keys(counts).length === 0),
    {
      error:
        '`tours` and `expect` need a whole state graph, which is not available in guided mode or a search',
    },
  );

const proofRow = z.strictObject({
  /** A name that is unique among models, proofs and combinations. */
  name: z.string().min(1),
  /** The root module. */
  module: z.string().min(1),
  /** The cfg with the constants. */
  cfg: cfgFile,
  /** The inductive invariant. */
  invariant: z.string().min(1),
  /** The names of the proofs to reuse, with their invariants, intermediate lemmas and hints. */
  imports: z.array(z.string().min(1)).optional(),
  /** State predicates that are proved in this order from the invariant, and then used as hypotheses. */
  lemmas: z.array(z.string()).optional(),
  /** The safety properties that must follow. Default: those of the cfg. */
  properties: z.array(z.string()).optional(),
  /**
   * The constants that the proof treats as arbitrary. The list is required, so that an edit of the
   * spec cannot narrow the proof unnoticed.
   */
  any: z.array(z.string()),
  /** TLA+ formulas about the constants, which the proof assumes and its result states. */
  assume: z.array(z.string()).optional(),
  /** For each goal, the lemmas to try first as hypotheses, as in `{"Lemma": ["A"]}`. */
  uses: z.record(z.string(), z.array(z.string())).optional(),
  /** The SMT solver's resource limit. Default: that of `prove --rlimit`. */
  rlimit: z.int32().positive().optional(),
  /** The tier: `first`, `default` or `long`. */
  tier: tierSchema,
  /** A description. */
  about: z.string().default(''),
});

/**
 * The setting of one constant in a generated cfg: a value, `<- Definition`, or null for no
 * assignment.
 */
const setting = z.union([z.int(), z.boolean(), z.string().trim().min(1), z.null()], {
  error: 'expected an integer, a boolean, null, or a string such as "{1, 2}" or "<- Definition"',
});
const tooFewAlternatives = 'list at least two alternatives, the narrowest first';

/** An entry that generates many models by varying the constants of one cfg. */
const combinationsRow = z.strictObject({
  /** A name that is unique among models, proofs and combinations. */
  name: z.string().min(1),
  /** The root module. */
  module: z.string().min(1),
  /** Supplies the properties, and the constants that do not vary. */
  cfg: cfgFile,
  /** The alternatives of each constant, or of a group of constants, the narrowest first. */
  vary: z
    .record(
      z.string(),
      z.union(
        [
          z.array(setting).min(2, tooFewAlternatives),
          z
            .record(z.string(), z.record(z.string(), setting))
            .refine((group) => Object.keys(group).length >= 2, tooFewAlternatives)
            // JavaScript would reorder names that are integers.
            .refine((group) => Object.keys(group).every((name) => !/^\d+$/.test(name)), {
              error: 'the name of an alternative must not be a number',
            }),
        ],
        {
          error:
            'expected a list such as [1, true, null, "{1, 2}", "<- Definition"], or a group such as { "off": {}, "on": { "N": 1 } }',
        },
      ),
    )
    .refine((vary) => Object.keys(vary).length > 0, 'list at least one constant'),
  /** The combinations to leave out. */
  exclude: z.array(z.record(z.string(), z.union([setting, z.array(setting).min(1)]))).default([]),
  /** How many states the searches of all generated models may find together, by tier. */
  states: z
    .preprocess(
      withStoredTierKeys,
      z.strictObject({
        /** The budget of the default tier. The key may also be written `default`. */
        fast: z.int().nonnegative().default(20_000),
        /** The budget of the long tier. */
        long: z.int().nonnegative().default(5_000_000),
      }),
    )
    .prefault({}),
  /** A description. */
  about: z.string().default(''),
});

export const modelsSchema = z
  .strictObject({
    /** One model for each cfg. */
    models: z.array(modelRow).default([]),
    /** The inductive invariants to prove. */
    proofs: z.array(proofRow).default([]),
    /** The alternatives from which further models are generated. */
    combinations: z.array(combinationsRow).default([]),
    /** The name of the file of mutants, usually `mutants.json`. */
    mutants: z.string().optional(),
  })
  .refine(
    ({ models, proofs, combinations }) => models.length + proofs.length + combinations.length > 0,
    {
      path: ['models'],
      error: 'list at least one model or proof',
    },
  );

export const mutantsSchema = z.array(
  z.strictObject({
    /** The mutant's name in reports. */
    id: z.string().min(1),
    /** What goes wrong with the change. */
    title: z.string().min(1),
    /** The spec or source file to change, relative to `bisim.config.ts`. */
    file: z.string().min(1),
    /** The text to replace, which must occur exactly once. */
    find: z.string().min(1),
    /** The text that takes its place. */
    replace: z.string(),
    /** The model or proof that must fail with the change. */
    killedBy: z.string().min(1),
    /**
     * The property that must be violated, or `replay` for a mutant of code. `history` means the
     * histories of the code or, for a mutant of a spec, those that the model's `history` declares.
     */
    property: z.string().min(1),
    /** The model or proof that must pass without the change. It is usually that of `killedBy`. */
    control: z.string().min(1),
    /**
     * A mutant runs in the tier of the model or proof that kills it. Only the mutant of a proof may
     * set this, and `long` then defers it to the long tier.
     */
    tier: z.enum(['default', 'fast', 'long']).transform(storedTier).optional(),
  }),
);

export type ModelRow = z.output<typeof modelRow>;
export type ProofRow = z.output<typeof proofRow>;
export type CombinationsRow = z.output<typeof combinationsRow>;
export type MutantRow = z.output<typeof mutantsSchema>[number];

export function readModels(path: string): z.output<typeof modelsSchema> {
  return readManifest(path, modelsSchema);
}

export function readMutants(path: string): MutantRow[] {
  return readManifest(path, mutantsSchema);
}

export function readManifest<T>(path: string, schema: z.ZodType<T>, advice?: string): T {
  let json: unknown;
  try {
    json = JSON.parse(readText(path));
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    const next = isMissing ? 'Create it there, or move it there.' : 'Correct it.';
    throw new UsageError('bad-table', `${path} cannot be read: ${reason}`, advice ?? next, cause);
  }
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  throw new UsageError(
    'bad-table',
    `${path} is not as expected:\n${z.prettifyError(result.error)}`,
    advice ?? 'Correct the entries listed above.',
  );
}
