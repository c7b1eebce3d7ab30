// Chooses the scopes of a proof, and translates the spec to SMT once for each. A scope says which
// constants are open (arbitrary, instead of fixed by the cfg). It may also limit the size of sets
// and sequences, which helps the solver to find counterexamples.

import { setImmediate } from 'node:timers/promises';
import { openableConstants, translate } from '../../tla/smt/translate.ts';
import { Untranslatable, type SortMerges, type Translation } from '../../tla/smt/translation.ts';
import { requireKnown, type ProofRequest } from './request.ts';

export interface ProofScope {
  readonly open: readonly string[];
  readonly maxSize: number | undefined;
  /** Set if this size-limited scope lets open sets overlap. */
  readonly merges: SortMerges | undefined;
  readonly translation: Translation;
}

export interface WidestScope {
  readonly scope: ProofScope;
  /**
   * The constants that had to stay fixed, each with the translation error that opening it causes.
   */
  readonly obstacles: ReadonlyMap<string, Untranslatable>;
}

type Translate = (open: readonly string[]) => Promise<ProofScope | Untranslatable>;

const sizeLimitWithCfgConstants = 3;
const sizeLimitsWithOpenConstants = [1, 2, 3, 4];
const sizeLimitsWithOverlaps = [1, 2, 4];

export class Scopes {
  readonly #request: ProofRequest;
  readonly #signal: AbortSignal | undefined;
  readonly #translated = new Map<string, ProofScope | Untranslatable>();
  #openable: readonly string[] | undefined;

  constructor(request: ProofRequest, signal?: AbortSignal) {
    this.#signal = signal;
    this.#request = request;
  }

  /** The entries of the cfg that are worth generalizing. */
  get openable(): readonly string[] {
    return (this.#openable ??= openableConstants(this.#request.syntax, this.#request.cfg));
  }

  /** A size-limited scope lets open sets overlap as `merges` allows, or else as in the cfg. */
  async get(
    open: readonly string[],
    maxSize?: number,
    merges?: SortMerges,
  ): Promise<ProofScope | Untranslatable> {
    // Translation is synchronous, so yield to the event loop for Ctrl-C and timers.
    await setImmediate();
    this.#signal?.throwIfAborted();
    const key = JSON.stringify([open, maxSize, merges !== undefined]);
    const scope = this.#translated.get(key) ?? this.#translate(open, maxSize, merges);
    this.#translated.set(key, scope);
    return scope;
  }

  /**
   * Returns the permitted scope with the most open constants. Throws `Untranslatable` if no
   * permitted scope has a translation. With `withoutCounting`, counted sets stay fixed.
   */
  async widest({ withoutCounting = false } = {}): Promise<WidestScope> {
    const get: Translate = async (open) => {
      const scope = await this.get(open);
      const isExcluded =
        withoutCounting && !(scope instanceof Untranslatable) && scope.translation.countsOpenSets;
      return isExcluded ? new Untranslatable('counting it for any size is inconclusive') : scope;
    };
    const { cfg, scope: requested } = this.#request;
    const { openable } = this;
    const named = 'any' in requested ? requested.any : requested.fixed;
    const known = [...new Set([...openable, ...cfg.constants.map(({ name }) => name)])];
    requireKnown(named, known, 'a constant of the cfg');
    const candidates =
      'any' in requested
        ? known.filter((name) => named.includes(name))
        : openable.filter((name) => !named.includes(name));
    const scope = await get(candidates);
    if (!(scope instanceof Untranslatable)) return { scope, obstacles: new Map() };
    if ('any' in requested) throw scope;
    // First try to open all constants but one. Some constants can only be opened together, which
    // adding one at a time would miss.
    for (const name of candidates.toReversed()) {
      const narrowerScope = await get(candidates.filter((other) => other !== name));
      if (!(narrowerScope instanceof Untranslatable))
        return { scope: narrowerScope, obstacles: new Map([[name, scope]]) };
    }
    return this.#widen([], candidates, get);
  }

  /**
   * Returns the definitions that the cfg overrides, as in `Nat <- 0..3`, but that keep their
   * original meaning in this scope. If there are any, the cfg's instance is a different spec and
   * not a special case of this scope.
   */
  restoredDefinitions({ open }: ProofScope): string[] {
    return open.filter((name) => this.#request.syntax.named(name)?.kind !== 'constant');
  }

  /**
   * Yields the scopes in which to look for a satisfying assignment of `scope`: the cfg's constants,
   * then small sizes, then small sets that overlap, then `scope` itself. A counterexample thus has
   * an overlap only if it needs one.
   */
  async *specialCases(scope: ProofScope): AsyncGenerator<ProofScope> {
    const seen = new Set<ProofScope>();
    const restored = this.restoredDefinitions(scope);
    const { merges } = scope.translation;
    const overlapSizes = merges.sorts.size > 0 ? sizeLimitsWithOverlaps : [];
    // Even with fixed constants, sequences leave quantifiers for which solvers rarely find models.
    const cases: (readonly [readonly string[], number?, SortMerges?])[] = [
      [restored, sizeLimitWithCfgConstants],
      [restored],
      ...sizeLimitsWithOpenConstants.map((size) => [scope.open, size] as const),
      ...overlapSizes.map((size) => [scope.open, size, merges] as const),
      [scope.open],
    ];
    for (const parameters of cases) {
      const specialCase = await this.get(...parameters);
      if (specialCase instanceof Untranslatable || seen.has(specialCase)) continue;
      seen.add(specialCase);
      yield specialCase;
    }
  }

  /** Yields the special cases of `scope` that are small enough to be decided quickly. */
  async *smallInstances(scope: ProofScope): AsyncGenerator<ProofScope> {
    const cases = [
      [this.restoredDefinitions(scope), sizeLimitWithCfgConstants],
      [scope.open, 2],
    ] as const;
    for (const [open, maxSize] of cases) {
      const instance = await this.get(open, maxSize);
      if (!(instance instanceof Untranslatable)) yield instance;
    }
  }

  /** Opens further candidates one at a time, for as long as the spec can still be translated. */
  async #widen(
    open: readonly string[],
    candidates: readonly string[],
    get: Translate,
  ): Promise<WidestScope> {
    const obstacles = new Map<string, Untranslatable>();
    for (const name of candidates.filter((candidate) => !open.includes(candidate))) {
      const wider = await get(candidates.filter((other) => other === name || open.includes(other)));
      if (!(wider instanceof Untranslatable)) return this.#widen(wider.open, candidates, get);
      obstacles.set(name, wider);
    }
    const scope = await this.get(open);
    if (scope instanceof Untranslatable) throw scope;
    return { scope, obstacles };
  }

  #translate(
    open: readonly string[],
    maxSize: number | undefined,
    merges: SortMerges | undefined,
  ): ProofScope | Untranslatable {
    const { syntax, cfg, invariants, lemmas, properties } = this.#request;
    const input = { syntax, cfg, invariants, lemmas, properties, open, maxSize, merges };
    try {
      const translation = translate(input);
      return { open, maxSize, merges, translation };
    } catch (error) {
      if (error instanceof Untranslatable) return error;
      throw error;
    }
  }
}
