// Compile-time scopes, which map the names of a spec to generated JavaScript.

import type { Operator, Term } from '../term.ts';

/**
 * Describes an evaluated name. Its value is valid only in the state in which it was computed (the
 * next state if `isNext`), unless `isRigid` says that it is the same in all states.
 */
interface Found {
  readonly isNext: boolean;
  readonly isRigid: boolean;
  /**
   * Whether the value may depend on the next state. See `Level` in
   * conformance/engine/compile/analysis.ts.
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

export type Named =
  /** `js` is a variable that holds the value. */
  | ({ readonly kind: 'value'; readonly js: string } & Found)
  /** `js` is a thunk that returns the value. */
  | ({ readonly kind: 'lazy'; readonly js: string } & Found)
  /**
   * `js` is a variable that caches the value. The short code in `lines` and `result` computes it,
   * and is inlined at each use.
   */
  | ({
      readonly kind: 'short';
      readonly js: string;
      readonly lines: string;
      readonly result: string;
    } & Found)
  /** `js` is a function that takes the operator's arguments. */
  | ({ readonly kind: 'function'; readonly js: string; readonly operator: Operator } & Found)
  /** An operator that is inlined at each use, with the scope of its definition. */
  | { readonly kind: 'operator'; readonly operator: Operator; readonly scope: Scope };

/** The expressions that an INSTANCE substitutes for its module's constants and variables. */
export interface Given {
  readonly key: string;
  readonly terms: ReadonlyMap<string, Term>;
  readonly scope: Scope;
  /** No constant is replaced with an expression that can change. */
  readonly isConstant: boolean;
  /** A substituted expression uses names that are bound around the INSTANCE. */
  readonly isLocal: boolean;
}

export interface Scope {
  readonly names: ReadonlyMap<string, Named>;
  readonly substitution: Given | undefined;
  /** Whether variables denote their values in the next state. */
  readonly isNext: boolean;
  /** The JavaScript expression for @, within the new value of an EXCEPT. */
  readonly at: string | undefined;
  /**
   * The search is still assigning the next state, so a term that depends on it may change its
   * value.
   */
  readonly isSearching: boolean;
}

export const outermost: Scope = {
  names: new Map(),
  substitution: undefined,
  isNext: false,
  at: undefined,
  isSearching: false,
};

export const withNames = (scope: Scope, more: Iterable<readonly [string, Named]>): Scope => ({
  ...scope,
  names: new Map([...scope.names, ...more]),
});

/** Returns the scope of a top-level operator's body, in which no local name is visible. */
export const bare = ({ substitution, isNext }: Scope): Scope => ({ ...outermost, substitution, isNext });

/**
 * Returns the scope for the action of an ENABLED, which has a next state of its own. If the ENABLED
 * is itself primed, its current state is the surrounding scope's next state.
 */
export function withinEnabled(around: Scope): Scope {
  const done = new Map<Scope, Scope>();
  const nameIn = (named: Named): Named => {
    if (named.kind === 'operator') return { ...named, scope: scopeIn(named.scope) };
    if (named.isRigid) return named;
    const isStale =
      named.isStale === true || around.isNext || named.isNext || named.mayPrime === true;
    return {
      ...named,
      isStale,
      ...(named.source && { source: { ...named.source, scope: scopeIn(named.source.scope) } }),
    };
  };
  const scopeIn = (scope: Scope): Scope => {
    const known = done.get(scope);
    if (known !== undefined) return known;
    const names = new Map([...scope.names].map(([id, named]) => [id, nameIn(named)]));
    const substitution = scope.substitution && { ...scope.substitution, scope: scopeIn(scope.substitution.scope) };
    const inside = { ...scope, names, substitution, isSearching: true };
    done.set(scope, inside);
    return inside;
  };
  return { ...scopeIn(around), isNext: false };
}
