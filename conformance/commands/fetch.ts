/** `bisim fetch` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { jarFlags } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

interface Flags extends CommandFlags {
  readonly jar?: string;
}

export const fetchCommand = buildCommand<Flags, [], CommandContext>({
  docs: {
    brief: 'Download and verify the TLC jar, and print its source',
    fullDescription:
      'Tries --jar or $TLA2TOOLS_JAR, the cache, the official release and Maven, in that ' +
      'order, and verifies the jar’s SHA-256 checksum.\n\n' +
      'Example: bisim fetch --json',
  },
  parameters: { flags: { ...commandFlags, ...jarFlags } },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { fetchVerb } = await import('./check/fetchVerb.ts');
    return (flags: Flags) => runCommand('fetch', flags, (context) => fetchVerb(flags, context));
  },
});
