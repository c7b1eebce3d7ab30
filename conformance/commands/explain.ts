/** `bisim explain RESULT` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { verbFlags, type VerbFlags } from './verb.ts';

export const explainCommand = buildCommand<VerbFlags, [string], CommandContext>({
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
    flags: { ...verbFlags },
  },
  loader: async () => {
    const { runVerb } = await import('./verb.ts');
    const { explainVerb } = await import('./explain/explainVerb.ts');
    return (flags: VerbFlags, result: string) =>
      runVerb('explain', flags, (context) => explainVerb(result, context));
  },
});
