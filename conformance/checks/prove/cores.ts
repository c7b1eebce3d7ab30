// Guesses which lemmas an obligation needs. With sets of unknown size the solver may diverge on all
// lemmas together, and then yields no unsatisfiable core. In a small instance the quantifiers are
// expanded, so it does yield one, and the same lemmas usually suffice for any size.

import type { Obligation } from '../../tla/smt/translation.ts';
import type { ProofRun } from './run.ts';
import type { ProofScope } from './scope.ts';
import type { Core } from './solver/unsatCore.ts';

/** The same in every round, so that each core is computed once. */
const coreRlimit = 1_000_000;

/** Returns one core for all queries. Each query first uses the lemmas that earlier ones needed. */
async function coreOf(
  run: ProofRun,
  { goal, queries }: Obligation,
  excluded?: string,
): Promise<Core> {
  const settings = { rlimit: Math.min(coreRlimit, run.limits.at(-1)!) };
  let assumed = goal === undefined ? [] : [goal];
  for (const query of queries) {
    const core = await run.answers.core(query.selectableScript(), { assumed, excluded }, settings);
    if (typeof core === 'string') return core;
    assumed = [...new Set([...assumed, ...core])];
  }
  return assumed;
}

/**
 * Yields sets of lemmas that prove the obligation in a small instance of the scope. A core may
 * contain a lemma that makes the solver diverge, so it is followed by the cores that avoid one of
 * its lemmas. Ends early if an instance has a counterexample.
 */
export async function* smallInstanceCores(
  run: ProofRun,
  scope: ProofScope,
  { id, goal }: Obligation,
): AsyncGenerator<readonly string[]> {
  for await (const { translation } of run.scopes.smallInstances(scope)) {
    const obligation = translation.obligations.find((each) => each.id === id);
    const core = obligation === undefined ? 'unknown' : await coreOf(run, obligation);
    if (core === 'sat') return;
    if (core === 'unknown') continue;
    yield core;
    for (const lemma of core.filter((name) => name !== goal)) {
      const alternative = await coreOf(run, obligation!, lemma);
      if (typeof alternative !== 'string') yield alternative;
    }
  }
}
