/** Defines the flags and help of `bisim coverage`. */
import { type CommandFlags, defineCommand } from './command.ts';
import {
  argumentList,
  bindingConfig,
  cache,
  choice,
  integer,
  jarFlags,
  memoryFlag,
  repeatable,
  seed,
  text,
  timeoutFlag,
  withDefault,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const flags = {
  config: bindingConfig,
  ...modelFlags,
  mode: choice(
    ['edges', 'tours', 'simulate', 'simulation', 'walk', 'trace'],
    'Replay strategy when there is no --trace: edges, tours or walk, as in bisim replay ' +
      '(default: edges for a pure binding, tours and walks for a running one)',
  ),
  trace: repeatable(
    text('FILE', 'Measure this recording, ITF or NDJSON trace instead of a replay'),
  ),
  steps: integer(1, 1e9, 'Total number of steps across all random walks (default: 10000)'),
  seed: withDefault('1', seed('Random seed for paths and walks')),
  parallel: withDefault('1', integer(1, 256, 'Number of worker threads that replay in parallel')),
  timeout: timeoutFlag(),
  memory: memoryFlag(),
  ...jarFlags,
  cache,
} as const;

export type CoverageFlags = FlagsOf<typeof flags> & Partial<CommandFlags>;

export const coverageCommand = defineCommand({
  name: 'coverage',
  brief: 'Report which parts of a spec the code exercises',
  fullDescription:
    'Measures spec coverage by replaying the model against the code, or from recorded ' +
    'traces. Lists the actions and argument combinations that were never taken and the ' +
    'guards that were never exercised.',
  positional: argumentList('BINDING', 'Files that export bindings', 0),
  flags,
  load: async () => {
    const { runCoverage } = await import('./runCoverage.ts');
    return (flagValues, context, ...paths) => runCoverage(paths, flagValues, context);
  },
});
