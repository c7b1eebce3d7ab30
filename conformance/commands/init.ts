/** `bisim init` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { UsageError } from '../sources/usageError.ts';
import type { Language } from './init/initAdapter.ts';
import { runCommand, commandFlags, type CommandFlags } from './command.ts';

interface Flags extends CommandFlags {
  readonly pluscal: boolean;
  readonly async: boolean;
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
      ...commandFlags,
      pluscal: {
        kind: 'boolean',
        brief: 'Write the spec as a PlusCal algorithm and bind the code to its labels',
        default: false,
      },
      async: {
        kind: 'boolean',
        brief: 'Write asynchronous code with a timer, and a running binding',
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
      runCommand('init', flags, async ({ cwd }) => {
        const { pluscal, async, language } = flags;
        const chosen = Object.entries({ language, pluscal, async }).filter(([, value]) => value);
        if (chosen.length > 1) {
          const [first, ...others] = chosen.map(([name]) => `--${name}`);
          const message = `${first} cannot be combined with ${others.join(' or ')}`;
          throw new UsageError('init-flags', message, 'Keep only one of these flags.');
        }
        if (language === undefined) {
          const kind = pluscal ? 'pluscal' : async ? 'async' : 'pure';
          return init({ folder, cwd, version: packageVersion(), kind });
        }
        const { initAdapter } = await import('./init/initAdapter.ts');
        return initAdapter({ folder, cwd, language });
      });
  },
});
