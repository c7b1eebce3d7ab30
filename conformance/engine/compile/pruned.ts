// Speeds up the refinement property of a trace spec, which evaluates the whole of Next on every step:
// a disjunct that leaves a variable unchanged is false at once if the step changes that variable.

import type { Term } from '../term.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import type { Compiler } from './compiler.ts';
import { LeftAlone } from './leftAlone.ts';
import type { Given, Scope } from './scope.ts';

/** Whether every variable of the root module stands for itself. */
const isIdentity = (c: Compiler, given: Given | undefined): boolean =>
  given === undefined ||
  ([...given.terms].every(
    ([id, by]) => !c.declared.variables.has(id) || (by.kind === 'variable' && by.id === id),
  ) &&
    isIdentity(c, given.scope.given));

/** A cheap condition that holds whenever the disjunct does, if there is one. */
export function frameCondition(c: Compiler, disjunct: Term, scope: Scope): string | undefined {
  if (!c.hasHost || scope.isNext || !isIdentity(c, scope.given)) return undefined;
  const { primes, variables } = c.analysis.needs(disjunct);
  if (!primes || (variables & volatileBit) !== 0) return undefined;
  const unchanged = new LeftAlone(c).by(disjunct);
  const tests = [...c.declared.variables.values()]
    .filter((i) => (unchanged & variableBit(i)) !== 0)
    .map((i) => `!differ(s${i}, n${i} ?? s${i})`);
  return tests.length === 0 ? undefined : tests.join(' && ');
}
