/** Runs a harness as a task of `verify`. */
import { runHarness } from '../harness/runHarness.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { runsSummary } from '../../report/text/harnessText.ts';
import { Cache } from '../../base/cache/cache.ts';
import { emptyResult, noAttachments, type HarnessTask, type TaskResult } from './task.ts';

export async function runHarnessTask(
  task: HarnessTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const { report, findings, knownBad, ...drawn } = await runHarness(task, {
    context,
    tools,
    cache,
  });
  if (report === undefined) {
    const reason = `all of its runs are in the ${task.tier === 'first' ? 'fast' : 'first'} tier`;
    return {
      ...emptyResult,
      skipped: [{ what: task.name, reason, cause: 'tier' }],
      line: 'skipped, none of its runs is among the selected checks',
    };
  }
  const line = runsSummary(report);
  const pictures = { ...noAttachments, ...drawn };
  return { ...emptyResult, findings, harnesses: [report], knownBad, pictures, line };
}
