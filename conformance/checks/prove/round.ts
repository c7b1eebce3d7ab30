// Gathers the hints from which one round chooses its solver attempts for an obligation.

import type { Obligation } from '../../tla/smt/translation.ts';
import { smallInstanceCores } from './cores.ts';
import type { Attempt, Round } from './portfolio.ts';
import type { ProofRun } from './run.ts';
import type { ProofScope } from './scope.ts';
import { strategyCount } from './solver/strategies.ts';

/** An attempt that ended just in time when it was stored must not be abandoned in a later run. */
const storedAttemptPatience = 3;

export function roundOf(
  run: ProofRun,
  scope: ProofScope,
  obligation: Obligation,
  rlimit: number,
): Round {
  const { request, solver, limits } = run;
  const { id, kind, goal = '' } = obligation;
  const limited = (attempt: Attempt): Attempt => ({
    ...attempt,
    rlimit: Math.min(attempt.rlimit, limits.at(-1)!),
    patience: storedAttemptPatience,
  });
  return {
    rlimit,
    strategyCount: strategyCount(solver.program),
    lemmas: scope.translation.lemmas.map(({ name }) => name),
    uses: request.uses,
    stored: (request.hints?.get(id) ?? []).map(limited),
    imported: (request.imports ?? [])
      .flatMap(({ hints = [] }) => [...hints])
      .filter(([other]) => other.startsWith(`${kind}/`) && other.endsWith(`/${goal}`))
      .flatMap(([, attempts]) => attempts.map(limited)),
    cores: () => smallInstanceCores(run, scope, obligation),
    prefersCores: request.prefersCores,
  };
}
