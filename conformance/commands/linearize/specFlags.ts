/** The flags of `linearize --spec`. Loaded on every start, so it must not import the engine. */
import { UsageError } from '../../sources/usageError.ts';
import { plainText, tlcFlags } from '../tlcFlags.ts';

export interface SpecFlags {
  readonly spec?: string;
  readonly config?: string;
  readonly action?: readonly string[];
  readonly silent?: readonly string[];
  readonly null?: string;
  readonly library?: readonly string[];
  readonly community?: boolean;
  readonly jar?: string;
  readonly jarSha256?: string;
}

const text = { kind: 'parsed', parse: plainText, optional: true } as const;
const { library, community, jar, jarSha256 } = tlcFlags;

export const specFlags = {
  spec: {
    ...text,
    brief:
      'TLA+ spec to check against instead of --model; each operation is a step of the action with its name',
  },
  config: {
    ...text,
    brief: 'Model configuration (.cfg) file of --spec (default: the spec with the extension .cfg)',
  },
  action: {
    ...text,
    variadic: true,
    brief:
      "Map an operation to an action of --spec, as in 'get=Read(key, result)' or 'pop=Pop -> VARIABLE' (default: inferred). Repeatable",
  },
  silent: {
    ...text,
    variadic: true,
    brief:
      'Name of an action of --spec that may occur at any time without being recorded. Repeatable',
  },
  null: {
    ...text,
    brief:
      'Constant or TLA+ value that null stands for in --spec (default: the constant with a name such as Nil or None)',
  },
  library,
  community,
  jar,
  jarSha256,
} as const;

interface Request extends SpecFlags {
  readonly model?: string;
  readonly init?: string;
  readonly consistency: string;
}

/** Extracts the flags above, and rejects combinations in which a flag would have no effect. */
export function specFlagsOf(request: Request): SpecFlags {
  const given = Object.entries(request).filter(
    ([name, value]) => name in specFlags && value !== undefined,
  );
  if (request.spec === undefined) {
    if (given[0] === undefined) return {};
    throw new UsageError(
      'no-spec',
      `${flagName(given[0][0])} requires --spec`,
      'Add --spec SPEC.tla.',
    );
  }
  if (request.model !== undefined || request.init !== undefined) {
    throw new UsageError(
      'spec-and-model',
      '--spec cannot be combined with --model or --init',
      'Remove them: the spec defines the operations and the initial state.',
    );
  }
  if (request.consistency !== 'linearizable' && request.consistency !== 'sequential') {
    throw new UsageError(
      'spec-consistency',
      `--spec does not support --consistency ${request.consistency}`,
      'Use linearizable or sequential.',
    );
  }
  return Object.fromEntries(given);
}

const flagName = (name: string): string => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`;

/** The flags as command-line arguments, not yet quoted. */
export function specArguments(flags: SpecFlags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (typeof value === 'boolean') return value ? [flagName(name)] : [];
    return [value as string | string[]].flat().flatMap((each) => [flagName(name), each]);
  });
}
