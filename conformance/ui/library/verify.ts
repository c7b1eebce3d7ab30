/** The library's `verify`. It usually runs in a process of its own. */
import { storedTier } from '../../base/limits/tiers.ts';
import { exhaustiveFieldList, rejectUnknownOptions } from '../../project/binding/fields.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import type { VerifyRequest } from '../../suites/verify/verify.ts';
import { startLibraryProcess } from './startLibraryProcess.ts';
import type { VerifyResult } from './verifyResult.ts';

export type { VerifyResult };

// Only the command writes a baseline. A test that did would pass with every new gap.
/** Options for {@link verify}. Most correspond to flags of `bisim verify`, and have their defaults. */
export interface VerifyOptions extends Omit<
  VerifyRequest,
  'baseline' | 'isWatched' | 'tier' | 'only' | 'except'
> {
  readonly only: string | readonly string[];
  readonly except: string | readonly string[];
  /** `default` may also be written `fast`, as in a report. */
  readonly tier: VerifyRequest['tier'] | 'default';
  /** Default: no progress is shown. */
  readonly progress: ProgressSink;
  /** Variables to add to the process of its own. Without one, they only affect `progress`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /**
   * Whether to run in a process of its own, which a binding with a scratch store needs. Default: true.
   */
  readonly isolated?: boolean;
}

const optionNames = exhaustiveFieldList<VerifyOptions>()([
  'from',
  'config',
  'tier',
  'only',
  'except',
  'seed',
  'isTierExplicit',
  'changed',
  'shard',
  'parallel',
  'bail',
  'consequences',
  'gaps',
  'cache',
  'record',
  'checker',
  'engineTimeoutMs',
  'jar',
  'signal',
  'pictures',
  'progress',
  'environment',
  'isolated',
]);

/**
 * Runs all checks in the project configuration, like `bisim verify`. A failure is a result, not an
 * error, so a test must pass the result to `assertOk`.
 */
export async function verify(options: Partial<VerifyOptions> = {}): Promise<VerifyResult> {
  rejectUnknownOptions('verify', options, optionNames);
  const { progress, environment = process.env, signal = new AbortController().signal } = options;
  const { isolated = true } = options;
  if (isolated) return verifyInOwnProcess(options);
  const { verifyInThisProcess } = await import('./verifyInThisProcess.ts');
  const sink = progress ?? { write: () => true };
  return verifyInThisProcess({ ...requestOf(options), signal }, { sink, environment });
}

function verifyInOwnProcess(options: Partial<VerifyOptions>): Promise<VerifyResult> {
  const { signal, progress, environment } = options;
  const request = requestOf(options);
  const terminal = { isTTY: progress?.isTTY, columns: progress?.columns, rows: progress?.rows };
  const write = (text: string): unknown => progress?.write(text);
  const own = startLibraryProcess({ environment, isLikeThread: false });
  return own.callAndClose('verify', request, { ...terminal, write, signal });
}

function requestOf(options: Partial<VerifyOptions>): Omit<VerifyRequest, 'signal'> {
  const {
    signal: _signal,
    environment: _environment,
    isolated: _isolated,
    progress: _progress,
    ...request
  } = options;
  return {
    ...request,
    from: request.from ?? process.cwd(),
    tier: storedTier(request.tier ?? 'default'),
    only: [request.only ?? []].flat(),
    except: [request.except ?? []].flat(),
    cache: request.cache ?? true,
    record: request.record ?? false,
    pictures: request.pictures ?? false,
  };
}
