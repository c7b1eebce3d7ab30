/** Defines the flags and help of `bisim verify`. */
import { parallelMax } from '../../base/limits/limits.ts';
import { defineCommand, type CommandFlags } from './command.ts';
import {
  cache,
  choice,
  consequencesFlag,
  integer,
  jarFlags,
  projectConfig,
  checkerFlags,
  repeatable,
  seed,
  shard,
  text,
  toggle,
  type FlagsOf,
  withDetails,
} from './options.ts';

const flags = {
  cache,
  record: toggle(
    'Update the expected counts in models.json and the hint files of proofs, and save the guards and state graphs of small models to recorded/, so that verify can run without Java',
    false,
  ),
  baseline: toggle(
    'Write the open gaps and surviving mutants to bisim.baseline.json, so that only new ones fail',
    false,
  ),
  pruneBaseline: toggle('Remove the entries that no longer occur from the baseline', false),
  tier: withDetails(
    choice(
      ['first', 'rest', 'default', 'long'],
      'Which checks to run: first is a quick part of the default tier, rest is its other part, and long adds the large models',
    ),
    'Without this flag, the default tier runs, and so does any check that --only names',
  ),
  config: projectConfig,
  only: withDetails(
    repeatable(text('TEXT', 'Run only the checks whose name or spec directory contains this text')),
    'It selects models, proofs, combinations, harnesses, races and clusters, with their mutants. A cfg stands for its model’s name. A text that selects nothing is an error',
  ),
  except: repeatable(
    text('NAME', 'Leave out the check of this name, unless another’s mutant needs it'),
  ),
  changed: withDetails(
    toggle('Skip the checks of code whose files are unchanged since their last pass', false),
    'They are reported as not run. Adapters, clusters and harnesses always run, and so does every check with --record, --baseline or --prune-baseline',
  ),
  bail: withDetails(
    toggle('Stop at the first failure, and say which tasks did not finish', false),
    'An inconclusive check does not stop the run',
  ),
  consequences: consequencesFlag,
  seed: seed('Random seed, in place of the config’s'),
  shard,
  workers: integer(
    1,
    parallelMax,
    'Number of tasks to run at once (default: parallel in the config, or as many as the cores and the memory allow)',
  ),
  ...checkerFlags,
  ...jarFlags,
  watch: withDetails(
    toggle('Verify again whenever the code, a spec or the config changes', false),
    'The mutants come last, and --changed leaves out unaffected checks. An edit cancels the run in progress, and consequences are not searched',
  ),
} as const;

export type VerifyFlags = Omit<FlagsOf<typeof flags>, 'watch'> & CommandFlags;

export const verifyCommand = defineCommand({
  name: 'verify',
  brief: 'Run the checks that bisim.config.ts configures',
  fullDescription:
    'Checks each model that --tier selects with Bisim’s own engine and TLC, and replays it against ' +
    'the code that is bound to it. It also runs the project’s proofs, combinations, harnesses, ' +
    'clusters and seeded mutants, and searches its bindings without a spec for races.',
  flags,
  load: async () => {
    const { runVerify } = await import('./verify/runVerify.ts');
    return async ({ watch, ...flagValues }, context) =>
      watch
        ? (await import('./watch/watchVerify.ts')).watchVerify(flagValues, context)
        : runVerify(flagValues, context);
  },
});
