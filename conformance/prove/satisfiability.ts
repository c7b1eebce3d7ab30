// Contradictory hypotheses prove anything, so a proof also needs models of them.

import type { ProofProblem, SatisfiabilityReport } from '../report/schemas/proveReport.ts';
import type { Satisfiability } from '../smt/translation.ts';
import { decide } from './portfolio.ts';
import type { Run } from './run.ts';
import type { Scope } from './scope.ts';
import type { Answer } from './solver/solver.ts';
import { modelStrategy } from './solver/strategies.ts';

async function anySatisfiable(
  run: Run,
  { queries }: Satisfiability,
  rlimit: number,
): Promise<Answer> {
  let result: Answer = 'unsat';
  for (const query of queries) {
    const answer = await decide(
      query,
      [{ rlimit }, { rlimit, strategy: modelStrategy }],
      run.answers,
    );
    if (answer === 'sat') return answer;
    if (answer === 'unknown') result = answer;
  }
  return result;
}

/** A model of a special case is a model of the scope, but only the scope itself can show `unsat`. */
export async function isSatisfiable(
  run: Run,
  scope: Scope,
  check: Satisfiability,
): Promise<Answer> {
  for (const rlimit of run.limits) {
    for await (const special of run.scopes.specialCases(scope)) {
      const same = special.translation.satisfiability.find(
        ({ kind, name }) => kind === check.kind && name === check.name,
      );
      const answer = same && (await anySatisfiable(run, same, rlimit));
      if (answer === 'sat' || (answer === 'unsat' && special === scope)) return answer;
    }
  }
  return 'unknown';
}

const explanations = {
  assumptions: [
    'constants that satisfy the assumptions',
    'Correct the ASSUME statements or the cfg.',
  ],
  init: ['initial states', 'Correct the initial predicate.'],
  invariant: ['states that satisfy the invariant', 'Correct the invariant.'],
  action: ['enabled actions', 'Correct the guards of the actions.'],
} as const;

/** Undefined if one of the checks, which are all of this kind, found a model. */
export function vacuityProblem(
  kind: Satisfiability['kind'],
  checks: readonly SatisfiabilityReport[],
): ProofProblem | undefined {
  if (checks.some(({ answer }) => answer === 'sat')) return undefined;
  const [what, next] = explanations[kind];
  const problem = { kind: 'vacuous', location: checks[0]?.location } as const;
  if (checks.every(({ answer }) => answer === 'unsat')) {
    return { ...problem, message: `there are no ${what}, so a proof would be vacuous`, next };
  }
  const message = `the solver found no ${what}, so a proof might be vacuous`;
  return { ...problem, message, next: 'Use smaller constants in the cfg, or raise --rlimit.' };
}
