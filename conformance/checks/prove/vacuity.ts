// Contradictory hypotheses prove anything, so a proof must also show that its assumptions, initial
// predicate and invariant are satisfiable, and that some action is enabled. The solver is asked
// first, because its model also shows that the translation has added no contradiction.

import type { ProofProblem, SatisfiabilityReport } from '../../results/schemas/proveReport.ts';
import type { Satisfiability } from '../../tla/smt/translation.ts';
import type { ModelCheck } from './counterexample/shortModelCheck.ts';
import { decide } from './portfolio.ts';
import { modelCheckOf } from './refute.ts';
import { locate } from './request.ts';
import type { ProofRun } from './run.ts';
import type { ProofScope } from './scope.ts';
import type { Answer } from './solver/solver.ts';
import { modelStrategy } from './solver/strategies.ts';

export async function anySatisfiable(
  run: ProofRun,
  { queries }: Satisfiability,
  rlimit: number,
): Promise<Answer> {
  let result: Answer = 'unsat';
  for (const query of queries) {
    const { answer } = await decide(
      query,
      [{ rlimit }, { rlimit, strategy: modelStrategy }],
      run.answers,
    );
    if (answer === 'sat' && query.isExact()) return answer;
    if (answer !== 'unsat') result = 'unknown';
  }
  return result;
}

const vacuityMessages = {
  assumptions: [
    'constants that satisfy the assumptions',
    'Correct the ASSUME statements or the cfg.',
  ],
  init: ['initial states', 'Correct the initial predicate.'],
  invariant: ['states that satisfy the invariant', 'Correct the invariant.'],
  action: ['enabled actions', 'Correct the guards of the actions.'],
} as const;

/**
 * Returns the problem to report if the proof may be vacuous, or undefined if any of the checks,
 * which are all of this `kind`, found a model.
 */
function vacuityProblem(
  kind: Satisfiability['kind'],
  checks: readonly SatisfiabilityReport[],
): ProofProblem | undefined {
  if (checks.some(({ answer }) => answer === 'sat')) return undefined;
  const [what, next] = vacuityMessages[kind];
  const problem = { kind: 'vacuous', location: checks[0]?.location } as const;
  if (checks.every(({ answer }) => answer === 'unsat')) {
    return { ...problem, message: `there are no ${what}, so a proof would be vacuous`, next };
  }
  const message = `the solver found no ${what}, so a proof might be vacuous`;
  return {
    ...problem,
    message,
    next: 'Use smaller constants in the cfg, or raise --rlimit ("rlimit" in models.json).',
  };
}

function isWitness(
  { witnessed, failed }: ModelCheck,
  { kind, name }: Pick<Satisfiability, 'kind' | 'name'>,
): boolean {
  if (witnessed === undefined) return false;
  if (kind === 'assumptions') return true;
  return failed.length === 0 && (kind !== 'action' || witnessed.has(name));
}

/** The checks for vacuity in one scope. Their results can be read at any time. */
export class VacuityCheck {
  readonly reports: SatisfiabilityReport[] = [];
  readonly problems: ProofProblem[] = [];
  /** Whether the constants of the cfg were found to violate an assumption. */
  excludesCfg = false;
  readonly #run: ProofRun;
  readonly #scope: ProofScope;
  readonly #onActivity: (activity: string) => void;

  constructor(run: ProofRun, scope: ProofScope, onActivity: (activity: string) => void) {
    this.#run = run;
    this.#scope = scope;
    this.#onActivity = onActivity;
  }

  /** May be true while the other actions are still being checked. */
  get isNonVacuous(): boolean {
    return Object.keys(vacuityMessages).every((wanted) =>
      this.reports.some(({ kind, answer }) => kind === wanted && answer === 'sat'),
    );
  }

  /**
   * Runs the checks of one kind in rounds, so that a hard one does not delay the others. Except for
   * the assumptions, the invariant must have been proved, so that reachable states satisfy it.
   */
  async hasModel(kind: Satisfiability['kind']): Promise<boolean> {
    const reports = this.#scope.translation.satisfiability
      .filter((check) => check.kind === kind)
      .map(({ name, span }): SatisfiabilityReport => {
        return { kind, name, location: locate(this.#run.request, span), answer: 'unknown' };
      });
    this.reports.push(...reports);
    for (const rlimit of this.#run.limits)
      for (const report of reports.filter(({ answer }) => answer === 'unknown')) {
        this.#onActivity(`looking for values that satisfy ${report.name}`);
        Object.assign(report, await this.#findModel(report, rlimit));
      }
    const problem = vacuityProblem(kind, reports);
    if (problem !== undefined) this.problems.push(problem);
    return problem === undefined;
  }

  /**
   * A model of a special case (such as small sets) is a model of the scope, but only the scope itself
   * can show `unsat`.
   */
  async #findModel(
    { kind, name }: SatisfiabilityReport,
    rlimit: number,
  ): Promise<Pick<SatisfiabilityReport, 'answer' | 'isFromModelCheck'>> {
    const run = this.#run;
    const scope = this.#scope;
    for await (const specialCase of run.scopes.specialCases(scope)) {
      const { open, maxSize, translation } = specialCase;
      const check = translation.satisfiability.find(
        (each) => each.kind === kind && each.name === name,
      );
      const answer = check && (await anySatisfiable(run, check, rlimit));
      if (answer === 'sat' || (answer === 'unsat' && specialCase === scope)) return { answer };
      if (answer === 'unknown' && isWitness(await modelCheckOf(run, scope), { kind, name }))
        return { answer: 'sat', isFromModelCheck: true };
      const hasCfgConstants =
        run.scopes.restoredDefinitions(specialCase).length === open.length && maxSize === undefined;
      this.excludesCfg ||= answer === 'unsat' && kind === 'assumptions' && hasCfgConstants;
    }
    return { answer: 'unknown' };
  }
}
