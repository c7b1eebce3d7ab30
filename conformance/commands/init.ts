/** `bisim init` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { runVerb, verbFlags, type VerbFlags } from './verb.ts';

interface Flags extends VerbFlags {
  readonly pluscal: boolean;
}

export const initCommand = buildCommand<Flags, [string?], CommandContext>({
  docs: {
    brief: 'Create an example project with a spec, code, binding, test and CI workflow',
    fullDescription:
      'Creates a working example of a lock to adapt: a TLA+ spec, TypeScript code, a ' +
      'binding, a vitest test, mutants, bisim.config.ts and a CI workflow. Existing files ' +
      'are never overwritten.\n\n' +
      'Example: bisim init my-protocol',
  },
  parameters: {
    flags: {
      ...verbFlags,
      pluscal: {
        kind: 'boolean',
        brief: 'Write the spec as a PlusCal algorithm and bind the code to its labels',
        default: false,
      },
    },
    positional: {
      kind: 'tuple',
      parameters: [
        {
          brief: 'Target directory (default: the current directory)',
          parse: (input: string) => input,
          placeholder: 'DIR',
          optional: true,
        },
      ],
    },
  },
  loader: async () => {
    const { init } = await import('./init/init.ts');
    const { packageVersion } = await import('../sources/packageVersion.ts');
    return (flags: Flags, folder = '.') =>
      runVerb('init', flags, ({ cwd }) =>
        Promise.resolve(init({ folder, cwd, version: packageVersion(), pluscal: flags.pluscal })),
      );
  },
});
