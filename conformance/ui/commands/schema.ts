/** Defines the arguments and help of `bisim schema`. */
import { defineCommand } from './command.ts';
import { argument, toggle } from './options.ts';

export const schemaCommand = defineCommand({
  name: 'schema',
  brief: 'Print the JSON Schema of a subcommand’s --json output',
  fullDescription:
    'Prints the JSON Schema of a subcommand’s --json output. The schema named `error` ' +
    'describes what any subcommand prints when it cannot run.\n\n' +
    'Example: bisim schema check > check.schema.json',
  positional: argument('COMMAND', 'Subcommand name (default: verify)', true),
  flags: { list: toggle('List the available schemas', false) },
  load: async () => {
    const { runSchema } = await import('./explain/runSchema.ts');
    return (flagValues, _context, name?: string) => runSchema(name, flagValues.list);
  },
});
