/** Fuzzes a cluster, or one shard of it, as a task of `verify`. */
import { resolve } from 'node:path';
import { fuzzSource } from '../../checks/fuzz/fuzzCluster.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { withSubject } from '../../base/verdict/findings.ts';
import { emptyResult, type ClusterTask, type TaskResult } from './task.ts';
import { clusterProblems } from '../../checks/fuzz/fuzzProblems.ts';
import { verifyOnlyCommand } from '../../results/verify/labels.ts';

export async function runClusterTask(
  { cluster, shard }: ClusterTask,
  context: RunContext,
  { signal, detail }: TaskTools,
): Promise<TaskResult> {
  const { name, file, exec, seed = context.seed, ...options } = cluster;
  const settings = {
    ...options,
    from: context.root,
    seed,
    shard,
    timeoutMs: context.limits.timeoutMs,
    jar: context.tlc?.jar,
    signal,
    onProgress: detail,
    runner: 'verify' as const,
    // `verify` applies the project's policy to the findings of all tasks together.
    gaps: {},
  };
  const source = file === undefined ? { exec: exec! } : { file };
  const unjudged: Parameters<typeof fuzzSource>[2] = async (_, { code }) => ({ code, gaps: [] });
  const report = await fuzzSource(source, settings, unjudged);
  const { claims = [], gaps = [], strict: _, code, ...fields } = report;
  // The other shards are tasks of the same run.
  const ownGaps = gaps.filter(({ id }) => id !== 'not-selected');
  const problems = clusterProblems(report, name, file && resolve(context.root, file)).map(
    (each) => ({ ...each, repeat: each.repeat ?? verifyOnlyCommand(name, context.flaggedSeed) }),
  );
  return {
    ...emptyResult,
    findings: withSubject({ claims, gaps: ownGaps }, name),
    code,
    clusters: [{ name, ...fields, problems }],
  };
}
