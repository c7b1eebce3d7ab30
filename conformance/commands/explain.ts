/** `bisim explain RESULT` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { commandFlags, type CommandFlags } from './command.ts';

export const explainCommand = buildCommand<CommandFlags, [string], CommandContext>({
  docs: {
    brief: 'Explain a saved --json result and show how to reproduce it',
    fullDescription:
      'Reads the --json output of another subcommand and describes what failed, what each ' +
      'preceding step changed, and the command that reproduces the failure. Exits with 0 ' +
      'even if the result it explains is a failure.\n\n' +
      'Example: bisim check specs/TwoPhase.tla --json > result.json; bisim explain result.json',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        {
          parse: String,
          brief: 'File containing --json output, or - for standard input',
          placeholder: 'RESULT',
        },
      ],
    },
    flags: { ...commandFlags },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { explainVerb } = await import('./explain/explainVerb.ts');
    return (flags: CommandFlags, result: string) =>
      runCommand('explain', flags, (context) => explainVerb(result, context));
  },
});
