/** Defines the flags and help of `bisim fuzz`. */
import { defineCommand, type CommandFlags } from './command.ts';
import {
  argument,
  integer,
  jarFlags,
  repeatable,
  seed,
  text,
  timeoutFlag,
  toggle,
  withDefault,
  shard,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const flags = {
  exec: text('COMMAND', 'Command that starts an adapter in any language, run without a shell'),
  debug: toggle(
    'Show what the adapter of --exec prints, and print stack traces with errors',
    false,
  ),
  rules: text(
    'RULES',
    "Properties to check: raft, log, leases or a .tla file (default: the cluster's own)",
  ),
  config: text('FILE', 'Configuration (.cfg) of the rules (default: the one beside their spec)'),
  ...modelFlags,
  reach: repeatable(
    text('NAME', 'A further goal: an operator of the rules that some run must satisfy'),
  ),
  waive: repeatable(
    text('NAME', 'Look past a known failure: a rule, linearizability, progress, crash or hang'),
  ),
  steps: integer(
    1,
    1e12,
    'Events after which no new run starts (default: 200000, or no limit with --budget)',
  ),
  budget: {
    ...integer(1, 1e7, 'Seconds to search for, instead of a fixed number of events'),
    placeholder: 'SECONDS',
  },
  depth: integer(
    1,
    1e5,
    'Maximum number of events that a run adds before the network heals (default: 300)',
  ),
  seed: withDefault('1', seed('Random seed for the schedules and the nodes')),
  shard,
  trace: repeatable(text('PATH', 'Run only this saved schedule, or those in this directory')),
  save: text('DIR', 'Write a failing schedule to this directory, for use with --trace'),
  timeout: {
    ...timeoutFlag(),
    brief:
      'Time limit in seconds; exceeding it makes the result inconclusive (default: 600 more than --budget)',
  },
  ...jarFlags,
} as const;

export type FuzzFlags = FlagsOf<typeof flags> & Partial<CommandFlags>;

export const fuzzCommand = defineCommand({
  name: 'fuzz',
  brief: 'Run a cluster’s nodes under random schedules and faults',
  fullDescription:
    'Bisim owns the network and the timers, and the nodes run their own code. Three judges watch: ' +
    'TLA+ rules over the nodes’ states, linearizability of the client history, and progress after ' +
    'the network heals. A failure is shrunk to a short schedule. bisim init --fuzz writes an example.',
  positional: argument('CLUSTER', 'File that exports the cluster; omit it with --exec', true),
  flags,
  load: async () => {
    const { runFuzz } = await import('./runFuzz.ts');
    return (flagValues, context, file) => runFuzz(file, flagValues, context);
  },
});
