// Finds counterexamples to proof obligations, by a short model check or with the SMT solver.

import type { ProofCounterexample } from '../../results/schemas/proveReport.ts';
import type { Model, Obligation, Query } from '../../tla/smt/translation.ts';
import { formatCfg } from '../../tla/spec/cfg.ts';
import { confirmCounterexample } from './counterexample/counterexample.ts';
import { shortModelCheck, type ModelCheck } from './counterexample/shortModelCheck.ts';
import type { ProofRun } from './run.ts';
import type { ProofScope } from './scope.ts';

export interface Refutation {
  /**
   * The scope (the choice of arbitrary constants and size limit) in which the model was found.
   */
  readonly scope: ProofScope;
  readonly obligation: Obligation;
  readonly query: Pick<Query, 'undefinedAt'>;
  readonly model: Model;
  readonly counterexample: ProofCounterexample;
}

const isUnsatisfiableIn =
  ({ answers, limits }: ProofRun) =>
  async (script: string): Promise<boolean> =>
    (await answers.check(script, { rlimit: limits.at(-1)! })) === 'unsat';

/** Checks the special case of the scope that has the cfg's constants, once for each run. */
export function modelCheckOf(run: ProofRun, scope: ProofScope): Promise<ModelCheck> {
  const { request, scopes, modelChecks, signal } = run;
  const restored = scopes.restoredDefinitions(scope);
  const constants = request.cfg.constants.filter(({ name }) => !restored.includes(name));
  const cfg = { ...request.cfg, constants };
  const key = formatCfg(cfg);
  const { translation } = scope;
  if (!modelChecks.has(key))
    modelChecks.set(key, shortModelCheck({ ...request, cfg, translation, signal }));
  return modelChecks.get(key)!;
}

/** Returns a confirmed counterexample to one of the obligations, from an initial state. */
export async function refuteByModelCheck(
  run: ProofRun,
  scope: ProofScope,
  obligations: readonly Obligation[],
): Promise<Refutation | undefined> {
  const { source, syntax, cfg } = run.request;
  const { failed, path } = await modelCheckOf(run, scope);
  for (const { kind, action, goal } of failed) {
    const obligation = obligations.find(
      (each) => each.kind === kind && each.action === action && each.goal === goal,
    );
    if (obligation === undefined) continue;
    const stepCount = action === undefined ? 0 : 1;
    const [before, after] = [path.at(-1 - stepCount), stepCount === 0 ? undefined : path.at(-1)];
    const found = {
      obligation,
      query: {},
      model: { constants: {}, before, after, args: undefined },
    };
    const counterexample = await confirmCounterexample({
      source,
      input: { syntax, cfg, open: run.scopes.restoredDefinitions(scope) },
      translation: scope.translation,
      isUnsatisfiable: isUnsatisfiableIn(run),
      earlierStates: path.slice(0, -1 - stepCount),
      ...found,
    });
    if (counterexample.confirmed) return { scope, counterexample, ...found };
  }
  return undefined;
}

/**
 * Returns a model (satisfying assignment) of the query, if the solver finds one. The cached
 * satisfiability check comes first, because most queries here have no model.
 */
async function modelOf(
  { answers }: ProofRun,
  query: Query,
  rlimit: number,
): Promise<Model | undefined> {
  if ((await answers.check(query.script(), { rlimit })) !== 'sat') return undefined;
  // `findModel` shrinks the model by solving incrementally, which can take more work than the first
  // check.
  const model = await answers.model(query, { rlimit: Math.min(4 * rlimit, 2 ** 31 - 1) });
  return typeof model === 'string' ? undefined : model;
}

/**
 * Looks for a counterexample in each special case of the scope, such as small sets. Returns the
 * first that the engine confirms, or else the first unconfirmed one.
 */
export async function refute(
  run: ProofRun,
  generalScope: ProofScope,
  obligationId: string,
  rlimit: number,
): Promise<Refutation | undefined> {
  const { source, syntax, cfg } = run.request;
  // A size limit often leaves a query unchanged, and shrinking its model again would be wasted.
  const triedQueries = new Set<string>();
  const isUnsatisfiable = isUnsatisfiableIn(run);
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
