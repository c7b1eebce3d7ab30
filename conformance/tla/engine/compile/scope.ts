// Compile-time scopes, which map the names of a spec to generated JavaScript.

import type { Operator, Term } from '../term.ts';

/**
 * Describes an evaluated name. Its value is valid only in the state in which it was computed (the
 * next state if `isNext`), unless `isRigid` says that it is the same in all states.
 */
interface ValueInfo {
  readonly isNext: boolean;
  readonly isRigid: boolean;
  /**
   * Whether the value may depend on the next state. See `Level` in
   * conformance/tla/engine/compile/analysis.ts.
   */
  readonly mayPrime?: boolean;
  /**
   * The value was computed outside the enclosing ENABLED, which has different states, and must be
   * recomputed.
   */
  readonly isStale?: boolean;
  /** The expression that produced the value, from which it can be recomputed in the other state. */
  readonly source?: { readonly term: Term; readonly scope: Scope };
}

export type ScopeEntry =
  /** `js` is a variable that holds the value. */
  | ({ readonly kind: 'value'; readonly js: string } & ValueInfo)
  /** `js` is a thunk that returns the value. */
  | ({ readonly kind: 'lazy'; readonly js: string } & ValueInfo)
  /**
   * `js` is a variable that caches the value. The short code in `lines` and `result` computes it,
   * and is inlined at each use.
   */
  | ({
      readonly kind: 'inlinedLazy';
      readonly js: string;
      readonly lines: string;
      readonly result: string;
    } & ValueInfo)
  /** `js` is a function that takes the operator's arguments. */
  | ({ readonly kind: 'function'; readonly js: string; readonly operator: Operator } & ValueInfo)
  /** The operator parameter of a recursive operator. `js` is a function that takes thunks. */
  | ({ readonly kind: 'callback'; readonly js: string } & ValueInfo)
  /** An operator that is inlined at each use, with the scope of its definition. */
  | { readonly kind: 'operator'; readonly operator: Operator; readonly scope: Scope };

/** The expressions that an INSTANCE substitutes for its module's constants and variables. */
export interface Substitution {
  /** Identifies the substitution in the keys of the compiler's caches. */
  readonly key: string;
  readonly terms: ReadonlyMap<string, Term>;
  /** The scope in which `terms` are evaluated. */
  readonly scope: Scope;
  /** No constant is replaced with an expression that can change. */
  readonly isConstant: boolean;
  /** A substituted expression uses names that are bound around the INSTANCE. */
  readonly isLocal: boolean;
  /**
   * Set within an ENABLED of the instantiated module, which chooses next values for that module's
   * own variables. Maps their ids to the indexes of generated variables beyond those of the state.
   */
  readonly nextIndexes?: ReadonlyMap<string, number>;
}

export interface Scope {
  readonly names: ReadonlyMap<string, ScopeEntry>;
  readonly substitution: Substitution | undefined;
  /** Set directly within an INSTANCE whose substitutions are already applied to its terms. */
  readonly isInstantiated?: true;
  /** Whether variables denote their values in the next state. */
  readonly isNext: boolean;
  /** The JavaScript expression for @, within the new value of an EXCEPT. */
  readonly at: string | undefined;
  /**
   * Set within the search for successors, which assigns the next-state variables one at a time. A
   * term that depends on them may therefore change its value.
   */
  readonly isSearching: boolean;
}

export const rootScope: Scope = {
  names: new Map(),
  substitution: undefined,
  isNext: false,
  at: undefined,
  isSearching: false,
};

export const withNames = (
  scope: Scope,
  addedNames: Iterable<readonly [string, ScopeEntry]>,
): Scope => ({
  ...scope,
  names: new Map([...scope.names, ...addedNames]),
});

/** The entry of an action that is not evaluated in advance, but compiled wherever it is used. */
export const byName = (term: Term, scope: Scope): ScopeEntry => ({
  kind: 'lazy',
  js: 'undefined',
  isNext: scope.isNext,
  isRigid: false,
  mayPrime: true,
  isStale: true,
  source: { term, scope },
});

/** Returns the scope of a top-level operator's body, in which no local name is visible. */
export const withoutLocals = ({ substitution, isNext }: Scope): Scope => ({
  ...rootScope,
  substitution,
  isNext,
});

/**
 * Returns the scope for the action of an ENABLED, which has a next state of its own. If the ENABLED
 * is itself primed, its current state is the surrounding scope's next state.
 */
export function withinEnabled(outer: Scope): Scope {
  const converted = new Map<Scope, Scope>();
  const convertEntry = (entry: ScopeEntry): ScopeEntry => {
    if (entry.kind === 'operator') return { ...entry, scope: convertScope(entry.scope) };
    if (entry.isRigid) return entry;
    const isStale =
      entry.isStale === true || outer.isNext || entry.isNext || entry.mayPrime === true;
    return {
      ...entry,
      isStale,
      ...(entry.source && { source: { ...entry.source, scope: convertScope(entry.source.scope) } }),
    };
  };
  const convertScope = (scope: Scope): Scope => {
    const cached = converted.get(scope);
    if (cached !== undefined) return cached;
    const names = new Map([...scope.names].map(([id, entry]) => [id, convertEntry(entry)]));
    const substitution = scope.substitution && {
      ...scope.substitution,
      scope: convertScope(scope.substitution.scope),
    };
    const inside = { ...scope, names, substitution, isSearching: true };
    converted.set(scope, inside);
    return inside;
  };
  return { ...convertScope(outer), isNext: false };
}
