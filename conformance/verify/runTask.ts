/** Runs one task of the main job; whatever goes wrong is an answer, not an exception. */
import { runCheckerControls } from '../replay/checkerControls.ts';
import { emptyReport } from './emptyReport.ts';
import { runModel } from './modelTask.ts';
import { runCodeMutants, runSpecMutants } from './mutantTasks.ts';
import type { Task, TaskResult } from './task.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';
import { nothing } from './task.ts';
import { taskError } from '../model/taskError.ts';

export async function runTask(
  task: Task,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  try {
    return await dispatch(task, context, tools);
  } catch (error) {
    if (tools.signal.aborted) return { ...nothing, line: 'interrupted' };
    const failed = taskError(task.name, error);
    const models =
      task.kind === 'model' ? [{ ...emptyReport(task.model), verdict: 'error' as const }] : [];
    return { ...nothing, models, errors: [failed], line: failed.message.split('\n')[0] ?? '' };
  }
}

async function dispatch(task: Task, context: RunContext, tools: TaskTools): Promise<TaskResult> {
  switch (task.kind) {
    case 'model':
      return runModel(task, context, tools);
    case 'spec-mutants':
      return runSpecMutants(task, context, tools);
    case 'code-mutants':
      return runCodeMutants(task, context, tools);
    case 'combinations':
      return (await import('./combinationsTask.ts')).runCombinations(task, context, tools);
    case 'harness':
      return (await import('./harnessTask.ts')).runHarnessTask(task, context, tools);
    case 'proof':
      return (await import('./proofTask.ts')).runProof(task, context, tools);
    case 'known-bad': {
      const knownBad = await runCheckerControls(context, tools);
      const count = knownBad.filter(({ rejected }) => rejected).length;
      return { ...nothing, knownBad, line: `${count} of ${knownBad.length} rejected` };
    }
  }
}
