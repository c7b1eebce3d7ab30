/** Defines the flags and help of `bisim simulate`. */
import { defineCommand } from './command.ts';
import {
  choice,
  integer,
  seed,
  specArgument,
  specConfig,
  specKindFlag,
  text,
  tlcFlags,
  withDefault,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const flags = {
  config: specConfig,
  ...modelFlags,
  num: withDefault('10', integer(1, 1_000_000, 'Number of behaviours to generate')),
  depth: withDefault('100', integer(1, 1_000_000, 'Maximum number of states per behaviour')),
  seed: withDefault('1', seed('Random seed')),
  out: text(
    'DIR',
    'Write one ITF file per behaviour to this directory (default: JSON Lines on standard ' +
      'output)',
  ),
  specKind: specKindFlag,
  checker: choice(
    ['engine', 'tlc'],
    'Which model checker generates the behaviours. Bisim’s engine is faster, but gives other ' +
      'behaviours for a seed, and checks no temporal property (default: TLC, or the engine if ' +
      'TLC lacks an operator)',
  ),
  ...tlcFlags,
} as const;

export type SimulateFlags = FlagsOf<typeof flags>;

export const simulateCommand = defineCommand({
  name: 'simulate',
  brief: 'Generate random behaviours of a model as traces',
  fullDescription:
    'Generates random behaviours with the action and arguments of each step. Writes ITF ' +
    '(Informal Trace Format) files with --out, otherwise JSON Lines to standard output. ' +
    'The output is deterministic for a given seed.',
  positional: specArgument,
  flags,
  load: async () => {
    const { runSimulate } = await import('./check/runSimulate.ts');
    return (flagValues, context, spec) => runSimulate(spec, flagValues, context);
  },
});
