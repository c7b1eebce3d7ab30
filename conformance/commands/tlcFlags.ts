/** Flags that verbs which run TLC have in common, and the parsers of their values. */
import { UsageError } from '../sources/usageError.ts';

export const plainText = (input: string): string => input;

/** A whole number within bounds; refused with what it may be. */
export function wholeNumber(min: number, max: number): (input: string) => number {
  return (input) => {
    const value = /^\d{1,15}$/.test(input) ? Number(input) : Number.NaN;
    if (value >= min && value <= max) return value;
    const next = `Use an integer from ${min} to ${max}.`;
    throw new UsageError(
      'number',
      `${JSON.stringify(input)} is not an integer in the allowed range`,
      next,
    );
  };
}

export function parseWorkers(input: string): number | 'auto' {
  return input === 'auto' ? 'auto' : wholeNumber(1, 1024)(input);
}

function parseSha256(input: string): string {
  if (/^[\da-f]{64}$/i.test(input)) return input.toLowerCase();
  const next = 'Pass the 64 hexadecimal digits that sha256sum FILE prints.';
  throw new UsageError('sha256', `${JSON.stringify(input)} is not a valid SHA-256`, next);
}

/** Timers of Node end at 24 days. */
export const seconds = wholeNumber(1, 2_000_000);
export const megabytes = wholeNumber(16, 16_777_216);

interface SimulateFlag {
  readonly num: number;
  readonly depth: number;
  readonly seed: number;
}

/** `num=100,depth=50,seed=1`, each with a default. */
export function parseSimulate(input: string): SimulateFlag {
  const flag: { num: number; depth: number; seed: number } = { num: 1000, depth: 100, seed: 1 };
  const limits = { num: [1, 1e9], depth: [1, 1e6], seed: [0, 2 ** 31 - 1] } as const;
  for (const part of input.split(',').filter((piece) => piece !== '')) {
    const [name = '', value = ''] = part.split('=');
    if (name !== 'num' && name !== 'depth' && name !== 'seed') {
      const next = 'Write --simulate num=1000,depth=100,seed=1.';
      throw new UsageError('simulate', `--simulate has no option ${name}`, next);
    }
    const [min, max] = limits[name];
    flag[name] = wholeNumber(min, max)(value);
  }
  return flag;
}

/** Which TLC runs. */
export const jarFlags = {
  jar: {
    kind: 'parsed',
    parse: plainText,
    brief:
      'Path to TLC’s tla2tools.jar (default: $TLA2TOOLS_JAR, else the pinned release, ' +
      'downloaded once)',
    optional: true,
  },
  jarSha256: {
    kind: 'parsed',
    parse: parseSha256,
    brief: 'Expected SHA-256 of a --jar that Bisim does not recognize, such as a TLC 1.8 build',
    optional: true,
  },
} as const;

interface LimitFlag {
  readonly kind: 'parsed';
  readonly parse: (input: string) => number;
  readonly brief: string;
  readonly optional: true;
}

/** The default is only displayed: each subcommand applies its own. */
export function timeoutFlag(defaultSeconds: number): LimitFlag {
  const brief = `Time limit in seconds; exceeding it makes the result inconclusive (default: ${defaultSeconds})`;
  return { kind: 'parsed', parse: seconds, brief, optional: true };
}

/** The default is only displayed: each subcommand applies its own. */
export function memoryFlag(defaultText: string): LimitFlag {
  const brief = `Maximum heap size of the model checker in MB (default: ${defaultText})`;
  return { kind: 'parsed', parse: megabytes, brief, optional: true };
}

/** Module search path, resource limits and jar selection. */
export const tlcFlags = {
  library: {
    kind: 'parsed',
    parse: plainText,
    brief: 'Additional directory to search for TLA+ modules. Repeatable',
    variadic: true,
    optional: true,
  },
  community: {
    kind: 'boolean',
    brief: 'Make the TLA+ CommunityModules available to the spec (downloaded once; default: off)',
    optional: true,
  },
  timeout: timeoutFlag(3_600),
  memory: memoryFlag('a quarter of system memory'),
  ...jarFlags,
} as const;

export const secondOpinionFlags = {
  secondOpinion: {
    kind: 'boolean',
    brief:
      'When TLC finds no error, repeat the safety check with Bisim’s own engine; a disagreement is never ok (default: on)',
    optional: true,
  },
  engineTimeout: {
    kind: 'parsed',
    parse: seconds,
    brief:
      'Time limit of the second opinion in seconds, per model; when it expires, TLC’s verdict stands (default: a fifth of the time TLC took)',
    optional: true,
  },
} as const;
