/** `bisim coverage BINDING…` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { CoverageFlags } from './runCoverage.ts';
import { jarFlags, memoryFlag, plainText, timeoutFlag, wholeNumber } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & CoverageFlags;

export const coverageCommand = buildCommand<Flags, string[], CommandContext>({
  docs: {
    brief: 'Report which actions, transitions and guards of a spec the code exercises',
    fullDescription:
      'Measures spec coverage by replaying the model against the code, or from recorded ' +
      'traces. Lists the actions and argument combinations that were never taken and the ' +
      'guards that were never exercised.\n\n' +
      'Example: bisim coverage test/twoPhase.ts --trace run1.itf.json --trace run2.itf.json',
  },
  parameters: {
    positional: {
      kind: 'array',
      parameter: { parse: plainText, brief: 'Files that export bindings', placeholder: 'BINDING' },
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief: 'TLC model configuration (.cfg) file (default: the binding’s model)',
        optional: true,
      },
      mode: {
        kind: 'enum',
        values: ['edges', 'tours', 'simulation', 'walk', 'trace'],
        brief:
          'Replay strategy when there is no --trace: edges, tours or walk, as in bisim replay ' +
          '(default: edges for a pure binding, tours and walks for a running one)',
        optional: true,
      },
      trace: {
        kind: 'parsed',
        parse: plainText,
        brief: 'Measure this recording, ITF or NDJSON trace instead of a replay. Repeatable',
        variadic: true,
        optional: true,
      },
      steps: {
        kind: 'parsed',
        parse: wholeNumber(1, 1e9),
        brief: 'Total number of steps across all random walks (default: 10000)',
        optional: true,
      },
      seed: {
        kind: 'parsed',
        parse: wholeNumber(0, 2 ** 31 - 1),
        brief: 'Random seed for tours and walks',
        default: '1',
      },
      parallel: {
        kind: 'parsed',
        parse: wholeNumber(1, 256),
        brief: 'Number of worker threads that replay in parallel',
        default: '1',
      },
      timeout: timeoutFlag(600),
      memory: memoryFlag('2048'),
      ...jarFlags,
      cache: {
        kind: 'boolean',
        brief: 'Reuse cached results while the spec, code and options are unchanged',
        default: true,
      },
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { runCoverage } = await import('./runCoverage.ts');
    return (flags: Flags, ...paths: string[]) =>
      runCommand('coverage', flags, (context) => runCoverage(paths, flags, context));
  },
});
