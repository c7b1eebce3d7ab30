/** Makes a failure that is about to be saved fit for a binding's `waivers`. */
import { basename } from 'node:path';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import type { ReplayRun } from '../replay.ts';
import { evidenceOf, graphIdentity, withEvidence } from './evidence.ts';
import { stepsAround } from './failedSteps.ts';

/** The text of the failure's file. `isWhole` is false for one shard, which meets only some steps. */
export function waivableTrace(
  failure: ReplayFailure & { readonly trace: string },
  { target: { graph, facts }, shards, unfinished }: ReplayRun,
  { cfg, isWhole }: { readonly cfg: string | undefined; readonly isWhole: boolean },
): string {
  const lists = shards.flatMap(({ strategies }) =>
    strategies.flatMap(({ failedSteps }) => (failedSteps ? [failedSteps] : [])),
  );
  const hasAllSteps = isWhole && unfinished === undefined && lists.length === shards.length;
  const calls = shards.map(({ failedCalls }) => failedCalls?.[failure.action!]).find(Boolean);
  const evidence = evidenceOf(failure, {
    cfg: cfg && basename(cfg),
    ...(graph && graphIdentity(graph, facts)),
    steps: hasAllSteps ? stepsAround(failure, lists)?.join(' ') : undefined,
    calls: failure.overlap === undefined ? calls?.join(' ') : undefined,
  });
  return evidence === undefined ? failure.trace : withEvidence(failure, evidence);
}
