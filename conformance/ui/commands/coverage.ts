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
    ['edges', 'tours', 'walk'],
    'What to run without --trace: edges (each transition alone), tours (paths that cover the model) or walk (random paths). The default is edges for a pure binding, and both kinds of path for a running one',
  ),
  trace: repeatable(
    text('FILE', 'Measure this recording, ITF or NDJSON trace instead of a replay'),
  ),
  steps: integer(1, 1e9, 'Total number of steps of all random paths (default: 10000)'),
  seed: withDefault('1', seed('Random seed for the choice of paths')),
  workers: withDefault('1', integer(1, 256, 'Number of threads that replay in parallel')),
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
  positional: argumentList(
    'BINDING',
    'Files that export bindings, or the listed names or cfgs of models',
    0,
  ),
  flags,
  load: async () => {
    const { runCoverage } = await import('./runCoverage.ts');
    return (flagValues, context, ...paths) => runCoverage(paths, flagValues, context);
  },
});
