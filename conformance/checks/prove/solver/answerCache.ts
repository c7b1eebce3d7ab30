import type { Model, Query, SelectableScript } from '../../../tla/smt/translation.ts';
import { cacheKey, type Cache } from '../../../base/cache/cache.ts';
import { isAnswer, type Answer, type Solver } from './solver.ts';
import { SolverFailure, SolverStall } from './solverProcess.ts';
import { preamble, type Settings } from './strategies.ts';
import { findCore, isCore, type Core, type CoreBounds } from './unsatCore.ts';

type Question = readonly [kind: string, text: string];
type Solve<T> = (settings: Settings) => Promise<T>;

/**
 * Caches the solver's answers by solver version, options and script. `unknown` is as reproducible
 * as the other answers, so a cached run takes the same path to the same result as a fresh one.
 */
export class AnswerCache {
  /**
   * The messages of solver crashes and errors. Each counts as `unknown`, and none is written to the
   * cache.
   */
  readonly failures = new Set<string>();
  /**
   * The calls that stalled. They count as `unknown` for this run only. Their keys omit the resource
   * limit, because a call with a higher one takes the same steps up to the stall.
   */
  readonly stalled = new Set<string>();
  #solverCalls = 0;
  readonly #patience: number;
  readonly #solver: Solver;
  readonly #cache: Cache | undefined;
  readonly #answers = new Map<string, Promise<unknown>>();

  /** `patience` multiplies that of every call. */
  constructor(solver: Solver, cache?: Cache, patience = 1) {
    this.#patience = patience;
    this.#solver = solver;
    this.#cache = cache;
  }

  get hasCalledSolver(): boolean {
    return this.#solverCalls > 0;
  }

  get isCached(): boolean {
    return this.#answers.size > 0 && this.#solverCalls === 0;
  }

  async check(script: string, settings: Settings): Promise<Answer> {
    const solve: Solve<Answer> = (each) => this.#solver.check(script, each);
    return this.#answer(['smt', script], settings, isAnswer, solve);
  }

  /** Returns lemmas that make the script unsatisfiable. */
  async core(script: SelectableScript, bounds: CoreBounds, settings: Settings): Promise<Core> {
    const question = JSON.stringify([script.text, [...script.selectors], bounds]);
    const solve: Solve<Core> = (each) => findCore(this.#solver, script, bounds, each);
    return this.#answer(['smt core', question], settings, isCore, solve);
  }

  /** Finds a model of the query. Models are not cached. */
  async model(query: Query, settings: Settings): Promise<Model | 'unsat' | 'unknown'> {
    const solve: Solve<Model | 'unsat' | 'unknown'> = (each) =>
      this.#solver.session(each, (send) => query.findModel(send));
    return (await this.#solve(['smt model', query.script()], settings, solve)) ?? 'unknown';
  }

  #keyOf([kind, text]: Question, settings: Settings): string {
    const { program } = this.#solver;
    const { name, version, build } = program;
    return cacheKey([kind, name, version, build, preamble(program, settings), text]);
  }

  #answer<T>(
    question: Question,
    settings: Settings,
    isValid: (cached: unknown) => cached is T,
    solve: Solve<T>,
  ): Promise<T | 'unknown'> {
    const key = this.#keyOf(question, settings);
    const lookUpOrSolve = async (): Promise<T | 'unknown'> => {
      const cached = await this.#cache?.getJson(key);
      if (isValid(cached)) return cached;
      const answer = await this.#solve(question, settings, solve);
      if (answer !== undefined) await this.#cache?.putJson(key, answer);
      return answer ?? 'unknown';
    };
    const answer = this.#answers.get(key) ?? lookUpOrSolve();
    this.#answers.set(key, answer);
    return answer as Promise<T | 'unknown'>;
  }

  /** Returns undefined if the solver fails or stalls. */
  async #solve<T>(question: Question, settings: Settings, solve: Solve<T>): Promise<T | undefined> {
    const stallKey = (): string => this.#keyOf(question, { ...settings, rlimit: 0 });
    if (this.stalled.size > 0 && this.stalled.has(stallKey())) return undefined;
    this.#solverCalls += 1;
    try {
      return await solve({ ...settings, patience: (settings.patience ?? 1) * this.#patience });
    } catch (error) {
      if (error instanceof SolverStall) this.stalled.add(stallKey());
      else if (error instanceof SolverFailure) this.failures.add(error.message);
      else throw error;
      return undefined;
    }
  }
}
