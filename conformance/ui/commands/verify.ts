/** Defines the flags and help of `bisim verify`. */
import { tierSelections } from '../../base/limits/tiers.ts';
import { defineCommand, type CommandFlags } from './command.ts';
import {
  cache,
  choice,
  jarFlags,
  projectConfig,
  secondOpinionFlags,
  shard,
  text,
  toggle,
  type FlagsOf,
} from './options.ts';
import { delayOptimization } from './v8Tuning.ts';

const flags = {
  cache,
  record: toggle(
    'Save the state graphs of small models to recorded/, so that verify can run without Java, and update the hint files of proofs',
    false,
  ),
  tier: choice(
    tierSelections,
    'Which checks to run: first is a part of fast, rest is the other part, and long adds the large models (default: fast, and any model that --only names)',
  ),
  config: projectConfig,
  only: text(
    'Check only models, proofs, combinations, harnesses and clusters whose name or spec directory contains this text, and their mutants',
  ),
  shard,
  ...secondOpinionFlags,
  ...jarFlags,
  verbose: toggle(
    'List every model, generated ones too, instead of one row per spec directory',
    false,
  ),
} as const;

export type VerifyFlags = FlagsOf<typeof flags> & CommandFlags;

export const verifyCommand = defineCommand({
  name: 'verify',
  brief: 'Run all checks configured in bisim.config.ts',
  fullDescription:
    'Model-checks each configured model with TLC, replays every edge of its state graph ' +
    'against the code, checks client histories for linearizability, fuzzes clusters, and runs the mutation' +
    ' tests.\n\n' +
    'Example: bisim verify --reporter html=report.html --reporter junit=junit.xml',
  flags,
  load: async () => {
    const { runVerify } = await import('./verify/runVerify.ts');
    delayOptimization();
    return runVerify;
  },
});
