// Reuses the proofs of the modules that a spec builds on. If `Win(b) == b \in standing /\ Lead(b)`,
// the query "Win preserves Inv" asserts all that the imported query "Lead preserves Inv" does. The
// imported query is then asked instead, with its own hints, and the cache usually has the answer.
//
// No verdict, file hash or hint is trusted. The imported module is translated as it is now, and an
// answer counts only for the very script that the solver was given. A query is imported only if
// it asserts everything that an unsatisfiable query of the base does, up to the names of symbols.
// Another initial predicate, override, constant or assumption gives a different query, which goes to
// the solver as usual. The cache is keyed by a query's text, so editing a comment changes nothing.

import { matchConjuncts, subsumes } from '../../tla/smt/logic/subsumption.ts';
import { Untranslatable, type Obligation, type Query } from '../../tla/smt/translation.ts';
import { attemptsAt, decide } from './portfolio.ts';
import { roundOf } from './round.ts';
import type { ProofRun } from './run.ts';

/** Returns the name of an imported proof that proves the query in the round with this limit. */
export async function proveByImport(
  { imports }: ProofRun,
  { kind, goal }: Obligation,
  query: Query,
  rlimit: number,
): Promise<string | undefined> {
  const specific = query.assertions();
  for (const { name, run } of imports) {
    const { scope } = await run.scopes.widest().catch((error: unknown) => {
      if (!(error instanceof Untranslatable)) throw error;
      const message = `the proof ${name} cannot be imported: ${error.message}`;
      throw new Untranslatable(message, error.hint, error.span);
    });
    for (const obligation of scope.translation.obligations) {
      const isSameGoal = goal === obligation.goal || goal?.endsWith(`!${obligation.goal}`);
      if (obligation.kind !== kind || !isSameGoal) continue;
      for (const general of obligation.queries) {
        if (matchConjuncts(general.assertions([]), specific) === undefined) continue;
        const round = roundOf(run, scope, obligation, Math.min(rlimit, run.limits.at(-1)!));
        const { answer, attempt } = await decide(
          general,
          attemptsAt(obligation, round),
          run.answers,
        );
        if (answer !== 'unsat') continue;
        const { lemmas, hasTriggerHints } = attempt!;
        if (subsumes(general.assertions(lemmas), specific, hasTriggerHints)) return name;
      }
    }
  }
  return undefined;
}
