/** `bisim init` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { UsageError } from '../sources/usageError.ts';
import type { Language } from './init/initAdapter.ts';
import { runVerb, verbFlags, type VerbFlags } from './verb.ts';

interface Flags extends VerbFlags {
  readonly pluscal: boolean;
  readonly language?: Language;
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
      language: {
        kind: 'enum',
        values: ['go', 'python', 'rust', 'java'],
        brief: 'Write the code in this language, with an adapter for bisim replay --exec',
        optional: true,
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
      runVerb('init', flags, async ({ cwd }) => {
        const { pluscal, language } = flags;
        if (language === undefined)
          return init({ folder, cwd, version: packageVersion(), pluscal });
        if (pluscal) {
          const message = '--language cannot be combined with --pluscal';
          throw new UsageError('init-flags', message, 'Remove one of the two flags.');
        }
        const { initAdapter } = await import('./init/initAdapter.ts');
        return initAdapter({ folder, cwd, language });
      });
  },
});
