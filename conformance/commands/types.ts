/** `bisim types` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { jarFlags, tlcFlags } from './tlcFlags.ts';
import { runCommand, commandFlags, type CommandFlags } from './command.ts';

interface Flags extends CommandFlags {
  readonly config?: string;
  readonly out?: string;
  readonly from?: string;
  readonly check: boolean;
  readonly library?: readonly string[];
  readonly community?: boolean;
  readonly jar?: string;
}

const text = (input: string): string => input;

export const typesCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Generate TypeScript types and zod schemas from a spec',
    fullDescription:
      'Infers the types of variables from TypeOK (or from Init and the actions), of action ' +
      'arguments from the quantifiers in Next, and of constants from the cfg. A binding ' +
      'that uses these types does not compile if it omits an action.\n\n' +
      'Example: bisim types specs/TwoPhase.tla --config TwoPhase.cfg',
  },
  parameters: {
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: text,
        brief:
          'TLC model configuration (.cfg) file that defines the constants (default: SPEC with ' +
          'the extension .cfg)',
        optional: true,
      },
      out: {
        kind: 'parsed',
        parse: text,
        brief: 'Output file (default: <Module>.types.ts next to the spec)',
        optional: true,
      },
      from: {
        kind: 'parsed',
        parse: text,
        brief: 'Module specifier from which the generated file imports Bisim (default: bisim)',
        optional: true,
      },
      check: {
        kind: 'boolean',
        brief: 'Write nothing; exit with 1 if the generated file is out of date',
        default: false,
      },
      library: tlcFlags.library,
      community: tlcFlags.community,
      ...jarFlags,
    },
    positional: {
      kind: 'tuple',
      parameters: [
        { brief: 'Root module of the spec (.tla file)', parse: text, placeholder: 'SPEC' },
      ],
    },
  },
  loader: async () => {
    const { writeTypes } = await import('../types/writeTypes.ts');
    return (flags: Flags, spec: string) =>
      runCommand('types', flags, ({ cwd, signal }) => {
        const { config: cfg, out, from, check, jar, library, community } = flags;
        return writeTypes({
          spec,
          check,
          cwd,
          signal,
          ...(cfg !== undefined && { cfg }),
          ...(out !== undefined && { out }),
          ...(from !== undefined && { from }),
          ...(jar !== undefined && { jar }),
          ...(library && { libraries: library }),
          ...(community && { community }),
        });
      });
  },
});
