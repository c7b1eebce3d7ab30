/** `bisim replay BINDING` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { ReplayFlags } from './runReplay.ts';
import type { Shard } from '../replay/shards/shard.ts';
import { UsageError } from '../sources/usageError.ts';
import { jarFlags, memoryFlag, plainText, timeoutFlag, wholeNumber } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & ReplayFlags;

/** `2/4`: the second of four. */
export function parseShard(input: string): Shard {
  const [, index = '', count = ''] = /^(\d{1,5})\/(\d{1,5})$/.exec(input) ?? [];
  const [i, n] = [Number(index), Number(count)];
  if (i >= 1 && i <= n) return { index: i - 1, count: n };
  const next = 'Use INDEX/COUNT, for example --shard 1/4 to --shard 4/4 on four machines.';
  throw new UsageError('shard', `${JSON.stringify(input)} is not a valid shard`, next);
}

const number = (brief: string, max: number, min = 1) =>
  ({ kind: 'parsed', parse: wholeNumber(min, max), brief, optional: true }) as const;

export const replayCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Model-based testing: run the model’s transitions against the implementation',
    fullDescription:
      'Checks that the code can take every step the model allows, and no others. A pure ' +
      'binding (functions from state to state) is tested on every edge of the state graph. ' +
      'A running binding (stateful or asynchronous code) is driven along tours: paths from ' +
      'an initial state that together cover the graph. Failing traces are shrunk and can be' +
      ' saved with --save. With --exec, an adapter in any language replaces the binding; ' +
      'bisim init --language writes one.\n\n' +
      'Example: bisim replay test/twoPhase.ts --config specs/TwoPhase-3RM.cfg --save failures',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        {
          parse: plainText,
          brief:
            'File that exports the binding, which maps the spec’s actions to code; with --exec, the spec',
          placeholder: 'BINDING',
        },
      ],
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief: 'TLC model configuration (.cfg) file (default: the binding’s model)',
        optional: true,
      },
      exec: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Command that starts an adapter in any language, run without a shell. The argument is ' +
          'then the spec (.tla). --debug shows what the adapter prints',
        optional: true,
      },
      mode: {
        kind: 'enum',
        values: ['edges', 'tours', 'simulation', 'walk', 'overlap', 'trace', 'guided'],
        brief:
          'What to run: edges (each transition; default for a pure binding), tours (covering ' +
          'paths), simulation (random behaviours from TLC), walk (random walks of the graph), ' +
          'overlap (enabled actions of a running binding, begun together), trace (the --trace ' +
          'files) or guided (walks of a model too large to enumerate, steered towards what they ' +
          'have not seen). By default a running binding gets tours, walks and overlaps',
        optional: true,
      },
      coverage: {
        kind: 'enum',
        values: ['edge', 'state', 'path'],
        brief:
          'What the tours must cover: every edge, every state, or every path of --in-row edges',
        default: 'edge',
      },
      inRow: {
        kind: 'parsed',
        parse: wholeNumber(2, 6),
        brief: 'With --coverage path: number of consecutive edges per path, from 2 to 6',
        default: '2',
      },
      trace: {
        kind: 'parsed',
        parse: plainText,
        brief: 'Replay only this trace file (ITF, NDJSON or TLC simulation output). Repeatable',
        variadic: true,
        optional: true,
      },
      num: number('Number of behaviours in simulation mode (default: 1000)', 1e9),
      depth: number(
        'Maximum steps per simulated behaviour (default: 100) or walk (default: 200)',
        1e6,
      ),
      steps: number(
        'Total number of steps across all walks (default: 10000; no limit in guided mode)',
        1e9,
      ),
      budget: number(
        'With --mode guided: seconds to spend on walks (default: 10, or no limit with --steps)',
        1e6,
      ),
      seed: {
        kind: 'parsed',
        parse: wholeNumber(0, 2 ** 31 - 1),
        brief: 'Random seed for tours, simulations and walks',
        default: '1',
      },
      shard: {
        kind: 'parsed',
        parse: parseShard,
        brief:
          'Run one part of the work, as INDEX/COUNT; 2/4 is the second of four parts (default: ' +
          'all)',
        optional: true,
      },
      parallel: {
        kind: 'parsed',
        parse: wholeNumber(1, 256),
        brief:
          'Number of worker threads, or with --exec adapter processes, that replay in parallel',
        default: '1',
      },
      offers: {
        kind: 'boolean',
        brief:
          'With a running binding: also call actions that the model disables, and check that ' +
          'the code refuses them',
        default: true,
      },
      save: {
        kind: 'parsed',
        parse: plainText,
        brief: 'Write failing traces to this directory, for use with --trace',
        optional: true,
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
    const { runReplay } = await import('./runReplay.ts');
    return (flags: Flags, path: string) =>
      runCommand('replay', flags, (context) => runReplay(path, flags, context));
  },
});
