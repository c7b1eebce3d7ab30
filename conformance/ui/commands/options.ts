/**
 * The building blocks of every subcommand's options table, and the options that several share. A
 * table is the only declaration of its flags: `FlagsOf` derives their type from it. The entries are
 * in the format of the Stricli argument parser, which calls the help text `brief`.
 */
import type { Shard } from '../../base/collections/shard.ts';
import { specKinds } from '../../base/verdict/specKinds.ts';
import { defaultLimits } from '../../base/limits/limits.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isJson } from '../../base/text/exactJson.ts';

type ValueOf<Flag> = Flag extends { readonly parse: (input: string) => infer Value }
  ? Flag extends { readonly variadic: unknown }
    ? readonly Value[]
    : Value
  : Flag extends { readonly values: readonly (infer Value)[] }
    ? Value
    : boolean;

interface Optional {
  readonly optional: true;
}

type OptionalNames<Table> = {
  [Name in keyof Table]: Table[Name] extends Optional ? Name : never;
}[keyof Table];

/** The parsed values of an options table. */
export type FlagsOf<Table> = {
  readonly [Name in Exclude<keyof Table, OptionalNames<Table>>]: ValueOf<Table[Name]>;
} & { readonly [Name in OptionalNames<Table>]?: ValueOf<Table[Name]> };

/** `placeholder` stands for the value in the help, as in `--config FILE`. */
export const parsed = <Value>(
  placeholder: string,
  parse: (input: string) => Value,
  brief: string,
) => ({ kind: 'parsed', placeholder, parse, brief, optional: true }) as const;

export const text = (placeholder: string, brief: string) =>
  parsed(placeholder, (input) => input, brief);

export const integer = (min: number, max: number, brief: string) =>
  parsed('N', wholeNumber(min, max), brief);

export const seed = (brief: string) => integer(0, 2 ** 31 - 1, brief);

export const choice = <const Value extends string>(values: readonly Value[], brief: string) =>
  ({ kind: 'enum', values, brief, optional: true }) as const;

export const toggle = (brief: string, defaultValue: boolean) =>
  ({ kind: 'boolean', brief, default: defaultValue }) as const;

/** A toggle whose absence differs from both `--flag` and `--no-flag`. */
export const optionalToggle = (brief: string) =>
  ({ kind: 'boolean', brief, optional: true }) as const;

export const repeatable = <Flag>(flag: Flag) => ({ ...flag, variadic: true as const });

/** Adds the sentences that only `--help-all` and the manual show. */
export const withDetails = <Flag>(flag: Flag, details: string) => ({ ...flag, details });

export const reachFlag = (subject: string) =>
  repeatable(
    text(
      'NAME',
      `A goal: a state predicate or an action of the spec, without parameters. The result is inconclusive unless ${subject} reaches it`,
    ),
  );

export const specKindFlag = choice(
  specKinds,
  'Whether a spec that reads a file is a trace spec, which must match that log, or a design, which only takes data from it (default: a guess, which the result names)',
);

export const required = <Flag extends Optional>({ optional: _, ...flag }: Flag) => flag;

/** `value` is parsed as if the user had typed it. */
export const withDefault = <Flag extends Optional>(value: string, flag: Flag) => ({
  ...required(flag),
  default: value,
});

export const argument = (placeholder: string, brief: string, optional = false) =>
  ({ kind: 'tuple', parameters: [{ parse: String, placeholder, brief, optional }] }) as const;

export const argumentList = (placeholder: string, brief: string, minimum: number) =>
  ({ kind: 'array', parameter: { parse: String, placeholder, brief }, minimum }) as const;

/** Parses an integer within bounds. */
function wholeNumber(min: number, max: number): (input: string) => number {
  return (input) => {
    const value = /^\d{1,15}$/.test(input) ? Number(input) : Number.NaN;
    if (value >= min && value <= max) return value;
    const advice = `Use an integer from ${min} to ${max}.`;
    throw new UsageError(
      'number',
      `${JSON.stringify(input)} is not an integer in the allowed range`,
      advice,
    );
  };
}

export function parseWorkers(input: string): number | 'auto' {
  return input === 'auto' ? 'auto' : wholeNumber(1, 1024)(input);
}

/** Parses a total, or one number for each worker, as in `5000,4800`. */
export function parseSteps(input: string): number | readonly number[] {
  const stepsMax = 1e14;
  if (!input.includes(',')) return wholeNumber(1, stepsMax)(input);
  const shares = input.split(',').map(wholeNumber(0, stepsMax));
  if (shares.some((share) => share > 0)) return shares;
  throw new UsageError('number', 'no worker would take a step', 'Use a positive number.');
}

export function parseJsonValue(input: string): unknown {
  if (isJson(input)) return JSON.parse(input);
  throw new UsageError('json', `${input} is not JSON`, `A string needs its quotes: '"${input}"'.`);
}

function parseSha256(input: string): string {
  if (/^[\da-f]{64}$/i.test(input)) return input.toLowerCase();
  const advice = 'Pass the 64 hexadecimal digits that sha256sum FILE prints.';
  throw new UsageError('sha256', `${JSON.stringify(input)} is not a valid SHA-256`, advice);
}

/** Node's timers overflow after 24 days. */
export const seconds = wholeNumber(1, 2_000_000);
export const megabytes = wholeNumber(16, 16_777_216);

export interface SimulateFlag {
  readonly num: number;
  readonly depth: number;
  readonly seed: number;
}

/** Parses `num=100,depth=50,seed=1`. Each setting is optional. */
export function parseSimulate(input: string): SimulateFlag {
  const flag: { num: number; depth: number; seed: number } = { num: 1000, depth: 100, seed: 1 };
  const limits = { num: [1, 1e9], depth: [1, 1e6], seed: [0, 2 ** 31 - 1] } as const;
  for (const part of input.split(',').filter((piece) => piece !== '')) {
    const [name = '', value = ''] = part.split('=');
    if (name !== 'num' && name !== 'depth' && name !== 'seed') {
      const advice = 'Write --simulate num=1000,depth=100,seed=1.';
      throw new UsageError('simulate', `--simulate has no option ${name}`, advice);
    }
    const [min, max] = limits[name];
    flag[name] = wholeNumber(min, max)(value);
  }
  return flag;
}

export const specArgument = argument(
  'SPEC',
  'The spec (.tla file), or a model’s cfg or its name in models.json',
);

export const specConfig = text('FILE', 'The model’s cfg (default: SPEC with the extension .cfg)');

export const bindingConfig = text('FILE', 'The model’s cfg (default: the binding’s model)');

function parseCfgName(input: string): string {
  if (/[^/\\]\.cfg$/.test(input)) return input;
  throw new UsageError('cfg-name', 'this is not the name of a cfg', 'End the name in .cfg.');
}

/** Every command that takes a cfg has these, and receives them as `modelFlags` in its context. */
export const modelFlags = {
  constant: withDetails(
    repeatable(text('NAME=VALUE', 'Set a constant to a TLA+ expression')),
    'It can also replace a definition. Unknown names in the value are model values, and the cfg’s other constants stay',
  ),
  invariant: repeatable(text('EXPR', 'Use this instead of the cfg’s invariants')),
  property: repeatable(text('EXPR', 'Use this instead of the cfg’s temporal properties')),
  constraint: repeatable(text('EXPR', 'Use this instead of the cfg’s state constraints')),
  saveConfig: parsed(
    'FILE',
    parseCfgName,
    'Save the model as a .cfg file for plain TLC, with a root module of the same name if a cfg cannot hold a value. It overwrites nothing',
  ),
} as const;

export const projectConfig = text(
  'FILE',
  'Project configuration file (default: the nearest bisim.config.ts)',
);

export const cache = toggle(
  'Reuse the cached results of models, proofs and mutants. The code itself always runs',
  true,
);

export const consequencesFlag = withDetails(
  toggle('After a pure binding diverges, search the code alone for what that can do', true),
  'It looks for a violated invariant or action property, and for a history that is not linearizable. This changes no verdict',
);

/** Selects the TLC release. */
export const jarFlags = {
  jar: text(
    'FILE',
    'Path to TLC’s tla2tools.jar (default: $TLA2TOOLS_JAR, else the pinned release, ' +
      'downloaded once)',
  ),
  jarSha256: parsed(
    'HASH',
    parseSha256,
    'Expected SHA-256 of a --jar that Bisim does not recognize, such as a TLC 1.8 build',
  ),
} as const;

/**
 * The --timeout flag. The default is only displayed in the help: each subcommand applies its own.
 */
export function timeoutFlag(defaultMs: number = defaultLimits.timeoutMs) {
  const brief = `Time limit in seconds; exceeding it makes the result inconclusive (default: ${defaultMs / 1_000})`;
  return parsed('SECONDS', seconds, brief);
}

/**
 * The --memory flag. The default is only displayed in the help: each subcommand applies its own.
 */
export function memoryFlag(defaultText = String(defaultLimits.memoryMb)) {
  const brief = `Memory limit of each model checker in MB (default: ${defaultText})`;
  return parsed('MB', megabytes, brief);
}

export const libraryFlags = {
  library: repeatable(text('DIR', 'Additional directory to search for TLA+ modules')),
  community: optionalToggle(
    'Use the TLA+ CommunityModules (downloaded once; default: if the spec needs them)',
  ),
} as const;

/** Module search path, resource limits and jar selection. */
export const tlcFlags = {
  ...libraryFlags,
  timeout: timeoutFlag(defaultLimits.longTimeoutMs),
  memory: memoryFlag('a quarter of system memory'),
  ...jarFlags,
} as const;

export const checkerFlag = choice(
  ['auto', 'both', 'engine', 'tlc'],
  'Which model checker to use: Bisim’s own engine, TLC, or both. auto is like both, but TLC confirms only a sample of a large model (default: the config’s checker, or else auto for check and graph, and both for other commands)',
);

export const checkerFlags = {
  checker: checkerFlag,
  engineTimeout: parsed(
    'SECONDS',
    seconds,
    'With both checkers, the engine’s time limit in seconds, per model; when it expires, TLC’s verdict stands (default: until TLC has finished)',
  ),
} as const;

/** Parses INDEX/COUNT, where `2/4` is the second of four shards. */
export function parseShard(input: string): Shard {
  const [, index = '', count = ''] = /^(\d{1,5})\/(\d{1,5})$/.exec(input) ?? [];
  const [i, n] = [Number(index), Number(count)];
  if (i >= 1 && i <= n) return { index: i - 1, count: n };
  const advice = 'Use INDEX/COUNT, for example --shard 1/4 to --shard 4/4 on four machines.';
  throw new UsageError('shard', `${JSON.stringify(input)} is not a valid shard`, advice);
}

export const shard = parsed(
  'INDEX/COUNT',
  parseShard,
  'Run one part of the work; 2/4 is the second of four parts (default: all)',
);
