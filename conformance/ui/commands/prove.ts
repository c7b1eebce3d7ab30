/** Defines the flags and help of `bisim prove`. */
import { defaultRlimit } from '../../checks/prove/portfolio.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { defineCommand } from './command.ts';
import {
  integer,
  jarFlags,
  libraryFlags,
  parseWorkers,
  parsed,
  repeatable,
  required,
  specArgument,
  specConfig,
  text,
  tlcFlags,
  toggle,
  type FlagsOf,
  modelFlags,
} from './options.ts';

/** Parses `GOAL=A,B` into the goal and the lemmas to use as its hypotheses. */
function parseUses(input: string): readonly [string, string[]] {
  const [, goal, lemmas] = /^([^=]+)=([^=]*)$/.exec(input) ?? [];
  if (goal !== undefined && lemmas !== undefined) return [goal, lemmas.split(',').filter(Boolean)];
  throw new UsageError(
    'uses',
    'expected one equals sign',
    'Write --uses Lemma=A,B or --uses Action/Lemma=A,B.',
  );
}

const nameListFlag = (brief: string) =>
  ({ ...parsed('NAME', (name) => name.trim(), brief), variadic: ',' }) as const;

const flags = {
  invariant: required(nameListFlag('The inductive invariant, whose conjuncts are the lemmas')),
  lemma: nameListFlag(
    'An intermediate lemma, which is proved from the invariant and earlier ones, and then used as a hypothesis',
  ),
  import: nameListFlag(
    'A proof in the models.json beside the spec or in a library, whose invariant, lemmas, hints and proved obligations are reused',
  ),
  property: nameListFlag('A safety property that must follow (default: those of the cfg)'),
  config: specConfig,
  constant: modelFlags.constant,
  saveConfig: modelFlags.saveConfig,
  any: nameListFlag('Generalize exactly these constants (default: as many as possible)'),
  fixed: nameListFlag('Keep these constants at their values in the cfg'),
  finite: toggle('Keep all constants at their values in the cfg', false),
  assume: repeatable(
    text(
      'FORMULA',
      'A TLA+ formula about the constants to add as an ASSUME, and to state in the result',
    ),
  ),
  suggest: toggle('If the proof fails, search for lemmas that complete it and print them', false),
  uses: repeatable(
    parsed(
      'HINT',
      parseUses,
      'Lemmas to try first as the only hypotheses of a hard goal: Lemma=A,B or Action/Lemma=A,B',
    ),
  ),
  saveHints: toggle(
    'Store the lemmas that each proved obligation needs in SPEC.hints.json, so that later runs need not search',
    false,
  ),
  solver: text('SOLVER', 'Name or path of a native z3 or cvc5 (default: the z3-solver package)'),
  rlimit: integer(
    1,
    2 ** 31 - 1,
    `Resource limit of one solver call, independent of machine speed (default: ${defaultRlimit})`,
  ),
  workers: parsed(
    'N',
    parseWorkers,
    'Number of solver processes, or auto for one per CPU core (default: up to 4)',
  ),
  dump: text('DIR', 'Write the obligations to this directory as SMT-LIB files'),
  cache: toggle('Reuse the solver’s answers to unchanged queries', true),
  timeout: tlcFlags.timeout,
  ...libraryFlags,
  ...jarFlags,
} as const;

export type ProveFlags = FlagsOf<typeof flags>;

export const proveCommand = defineCommand({
  name: 'prove',
  brief: 'Prove an inductive invariant with an SMT solver',
  fullDescription:
    'Proves that the invariant holds initially, that every action preserves it, and that it ' +
    'implies the properties. The cfg’s constants are tried first, then all values that the ' +
    'spec’s assumptions allow. The result is ok (exit 0), failed (1) or inconclusive (4). ' +
    'Needs the z3-solver package, or --solver.',
  positional: specArgument,
  flags,
  load: async () => {
    const { runProve } = await import('./prove/runProve.ts');
    return (flagValues, context, spec) => runProve(spec, flagValues, context);
  },
});
