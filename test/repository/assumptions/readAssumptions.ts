/** Splits a module's ASSUME statements into conjuncts, which the engine evaluates one by one. */
import { instantiateCode } from '../../../conformance/tla/engine/entry/programs.ts';
import {
  operandsOf,
  orderRules,
  TermReader,
  writeTerm,
} from '../../../conformance/tla/engine/entry/terms.ts';
import type { Term } from '../../../conformance/tla/engine/entry/terms.ts';
import { parseValue } from '../../../conformance/tla/engine/tlaValues.ts';
import { FirstSeenOrder } from '../../../conformance/tla/engine/value/tlcOrder.ts';
import { loadSyntax, type SpecSource } from '../../../conformance/tla/spec/loadSpec.ts';

/** Values by the name of a constant, or of a definition that they replace. A string is TLA+ text. */
export type Constants = Readonly<Record<string, number | string>>;

export interface Conjunct {
  /** As `Module.tla:line:column`. */
  readonly place: string;
  /** The constants that it reads, also through definitions and instances. */
  readonly constants: readonly string[];
  /** Throws if one of those constants has no value. */
  readonly holdsFor: (values: Constants) => boolean;
}

function conjunctsOf(term: Term): readonly Term[] {
  if (term.kind === 'builtin' && term.name === '\\land') return term.args.flatMap(conjunctsOf);
  if (term.kind === 'call' && term.args.length === 0) return conjunctsOf(term.operator.body);
  if (term.kind === 'instance')
    return conjunctsOf(term.body).map((body) => ({ ...term, body, span: body.span }));
  return [term];
}

type ConstantTerm = Extract<Term, { kind: 'constant' }>;

function constantsIn(root: Term): ConstantTerm[] {
  // A set visits the body of a recursive operator only once.
  const terms = new Set([root]);
  for (const term of terms) {
    for (const part of partsOf(term)) terms.add(part);
  }
  return [...terms].filter((term) => term.kind === 'constant');
}

function partsOf(term: Term): readonly Term[] {
  if (term.kind === 'instance')
    return constantsIn(term.body).map((each) => term.substitutions.get(each.id) ?? each);
  if (term.kind === 'call' || term.kind === 'operator')
    return [term.operator.body, ...operandsOf(term)];
  if (term.kind === 'binding')
    return [...term.binders.flatMap(({ domain }) => domain ?? []), ...term.args];
  return term.kind === 'let' ? [term.body] : operandsOf(term);
}

/**
 * Omits the assumptions of the modules that this one extends. Definitions that are among the `given`
 * names count as constants, as they do if a cfg assigns them.
 */
export async function readAssumptions(
  source: SpecSource,
  given: readonly string[],
): Promise<Conjunct[]> {
  const syntax = await loadSyntax(source);
  const order = new FirstSeenOrder(await orderRules({ ...source, cfgText: '' }));
  // The reader needs only the names. Each evaluation brings its own values.
  const reader = new TermReader(
    syntax,
    given.map((name) => ({ name, kind: '=', value: '0' })),
  );
  const toConjunct = (term: Term): Conjunct => {
    const constants = constantsIn(term);
    const place = `${term.span.module}.tla:${term.span.line}:${term.span.column}`;
    const holdsFor = (byName: Constants): boolean => {
      const entries = constants.map(({ id, name }) => {
        const value = byName[name];
        if (value === undefined) throw new Error(`${place} needs a value for ${name}`);
        // A number bypasses the parser, because a large table's bucket exceeds TLC's 32 bits.
        return [id, typeof value === 'number' ? integer(name, value) : parseValue(value)] as const;
      });
      const declared = { variables: new Map<string, number>(), values: new Map(entries) };
      const code = writeTerm(syntax, declared, term, { mode: 'value' });
      return instantiateCode(code, { order }).functions['run']!() === true;
    };
    return { place, constants: [...new Set(constants.map(({ name }) => name))], holdsFor };
  };
  return syntax.assumptions
    .filter(({ span }) => span.module === syntax.root)
    .flatMap(({ body }) => conjunctsOf(reader.term(body!)).map(toConjunct));
}

/** The engine takes every number for an integer, so it would find 0.5 in Nat. */
function integer(name: string, value: number): number {
  if (!Number.isInteger(value)) throw new Error(`${name} is ${value}, which is not an integer`);
  return value;
}
