/**
 * Finds the view fields and the variables that a formula reads. It follows views through calls,
 * LETs, quantifiers and collections, so that `s.term` counts if `s` is a view but not if it is a
 * log entry.
 */
import { isStandard, type Operator, type Term } from '../../../tla/engine/entry/terms.ts';
import { shippedModules } from './views.ts';

/** What an expression holds: 0 for no view, 1 for a view, 2 for a collection of views, and so on. */
type Depth = number;

export interface Reads {
  /** The fields that are selected by name. */
  readonly fields: Set<string>;
  readonly variables: Set<string>;
  /** The IDs of the operators that are called. */
  readonly operators: Set<string>;
  /** Whether a view is also used as a whole, as in a comparison, so that any field may matter. */
  usesWholeView: boolean;
}

const collections = new Set(['$SetEnumerate', '$Tuple']);
const comprehensions = new Set(['$SetOfAll', '$FcnConstructor']);
/** These yield one of their operands. */
const choices = new Set(["'", '$IfThenElse', '$Case', '$Pair']);
const wrap = (depth: Depth): Depth => (depth === 0 ? 0 : depth + 1);

export function readsOf(terms: readonly Term[]): Reads {
  const reads: Reads = {
    fields: new Set(),
    variables: new Set(),
    operators: new Set(),
    usesWholeView: false,
  };
  const depths = new Map<string, Depth>();
  const active = new Set<string>();

  function call(operator: Operator, args: readonly Depth[]): Depth {
    const key = `${operator.id} ${args.join()}`;
    reads.operators.add(operator.id);
    if (active.has(key) || args.some((depth) => depth > 3)) return opaque(args);
    active.add(key);
    operator.params.forEach(({ id }, i) => depths.set(id, args[i] ?? 0));
    const depth = visit(operator.body);
    active.delete(key);
    return depth;
  }

  function opaque(args: readonly Depth[]): Depth {
    if (args.some((depth) => depth > 0)) reads.usesWholeView = true;
    return 0;
  }

  function visitBuiltin({ name, args, span }: Extract<Term, { kind: 'builtin' }>): Depth {
    // A shipped rule [A]_node holds on any step that changes none of the fields that A reads.
    if (name === '$SquareAct' && shippedModules.includes(span.module)) return visit(args[0]!);
    const operands = args.map(visit);
    const [first = 0] = operands;
    if (name === '$RcdSelect' || name === '$FcnApply') {
      if (first !== 1) return Math.max(0, first - 1);
      if (args[1]?.kind !== 'string') return opaque(operands);
      reads.fields.add(args[1].value);
      return 0;
    }
    if (collections.has(name)) return wrap(Math.max(0, ...operands));
    return choices.has(name) ? Math.max(0, ...operands) : opaque(operands);
  }

  function visitBinding({ name, binders, args }: Extract<Term, { kind: 'binding' }>): Depth {
    let element = 0;
    for (const { params, domain, isTuple } of binders) {
      element = Math.max(0, (domain ? visit(domain) : 0) - 1);
      if (isTuple) element = opaque([element]);
      for (const { id } of params) depths.set(id, element);
    }
    const body = Math.max(0, ...args.map(visit));
    if (comprehensions.has(name)) return wrap(body);
    if (name === '$SubsetOf') return wrap(element);
    return name === '$BoundedChoose' ? element : opaque([body]);
  }

  function visit(term: Term): Depth {
    switch (term.kind) {
      case 'variable':
      case 'constant':
      case 'parameter': {
        const args = term.args.map(visit);
        if (term.kind === 'constant' && term.operator) return call(term.operator, args);
        if (depths.has(term.id) || term.kind !== 'variable')
          return opaque(args) + (depths.get(term.id) ?? 0);
        reads.variables.add(term.name);
        return term.name === 'node' ? 2 : 0;
      }
      case 'call': {
        const args = term.args.map(visit);
        const { operator } = term;
        // The definitions of standard operators are placeholders.
        return isStandard(operator.name, operator.module) ? opaque(args) : call(operator, args);
      }
      case 'builtin':
        return visitBuiltin(term);
      case 'binding':
        return visitBinding(term);
      case 'operator':
        return opaque([call(term.operator, [])]);
      case 'instance':
        for (const [id, substitute] of term.substitutions) depths.set(id, visit(substitute));
        return visit(term.body);
      case 'let':
        return visit(term.body);
      case 'number':
      case 'string':
      case 'at':
        return 0;
    }
  }

  opaque(terms.map(visit));
  return reads;
}
