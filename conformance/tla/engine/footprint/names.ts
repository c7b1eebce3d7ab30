// Resolves the names in a term for an evaluation on partial values. Arguments are passed by name, as
// in TLA+, so that a part of the state is read only where it is used.

import type { Analysis } from '../compile/analysis.ts';
import { isCompiledFromDefinition } from '../compile/standard.ts';
import { UnsupportedError } from '../errors.ts';
import { plainBodyOf, type Operator, type Term } from '../term.ts';
import type { Result } from './branch.ts';

export interface Closure {
  readonly term: Term;
  readonly names: Names;
}

export type Meaning =
  | { readonly result: Result }
  /** An element that a quantifier has chosen, as an index into `Branch.roots`. */
  | { readonly root: number }
  | Closure;

/** A list of the names in scope, innermost first. */
export type Names =
  | { readonly id: string; readonly meaning: Meaning; readonly outer: Names }
  | undefined;

export const bind = (outer: Names, id: string, meaning: Meaning): Names => ({ id, meaning, outer });

export function lookUp(names: Names, id: string): Meaning | undefined {
  while (names !== undefined && names.id !== id) names = names.outer;
  return names?.meaning;
}

export const isClosedTerm = (analysis: Analysis, term: Term): boolean => {
  const { free, readsState } = analysis.dependencies(term);
  return free.size === 0 && !readsState;
};

function enter({ params, body }: Operator, defined: Names, args: readonly Term[], names: Names) {
  const inner = params.reduce(
    (all, { id }, i) => bind(all, id, { term: args[i]!, names }),
    defined,
  );
  return { term: body, names: inner };
}

/** Replaces a name or a call by what it stands for. Undefined if the term is neither. */
function unfoldOnce(analysis: Analysis, { term, names }: Closure): Closure | undefined {
  switch (term.kind) {
    case 'let': {
      const define = (all: Names, operator: Operator): Names =>
        bind(all, operator.id, {
          term: { kind: 'operator', operator, span: term.span },
          names: all,
        });
      return { term: term.body, names: term.operators.reduce(define, names) };
    }
    case 'instance': {
      const body = plainBodyOf(term);
      if (body === undefined) throw new UnsupportedError('this INSTANCE in a footprint', term.span);
      return { term: body, names };
    }
    case 'parameter': {
      const meaning = lookUp(names, term.id);
      if (meaning === undefined || !('term' in meaning)) return undefined;
      if (term.args.length === 0) return meaning;
      if (meaning.term.kind !== 'operator') return undefined;
      return enter(meaning.term.operator, meaning.names, term.args, names);
    }
    case 'constant':
    case 'call': {
      const { operator, args } = term;
      if (operator === undefined || !isCompiledFromDefinition(operator)) return undefined;
      if (analysis.isRecursive(operator) || isClosedTerm(analysis, term)) return undefined;
      const local = lookUp(names, operator.id) as Closure | undefined;
      return enter(operator, local ? local.names : names, args, names);
    }
    default:
      return undefined;
  }
}

/** Stops at constant expressions, and at operators that are recursive or built in. */
export function unfold(analysis: Analysis, term: Term, names: Names): Closure {
  let closure: Closure = { term, names };
  for (let inner; (inner = unfoldOnce(analysis, closure)) !== undefined;) closure = inner;
  return closure;
}
