import type { SelectableScript } from '../../../tla/smt/translation.ts';
import type { Cache } from '../../../base/cache/cache.ts';
import { cacheKey } from '../../../base/cache/cache.ts';
import { isAnswer, type Answer, type Solver } from './solver.ts';
import { SolverFailure } from './solverProcess.ts';
import type { Settings } from './strategies.ts';
import { preamble } from './strategies.ts';
import { findCore, isCore, type Core, type CoreBounds } from './unsatCore.ts';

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
  solverCalls = 0;
  readonly #solver: Solver;
  readonly #cache: Cache | undefined;
  readonly #answers = new Map<string, Promise<unknown>>();

  constructor(solver: Solver, cache?: Cache) {
    this.#solver = solver;
    this.#cache = cache;
  }

  get isCached(): boolean {
    return this.#answers.size > 0 && this.solverCalls === 0;
  }

  async check(script: string, settings: Settings): Promise<Answer> {
    const solve = (): Promise<Answer> => this.#solver.check(script, settings);
    return this.#answer(['smt', script], settings, isAnswer, solve);
  }

  /** Returns lemmas that make the script unsatisfiable. */
  async core(script: SelectableScript, bounds: CoreBounds, settings: Settings): Promise<Core> {
    const question = JSON.stringify([script.text, [...script.selectors], bounds]);
    const solve = (): Promise<Core> => findCore(this.#solver, script, bounds, settings);
    return this.#answer(['smt core', question], settings, isCore, solve);
  }

  #answer<T>(
    [kind, question]: readonly [string, string],
    settings: Settings,
    isValid: (cached: unknown) => cached is T,
    solve: () => Promise<T>,
  ): Promise<T | 'unknown'> {
    const { program } = this.#solver;
    const { name, version, build } = program;
    const key = cacheKey([kind, name, version, build, preamble(program, settings), question]);
    const answer = this.#answers.get(key) ?? this.#lookUpOrSolve(key, isValid, solve);
    this.#answers.set(key, answer);
    return answer as Promise<T | 'unknown'>;
  }

  async #lookUpOrSolve<T>(
    key: string,
    isValid: (cached: unknown) => cached is T,
    solve: () => Promise<T>,
  ): Promise<T | 'unknown'> {
    const cached = await this.#cache?.getJson(key);
    if (isValid(cached)) return cached;
    this.solverCalls += 1;
    try {
      const answer = await solve();
      await this.#cache?.putJson(key, answer);
      return answer;
    } catch (error) {
      if (!(error instanceof SolverFailure)) throw error;
      this.failures.add(error.message);
      return 'unknown';
    }
  }
}
