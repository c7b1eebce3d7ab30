/** Runs a `combinations` entry of models.json as a task of `verify`. */
import { checkCombinations } from '../combinations/checkCombinations.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { noAttachments, emptyResult, type CombinationsTask, type TaskResult } from './task.ts';
import { problemTextWithAdvice } from '../../report/text/problemText.ts';
import { counterexampleOf } from '../../report/views/problemView.ts';

export async function runCombinations(
  task: CombinationsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const { report, findings, problems } = await checkCombinations(task, context, tools);
  const errors = problems.filter(({ severity }) => severity === 'error');
  const counterexample = errors[0] && counterexampleOf(errors[0]);
  const counterexamples = counterexample
    ? [{ ...counterexample, title: `${task.name}: ${counterexample.title}` }]
    : [];
  return {
    ...emptyResult,
    findings,
    combinations: [{ ...report, problems: errors.map(problemTextWithAdvice) }],
    pictures: { ...noAttachments, counterexamples },
  };
}
