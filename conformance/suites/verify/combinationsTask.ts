/** Runs a `combinations` entry of models.json as a task of `verify`. */
import { checkCombinations } from '../combinations/checkCombinations.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { noAttachments, emptyResult, type CombinationsTask, type TaskResult } from './task.ts';

export async function runCombinations(
  task: CombinationsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const { report, findings, counterexample } = await checkCombinations(task, context, tools);
  const counterexamples = counterexample
    ? [{ ...counterexample, title: `${task.name}: ${counterexample.title}` }]
    : [];
  return {
    ...emptyResult,
    findings,
    combinations: [report],
    pictures: { ...noAttachments, counterexamples },
  };
}
