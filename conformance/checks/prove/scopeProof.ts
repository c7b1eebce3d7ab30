// The proof for one scope, which is a choice of the constants that are open (arbitrary) instead of
// fixed by the cfg. Each proof obligation consists of SMT queries that must all be unsatisfiable.
// They are tried in rounds with increasing resource limits (`rlimit`).

import { formatInteger } from '../../base/text/quantities.ts';
import type { ObligationReport, ProofReport } from '../../results/schemas/proveReport.ts';
import type { Obligation, Query } from '../../tla/smt/translation.ts';
import { proveByImport } from './imports.ts';
import { attemptsAt, decide, type Attempt, type FoundHints } from './portfolio.ts';
import { obligationTitle } from './proofSummary.ts';
import { refute, refuteByModelCheck, type Refutation } from './refute.ts';
import { locate } from './request.ts';
import { roundOf } from './round.ts';
import { forEachInParallel, type ProofProgress, type ProofRun } from './run.ts';
import type { ProofScope } from './scope.ts';
import { anySatisfiable, VacuityCheck } from './vacuity.ts';

interface Goal {
  readonly obligation: Obligation;
  /** The queries not yet shown unsatisfiable. The obligation is proved when none is left. */
  readonly remaining: Set<Query>;
  /** The attempts that proved the other queries, unless an import did. */
  readonly provedBy: Attempt[];
  /** The last imported proof that proved one of the queries. */
  importedFrom?: string;
  /** The resource limit of the last round in which the solver began to work on the obligation. */
  lastRlimit?: number;
  /**
   * Why further attempts are pointless: a query is satisfiable, or the highest resource limit was
   * reached.
   */
  giveUpReason?: 'sat' | 'limit';
  /** The lemmas that suffice in a small instance. Set when the highest limit was reached. */
  core?: readonly string[] | undefined;
  refutation?: Refutation | undefined;
  seconds: number;
}

async function firstOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

const isProved = ({ remaining }: Goal): boolean => remaining.size === 0;
const isRefuted = ({ refutation }: Goal): boolean => refutation?.counterexample.confirmed === true;

/** The proof in one scope. Its results can be read at any time, such as after a timeout. */
export class ScopeProof {
  readonly scope: ProofScope;
  readonly vacuity: VacuityCheck;
  readonly #run: ProofRun;
  readonly #goals: readonly Goal[];
  readonly #general: ScopeProof | undefined;

  /** If `scope` is a special case of that of `general`, what `general` imports holds here too. */
  constructor(run: ProofRun, scope: ProofScope, general?: ScopeProof) {
    if (scope.maxSize !== undefined) throw new Error('a size-limited scope proves nothing');
    this.#run = run;
    this.#general = general;
    this.scope = scope;
    this.vacuity = new VacuityCheck(run, scope, (activity) => this.#reportProgress(activity));
    this.#goals = scope.translation.obligations.map((obligation) => ({
      obligation,
      remaining: new Set(obligation.queries),
      provedBy: [],
      seconds: 0,
    }));
  }

  get result(): ProofReport['result'] {
    if (this.#goals.some(isRefuted)) return 'refuted';
    return this.vacuity.isNonVacuous && this.#goals.every(isProved) ? 'proved' : 'undecided';
  }

  get obligations(): ObligationReport[] {
    return this.#goals.map((goal) => this.#report(goal));
  }

  get counts(): Omit<ProofProgress, 'activity'> {
    return { proved: this.#goals.filter(isProved).length, total: this.#goals.length };
  }

  get hints(): FoundHints {
    const attempts = this.#goals
      .filter(({ provedBy }) => provedBy.some(({ isDefault }) => !isDefault))
      .map(({ obligation, provedBy }) => [obligation.id, provedBy] as const);
    const open = this.#goals.filter((goal) => !isProved(goal));
    return { attempts: new Map(attempts), open: new Set(open.map((goal) => goal.obligation.id)) };
  }

  get refutations(): Refutation[] {
    return this.#goals.filter(isRefuted).flatMap(({ refutation }) => refutation ?? []);
  }

  /**
   * Runs the proof: after a short model check, first that every expression is defined, then the other
   * obligations, and last that the hypotheses are satisfiable.
   */
  async attempt(): Promise<void> {
    const { focus, onlyRefutes, skipInstance } = this.#run.request;
    const { vacuity } = this;
    if (focus !== undefined) {
      const goals = this.#goalsOf(focus);
      if (!(await this.#refuteByModelCheck(goals))) await this.#discharge(goals);
      return;
    }
    if (!skipInstance && (await this.#refuteByModelCheck(this.#goals))) return;
    if (!onlyRefutes && !(await vacuity.hasModel('assumptions'))) return;
    await this.#dischargeAll();
    if (onlyRefutes || !this.#goals.every(isProved)) return;
    for (const kind of ['init', 'invariant', 'action'] as const)
      if (!(await vacuity.hasModel(kind))) return;
  }

  /** Like `attempt`, but `proved` means only that there is no counterexample, perhaps vacuously. */
  async searchForCounterexample(): Promise<ProofReport['result'] | 'excluded'> {
    const run = this.#run;
    const check = this.scope.translation.satisfiability.find(({ kind }) => kind === 'assumptions')!;
    if ((await anySatisfiable(run, check, run.limits[0]!)) === 'unsat') return 'excluded';
    await this.#dischargeAll();
    return this.#goals.every(isProved) ? 'proved' : this.result;
  }

  async #dischargeAll(): Promise<void> {
    const isDefinedness = ({ obligation }: Goal): boolean => obligation.kind === 'definedness';
    await this.#discharge(this.#goals.filter(isDefinedness));
    if (this.#goals.some(isRefuted)) return;
    await this.#discharge(this.#goals.filter((goal) => !isDefinedness(goal)));
  }

  #goalsOf(name: string): Goal[] {
    const lemmas = this.scope.translation.lemmas.filter(({ invariant }) => invariant === name);
    const names = [name, ...lemmas.map((lemma) => lemma.name)];
    return this.#goals.filter(({ obligation }) => names.includes(obligation.goal ?? ''));
  }

  /**
   * Tries to prove the goals, in one round per resource limit. With open constants, the solver
   * rarely answers `sat` for a false obligation, so small counterexamples are sought between
   * rounds.
   */
  async #discharge(goals: readonly Goal[]): Promise<void> {
    const { limits, request, isPreliminary } = this.#run;
    // A proof that is expected to succeed checks the model only when an obligation resists.
    let mayCheckModel = request.skipInstance === true && !request.onlyRefutes;
    let isStopped = false;
    for (const rlimit of limits) {
      const pending = goals.filter((goal) => !isProved(goal) && goal.giveUpReason === undefined);
      await forEachInParallel(this.#run, pending, async (goal) => {
        if (isStopped) return;
        await this.#tryToProve(goal, rlimit);
        if (isProved(goal) || !mayCheckModel) return;
        mayCheckModel = false;
        isStopped = await this.#refuteByModelCheck(
          request.focus === undefined ? this.#goals : goals,
        );
      });
      if (isStopped) return;
      for (const goal of goals.filter((each) => !isProved(each))) {
        if ((request.skipInstance || isPreliminary) && goal.giveUpReason === undefined) continue;
        await this.#tryToRefute(goal, rlimit);
        if (request.stopAtFailure && isRefuted(goal)) return;
      }
      if (goals.some(isRefuted)) return;
    }
  }

  async #tryToProve(goal: Goal, rlimit: number): Promise<void> {
    const { answers, limits, isPreliminary } = this.#run;
    const activity = `proving that ${obligationTitle(goal.obligation)} (solver’s work limit: ${formatInteger(rlimit)})`;
    this.#reportProgress(activity);
    goal.lastRlimit = rlimit;
    const started = performance.now();
    await this.#tryToImport(goal, rlimit);
    const round = roundOf(this.#run, this.scope, goal.obligation, rlimit);
    for (const query of goal.remaining) {
      const attempts = isPreliminary ? [{ rlimit }] : attemptsAt(goal.obligation, round);
      const { answer, attempt } = await decide(query, attempts, answers);
      if (answer === 'sat') goal.giveUpReason = 'sat';
      if (answer === 'unknown' && rlimit === limits.at(-1) && !isPreliminary) {
        goal.giveUpReason = 'limit';
        if (goal.obligation.kind !== 'initiation') goal.core = await firstOf(round.cores());
      }
      if (answer !== 'unsat') break;
      goal.remaining.delete(query);
      goal.provedBy.push(attempt!);
    }
    this.#run.onProgress?.({ ...this.counts, activity });
    goal.seconds += (performance.now() - started) / 1_000;
  }

  async #tryToImport(goal: Goal, rlimit: number): Promise<void> {
    const general = this.#general;
    if (general !== undefined) {
      const wider = general.#goals.find(({ obligation }) => obligation.id === goal.obligation.id);
      if (wider === undefined) return;
      await general.#tryToImport(wider, rlimit);
      if (wider.importedFrom === undefined || !isProved(wider)) return;
      goal.importedFrom = wider.importedFrom;
      return goal.remaining.clear();
    }
    for (const query of goal.remaining) {
      const name = await proveByImport(this.#run, goal.obligation, query, rlimit);
      if (name === undefined) continue;
      goal.importedFrom = name;
      goal.remaining.delete(query);
    }
  }

  async #tryToRefute(goal: Goal, rlimit: number): Promise<void> {
    if (goal.refutation !== undefined) return;
    this.#reportProgress(`looking for a counterexample to "${obligationTitle(goal.obligation)}"`);
    const started = performance.now();
    goal.refutation = await refute(this.#run, this.scope, goal.obligation.id, rlimit);
    // A model of a special case rules out a proof, even if the engine cannot confirm it.
    if (goal.refutation !== undefined) goal.giveUpReason = 'sat';
    goal.seconds += (performance.now() - started) / 1_000;
  }

  /** Returns whether the short model check of the cfg's constants refutes one of the goals. */
  async #refuteByModelCheck(goals: readonly Goal[]): Promise<boolean> {
    this.#reportProgress('checking the first reachable states');
    const obligations = goals.map(({ obligation }) => obligation);
    const refutation = await refuteByModelCheck(this.#run, this.scope, obligations);
    if (refutation === undefined) return false;
    goals[obligations.indexOf(refutation.obligation)]!.refutation = refutation;
    return true;
  }

  #reportProgress(activity: string): void {
    this.#run.signal?.throwIfAborted();
    this.#run.onProgress?.({ ...this.counts, activity });
  }

  #report(goal: Goal): ObligationReport {
    const { obligation, refutation, giveUpReason, seconds } = goal;
    const { id, kind, action, queries } = obligation;
    const [failedQuery] = goal.remaining;
    const undefinedAt = (refutation?.query ?? failedQuery)?.undefinedAt;
    const location = locate(this.#run.request, (undefinedAt ?? obligation).span);
    const report = {
      id,
      kind,
      action,
      goal: obligation.goal,
      location,
      queries: queries.length,
      ...(obligation.isTrivial === true && { isTrivial: true }),
      seconds,
    };
    if (refutation !== undefined) {
      const { counterexample, model } = refutation;
      const reason = counterexample.confirmed
        ? counterexample.title
        : 'the engine could not confirm the solver’s counterexample';
      const chosenConstants = Object.keys(model.constants ?? {});
      return {
        ...report,
        status: isRefuted(goal) ? 'refuted' : 'undecided',
        reason,
        counterexample,
        chosenConstants,
      };
    }
    const importedFrom = goal.provedBy.length === 0 && goal.importedFrom;
    if (isProved(goal))
      return { ...report, status: 'proved', ...(importedFrom && { importedFrom }) };
    if (giveUpReason === undefined)
      return { ...report, status: 'skipped', lastRlimit: goal.lastRlimit };
    const whyUnproved = failedQuery?.isExact()
      ? 'the solver reports a counterexample, but no finite one was found'
      : 'the solver’s rules for counting do not prove it, and no counterexample was found';
    const cause =
      giveUpReason === 'sat'
        ? whyUnproved
        : `no answer within the solver’s work limit (rlimit) of ${formatInteger(this.#run.limits.at(-1) ?? 0)}`;
    const reason = undefinedAt === undefined ? cause : `${cause} (${undefinedAt.reason})`;
    return { ...report, status: 'undecided', reason, suspects: this.#suspectsOf(goal) };
  }

  /** The solver failed even with only the lemmas of the core, so the cause is sought among those. */
  #suspectsOf({ obligation, remaining, core }: Goal): ObligationReport['suspects'] {
    const [query] = remaining;
    const name = obligation.goal === undefined ? obligation.action! : `the goal ${obligation.goal}`;
    const found = query!.suspects({ name, span: obligation.span }, core);
    const { request } = this.#run;
    return (
      found && {
        cause: found.cause,
        items: found.items.map(({ span, text }) => ({ location: locate(request, span), text })),
      }
    );
  }
}
