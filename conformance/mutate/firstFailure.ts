/** Replays a model against a mutant and stops at the first failure, which is enough to kill it. */
import type { Failure } from '../replay/failure.ts';
import { replay, type ReplayRequest, type ReplayTarget } from '../replay/replay.ts';
import { replaySettings, type ReplaySettings } from '../replay/shards/shard.ts';

export interface CodeReplayOptions extends Omit<ReplayRequest, 'settings'> {
  /**
   * Default: shorter random walks than in a normal replay, because every surviving mutant runs them
   * in full.
   */
  readonly settings?: ReplaySettings;
}

interface FirstFailureResult {
  /** A summary of the first failure. Undefined if the code conforms. */
  readonly failure: string | undefined;
  readonly failureDetails: Failure | undefined;
  /** Why a replay of pure code stopped early. */
  readonly inconclusiveReason: string | undefined;
  /** The number of (model state, code state) pairs explored; 0 for running code. */
  readonly pairs: number;
  readonly warnings: readonly string[];
}

export async function firstFailure(
  target: ReplayTarget,
  code: CodeReplayOptions,
  overrides: Parameters<typeof replaySettings>[0] = {},
): Promise<FirstFailureResult> {
  const { timeoutMs, signal } = code;
  const walks = code.settings ?? { steps: 2_000, budgetMs: Math.min(3_000, timeoutMs / 10) };
  const stopAtFirstFailure = { firstFailureOnly: true, maxFailures: 1, allPhases: true };
  const settings = replaySettings({ ...walks, ...overrides, ...stopAtFirstFailure });
  const run = await replay(target, { ...code, settings, keepsOpen: true });
  if (run.verdict === 'unknown') signal.throwIfAborted();
  if (run.timedOut === true)
    throw new Error(`its replay did not end within ${timeoutMs / 1_000} s: ${run.reason}`);
  const first = run.failures[0]?.failure;
  const isExhaustive = run.phases === undefined && run.histories === undefined;
  const neverEnabled = run.gaps.filter(({ kind }) => kind === 'never-enabled');
  return {
    failure: first?.summary ?? run.histories?.problems[0],
    failureDetails: first,
    inconclusiveReason: isExhaustive ? run.reason : undefined,
    pairs: isExhaustive ? run.paths : 0,
    warnings: [...run.warning, ...neverEnabled.map(({ text }) => text)],
  };
}
