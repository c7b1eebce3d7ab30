/** The flags of `linearize --spec`. */
import { UsageError } from '../../base/errors/usageError.ts';
import {
  firstModelFlag,
  type FlagModelRequest,
} from '../../project/config/flagModel/modelFlags.ts';

export interface SpecFlags {
  readonly spec?: string;
  readonly config?: string;
  readonly modelFlags?: FlagModelRequest | undefined;
  /** Rules that map operations to actions, such as `get=Read(key, result)`. */
  readonly action?: readonly string[];
  /** Actions that may occur at any time without being recorded. */
  readonly silent?: readonly string[];
  /** The constant or TLA+ value that null stands for. */
  readonly null?: string;
  readonly library?: readonly string[];
  /** Whether to include the TLA+ CommunityModules. */
  readonly community?: boolean;
  readonly jar?: string;
  readonly jarSha256?: string;
}

const specFlagNames: readonly string[] = [
  'spec',
  'config',
  'action',
  'silent',
  'null',
  'library',
  'community',
  'jar',
  'jarSha256',
] satisfies (keyof SpecFlags)[];

interface Request extends SpecFlags {
  readonly model?: string | undefined;
  readonly init?: readonly string[] | undefined;
  readonly consistency: string;
}

/** Extracts the flags above, and rejects combinations in which a flag would have no effect. */
export function specFlagsOf(request: Request): SpecFlags {
  const { modelFlags } = request;
  const providedFlags = Object.entries(request).filter(
    ([name, value]) => specFlagNames.includes(name) && value !== undefined,
  );
  if (request.spec === undefined) {
    const flag = providedFlags[0] ? flagName(providedFlags[0][0]) : firstModelFlag(modelFlags);
    if (flag === undefined) return {};
    throw new UsageError('no-spec', `${flag} requires --spec`, 'Add --spec SPEC.tla.');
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
  return { ...Object.fromEntries(providedFlags), ...(modelFlags && { modelFlags }) };
}

const flagName = (name: string): string => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`;

/** The flags as command-line arguments, not yet quoted. */
export function flagArguments(flags: object): string[] {
  return Object.entries(flags).flatMap(([name, value = false]) => {
    if (typeof value === 'boolean') return value ? [flagName(name)] : [];
    return [value as string | string[]].flat().flatMap((each) => [flagName(name), each]);
  });
}
