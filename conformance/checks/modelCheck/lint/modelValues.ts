/**
 * Finds a string that stands for a model value, such as "a" where the cfg has `Nodes = {a, b}`. The
 * two are never equal, and comparing them is no error.
 *
 * A spec may well use a string and a model value of the same name for unrelated things. So the
 * variables, constants, parameters, record fields and literals are grouped, by union-find, whenever
 * the spec compares or assigns them, and only a pair within one group is reported. A set, sequence
 * or function is identified with its elements.
 */
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import {
  asFunction,
  Atom,
  elements,
  FcnLike,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { closestName } from '../../../base/text/closestName.ts';
import type { Lint } from '../checkTypes.ts';
import { mayMakeStrings } from './literals.ts';
import {
  descendants,
  isBuiltin,
  spanKey,
  type PropertyTerms,
  type SpecTerms,
} from './modelTerms.ts';

const comparisons = ['=', '/=', '\\in', '\\notin', '\\subseteq'];
/** The operators whose result has the elements of their first operand. */
const selections = ['$FcnApply', "'"];
const combinations = [
  '$SetEnumerate',
  '$Case',
  '$SetOfAll',
  '$FcnConstructor',
  '\\union',
  '\\cup',
  '\\intersect',
  '\\cap',
  '\\',
  'SUBSET',
  'UNION',
  '$NonRecursiveFcnSpec',
];

export function stringsForModelValues(model: SpecTerms): Lint[] {
  const cfgAtoms = [...model.declared.values].flatMap(([id, value]) =>
    atomsIn(value).map((atom) => ({ id, atom })),
  );
  const modelValues = cfgAtoms.filter(({ atom }) => atom.isModel);
  if (modelValues.length === 0) return [];
  const terms = model.usedBodies().flatMap((body) => descendants(body));
  const stringsOf = (term: Term): string[] =>
    term.kind === 'string'
      ? [term.value]
      : cfgAtoms.flatMap(({ id, atom }) =>
          term.kind === 'constant' && term.id === id && !atom.isModel ? atom.text : [],
        );
  const candidates = terms.flatMap((term) =>
    stringsOf(term).flatMap((text) =>
      modelValues.filter(({ atom }) => atom.text === text).map(({ id }) => ({ term, text, id })),
    ),
  );
  if (candidates.length === 0) return [];
  const groups = new Groups(model, terms);
  const lints = new Map<string, Lint>();
  for (const { term, text, id } of candidates) {
    const key = term.kind === 'constant' ? term.id : spanKey(term.span);
    if (lints.has(key) || !groups.areRelated(key, id)) continue;
    const constant = model.reader.syntax.definition(id)?.name;
    const subject = term.kind === 'constant' ? ` of ${term.name}` : '';
    lints.set(key, {
      span: term.span,
      message: `the string "${text}"${subject} is compared with the model value ${text}${constant === text ? '' : ` of ${constant}`}, but they are never equal`,
      fix:
        term.kind === 'constant'
          ? `In the cfg, write ${text} with quotes everywhere or nowhere.`
          : constant === text
            ? `Write ${text} without quotes.`
            : `Write "${text}" with quotes in the cfg too, or declare a CONSTANT ${text}, set ${text} = ${text} in the cfg, and use it here.`,
    });
  }
  return [...lints.values()];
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
  // A single value may be an option, or a null value of a refinement mapping.
  const isSuspect = (term: Term, { isModel, text }: Atom): boolean =>
    !(values.get(idOf(term)) instanceof Atom) ||
    (isModel &&
      text !== model.reader.syntax.definition(idOf(term))?.name &&
      closestName(text, known) !== undefined);
  const reported = new Set<string>();
  return properties.flatMap(({ name: property, terms }) =>
    terms.flatMap((term): Lint[] => {
      const atom = atomsOf(term).find((each) => !known.has(each.text) && isSuspect(term, each));
      if (atom === undefined || reported.has(atom.text)) return [];
      reported.add(atom.text);
      const closest = closestName(atom.text, known);
      const message = `the cfg gives this constant of ${property} the value ${atom.text}, which no action can produce`;
      const fix = closest === undefined ? 'Correct it in the cfg.' : `Did you mean ${closest}?`;
      return [{ span: term.span, property, gap: 'unknown-string', message, fix }];
    }),
  );
}

function atomsIn(value: Value): Atom[] {
  if (typeof value !== 'object') return [];
  if (value instanceof Atom) return [value];
  return (value instanceof FcnLike ? asFunction(value).values : elements(value)).flatMap(atomsIn);
}

const fieldKey = (name: Term | undefined): string[] =>
  name?.kind === 'string' ? [`.${name.value}`] : [];

class Groups {
  readonly #model: SpecTerms;
  readonly #parents = new Map<string, string>();
  readonly #sourcesByOperator = new Map<string, readonly string[]>();

  constructor(model: SpecTerms, terms: readonly Term[]) {
    this.#model = model;
    for (const term of terms) this.#relate(term);
  }

  areRelated(first: string, second: string): boolean {
    return this.#root(first) === this.#root(second);
  }

  #root(key: string): string {
    let root = key;
    while (this.#parents.has(root)) root = this.#parents.get(root)!;
    if (root !== key) this.#parents.set(key, root);
    return root;
  }

  #join(keys: readonly string[], terms: readonly (Term | undefined)[]): void {
    const all = [...keys, ...terms.flatMap((term) => (term ? this.#sources(term) : []))];
    const [first, ...others] = new Set(all.map((key) => this.#root(key)));
    for (const root of others) this.#parents.set(root, first!);
  }

  #relate(term: Term): void {
    const operands = operandsOf(term);
    if (isBuiltin(term, ...comparisons)) this.#join([], operands);
    if (isBuiltin(term, '=', '/=') && operands.every((each) => isBuiltin(each, '$Tuple')))
      for (const [i, left] of operandsOf(operands[0]!).entries())
        this.#join([], [left, operandsOf(operands[1]!)[i]]);
    if (isBuiltin(term, '$RcdConstructor', '$SetOfRcds'))
      for (const [name, value] of operands.map(operandsOf)) this.#join(fieldKey(name), [value]);
    if (isBuiltin(term, '$Except'))
      for (const [path, value] of operands.slice(1).map(operandsOf)) {
        const field = fieldKey(operandsOf(path!).findLast(({ kind }) => kind === 'string'));
        this.#join(field, field.length > 0 ? [value] : [operands[0], value]);
      }
    if (term.kind === 'binding')
      for (const { params, domain } of term.binders)
        for (const { id } of params) this.#join([id], [domain]);
    if (term.kind === 'instance')
      for (const [id, substitute] of term.substitutions) this.#join([id], [substitute]);
    for (const [i, { id }] of this.#model.callee(term)?.params.entries() ?? [])
      this.#join([id], [operands[i]]);
  }

  /** The keys of the names and literals from which the term's value may come. */
  #sources(term: Term): readonly string[] {
    const of = (terms: readonly Term[]): string[] => terms.flatMap((each) => this.#sources(each));
    const operator = this.#model.callee(term);
    if (operator !== undefined) {
      if (!this.#sourcesByOperator.has(operator.id)) {
        this.#sourcesByOperator.set(operator.id, []);
        this.#sourcesByOperator.set(operator.id, [...new Set(of([operator.body]))]);
      }
      return this.#sourcesByOperator.get(operator.id)!;
    }
    if (term.kind === 'string') return [spanKey(term.span)];
    if ('id' in term) return [term.id];
    if (term.kind === 'let' || term.kind === 'instance') return of([term.body]);
    if (term.kind === 'call') {
      const { name, module } = term.operator;
      return module === 'Sequences' && name !== 'Len' ? of(term.args) : [];
    }
    const operands = operandsOf(term);
    if (term.kind === 'binding' && isBuiltin(term, '$BoundedChoose', '$SubsetOf'))
      return term.binders.flatMap(({ params }) => params.map(({ id }) => id));
    // The components of a tuple are unrelated, unless it is evidently a list.
    if (isBuiltin(term, '$Tuple'))
      return operands.length === 1 || operands.every(({ kind }) => kind === 'string')
        ? of(operands)
        : [];
    if (isBuiltin(term, '$RcdSelect')) return fieldKey(operands[1]);
    if (isBuiltin(term, '$Except', ...selections)) return of(operands.slice(0, 1));
    if (isBuiltin(term, '$IfThenElse', '$Pair', '$SetOfFcns')) return of(operands.slice(1));
    return isBuiltin(term, ...combinations) ? of(operands) : [];
  }
}

/** A cfg reads `True` as a model value, which equals neither TRUE nor FALSE. */
export function misspeltBooleans({ cfg, reader: { syntax } }: SpecTerms): Lint[] {
  return cfg.constants.flatMap(({ name, kind, value }): Lint[] => {
    if (kind !== '=' || !/^([Tt]rue|[Ff]alse)$/.test(value)) return [];
    const span = syntax.named(name)?.span;
    if (span === undefined || syntax.named(value) !== undefined) return [];
    const message = `the cfg gives ${name} the model value ${value}, which is neither TRUE nor FALSE`;
    return [{ span, message, fix: `Write ${value.toUpperCase()} in the cfg.` }];
  });
}
