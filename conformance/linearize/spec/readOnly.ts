/** Recognizes actions that never change the state. The search need not branch on those. */
import type { Term } from '../../engine/term.ts';

/**
 * Returns the IDs of variables that every step of `term` leaves unchanged. It may miss some, which
 * only slows the search. `opaque` names the operators whose definitions must not be trusted.
 */
export function unchangedBy(term: Term, opaque: readonly string[]): readonly string[] {
  if (term.kind === 'let') return unchangedBy(term.body, opaque);
  if (term.kind === 'call') return inDefinition(term, opaque, unchangedBy);
  if (term.kind !== 'builtin' && term.kind !== 'binding') return [];
  const inAll = (branches: readonly Term[]): readonly string[] =>
    branches
      .map((each) => unchangedBy(each, opaque))
      .reduce((common, ids) => common.filter((id) => ids.includes(id)));
  switch (term.name) {
    case 'UNCHANGED':
      return variablesIn(term.args[0]!, opaque);
    case '$ConjList':
    case '\\land':
    case '$BoundedExists':
      return term.args.flatMap((each) => unchangedBy(each, opaque));
    case '$DisjList':
    case '\\lor':
      return inAll(term.args);
    case '$IfThenElse':
      return inAll(term.args.slice(1));
    default:
      return [];
  }
}

function variablesIn(term: Term, opaque: readonly string[]): readonly string[] {
  if (term.kind === 'variable') return [term.id];
  if (term.kind === 'call') return inDefinition(term, opaque, variablesIn);
  const isTuple = term.kind === 'builtin' && term.name === '$Tuple';
  return isTuple ? term.args.flatMap((each) => variablesIn(each, opaque)) : [];
}

function inDefinition(
  { operator }: Extract<Term, { kind: 'call' }>,
  opaque: readonly string[],
  find: typeof unchangedBy,
): readonly string[] {
  const name = operator.name.split('!').at(-1)!;
  // Adding the name stops at recursive calls.
  return opaque.includes(name) ? [] : find(operator.body, [...opaque, name]);
}
