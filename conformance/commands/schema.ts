/** `bisim schema [VERB]`: the JSON schemas of what verbs print with --json. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & { readonly list: boolean };

export const schemaCommand = buildCommand<Flags, [string?], CommandContext>({
  docs: {
    brief: 'Print the JSON Schema of a subcommand’s --json output',
    fullDescription:
      'Prints the JSON Schema of a subcommand’s --json output. The schema named `error` ' +
      'describes what any subcommand prints when it cannot run.\n\n' +
      'Example: bisim schema check > check.schema.json',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        {
          parse: String,
          brief: 'Subcommand name (default: verify)',
          placeholder: 'COMMAND',
          optional: true,
        },
      ],
    },
    flags: {
      ...commandFlags,
      list: { kind: 'boolean', brief: 'List the available schemas', default: false },
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { schemaVerb } = await import('./explain/schemaVerb.ts');
    return (flags: Flags, verb?: string) =>
      runCommand('schema', flags, () => schemaVerb(verb, flags.list));
  },
});
