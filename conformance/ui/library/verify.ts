/**
 * The library's `verify`. It usually runs in a process of its own, so that a test runner's loaders,
 * mocks, fake timers and coverage cannot make its verdict differ from the command's.
 */
import { fork } from 'node:child_process';
import { resolveWorkerPath } from '../../base/installation/bundle.ts';
import { storedTier } from '../../base/limits/tiers.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import type { VerifyRequest } from '../../suites/verify/verify.ts';
import type { VerifyJob, VerifyMessage } from './verifyProcess.ts';
import type { VerifyResult } from './verifyResult.ts';

export type { VerifyResult };

/** Options for {@link verify}. Most correspond to flags of `bisim verify`, and have their defaults. */
export interface VerifyOptions extends Omit<VerifyRequest, 'baseline' | 'tier'> {
  /** `fast` is the earlier name of `default`. */
  readonly tier: VerifyRequest['tier'] | 'default';
  /** Default: no progress is shown. */
  readonly progress: ProgressSink;
  /** Variables to add to the process of its own. Without one, they only affect `progress`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /**
   * Whether to run in a process of its own. Default: true, unless both `from` and `progress` are
   * given. Every call had them up to 0.4.0, and may rely on the caller's loaders and globals.
   */
  readonly isolated?: boolean;
}

/** The flags of Node that give code a feature or memory. Others would start a runner, a loader or a debugger. */
const featureFlag =
  /^--(expose.gc|harmony.*|(max.(old|semi).space|stack).size=\d+|(no-)?experimental-(eventsource|require-module|sqlite|vm-modules|wasm-modules|websocket|webstorage))$/;

/**
 * Runs all checks in the project configuration, like `bisim verify`. A failure is a result, not an
 * error, so a test must pass the result to `assertOk`.
 */
export async function verify(options: Partial<VerifyOptions> = {}): Promise<VerifyResult> {
  const {
    from,
    progress,
    environment = process.env,
    signal = new AbortController().signal,
  } = options;
  const { isolated = from === undefined || progress === undefined } = options;
  if (isolated) return verifyInChildProcess(options);
  const { verifyInThisProcess } = await import('./verifyInThisProcess.ts');
  const sink = progress ?? { write: () => true };
  return verifyInThisProcess({ ...jobOf(options).request, signal }, { sink, environment });
}

async function verifyInChildProcess(options: Partial<VerifyOptions>): Promise<VerifyResult> {
  const { signal, progress, environment } = options;
  const child = fork(resolveWorkerPath('./verifyProcess.js', import.meta.url), {
    execArgv: process.execArgv.filter((flag) => featureFlag.test(flag)),
    // Node passes this variable on, unless the child has a value of its own.
    env: { ...process.env, ...environment, NODE_V8_COVERAGE: '' },
    serialization: 'advanced',
    // A test runner may use stdout for its own protocol.
    stdio: ['ignore', 2, 2, 'ipc'],
  });
  // A message can fail only because the child has ended, which is reported below.
  const abort = (): void => void child.send('abort', () => {});
  try {
    return await new Promise((resolve, reject) => {
      child.on('message', (message: VerifyMessage) => {
        if (message.type === 'progress') progress?.write(message.text);
        else if (message.type === 'result') resolve(message.result);
        // Under `--watch`, Node sends messages of its own.
        else if (message.type === 'error') reject(Object.assign(new Error(), message.fields));
      });
      child.on('error', reject);
      child.on('close', (code, signalName) => {
        const cause = signalName ?? `exit code ${code}`;
        reject(new Error(`the process of verify ended without a result: ${cause}`));
      });
      child.send(jobOf(options));
      signal?.addEventListener('abort', abort);
      if (signal?.aborted) abort();
    });
  } finally {
    signal?.removeEventListener('abort', abort);
    if (child.connected) child.disconnect();
  }
}

function jobOf(options: Partial<VerifyOptions>): VerifyJob {
  const {
    signal: _signal,
    environment: _environment,
    isolated: _isolated,
    progress,
    ...request
  } = options;
  return {
    request: {
      ...request,
      from: request.from ?? process.cwd(),
      tier: storedTier(request.tier ?? 'default'),
      cache: request.cache ?? true,
      record: request.record ?? false,
      pictures: request.pictures ?? false,
      // Only the command writes a baseline. A test that did would pass with every new gap.
      baseline: undefined,
    },
    terminal: { isTTY: progress?.isTTY, columns: progress?.columns, rows: progress?.rows },
  };
}
