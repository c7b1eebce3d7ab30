// Compiles the enumeration of the actions' constant arguments. For the disjunct
// `\E n \in Node : \E m \in Peers(n) : Send(n, m)`, that is two loops which report each `[n, m]`.
//
// Invariant: the loops are those of the formulas that TLC evaluates in spec/arguments.ts.

import type { Disjunct } from '../spec/actions.ts';
import type { Cfg } from '../spec/cfg.ts';
import type { Leaf, LeafContext } from '../spec/nextLeaves.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import { builtin } from './actionSteps.ts';
import { forEachInTlcOrder } from './compile/bindings.ts';
import { rootScope, type Scope } from './compile/scope.ts';
import { formOf } from './compile/setForm.ts';
import { UnsupportedError } from './errors.ts';
import type { CompiledCode } from './program.ts';
import type { Binder, Term, TermReader } from './term.ts';
import { writerFor } from './write.ts';

interface ArgumentSources {
  readonly disjuncts: readonly Disjunct[];
  /** The syntax of each disjunct. */
  readonly leaves: readonly Leaf[];
  readonly assumptions: readonly Definition[];
}

/** The binders of these names. The parameter of an expanded operator ranges over its one operand. */
function bindersIn(reader: TermReader, layer: LeafContext, names: readonly string[]): Binder[] {
  if (layer.kind === 'siblings') return [];
  if (layer.kind === 'exists') {
    const { binders } = reader.term(layer.expression) as Extract<Term, { kind: 'binding' }>;
    return binders.filter(({ params }) => params.some(({ name }) => names.includes(name)));
  }
  const operands = reader.syntax.operands(layer.expression);
  return reader.operator(layer.operator).params.flatMap((param, position) => {
    if (!names.includes(param.name)) return [];
    const operand = reader.term(operands[position]!);
    if (param.arity > 0 || formOf(operand) === 'unsorted')
      throw new UnsupportedError('an operator or a lazy union as an argument', operand.span);
    const domain = builtin('$SetEnumerate', [operand], operand.span);
    return [{ params: [param], isTuple: false, domain }];
  });
}

function constantOperands(reader: TermReader, leaf: Leaf, { params }: Disjunct): Term[] {
  const { syntax } = reader;
  const declared = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
  const operands = syntax.operands(leaf.expression);
  return params.map((name) => reader.term(operands[declared.indexOf(name)]!));
}

/**
 * Compiles functions `arguments0`, `arguments1` and so on, which pass each combination of a
 * disjunct's arguments to a callback, and a function `assumptionsHold`.
 */
export function writeArguments(
  syntax: SpecSyntax,
  cfg: Cfg,
  { disjuncts, leaves, assumptions }: ArgumentSources,
): CompiledCode {
  const { reader, c, writer } = writerFor(syntax, cfg);
  const exported = disjuncts.map((disjunct, i) => {
    const leaf = leaves[i]!;
    const names = disjunct.binders.flatMap((binder) => binder.names);
    if (new Set(names).size < names.length)
      throw new UnsupportedError(`a name that is bound twice around ${disjunct.action}`);
    const operands = constantOperands(reader, leaf, disjunct);
    const writeLoops = ([binder, ...inner]: readonly Binder[], scope: Scope): void => {
      if (binder === undefined) {
        const values = operands.map((operand) => c.code.toVariable(c.value(operand, scope)));
        c.code.add(`onArguments([${values.join(', ')}]);`);
      } else forEachInTlcOrder(c, [binder], scope, (innerScope) => writeLoops(inner, innerScope));
    };
    const binders = leaf.path.flatMap((layer) => bindersIn(reader, layer, names));
    c.code.defineFunction(`arguments${i}`, ['onArguments'], () => writeLoops(binders, rootScope));
    return `arguments${i}`;
  });
  c.code.defineFunction('assumptionsHold', [], () => {
    for (const body of assumptions.flatMap((each) => each.body ?? []))
      c.code.add(`if (!(${c.truth(reader.term(body), rootScope)})) return false;`);
    c.code.add('return true;');
  });
  return writer.finish([...exported, 'assumptionsHold']);
}
