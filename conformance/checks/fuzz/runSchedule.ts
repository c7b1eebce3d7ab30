/** The phases of a run that the search and the shrinker share. */
import type { Decision } from '../../base/runtime/scheduler.ts';
import { checkClientHistory } from './clientHistory.ts';
import { ClusterRun, type RunSetup } from './clusterRun.ts';
import { healAndServe } from './healing.ts';

/** Starts the nodes, and takes those of the decisions that still apply. */
export async function replaySchedule(
  setup: RunSetup,
  { seed, decisions }: { readonly seed: number; readonly decisions: readonly Decision[] },
): Promise<ClusterRun> {
  const run = new ClusterRun(setup, seed);
  await run.start();
  await run.replay(decisions);
  return run;
}

/**
 * Heals the network, and has the judges of progress and of the history decide. A run that a waived
 * crash has ended cannot heal, but its history is checked as far as it goes.
 */
export async function finishRun(run: ClusterRun, patience = 1): Promise<void> {
  if (run.finding !== undefined || !run.isStarted) return;
  run.faultyEvents = run.decisions.length;
  const servedWrite = run.isOver ? undefined : await healAndServe(run, patience);
  if (run.finding === undefined) run.historyCheck = checkClientHistory(run, servedWrite);
}

/** Describes the first event after which the nodes behave differently in the repeat of a run. */
export function differenceBetween(run: ClusterRun, repeated: ClusterRun): string | undefined {
  const at = run.fingerprints.findIndex(
    (fingerprint, i) => fingerprint !== repeated.fingerprints[i],
  );
  if (at < 0) return undefined;
  const event = at === 0 ? 'their start' : `event ${at} (${run.decisions[at - 1]!.take})`;
  return `the nodes are nondeterministic: under the same schedule and seed, their views or messages first differ after ${event}`;
}
