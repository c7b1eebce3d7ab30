// What names mean at a place of a spec.

import type { Operator, Term } from '../term.ts';

/** A value that was found in one state means another thing in the next one, unless it is the same in all. */
interface Found {
  readonly isNext: boolean;
  readonly isRigid: boolean;
  /** See level.ts. */
  readonly mayPrime?: boolean;
  /** It was found outside of the ENABLED that asks for it, where states are others. */
  readonly isStale?: boolean;
  /** What it is the value of, to find it for the other state. */
  readonly of?: { readonly term: Term; readonly scope: Scope };
}

export type Named =
  /** A JavaScript name that holds the value. */
  | ({ readonly kind: 'value'; readonly js: string } & Found)
  /** One that is called for it. */
  | ({ readonly kind: 'lazy'; readonly js: string } & Found)
  /** One that holds it once `lines` and `result` have found it, which stand wherever it is asked for. */
  | ({
      readonly kind: 'short';
      readonly js: string;
      readonly lines: string;
      readonly result: string;
    } & Found)
  /** One that is called with arguments. */
  | ({ readonly kind: 'function'; readonly js: string; readonly operator: Operator } & Found)
  /** An operator, and where it was defined. */
  | { readonly kind: 'operator'; readonly operator: Operator; readonly scope: Scope };

/** What an INSTANCE puts in the place of declarations. */
export interface Given {
  readonly key: string;
  readonly terms: ReadonlyMap<string, Term>;
  readonly scope: Scope;
  /** No constant stands for something that changes. */
  readonly isConstant: boolean;
  /** It speaks of names from around it. */
  readonly isLocal: boolean;
}

export interface Scope {
  readonly names: ReadonlyMap<string, Named>;
  readonly given: Given | undefined;
  /** Variables mean their next values. */
  readonly isNext: boolean;
  readonly at: string | undefined;
  /** Next values are still being looked for: what speaks of them may change. */
  readonly isSearching: boolean;
}

export const outermost: Scope = {
  names: new Map(),
  given: undefined,
  isNext: false,
  at: undefined,
  isSearching: false,
};

export const withNames = (scope: Scope, more: Iterable<readonly [string, Named]>): Scope => ({
  ...scope,
  names: new Map([...scope.names, ...more]),
});

/** Where only what is declared has a meaning: inside an operator. */
export const bare = ({ given, isNext }: Scope): Scope => ({ ...outermost, given, isNext });

/** Within ENABLED, whose next state is its own, and whose first one is the next one of a scope that speaks of that. */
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
      ...(named.of && { of: { ...named.of, scope: scopeIn(named.of.scope) } }),
    };
  };
  const scopeIn = (scope: Scope): Scope => {
    const known = done.get(scope);
    if (known !== undefined) return known;
    const names = new Map([...scope.names].map(([id, named]) => [id, nameIn(named)]));
    const given = scope.given && { ...scope.given, scope: scopeIn(scope.given.scope) };
    const inside = { ...scope, names, given, isSearching: true };
    done.set(scope, inside);
    return inside;
  };
  return { ...scopeIn(around), isNext: false };
}
