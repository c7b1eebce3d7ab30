/** `bisim mutate BINDING` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { MutateFlags } from './mutate/runMutate.ts';
import { jarFlags, megabytes, plainText, seconds, wholeNumber } from './tlcFlags.ts';
import { runCommand, commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & MutateFlags;

export const mutateCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Mutation testing: check that bugs injected into the spec and the code are detected',
    fullDescription:
      'Makes one small change at a time to the spec or the code and reports what kills each' +
      ' mutant: a violated property, or a replay of the state graph against the code. Each ' +
      'survivor is classified as equivalent, outside the model’s bounds, or a hole (a gap ' +
      'in the checks). Exits with 1 if there are holes.\n\n' +
      'Example: bisim mutate test/twoPhase.ts --config specs/TwoPhase-3RM.cfg --max 100',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        {
          parse: plainText,
          brief: 'File that exports the binding, which maps the spec’s actions to code',
          placeholder: 'BINDING',
        },
      ],
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'TLC model configuration (.cfg) file (default: the binding’s model); smaller models ' +
          'run faster',
        optional: true,
      },
      spec: { kind: 'boolean', brief: 'Mutate only the spec', default: false },
      code: { kind: 'boolean', brief: 'Mutate only the code', default: false },
      only: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Run only mutants with this mutation operator, file path substring or ID. Repeatable',
        variadic: true,
        optional: true,
      },
      max: {
        kind: 'parsed',
        parse: wholeNumber(1, 1_000_000),
        brief: 'Maximum number of mutants, sampled using --seed (default: all)',
        optional: true,
      },
      seed: {
        kind: 'parsed',
        parse: wholeNumber(0, 2 ** 31 - 1),
        brief: 'Random seed for the sample taken by --max',
        default: '1',
      },
      parallel: {
        kind: 'parsed',
        parse: wholeNumber(1, 64),
        brief: 'Number of mutants to test in parallel (default: one per CPU core, at most 4)',
        optional: true,
      },
      timeout: {
        kind: 'parsed',
        parse: seconds,
        brief: 'Time limit per mutant in seconds',
        default: '60',
      },
      memory: {
        kind: 'parsed',
        parse: megabytes,
        brief: 'Maximum heap size per mutant in MB',
        default: '1024',
      },
      cache: {
        kind: 'boolean',
        brief: 'Reuse cached results while the spec, code and options are unchanged',
        default: true,
      },
      ...jarFlags,
    },
  },
  loader: async () => {
    const { runMutate } = await import('./mutate/runMutate.ts');
    return (flags: Flags, path: string) =>
      runCommand('mutate', flags, (context) => runMutate(path, flags, context));
  },
});
