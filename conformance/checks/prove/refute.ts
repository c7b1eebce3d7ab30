// Finds counterexamples to a proof obligation that the SMT solver did not prove.

import type { ProofCounterexample } from '../../report/schemas/proveReport.ts';
import type { Model, Obligation, Query } from '../../tla/smt/translation.ts';
import { confirmCounterexample } from './counterexample/counterexample.ts';
import type { ProofRun } from './run.ts';
import type { Scope } from './scope.ts';
import { SolverFailure } from './solver/solverProcess.ts';

export interface Refutation {
  /**
   * The scope (the choice of arbitrary constants and size limit) in which the solver found the
   * model.
   */
  readonly scope: Scope;
  readonly obligation: Obligation;
  readonly query: Query;
  readonly model: Model;
  readonly counterexample: ProofCounterexample;
}

/**
 * Returns a model (satisfying assignment) of the query, if the solver finds one. The cached
 * satisfiability check comes first, because most queries here have no model.
 */
async function modelOf(
  { answers, solver }: ProofRun,
  query: Query,
  rlimit: number,
): Promise<Model | undefined> {
  if ((await answers.check(query.script(), { rlimit })) !== 'sat') return undefined;
  answers.solverCalls += 1;
  try {
    // `findModel` shrinks the model by solving incrementally, which can take more work than the
    // first check.
    const settings = { rlimit: Math.min(4 * rlimit, 2 ** 31 - 1) };
    const model = await solver.session(settings, (send) => query.findModel(send));
    return typeof model === 'string' ? undefined : model;
  } catch (error) {
    if (!(error instanceof SolverFailure)) throw error;
    answers.failures.add(error.message);
    return undefined;
  }
}

/**
 * Looks for a counterexample in each special case of the scope, such as small sets. Returns the
 * first that the engine confirms, or else the first unconfirmed one.
 */
export async function refute(
  run: ProofRun,
  generalScope: Scope,
  obligationId: string,
  rlimit: number,
): Promise<Refutation | undefined> {
  const { source, syntax, cfg } = run.request;
  // A size limit often leaves a query unchanged, and shrinking its model again would be wasted.
  const triedQueries = new Set<string>();
  const isUnsatisfiable = async (script: string): Promise<boolean> =>
    (await run.answers.check(script, { rlimit: run.limits.at(-1)! })) === 'unsat';
  let unconfirmed: Refutation | undefined;
  for await (const scope of run.scopes.specialCases(generalScope)) {
    const { translation, open } = scope;
    const obligation = translation.obligations.find((each) => each.id === obligationId);
    if (obligation === undefined) continue;
    for (const query of obligation.queries) {
      const key = `${scope.maxSize === undefined} ${query.script()}`;
      if (triedQueries.has(key)) continue;
      triedQueries.add(key);
      const model = await modelOf(run, query, rlimit);
      if (model === undefined) continue;
      const found = { obligation, query, model };
      const input = { syntax, cfg, open };
      const counterexample = await confirmCounterexample({
        source,
        input,
        translation,
        isUnsatisfiable,
        ...found,
      });
      if (counterexample.confirmed) return { scope, counterexample, ...found };
      unconfirmed ??= { scope, counterexample, ...found };
    }
  }
  return unconfirmed;
}
