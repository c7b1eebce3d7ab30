/** Defines `bisim completion`, and computes the completions that its shell scripts request. */
import {
  buildCommand,
  proposeCompletions,
  type Application,
  type CommandContext,
} from '@stricli/core';
import { completionScript, shells, type Shell } from './completionScript.ts';
import { UsageError } from '../../base/errors/usageError.ts';

export const completionCommand = buildCommand<Record<never, never>, [Shell?], CommandContext>({
  docs: {
    brief: 'Print a completion script for bash, zsh or fish',
    fullDescription: 'Prints a script that enables tab completion of subcommands and flags.',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        {
          brief: 'bash, zsh or fish (default: bash)',
          parse: parseShell,
          proposeCompletions: (partial: string) =>
            shells.filter((name) => name.startsWith(partial)),
          placeholder: 'SHELL',
          optional: true,
        },
      ],
    },
  },
  loader: () =>
    Promise.resolve((_flags: Record<never, never>, shell: Shell = 'bash') => {
      process.stdout.write(completionScript(shell));
    }),
});

function parseShell(input: string): Shell {
  const shell = shells.find((name) => name === input);
  if (shell !== undefined) return shell;
  throw new UsageError('no-shell', `unsupported shell ${input}`, 'Use bash, zsh or fish.');
}

/**
 * Returns the completions for the words typed so far, one per line. The last word may be
 * incomplete.
 */
export async function listCompletions(
  application: Application<CommandContext>,
  words: readonly string[],
): Promise<string> {
  const { stdout, stderr, env } = process;
  const proposals = await proposeCompletions(application, words, {
    process: { stdout, stderr, env },
  });
  // Stricli proposes both `--help-all` and `--helpAll`.
  return proposals
    .filter(({ completion }) => completion !== '--helpAll')
    .map(({ completion }) => `${completion}\n`)
    .join('');
}
