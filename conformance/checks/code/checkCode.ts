/**
 * Checks code against its model. The command, `verify`, `mutate`, Vitest and the library all call
 * `checkCode`, and only translate its request and present its result.
 *
 * One transition of pure code takes this way:
 * 1. Here, the request is resolved and the model's state graph is loaded.
 * 2. `shard/runShard.ts` runs the strategies. A host only decides in which thread it does so.
 * 3. `strategies/edges.ts` visits each state of the graph, through `pairs.ts` if there is no `decode`.
 * 4. `drivers/pure/expansion.ts` has each action called, and compares its results with the state's edges.
 * 5. `drivers/actionInvoker.ts` calls the user's function.
 *
 * Back in `expansion.ts`, a match marks the edge as taken, and a mismatch is logged as a failure.
 * `edges.ts` returns both as a `Part`. Here, the parts of all shards are merged, and become claims and
 * gaps. There is no verdict before the caller passes those to `conclude`.
 */
import type { Findings } from '../../base/verdict/findings.ts';
import { adapterOf } from '../adapter/adapterOf.ts';
import type { ModelGraph } from '../modelCheck/modelGraph.ts';
import { loadTarget, type LoadedTarget } from '../targets/target.ts';
import { replayFindings, withModelFindings, reasonOf } from './findings/findings.ts';
import { mergeShards, type CodeResults } from './findings/mergeShards.ts';
import { runShards } from './hosts/runShards.ts';
import { resolveCheck, type CodeCheck, type CodeRequest } from './settings/codeCheck.ts';
import { attachConsequences } from './shard/consequences.ts';
import { withSpecPlaces } from './triage/specPlaces.ts';
import { rejectUnfitTraces } from './triage/unfitTraces.ts';

export type { CodeRequest };

export interface CheckedCode extends CodeResults {
  /** Those of the code, and of the model if it was loaded for this check. */
  readonly findings: Findings;
  /** Why the check has not passed, unless its failures say so. */
  readonly reason: string | undefined;
  /** Present if the state graph was loaded for this check. */
  readonly model: ModelGraph | undefined;
}

export async function checkCode(request: CodeRequest): Promise<CheckedCode> {
  const check = await resolveCheck(request);
  const { signal } = check.graphSettings;
  const loaded: LoadedTarget = request.target ? { target: request.target } : await load(check);
  const target = (await adapterOf(check.binding)?.prepare(loaded.target, signal)) ?? loaded.target;
  const { shards, progress } = await runShards(check, target);
  const results = mergeShards(shards, check, target);
  if (!request.target) await rejectUnfitTraces(results, loaded.target);
  const findings = withModelFindings(await replayFindings(results, progress), loaded.findings);
  const failures = await explainedFailures(results);
  return { ...results, failures, findings, reason: reasonOf(results), model: loaded.model };
}

async function load({ spec, targetChoice, graphSettings }: CodeCheck): Promise<LoadedTarget> {
  if (spec === undefined) return { target: { type: 'no-spec' } };
  return loadTarget(spec.files, targetChoice, graphSettings);
}

/** Adds the lines of the spec, and what the code alone can do. */
async function explainedFailures(results: CodeResults): Promise<CodeResults['failures']> {
  const { failures, consequences } = results;
  const { spec, graphSettings } = results.check;
  if (spec === undefined || graphSettings.signal.aborted) return failures;
  // The violation stands even if it cannot be explained.
  const placed = await withSpecPlaces(failures, spec, graphSettings.signal).catch(() => failures);
  return attachConsequences(placed, consequences);
}
