/** The outcome of a command that an exception ended. Its text goes to stderr. */
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { TaskError } from '../../project/tasks/runContext.ts';
import { errorProblem } from '../../results/errorProblem.ts';
import { fullMessage } from '../text/errorText.ts';
import { formatError } from '../text/formatError.ts';
import type { Outcome } from './outcome.ts';

const summaries = {
  violation: 'stopped because an input fails its own check',
  usage: 'stopped because its input is invalid',
  environment: 'stopped because of a problem on this machine',
  inconclusive: 'stopped before it reached a verdict',
  interrupted: 'did not finish',
} as const;

type Failure = Omit<TaskError, 'exit'> & { readonly exit: keyof typeof summaries };

export function errorOutcome(failure: Failure, debug = false): Outcome {
  // Reports call a subcommand a verb.
  const { what: verb, exit, next, diagnostic } = failure;
  const message = fullMessage(failure);
  const exitCode = exitCodes[exit];
  const text = formatError({ ...failure, message }, debug);
  const cause = { message, ...(diagnostic && { diagnostics: [diagnostic] }) };
  const verdict = exit === 'interrupted' ? exit : 'error';
  const report = { schema: 'bisim.error.1', verb, verdict, exitCode, ...cause, next } as const;
  const problems = [errorProblem(exit, failure)];
  const cases = [{ group: verb, name: verb, verdict: 'error', problems }] as const;
  const ending = { summary: `${verb} ${summaries[exit]}` };
  return { exitCode, report, stdout: '', text, ending, cases };
}
