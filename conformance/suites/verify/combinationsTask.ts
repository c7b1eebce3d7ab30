/** Runs a `combinations` entry of models.json as a task of `verify`. */
import { checkCombinations } from '../combinations/checkCombinations.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { emptyResult, type CombinationsTask, type TaskResult } from './task.ts';
import { isError } from '../../results/problem.ts';
import { tierName, verifyOnlyCommand } from '../../results/verify/labels.ts';

export async function runCombinations(
  task: CombinationsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const { report, findings, problems } = await checkCombinations(task, context, tools);
  const repeat = `${verifyOnlyCommand(task.name)} --tier ${tierName(report.tier)}`;
  const repeatable = problems.map((each) => (isError(each) ? { ...each, repeat } : each));
  return { ...emptyResult, findings, combinations: [{ ...report, problems: repeatable }] };
}
