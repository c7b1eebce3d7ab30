/** The planted races, and checks that replay a queue in this process so that all share one PGlite. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ReplayBindingOptions } from '../../../conformance/index.ts';
import type * as BindingFiles from '../../../conformance/project/config/bindingFiles.ts';
import type * as ReplayBinding from '../../../conformance/ui/library/replayBinding.ts';
import type { ReplayReport } from '../../../conformance/results/schemas/replayReport.ts';

/**
 * For each file in races/, a pattern for the decisions of its shrunk schedule, so that an unrelated
 * failure does not count as that race.
 */
export const races = {
  doubleClaim: /Claim\S+, Claim\S+$/,
  lostAttempt: /Claim\S+, Claim\S+, .*(Fail|Reap)/,
  missingFence: /Fail.*, Reap, Claim\S+$/,
  revivedLease: /Heartbeat\S+(, Tick)+$/,
  reorderedHeartbeats: /Heartbeat\S+, Tick, Heartbeat\S+$/,
  hastyReaper: /Heartbeat\S+, Tick, Reap/,
  duplicateEnqueue: /^Enqueue, Enqueue$/,
  tornOutbox: /Complete.*: (fail|crash)$/,
  markBeforePublish: /Relay: .*: (fail|crash)$/,
  ambiguousCommit: /Claim\S+ after query#2: fail$/,
} as const satisfies Record<string, RegExp>;

export type Race = keyof typeof races;
export const raceNames = Object.keys(races) as Race[];

const shrunkStepsMax = 12;

/** Loads the built toolkit, because transpiling its sources takes longer than finding a race. */
const importBuilt = <T>(path: string): Promise<T> =>
  import(
    pathToFileURL(join(import.meta.dirname, '../../../dist/conformance', path)).href
  ) as Promise<T>;

async function replay(
  queue: Race | 'correct',
  options: ReplayBindingOptions,
): Promise<ReplayReport> {
  const { bindingFiles } = await importBuilt<typeof BindingFiles>('project/config/bindingFiles.js');
  const { replayBinding } = await importBuilt<typeof ReplayBinding>('ui/library/replayBinding.js');
  const path = queue === 'correct' ? 'correct.ts' : `races/${queue}.ts`;
  const bound = await bindingFiles({ path, from: import.meta.dirname });
  return (await replayBinding({ ...bound, isInMemory: true }, { ...options, gaps: {} })).report;
}

const describe = ({ verdict, seed, reason, failures, warnings = [] }: ReplayReport): string =>
  [`${verdict} with seed ${seed}`, reason ?? [], warnings, failures.map(({ text }) => text)]
    .flat()
    .join('\n');

/** Resolves to undefined if the queue conforms, and otherwise to what happened. */
export async function checkConforms(
  queue: Race | 'correct',
  options: ReplayBindingOptions,
): Promise<string | undefined> {
  const report = await replay(queue, options);
  return report.verdict === 'ok' ? undefined : describe(report);
}

/**
 * Resolves to undefined if the race is found and shrunk, and otherwise to what happened. It runs
 * only the search of schedules, with its default budget.
 */
export async function checkFinds(race: Race, seed: number): Promise<string | undefined> {
  const report = await replay(race, { mode: 'overlap', seed });
  const { schedule, steps = Infinity } = report.failures[0] ?? {};
  const decisions = schedule?.decisions.map(({ take }) => take).join(', ') ?? '';
  return races[race].test(decisions) && steps <= shrunkStepsMax ? undefined : describe(report);
}
