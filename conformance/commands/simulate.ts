/** `bisim simulate SPEC` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { SimulateFlags } from './check/simulateVerb.ts';
import { plainText, tlcFlags, wholeNumber } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & SimulateFlags;

export const simulateCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Generate random behaviours of a model as traces',
    fullDescription:
      'Generates random behaviours with the action and arguments of each step. Writes ITF ' +
      '(Informal Trace Format) files with --out, otherwise JSON Lines to standard output. ' +
      'The output is deterministic for a given seed.\n\n' +
      'Example: bisim simulate specs/TwoPhase.tla --num 20 --depth 30 --out traces',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: plainText, brief: 'Root module of the spec (.tla file)', placeholder: 'SPEC' },
      ],
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief: 'TLC model configuration (.cfg) file (default: SPEC with the extension .cfg)',
        optional: true,
      },
      num: {
        kind: 'parsed',
        parse: wholeNumber(1, 1_000_000),
        brief: 'Number of behaviours to generate',
        default: '10',
      },
      depth: {
        kind: 'parsed',
        parse: wholeNumber(1, 1_000_000),
        brief: 'Maximum number of states per behaviour',
        default: '100',
      },
      seed: {
        kind: 'parsed',
        parse: wholeNumber(0, 2 ** 31 - 1),
        brief: 'Random seed',
        default: '1',
      },
      out: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Write one ITF file per behaviour to this directory (default: JSON Lines on standard ' +
          'output)',
        optional: true,
      },
      ...tlcFlags,
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { simulateVerb } = await import('./check/simulateVerb.ts');
    return (flags: Flags, spec: string) =>
      runCommand('simulate', flags, (context) => simulateVerb(spec, flags, context));
  },
});
