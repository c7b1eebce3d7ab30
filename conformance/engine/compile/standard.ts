// The operators of TLA+'s standard modules, whose definitions there say nothing that could be evaluated.

import { Refused } from '../refused.ts';
import type { Operator, Term } from '../term.ts';
import type { Compiler } from './compiler.ts';
import type { Scope } from './scope.ts';

const arithmetic: Readonly<Record<string, string>> = {
  '+': 'plus',
  '-': 'minus',
  '*': 'times',
  '^': 'power',
  '\\div': 'divided',
  '%': 'remainder',
  '<': 'below',
  '>': 'above',
  '\\leq': 'atMost',
  '\\geq': 'atLeast',
  '..': 'interval',
  '-.': 'negative',
};

/** By module and name, the function of the engine's values. */
const functions: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Naturals: arithmetic,
  Integers: arithmetic,
  Sequences: {
    Len: 'length',
    '\\o': 'concat',
    Append: 'append',
    Head: 'head',
    Tail: 'tail',
    SubSeq: 'subSequence',
    Seq: 'sequencesOver',
  },
  FiniteSets: { Cardinality: 'cardinality', IsFiniteSet: 'isFinite' },
  TLC: {
    ':>': 'onePair',
    '@@': 'joined',
    Permutations: 'permutations',
    TLCEval: 'same',
    ToString: 'shown',
  },
};

const values: Readonly<Record<string, string>> = {
  'Naturals.Nat': 'naturals',
  'Integers.Int': 'integers',
};

/** Their steps and answers depend on more than the state. */
const refused = new Set([
  'Print',
  'PrintT',
  'TLCGet',
  'TLCSet',
  'JavaTime',
  'RandomElement',
  'Any',
  'SortSeq',
]);

const ownName = (name: string): string => name.slice(name.lastIndexOf('!') + 1);

export const isStandard = (name: string, module: string): boolean =>
  `${module}.${ownName(name)}` in values ||
  functions[module]?.[ownName(name)] !== undefined ||
  module === 'TLC';

/** Nat, Int, Seq(S). */
export const isEndlessSet = ({ name, module }: Operator): boolean =>
  `${module}.${ownName(name)}` in values || (module === 'Sequences' && ownName(name) === 'Seq');

/** Undefined: it is defined like any other. */
export function standardOperator(
  c: Compiler,
  { name, module }: Operator,
  args: readonly Term[],
  scope: Scope,
): string | undefined {
  const own = ownName(name);
  const value = values[`${module}.${own}`];
  if (value !== undefined) return value;
  const called = functions[module]?.[own];
  if (called !== undefined)
    return `${called}(${args.map((each) => c.value(each, scope)).join(', ')})`;
  if (module !== 'TLC') return undefined;
  if (own === 'Assert') return asserted(c, args, scope);
  if (refused.has(own)) throw new Refused(`${own} of module TLC`);
  return undefined;
}

function asserted(c: Compiler, [condition, message]: readonly Term[], scope: Scope): string {
  const told = c.later(() => c.value(message!, scope));
  return `asserted(${c.truth(condition!, scope)}, ${told})`;
}
