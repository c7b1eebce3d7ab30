/** Defines the flags and help of `bisim verify`. */
import { parallelMax } from '../../base/limits/limits.ts';
import { tierSelections } from '../../base/limits/tiers.ts';
import { defineCommand, type CommandFlags } from './command.ts';
import {
  cache,
  choice,
  integer,
  jarFlags,
  projectConfig,
  secondOpinionFlags,
  shard,
  text,
  toggle,
  type FlagsOf,
} from './options.ts';
import { delayOptimization, tuneForWorkers } from './v8Tuning.ts';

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
  tier: choice(
    tierSelections,
    'Which checks to run: first is a part of fast, rest is the other part, and long adds the large models (default: fast, and any model that --only names)',
  ),
  config: projectConfig,
  only: text(
    'TEXT',
    'Check only models, proofs, combinations, harnesses and clusters whose name or spec directory contains this text, and their mutants',
  ),
  shard,
  parallel: integer(
    1,
    parallelMax,
    'Number of tasks to run at once (default: parallel in the config, or as many as the cores and the memory allow)',
  ),
  ...secondOpinionFlags,
  ...jarFlags,
} as const;

export type VerifyFlags = FlagsOf<typeof flags> & CommandFlags;

export const verifyCommand = defineCommand({
  name: 'verify',
  brief: 'Run the checks that bisim.config.ts configures',
  fullDescription:
    'Checks each model that --tier selects with Bisim’s own engine and TLC, and replays it against ' +
    'the code that is bound to it. It also runs the project’s proofs, combinations, harnesses, ' +
    'clusters and seeded mutants.',
  flags,
  load: async () => {
    const { runVerify } = await import('./verify/runVerify.ts');
    delayOptimization();
    tuneForWorkers();
    return runVerify;
  },
});
