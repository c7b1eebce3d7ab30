/** Finds the temporal properties that every initial state already satisfies, whatever follows it. */
import { builtin, type Program } from '../../../tla/engine/entry/programs.ts';
import { isTemporal, operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import type { ReachedStates } from '../../../tla/engine/entry/searches.ts';
import type { Value } from '../../../tla/engine/entry/values.ts';
import type { Lint } from '../checkTypes.ts';
import { isBuiltin, isConjunction, withinInstances, type ModelTerms } from './modelTerms.ts';

/** A state predicate under which the formula has this value in all behaviours that start there. */
function settling(model: ModelTerms, term: Term, value: boolean): Term | undefined {
  const { span } = term;
  const within = (inner: Term, wrap = (body: Term): Term => body): Term | undefined => {
    const body = settling(model, inner, value);
    return body && wrap(body);
  };
  const combine = (parts: readonly (Term | undefined)[], needsAll: boolean): Term | undefined => {
    const known = parts.filter((each) => each !== undefined);
    if (known.length < (needsAll ? parts.length : 1)) return undefined;
    return builtin(needsAll ? '\\land' : '\\lor', known, span);
  };
  if (!isTemporal(term)) {
    const { readsState, primes } = model.analysis.dependencies(term);
    // A constant is an option of the model, which a cfg may switch off on purpose.
    if (!readsState || primes) return undefined;
    return value ? term : builtin('\\lnot', [term], span);
  }
  if (term.kind === 'let' || term.kind === 'instance')
    return within(term.body, (body) => ({ ...term, body }));
  const operands = operandsOf(term);
  const [first, second] = operands as [Term, Term];
  if (term.kind === 'call') {
    const operator = model.callee(term);
    if (!operator || model.analysis.isRecursive(operator) || operands.some(isTemporal))
      return undefined;
    if (operands.length === 0) return within(operator.body);
    return within(operator.body, (body) => {
      const copy = { ...operator, id: `${operator.id} settled ${value}`, body };
      return { kind: 'let', operators: [copy], body: { ...term, operator: copy }, span };
    });
  }
  if (term.kind === 'binding' && isBuiltin(term, '$BoundedForall', '$BoundedExists')) {
    const name = (term.name === '$BoundedForall') === value ? '$BoundedForall' : '$BoundedExists';
    return within(first, (body) => ({ ...term, name, args: [body] }));
  }
  if (isBuiltin(term, value ? '<>' : '[]')) return within(first);
  if (isBuiltin(term, '\\lnot')) return settling(model, first, !value);
  if (isBuiltin(term, '=>'))
    return combine([settling(model, first, !value), within(second)], !value);
  if (!isConjunction(term) && !isBuiltin(term, '\\lor')) return undefined;
  return combine(
    operands.map((each) => within(each)),
    isConjunction(term) === value,
  );
}

/** `states` are those of the engine's search, whose first one spares most models from loading the program. */
export async function settledProperties(
  model: ModelTerms,
  states: ReachedStates | undefined,
  loadProgram: () => Promise<Program>,
): Promise<Lint[]> {
  if (states?.size === 0) return [];
  const lints: Lint[] = [];
  const first: Value[] = [];
  states?.read(0, first);
  for (const property of model.behaviour.temporal) {
    const predicate = settling(model, withinInstances(property), true);
    const holds = predicate && model.compile(predicate);
    if (holds === undefined || (states && holds(first, first) !== true)) continue;
    const program = await loadProgram();
    let isSettled = true;
    program.init(() => void (isSettled &&= holds(program.next, program.next) === true));
    if (!isSettled) continue;
    lints.push({
      span: property.term.span,
      property: property.name,
      gap: 'initial-states-only',
      cause: 'initial',
      message: `every initial state already makes this formula of ${property.name} true, whatever follows`,
      fix: 'To demand it in every state, put [] before it. To demand that Q follows whenever P holds, write P ~> Q.',
    });
  }
  return lints;
}
