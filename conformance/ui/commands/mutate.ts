/** Defines the flags and help of `bisim mutate`. */
import { defaultLimits } from '../../base/limits/limits.ts';
import { type CommandFlags, defineCommand } from './command.ts';
import {
  argument,
  bindingConfig,
  cache,
  integer,
  jarFlags,
  megabytes,
  parsed,
  repeatable,
  seconds,
  seed,
  text,
  toggle,
  withDefault,
  type FlagsOf,
  modelFlags,
  withDetails,
} from './options.ts';

const flags = {
  config: withDetails(bindingConfig, 'Smaller models run faster'),
  ...modelFlags,
  spec: toggle('Mutate only the spec', false),
  code: toggle('Mutate only the code', false),
  only: repeatable(
    text(
      'TEXT',
      'Run only the mutants (planted bugs) with this id, kind of change, or part of a file’s path',
    ),
  ),
  max: integer(1, 1_000_000, 'Maximum number of mutants, sampled using --seed (default: all)'),
  seed: withDefault('1', seed('Random seed for the sample taken by --max')),
  workers: integer(
    1,
    64,
    'Number of mutants to test in parallel (default: one per CPU core, at most 4)',
  ),
  timeout: withDefault(
    `${defaultLimits.mutantTimeoutMs / 1000}`,
    parsed('SECONDS', seconds, 'Time limit per mutant in seconds'),
  ),
  memory: withDefault(
    `${defaultLimits.mutantMemoryMb}`,
    parsed('MB', megabytes, 'Maximum heap size per mutant in MB'),
  ),
  cache,
  ...jarFlags,
} as const;

export type MutateFlags = FlagsOf<typeof flags> & Partial<CommandFlags>;

export const mutateCommand = defineCommand({
  name: 'mutate',
  brief: 'Test whether bugs injected in spec and code are caught',
  fullDescription:
    'Makes one small change at a time to the spec or the code and reports what kills each' +
    ' mutant: a violated property, or a replay of the state graph against the code. Each ' +
    'survivor is classified as equivalent, outside the model’s bounds, or a hole (a gap ' +
    'in the checks). Exits with 1 if there are holes.',
  positional: argument(
    'BINDING',
    'File that exports the binding, which maps the spec’s actions to code, or a model’s listed name or cfg',
  ),
  flags,
  load: async () => {
    const { runMutate } = await import('./mutate/runMutate.ts');
    return (flagValues, context, path) => runMutate(path, flagValues, context);
  },
});
