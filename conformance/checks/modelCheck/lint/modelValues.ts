/** Finds values of a cfg that never equal what they are compared with, which is no error. */
import type { Term } from '../../../tla/engine/entry/terms.ts';
import {
  asFunction,
  Atom,
  elements,
  FcnLike,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { closestName } from '../../../base/text/closestName.ts';
import type { Lint } from '../checkTypes.ts';
import { comparedStrings, mayMakeStrings } from './literals.ts';
import { descendants, type PropertyTerms, type SpecTerms } from './modelTerms.ts';

/** Finds "a" in an action's comparison or in a constant, where the cfg has `Nodes = {a, b}`. */
export function stringsForModelValues(model: SpecTerms): Lint[] {
  const { values } = model.declared;
  const atoms = [...values.values()].flatMap(atomsIn);
  const unreported = new Set(atoms.flatMap(({ isModel, text }) => (isModel ? text : [])));
  const stringsOf = (term: Term): { value: string; span: Term['span'] }[] =>
    term.kind === 'constant'
      ? atomsIn(values.get(term.id) ?? false)
          .filter(({ isModel }) => !isModel)
          .map(({ text }) => ({ value: text, span: term.span }))
      : comparedStrings(model, term);
  const system = model.bodiesFrom(model.systemRoots()).flatMap((body) => descendants(body));
  const used = model.usedBodies().flatMap((body) => descendants(body));
  return [...system, ...used.filter(({ kind }) => kind === 'constant')]
    .flatMap(stringsOf)
    .filter(({ value }) => unreported.delete(value))
    .map(({ value, span }) => ({
      span,
      message: `the string "${value}" never equals the cfg's model value ${value}`,
      fix: `If they mean the same, write ${value} with quotes everywhere or nowhere.`,
    }));
}

/** Finds a value of the cfg that a property compares with the state, but that cannot get into one. */
export function unreachableValues(model: SpecTerms, properties: readonly PropertyTerms[]): Lint[] {
  const { values } = model.declared;
  const idOf = (term: Term): string => (term.kind === 'constant' ? term.id : '');
  const atomsOf = (term: Term): Atom[] => atomsIn(values.get(idOf(term)) ?? false);
  const system = model.bodiesFrom(model.systemRoots()).flatMap((body) => descendants(body));
  if (mayMakeStrings(model, system)) return [];
  const known = new Set([
    ...[...new Map(system.map((term) => [idOf(term), term])).values()]
      .flatMap(atomsOf)
      .map(({ text }) => text),
    ...[...system, ...properties.flatMap(({ terms }) => terms)].flatMap((term) =>
      term.kind === 'string' ? term.value : [],
    ),
  ]);
  const isSuspect = (term: Term, { isModel, text }: Atom): boolean => {
    const isNearMiss = closestName(text, known) !== undefined;
    // A set that has nothing in common with the state may only supply a quantifier's range.
    if (!(values.get(idOf(term)) instanceof Atom))
      return isNearMiss || atomsOf(term).some((each) => known.has(each.text));
    // A single value may be an option, or a null value of a refinement mapping.
    return isModel && isNearMiss && text !== model.reader.syntax.definition(idOf(term))?.name;
  };
  const reported = new Set<string>();
  return properties.flatMap(({ name: property, terms }) =>
    terms.flatMap((term): Lint[] => {
      const atom = atomsOf(term).find((each) => !known.has(each.text) && isSuspect(term, each));
      if (atom === undefined || reported.has(atom.text)) return [];
      reported.add(atom.text);
      const closest = closestName(atom.text, known);
      const message = `the cfg gives this constant of ${property} the value ${atom.text}, which no action can produce`;
      const fix = closest === undefined ? 'Correct it in the cfg.' : `Did you mean ${closest}?`;
      return [{ span: term.span, property, gap: 'ineffective-formula', message, fix }];
    }),
  );
}

function atomsIn(value: Value): Atom[] {
  if (typeof value !== 'object') return [];
  if (value instanceof Atom) return [value];
  return (value instanceof FcnLike ? asFunction(value).values : elements(value)).flatMap(atomsIn);
}
