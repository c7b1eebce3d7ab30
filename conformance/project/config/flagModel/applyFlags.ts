/** Applies `--constant`, `--invariant` and `--property` to a cfg, and rejects names that do not fit. */
import { shellWord } from '../../../base/text/shellWord.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { flagError, nearNamesAdvice, readConstantFlag, withEntries } from './constantFlags.ts';
import type { ModelFlags } from './modelFlags.ts';

/** In TLA+, level 1 is that of state predicates, 2 of actions, and 3 of temporal formulas. */
const formulaKinds = {
  invariant: { level: 1, plural: 'state predicates' },
  property: { level: 3, plural: 'temporal formulas' },
} as const;

function checkFormula(flag: keyof typeof formulaKinds, name: string, syntax: SpecSyntax): void {
  const label = `--${flag} ${shellWord(name)}`;
  const definition = syntax.named(name);
  if (definition?.kind !== 'operator') {
    const { level, plural } = formulaKinds[flag];
    const fitting = syntax.visible.filter(
      (each) =>
        each.kind === 'operator' &&
        each.arity === 0 &&
        each.level === level &&
        !each.name.includes('!'),
    );
    const advice = nearNamesAdvice(
      name,
      fitting.map((each) => each.name),
      plural,
    );
    throw flagError(label, `${syntax.root} has no definition of this name`, advice);
  }
  if (definition.arity > 0)
    throw flagError(
      label,
      `${name} takes arguments`,
      `Define All == \\A x \\in S : ${name}(x) in the spec, and pass --${flag} All.`,
    );
  if (name.includes('!'))
    throw flagError(
      label,
      'TLC takes no name with !',
      `Define Checked == ${name} in the spec, and pass --${flag} Checked.`,
    );
  if (definition.level === 2)
    throw flagError(
      label,
      `${name} is an action`,
      `To require it of every step, define Steps == [][${name}]_vars in the spec, and pass --property Steps.`,
    );
  if (flag === 'invariant' && definition.level === 3)
    throw flagError(
      label,
      `${name} is a temporal formula, but an invariant is about one state`,
      `Pass --property ${name}.`,
    );
  if (flag === 'property' && definition.level < 2)
    throw flagError(
      label,
      `${name} is no temporal formula, so it would be checked only in the initial states`,
      `Pass --invariant ${name}.`,
    );
}

export async function applyFlags(
  base: Cfg,
  { constants = [], invariants = [], properties = [] }: ModelFlags,
  source: SpecSource,
  syntax: SpecSyntax,
): Promise<Cfg> {
  for (const name of invariants) checkFormula('invariant', name, syntax);
  for (const name of properties) checkFormula('property', name, syntax);
  const all = constants.map((argument) => readConstantFlag(argument, syntax));
  const deciding = [...new Map(all.map((flag) => [flag.name, flag])).values()];
  const cfg = {
    ...withEntries(
      base,
      deciding.flatMap(({ entry }) => entry ?? []),
    ),
    ...(invariants.length > 0 && { invariants: [...new Set(invariants)] }),
    ...(properties.length > 0 && { properties: [...new Set(properties)] }),
  };
  const expressions = deciding.filter(({ entry }) => entry === undefined);
  if (expressions.length === 0) return cfg;
  const { withEvaluatedConstants } = await import('./evaluateConstants.ts');
  return withEvaluatedConstants(cfg, expressions, source);
}
