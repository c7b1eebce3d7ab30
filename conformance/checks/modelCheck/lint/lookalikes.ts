/** Finds expressions that are valid TLA+, but look like others that mean something else. */
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { SetLike } from '../../../tla/engine/entry/values.ts';
import type { Lint } from '../checkTypes.ts';
import { conjunctsOf, descendants, isBuiltin, keyOf, type SpecTerms } from './modelTerms.ts';

type Rule = (term: Term, model: SpecTerms, terms: readonly Term[]) => Lint | undefined;

export function lookalikes(model: SpecTerms): Lint[] {
  const terms = model.usedBodies().flatMap((body) => descendants(body));
  const found = terms.flatMap((term) => rules.flatMap((rule) => rule(term, model, terms) ?? []));
  return [...found, ...incompleteSubscript(model)];
}

const operatorName = (term: Term | undefined): string | undefined =>
  term?.kind === 'call' ? term.operator.name : term?.kind === 'builtin' ? term.name : undefined;

const isSetConstant = (term: Term, { declared }: SpecTerms): boolean =>
  term.kind === 'constant' && declared.values.get(term.id) instanceof SetLike;

/** The operands that must be sets. */
function setOperandsOf(term: Term): readonly Term[] {
  if (term.kind === 'binding') return term.binders.flatMap(({ domain }) => domain ?? []);
  if (isBuiltin(term, '\\in', '\\notin')) return operandsOf(term).slice(1);
  const takesSets =
    isBuiltin(term, '\\union', '\\intersect', '\\', '\\subseteq', 'SUBSET', '$SetOfFcns') ||
    operatorName(term) === 'Cardinality';
  return takesSets ? operandsOf(term) : [];
}

/** The ID of `x` in `x`, `x'`, `x[key]` or `x.field`. */
function baseIdOf(term: Term): string | undefined {
  if (isBuiltin(term, "'", '$FcnApply', '$RcdSelect')) return baseIdOf(operandsOf(term)[0]!);
  return 'id' in term ? term.id : undefined;
}

/** The IDs of the names that get their values from `set`, which is an operand of `term`. */
function namesRangingOver(set: Term, term: Term, terms: readonly Term[]): string[] {
  if (term.kind === 'binding')
    return term.binders
      .filter(({ domain }) => domain === set)
      .flatMap(({ params }) => params.map(({ id }) => id));
  const [left, right] = operandsOf(term);
  if (right !== set) return [];
  if (isBuiltin(term, '\\in', '\\notin')) return [baseIdOf(left!) ?? []].flat();
  return terms
    .filter((each) => setOperandsOf(each).includes(term))
    .flatMap((each) => namesRangingOver(term, each, terms));
}

/** Whether one of the names, or a parameter to which it is passed, stands where a set must. */
function isUsedAsSet(names: readonly string[], model: SpecTerms, terms: readonly Term[]): boolean {
  const ids = new Set(names);
  for (const id of ids)
    for (const term of terms) {
      if (setOperandsOf(term).some((each) => baseIdOf(each) === id)) return true;
      for (const [i, parameter] of model.callee(term)?.params.entries() ?? []) {
        const argument = operandsOf(term)[i];
        if (argument && baseIdOf(argument) === id) ids.add(parameter.id);
      }
    }
  return false;
}

/** `x \in {1..3}`, where the braces make a set whose only element is a set. */
const bracedSet: Rule = (term, model, terms) => {
  if (term.kind !== 'binding' && !isBuiltin(term, '\\in', '\\notin', '$SetOfFcns')) return;
  for (const set of setOperandsOf(term).filter((each) => isBuiltin(each, '$SetEnumerate'))) {
    const [only, ...others] = operandsOf(set);
    if (only === undefined || others.length > 0) continue;
    if (operatorName(only) !== '..' && !isSetConstant(only, model)) continue;
    // As in `\E quorum \in {Nodes} : quorum \subseteq votes`, the braces may be meant.
    if (isUsedAsSet(namesRangingOver(set, term, terms), model, terms)) continue;
    const text = model.text(only.span);
    const message = `this set has one element, which is the whole set ${text}`;
    return { span: set.span, message, fix: `For the elements of ${text}, remove the braces.` };
  }
  return undefined;
};

/** `[Nodes |-> 0]`, which is a record with the field "Nodes". */
const setAsField: Rule = (term, model, terms) => {
  const [field, ...others] = isBuiltin(term, '$RcdConstructor') ? operandsOf(term) : [];
  const [name, value] = field ? operandsOf(field) : [];
  if (name?.kind !== 'string' || others.length > 0) return undefined;
  const id = model.reader.syntax.named(name.value)?.id ?? '';
  if (!(model.declared.values.get(id) instanceof SetLike)) return undefined;
  if (
    terms.some(
      (each) => isBuiltin(each, '$RcdSelect') && keyOf(operandsOf(each)[1]!) === keyOf(name),
    )
  )
    return undefined;
  const text = model.text(value!.span);
  return {
    span: term.span,
    message: `this is a record with one field, named "${name.value}"`,
    fix: `Write [x \\in ${name.value} |-> ${text}] for a function, or [${name.value} -> S] for the set of functions into S.`,
  };
};

/** The keys of each `![a].b = …` of an EXCEPT. */
const exceptPaths = (term: Term): (readonly Term[])[] =>
  isBuiltin(term, '$Except')
    ? operandsOf(term)
        .slice(1)
        .map((change) => operandsOf(operandsOf(change)[0]!))
    : [];

/** `[f EXCEPT !.n = …]` for `![n]`. An EXCEPT ignores a key that the function lacks. */
const parameterAsField: Rule = (term, model, terms) => {
  for (const key of exceptPaths(term).flat()) {
    if (key.kind !== 'string') continue;
    const name = key.value;
    // The keys of a function may be strings that only the cfg names.
    if (model.cfg.constants.some(({ value }) => value.includes(`"${name}"`))) continue;
    if (!terms.some((each) => each.kind === 'parameter' && each.name === name)) continue;
    const keys = new Set(terms.flatMap(exceptPaths).flat());
    if (terms.some((each) => each.kind === 'string' && each.value === name && !keys.has(each)))
      continue;
    const message = `no record has a field "${name}", so this EXCEPT changes nothing there`;
    return {
      span: term.span,
      message,
      fix: `For the value of ${name} as a key, write [${name}] instead of .${name}.`,
    };
  }
  return undefined;
};

/** `[s EXCEPT ![Len(s) + 1] = e]`, which is `s`. */
const exceptBeyondEnd: Rule = (term, model) => {
  const [sequence] = operandsOf(term);
  const isBeyondEnd = ([key]: readonly Term[]): boolean => {
    const [length, step] = operatorName(key) === '+' ? operandsOf(key!) : [];
    if (operatorName(length) !== 'Len' || step?.kind !== 'number' || step.value < 1) return false;
    // A spec may define its own Len, such as the used part of an array.
    if (model.callee(length!) !== undefined) return false;
    return keyOf(operandsOf(length!)[0]!) === keyOf(sequence!);
  };
  if (!exceptPaths(term).some(isBeyondEnd)) return undefined;
  const message = 'an EXCEPT cannot add an element, so this one changes nothing';
  return { span: term.span, message, fix: `Write Append(${model.text(sequence!.span)}, element).` };
};

const primedConstant: Rule = (term) => {
  const [left] = isBuiltin(term, '=') ? operandsOf(term) : [];
  const [constant] = isBuiltin(left, "'") ? operandsOf(left!) : [];
  if (constant?.kind !== 'constant' || constant.operator !== undefined) return undefined;
  return {
    span: term.span,
    message: `${constant.name} is a constant, so this only tests its value`,
    fix: {
      tla: `To change ${constant.name}, declare it under VARIABLES, and give it a value in Init instead of the cfg.`,
    },
  };
};

/** `\A a, b \in S : a # b /\ P`, which fails where both are the same element. */
const conjoinedPremise: Rule = (term) => {
  if (term.kind !== 'binding' || term.name !== '$BoundedForall') return undefined;
  const [first, second] = conjunctsOf(term.args[0]!);
  if (second === undefined || !isBuiltin(first, '/=')) return undefined;
  const [a, b] = operandsOf(first!).map((side) => {
    const binder = term.binders.find(
      ({ params, isTuple }) =>
        !isTuple && side.kind === 'parameter' && params.some(({ id }) => id === side.id),
    );
    return binder?.domain && keyOf(binder.domain);
  });
  if (a === undefined || a !== b) return undefined;
  const message =
    'the \\A also tries the same element for both names, and this conjunct is then false';
  return {
    span: first!.span,
    message,
    fix: 'To consider only different elements, write => after it instead of /\\.',
  };
};

const rules = [
  bracedSet,
  setAsField,
  parameterAsField,
  exceptBeyondEnd,
  primedConstant,
  conjoinedPremise,
];

/** `[][Next]_vars` lets a variable that `vars` omits change freely, which no checker explores. */
function incompleteSubscript(model: SpecTerms): Lint[] {
  const box = model
    .callsOf([model.cfg.specification])
    .flatMap((call) => model.namedConjuncts(call))
    .flatMap((conjunct) => (isBuiltin(conjunct, '[]') ? operandsOf(conjunct) : []))
    .find(
      (term) => isBuiltin(term, '$SquareAct') && operandsOf(term)[0] === model.behaviour.next?.term,
    );
  const operator = box && model.callee(operandsOf(box)[1]!);
  if (operator === undefined) return [];
  const { name, body } = operator;
  if (isBuiltin(body, '$SetEnumerate'))
    return [
      {
        span: body.span,
        message: `${name} is a set, not a tuple`,
        fix: 'Write << and >> instead of the braces.',
      },
    ];
  const terms = model.bodiesFrom([body]).flatMap((each) => descendants(each));
  if (!isBuiltin(body, '$Tuple') || terms.some(({ kind }) => kind === 'instance')) return [];
  const listed = new Set(terms.flatMap((each) => (each.kind === 'variable' ? each.name : [])));
  const missing = model.variables.filter((each) => !listed.has(each)).join(', ');
  if (missing === '') return [];
  const message = `${name} lacks ${missing}, so a step that changes nothing else counts as stuttering`;
  return [{ span: body.span, message, fix: `Add ${missing} to ${name}.` }];
}
