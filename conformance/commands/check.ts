/** `bisim check SPEC` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { UsageError } from '../sources/usageError.ts';
import type { CheckFlags } from './check/checkVerb.ts';
import {
  parseSimulate,
  parseWorkers,
  plainText,
  timeoutFlag,
  tlcFlags,
  wholeNumber,
  secondOpinionFlags,
} from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & CheckFlags & { readonly watch: boolean };

export const checkCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Model-check a TLA+ spec with TLC and print readable counterexamples',
    fullDescription:
      'Checks a spec against one or more model configurations and reports state counts, ' +
      'action coverage and counterexamples. TLC is downloaded on first use. Results are ' +
      'cached until an input changes.\n\n' +
      'Example: bisim check specs/TwoPhase.tla --config TwoPhase-3RM.cfg --workers auto',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: plainText, brief: 'Root module of the spec (.tla file)', placeholder: 'SPEC' },
      ],
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'TLC model configuration (.cfg) file (default: SPEC with the extension .cfg). ' +
          'Repeatable',
        variadic: true,
        optional: true,
      },
      workers: {
        kind: 'parsed',
        parse: parseWorkers,
        brief:
          'Number of TLC threads, or auto for one per CPU core (default: 1, which gives the ' +
          'shortest counterexamples)',
        optional: true,
      },
      simulate: {
        kind: 'parsed',
        parse: parseSimulate,
        brief:
          'Check random behaviours instead of all states. Format and defaults: ' +
          'num=1000,depth=100,seed=1 (num is per worker)',
        optional: true,
      },
      dfid: {
        kind: 'parsed',
        parse: wholeNumber(1, 1_000_000),
        brief:
          'Use depth-first iterative deepening up to this depth instead of breadth-first search',
        optional: true,
      },
      liveness: {
        kind: 'enum',
        values: ['default', 'final', 'off'],
        brief:
          'When to check temporal properties: periodically (default), once after all states are' +
          ' found (final), or never (off skips the cfg’s PROPERTIES)',
        optional: true,
      },
      continue: {
        kind: 'boolean',
        brief: 'Keep searching after an invariant is violated',
        default: false,
      },
      deadlock: {
        kind: 'boolean',
        brief:
          'Report states without successors as errors (default: the cfg’s CHECK_DEADLOCK, else ' +
          'on)',
        optional: true,
        withNegated: true,
      },
      coverage: {
        kind: 'boolean',
        brief:
          'Also report coverage per expression; --no-coverage collects none and is faster ' +
          '(default: per action)',
        optional: true,
      },
      checkpoint: {
        kind: 'parsed',
        parse: wholeNumber(1, 100_000),
        brief:
          'Save a checkpoint to the --recover directory at this interval, in minutes (default: ' +
          'no checkpoints)',
        optional: true,
      },
      recover: {
        kind: 'parsed',
        parse: plainText,
        brief: 'Checkpoint directory; an interrupted search resumes from its latest checkpoint',
        optional: true,
      },
      distributed: {
        kind: 'parsed',
        parse: wholeNumber(0, 256),
        brief:
          'Run distributed TLC with this many local worker processes; 0 waits for remote ones ' +
          '(see bisim worker)',
        optional: true,
      },
      host: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'With --distributed: host name at which remote workers reach this machine, without authentication (default: ' +
          'loopback)',
        optional: true,
      },
      port: {
        kind: 'parsed',
        parse: wholeNumber(1, 65_535),
        brief:
          'With --distributed: TCP port that workers connect to (default: 10997 with ' +
          '--distributed 0, else any free port)',
        optional: true,
      },
      save: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Write counterexamples to this directory as ITF (for bisim replay --trace) and NDJSON',
        optional: true,
      },
      translate: {
        kind: 'boolean',
        brief:
          'Translate the PlusCal algorithm to TLA+ in a temporary copy before checking; SPEC is' +
          ' not modified',
        optional: true,
      },
      writeTranslation: {
        kind: 'boolean',
        brief: 'Like --translate, but also write the translation into SPEC',
        optional: true,
      },
      ...tlcFlags,
      timeout: timeoutFlag(86_400),
      ...secondOpinionFlags,
      allowOverrides: {
        kind: 'boolean',
        brief:
          'Allow TLC to run Java operator overrides (classes and jars next to the spec), which ' +
          'can write files and start programs; use only with trusted specs',
        default: false,
      },
      allowWrites: {
        kind: 'boolean',
        brief: 'Allow the spec to write files with the modules Json and CSV',
        optional: true,
      },
      cache: {
        kind: 'boolean',
        brief: 'Reuse the cached result while the spec, model and options are unchanged',
        default: true,
      },
      watch: {
        kind: 'boolean',
        brief: 'Check again whenever a model file changes: a quick safety check first, then TLC',
        default: false,
      },
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { checkVerb } = await import('./check/checkVerb.ts');
    return (flags: Flags, spec: string) =>
      runCommand('check', flags, async (context) => {
        if (!flags.watch) return checkVerb(spec, flags, context);
        const { watchVerb } = await import('./check/watchVerb.ts');
        if (flags.json || (flags.reporter ?? []).some(({ kind }) => kind !== 'text'))
          throw new UsageError(
            'flags',
            '--watch prints text only',
            'Remove --json and --reporter.',
          );
        const print = (text: string): void => void process.stdout.write(text);
        return watchVerb(spec, flags, { ...context, print });
      });
  },
});
