/** `bisim prove SPEC` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { defaultRlimit } from '../prove/portfolio.ts';
import { UsageError } from '../sources/usageError.ts';
import type { ProveFlags } from './prove/proveVerb.ts';
import { jarFlags, parseWorkers, plainText, tlcFlags, wholeNumber } from './tlcFlags.ts';
import { runCommand, commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & ProveFlags;

function parseUses(input: string): readonly [string, string[]] {
  const [, goal, lemmas] = /^([^=]+)=([^=]*)$/.exec(input) ?? [];
  if (goal !== undefined && lemmas !== undefined) return [goal, lemmas.split(',').filter(Boolean)];
  throw new UsageError(
    'uses',
    'expected one equals sign',
    'Write --uses Lemma=A,B or --uses Action/Lemma=A,B.',
  );
}

const text = { kind: 'parsed', parse: plainText, optional: true } as const;
const names = {
  kind: 'parsed',
  parse: (name: string): string => name.trim(),
  variadic: ',',
} as const;

export const proveCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Prove an inductive invariant for all values of the constants, with an SMT solver',
    fullDescription:
      'Proves that the invariant holds initially, that every action preserves it, and that it ' +
      'implies the properties. The cfg’s constants are tried first, then all values that the ' +
      'spec’s assumptions allow. The result is proved (exit 0), refuted (1) or undecided (4). ' +
      'Needs the z3-solver package, or --solver.\n\n' +
      'Example: bisim prove specs/TwoPhase.tla --invariant Inv --property Consistent',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: plainText, brief: 'Root module of the spec (.tla file)', placeholder: 'SPEC' },
      ],
    },
    flags: {
      invariant: {
        ...names,
        brief: 'The inductive invariant, whose conjuncts are the lemmas. Repeatable',
      },
      property: {
        ...names,
        optional: true,
        brief: 'A safety property that must follow (default: the cfg’s INVARIANTs). Repeatable',
      },
      config: {
        ...text,
        brief: 'TLC model configuration (.cfg) file (default: SPEC with the extension .cfg)',
      },
      any: {
        ...names,
        optional: true,
        brief: 'Generalize exactly these constants (default: as many as possible)',
      },
      fixed: { ...names, optional: true, brief: 'Keep these constants at their values in the cfg' },
      finite: {
        kind: 'boolean',
        brief: 'Keep all constants at their values in the cfg',
        default: false,
      },
      suggest: {
        kind: 'boolean',
        brief: 'If the proof fails, search for lemmas that complete it and print them',
        default: false,
      },
      uses: {
        kind: 'parsed',
        parse: parseUses,
        brief:
          'Lemmas to try first as the only hypotheses of a hard goal: Lemma=A,B or Action/Lemma=A,B. Repeatable',
        variadic: true,
        optional: true,
      },
      solver: {
        ...text,
        brief: 'Name or path of a native z3 or cvc5 (default: the z3-solver package)',
      },
      rlimit: {
        kind: 'parsed',
        parse: wholeNumber(1, 2 ** 31 - 1),
        brief: `Resource limit of one solver call, independent of machine speed (default: ${defaultRlimit})`,
        optional: true,
      },
      workers: {
        kind: 'parsed',
        parse: parseWorkers,
        brief: 'Number of solver processes, or auto for one per CPU core (default: up to 4)',
        optional: true,
      },
      dump: { ...text, brief: 'Write the obligations to this directory as SMT-LIB files' },
      cache: {
        kind: 'boolean',
        brief: 'Reuse the solver’s answers to unchanged queries',
        default: true,
      },
      timeout: tlcFlags.timeout,
      library: tlcFlags.library,
      community: tlcFlags.community,
      ...jarFlags,
      ...commandFlags,
    },
  },
  loader: async () => {
    const { proveVerb } = await import('./prove/proveVerb.ts');
    return (flags: Flags, spec: string) =>
      runCommand('prove', flags, (context) => proveVerb(spec, flags, context));
  },
});
