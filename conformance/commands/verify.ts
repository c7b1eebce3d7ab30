/** `bisim verify` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { jarFlags, secondOpinionFlags } from './tlcFlags.ts';
import { delayOptimization } from './v8Tuning.ts';
import { runCommand, type CommandFlags, commandFlags } from './command.ts';

interface Flags extends CommandFlags {
  readonly cache: boolean;
  readonly record: boolean;
  readonly verbose: boolean;
  readonly tier: 'fast' | 'long';
  readonly config?: string;
  readonly only?: string;
  readonly secondOpinion?: boolean;
  readonly engineTimeout?: number;
  readonly jar?: string;
}

const text = (input: string): string => input;

export const verifyCommand = buildCommand<Flags, [], CommandContext>({
  docs: {
    brief: 'Run all checks configured in bisim.config.ts',
    fullDescription:
      'Model-checks each configured model with TLC, replays every edge of its state graph ' +
      'against the code, checks client histories for linearizability, and runs the mutation' +
      ' tests.\n\n' +
      'Example: bisim verify --reporter html=report.html --reporter junit=junit.xml',
  },
  parameters: {
    flags: {
      ...commandFlags,
      cache: {
        kind: 'boolean',
        brief: 'Reuse cached results while the spec, code and options are unchanged',
        default: true,
      },
      record: {
        kind: 'boolean',
        brief:
          'Save the state graphs of small models to recorded/, so that verify can run without ' +
          'Java',
        default: false,
      },
      tier: {
        kind: 'enum',
        values: ['fast', 'long'],
        brief: 'Which models to check: long adds the large models that fast skips',
        default: 'fast',
      },
      config: {
        kind: 'parsed',
        parse: text,
        brief: 'Project configuration file (default: bisim.config.ts)',
        optional: true,
      },
      only: {
        kind: 'parsed',
        parse: text,
        brief:
          'Check only models and proofs whose name or spec directory contains this text, and their mutants',
        optional: true,
      },
      ...secondOpinionFlags,
      ...jarFlags,
      verbose: {
        kind: 'boolean',
        brief: 'List every model instead of one row per spec directory',
        default: false,
      },
    },
  },
  loader: async () => {
    const command = await import('./verify/runVerify.ts');
    delayOptimization();
    return (flags: Flags) =>
      runCommand('verify', flags, (context) => {
        const pictures = flags.reporter?.some(({ kind }) => kind === 'html') ?? false;
        return command.runVerify(flags, { ...context, pictures });
      });
  },
});
