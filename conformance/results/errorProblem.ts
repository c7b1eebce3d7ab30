/** The problem of a command or a task that an exception ended. */
import type { TaskError } from '../project/tasks/runContext.ts';
import { diagnosticProblem, plainError, type Problem } from './problem.ts';

export function errorProblem(kind: string, error: Omit<TaskError, 'exit'>): Problem {
  const { message, reason = message, next, diagnostic } = error;
  const plain = plainError(kind, reason, next);
  if (error.problem) return { ...(error.problem as Problem), next: plain.next };
  if (diagnostic === undefined) return plain;
  const { summary, places } = diagnosticProblem(kind, diagnostic);
  return { ...plain, summary, places, detail: { type: 'saved', text: message } };
}
