/**
 * Explains a liveness counterexample that ends by stuttering although an action is enabled. The
 * counterexample satisfies the spec's fairness conditions, so none of them covers that action.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { Program } from '../../../tla/engine/entry/programs.ts';
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { order, parseState } from '../../../tla/engine/entry/values.ts';
import type { Definition } from '../../../tla/spec/syntax.ts';
import type { Lint } from '../checkTypes.ts';
import { descendants, isBuiltin, type ModelTerms } from './modelTerms.ts';
import type { SearchResult } from '../searchResult.ts';

const listedActionsMax = 4;
const temporalLevel = 3;

export function* missingFairness(
  model: ModelTerms,
  program: Program,
  { trace = [], lasso }: SearchResult,
): Generator<void, Lint[]> {
  const last = trace.at(-1);
  const { next, fairness } = model.behaviour;
  if (!last || !next || (lasso !== 'stuttering' && lasso !== trace.length)) return [];
  const state = parseState(program.variables, last.state);
  const enabled = new Set<string>();
  program.step(state, (action) => {
    const { name, group = name } = program.nextActions[action]!;
    if (program.next.some((value, i) => order(value, state[i]!) !== 0)) enabled.add(group);
  });
  yield;
  const names = [...enabled].slice(0, listedActionsMax);
  if (names.length === 0) return [];
  const { specification, init } = model.cfg;
  const operator = model.reader.named(specification ?? model.cfg.next ?? '');
  if (operator === undefined) return [];
  const unused = specification === undefined ? fairSpecifications(model, operator.id) : [];
  if (unused.length > 0) {
    // Only a further check can tell which of them is fair enough.
    const candidates = unused.map(({ name }) => name).join(' or ');
    const message = `the counterexample stutters for ever in state ${trace.length}, because INIT and NEXT in the cfg leave out the fairness conditions of ${candidates}`;
    const fix = `Replace INIT and NEXT in the cfg with SPECIFICATION ${candidates}.`;
    return [{ span: unused[0]!.span, message, fix }];
  }
  const subscript = subscriptOf(model, operator.body, next.term);
  const nextText = specification === undefined ? operator.name : model.text(next.term.span);
  const conditions = names.map((name) => fairnessOf(model, name, next.term, subscript));
  const condition = conditions.every((each) => each !== undefined)
    ? conditions.join(' /\\ ')
    : `WF_${subscript}(${nextText})`;
  const list = `${names.join(', ')}${enabled.size > names.length ? ' and others' : ''}`;
  const [verb, pronoun] = names.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const cause =
    fairness.length === 0
      ? 'the spec has no fairness condition'
      : `no fairness condition covers ${pronoun}`;
  const change =
    specification === undefined
      ? `define Spec == ${init} /\\ [][${nextText}]_${subscript} /\\ ${condition}, and replace INIT and NEXT in the cfg with SPECIFICATION Spec`
      : `add /\\ ${condition} to ${specification}`;
  return [
    {
      span: operator.span,
      message: `the counterexample stutters for ever in state ${trace.length} although ${list} ${verb} enabled, because ${cause}`,
      fix: `If the system must eventually take ${pronoun}, ${change}.`,
    },
  ];
}

/** The definitions that have a fairness condition, and `[][Next]_v` for the action with this ID. */
function fairSpecifications(model: ModelTerms, nextId: string): Definition[] {
  return model.reader.syntax.visible.filter(({ name, level, arity }) => {
    if (level !== temporalLevel || arity > 0) return false;
    const conjuncts = model.callsOf([name]).flatMap((call) => model.namedConjuncts(call));
    const terms = conjuncts
      .filter((each) => !isBuiltin(each, '=>'))
      .flatMap((each) => descendants(each));
    const isBox = (term: Term): boolean =>
      isBuiltin(term, '$SquareAct') && model.callee(operandsOf(term)[0]!)?.id === nextId;
    return terms.some(isBox) && terms.some((term) => isBuiltin(term, '$WF', '$SF'));
  });
}

/** The `v` of the specification's `[][Next]_v`, or else a tuple of all variables. */
function subscriptOf(model: ModelTerms, specification: Term, next: Term): string {
  const box = model
    .bodiesFrom([specification])
    .flatMap((body) => descendants(body))
    .find((term) => isBuiltin(term, '$SquareAct') && operandsOf(term)[0] === next);
  const text = box && model.text(operandsOf(box)[1]!.span);
  if (text) return text;
  return model.reader.named('vars') ? 'vars' : `<<${model.variables.join(', ')}>>`;
}

/**
 * Writes weak fairness for an action, with a \A for each \E through which Next reaches it. Returns
 * undefined if its arguments cannot be written outside Next.
 */
function fairnessOf(
  model: ModelTerms,
  action: string,
  next: Term,
  subscript: string,
): string | undefined {
  const visited = new Set<string>();
  const search = (term: Term, bounds: readonly string[], ids: readonly string[]): string[] => {
    const isWritable = (each: Term): boolean => {
      const { free, readsState } = model.analysis.dependencies(each);
      return !readsState && [...free].every((id) => ids.includes(id));
    };
    if (term.kind === 'call' && term.operator.name === action) {
      if (!term.args.every(isWritable)) return [];
      const condition = `WF_${subscript}(${model.text(term.span)})`;
      const isQuantified = term.args.length > 0 && bounds.length > 0;
      return [isQuantified ? `(${bounds.join('')}${condition})` : condition];
    }
    if (term.kind === 'binding' && term.name === '$BoundedExists') {
      const binders = term.binders.filter(({ domain, isTuple }) => !isTuple && isWritable(domain!));
      const texts = binders.map(
        ({ params, domain }) =>
          `\\A ${params.map(({ name }) => name).join(', ')} \\in ${model.text(domain!.span)} : `,
      );
      const bound = binders.flatMap(({ params }) => params.map(({ id }) => id));
      return search(term.args[0]!, [...bounds, ...texts], [...ids, ...bound]);
    }
    const operator = model.callee(term);
    if (operator === undefined)
      return operandsOf(term).flatMap((each) => search(each, bounds, ids));
    if (!addIfNew(visited, operator.id)) return [];
    // An argument that has the name of its parameter means the same inside the operator.
    const passed = operator.params.filter(({ name }, i) => {
      const argument = operandsOf(term)[i];
      return argument?.kind === 'parameter' && argument.name === name && isWritable(argument);
    });
    return search(operator.body, bounds, [...ids, ...passed.map(({ id }) => id)]);
  };
  if (model.reader.named(action)?.params.length === 0) return `WF_${subscript}(${action})`;
  return search(next, [], [])[0];
}
