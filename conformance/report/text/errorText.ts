/** The text of a thrown error, with the evidence of the problem that it may carry. */
import type { TaskError } from '../../project/tasks/runContext.ts';
import { taskError } from '../../project/tasks/taskError.ts';
import type { Problem } from '../../results/problem.ts';
import { problemText } from './problemText.ts';

export function fullMessage({ message, problem }: Pick<TaskError, 'message' | 'problem'>): string {
  return problem === undefined ? message : problemText(problem as Problem);
}

/** The message and the advice, for callers that cannot report an exit code or a stack trace. */
export function errorText(error: unknown): string {
  const failure = taskError('', error);
  return [fullMessage(failure), failure.next ?? []].flat().join('\n');
}

/** For the library, whose callers see only an error's message. */
export function throwWithFullMessage(error: unknown): never {
  const failure = taskError('', error);
  if (error instanceof Error && failure.problem !== undefined) error.message = fullMessage(failure);
  throw error;
}
