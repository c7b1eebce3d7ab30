// Compiles the built-in operators of TLA+.

import { UnsupportedError } from '../refused.ts';
import type { Term } from '../term.ts';
import { setOf, string, type Domain } from '../value/value.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import type { Compiler } from './compiler.ts';
import { frameCondition } from './unchanged.ts';
import { type Scope, withinEnabled } from './scope.ts';

type Write = (c: Compiler, args: readonly Term[], scope: Scope, term: Term) => string;

/** Compiles an operator to a call of the runtime function with this name. */
const by =
  (name: string): Write =>
  (c, args, scope) =>
    `${name}(${args.map((each) => c.value(each, scope)).join(', ')})`;

const equals: Write = (c, [a, b], scope) => {
  const [one, other] = [c.value(a!, scope), c.value(b!, scope)];
  return `${c.equalTo(other)}(${one}, ${other})`;
};

const applied: Write = (c, [f, argument], scope) => {
  const [whole, key] = [c.value(f!, scope), c.value(argument!, scope)];
  return `${c.isAtom(key) ? 'field' : 'apply'}(${whole}, ${key})`;
};

/** Compiles a conjunction or disjunction with short-circuit evaluation. */
const junction =
  (isAnd: boolean): Write =>
  (c, args, scope) => {
    const { code } = c;
    const parts = args.map((each) =>
      code.apart(() => {
        const truth = (): string => c.truth(each, scope);
        const frame = isAnd ? undefined : frameCondition(c, each, scope);
        return frame === undefined ? truth() : either(c, frame, truth, () => 'false');
      }),
    );
    const [first, ...others] = parts;
    if (others.every(({ lines }) => lines === '')) {
      if (first?.lines) code.add(first.lines);
      return `(${parts.map(({ result }) => result).join(isAnd ? ' && ' : ' || ')})`;
    }
    const [value, end] = [code.fresh('b'), code.fresh('L')];
    code.add(`let ${value} = ${!isAnd};`);
    code.block(`${end}:`, () => {
      for (const { lines, result } of parts)
        code.add(`${lines}\nif (${isAnd ? '!' : ''}(${result})) break ${end};`);
      code.add(`${value} = ${isAnd};`);
    });
    return value;
  };

const negated =
  (write: Write): Write =>
  (c, args, scope, term) =>
    `!${write(c, args, scope, term)}`;

/** Compiles a conditional expression. Only the branch that is taken is evaluated. */
export function either(
  c: Compiler,
  condition: string,
  yes: () => string,
  no: () => string,
): string {
  const { code } = c;
  const [then, otherwise] = [code.apart(yes), code.apart(no)];
  if (then.lines === '' && otherwise.lines === '')
    return `(${condition} ? ${then.result} : ${otherwise.result})`;
  const value = code.fresh('e');
  code.add(`let ${value};`);
  code.add(
    `if (${condition}) {\n${then.lines}\n${value} = ${then.result};\n} else {\n${otherwise.lines}\n${value} = ${otherwise.result};\n}`,
  );
  return value;
}

const pairOf = (term: Term | undefined): readonly [Term, Term] => {
  if (term?.kind === 'builtin' && term.name === '$Pair' && term.args.length === 2)
    return [term.args[0]!, term.args[1]!];
  throw new UnsupportedError('a pair of SANY', term?.span);
};

function cases(c: Compiler, pairs: readonly Term[], scope: Scope): string {
  const [first, ...others] = pairs;
  if (first === undefined) return 'throwNoCaseArm()';
  const [condition, value] = pairOf(first);
  // SANY writes OTHER as a string.
  if (condition.kind === 'string') return c.value(value, scope);
  const yes = (): string => c.value(value, scope);
  return either(c, c.truth(condition, scope), yes, () => cases(c, others, scope));
}

/**
 * Returns a record's domain, which all records with these fields share, and an array expression for
 * its values in the domain's order.
 */
function record(c: Compiler, pairs: readonly Term[], scope: Scope): readonly [Domain, string] {
  const fields = pairs.map((each) => {
    const [name, value] = pairOf(each);
    if (name.kind !== 'string') throw new UnsupportedError('a field without a name', name.span);
    return [string(name.value), c.value(value, scope)] as const;
  });
  const { domain } = setOf(fields.map(([name]) => name));
  const values: string[] = [];
  for (const [name, value] of fields) values[domain.at(name)] = value;
  return [domain, `[${values.join(', ')}]`];
}

/**
 * Applies the updates of `[f EXCEPT ![a].b = e, ...]` in order. A key outside the domain changes
 * nothing.
 */
const except: Write = (c, [whole, ...pairs], scope) => {
  let value = c.code.toVariable(c.value(whole!, scope));
  for (const pair of pairs) {
    const [path, by] = pairOf(pair);
    const places = (path as Extract<Term, { kind: 'builtin' }>).args;
    const keys = places.map((each) => c.code.toVariable(c.value(each, scope)));
    value = changedAt(c, value, keys, (at) => c.value(by, { ...scope, at }));
  }
  return value;
};

function changedAt(
  c: Compiler,
  whole: string,
  [key, ...others]: readonly string[],
  by: (at: string) => string,
): string {
  if (key === undefined) return by(whole);
  const { code } = c;
  const [place, value, old] = [code.fresh('i'), code.fresh('u'), code.fresh('o')];
  code.add(`let ${value} = asFunction(${whole});`);
  code.add(`const ${place} = keyIndex(${value}, ${key});`);
  code.block(`if (${place} >= 0)`, () => {
    code.add(`const ${old} = ${value}.values[${place}];`);
    code.add(`${value} = changed(${value}, ${place}, ${changedAt(c, old, others, by)});`);
  });
  code.add(`else checkExceptKey(${value}, ${key});`);
  return value;
}

/**
 * Compiles UNCHANGED. A tuple of variables, even behind a definition, is compared variable by
 * variable.
 */
const unchanged: Write = (c, [term], scope) => {
  if (scope.isNext) throw new UnsupportedError('UNCHANGED of the next state', term!.span);
  const parts = c.places === undefined ? tupleOf(c, term!, scope) : undefined;
  const all = parts === undefined || parts.length === 0 ? [term!] : parts;
  const isOwn = scope.substitution === undefined && c.places === undefined;
  const indexes = all.map((each) =>
    isOwn && each.kind === 'variable' ? c.declared.variables.get(each.id) : undefined,
  );
  const tests = all.map((each, i) => {
    const isEqual = `equal(${c.value(each, scope)}, ${c.value(each, { ...scope, isNext: true })})`;
    const index = indexes[i];
    // An unchanged value is usually the same object, which `===` detects without a call.
    return index === undefined ? isEqual : `(s${index} === n${index} || ${isEqual})`;
  });
  if (indexes.includes(undefined)) return `(${tests.join(' && ')})`;
  const bits = indexes.reduce<number>((found, each) => found | variableBit(each), 0);
  return `((touched & ${bits}) === 0 || (${tests.join(' && ')}))`;
};

/**
 * Flattens nested tuples of variables. Returns undefined if they contain any other expression,
 * whose evaluation could fail.
 */
function tupleOf(c: Compiler, term: Term, scope: Scope): readonly Term[] | undefined {
  if (term.kind === 'call' && term.args.length === 0) {
    const { id, body } = term.operator;
    const isOwn = !c.declared.operators.has(id) && !c.declared.values.has(id);
    return isOwn && !scope.names.has(id) ? tupleOf(c, body, scope) : undefined;
  }
  if (term.kind !== 'builtin' || term.name !== '$Tuple') return undefined;
  const parts = term.args.map((each) =>
    each.kind === 'variable' ? [each] : tupleOf(c, each, scope),
  );
  return parts.every((each) => each !== undefined) ? parts.flat() : undefined;
}

/**
 * Compiles the operand of a temporal operator to a thunk that reuses no value of the current state.
 */
function inEachState(c: Compiler, operand: Term, scope: Scope): string {
  if (!c.hasLasso) throw new UnsupportedError('a temporal formula', operand.span);
  return c.later(() => c.truth(operand, withinEnabled({ ...scope, isNext: true })));
}

export const builtins: Readonly<Record<string, Write>> = {
  // Internal operators, not part of TLA+: they call an `ArgumentFilter` of
  // conformance/engine/actionSteps.ts.
  $Narrowed: (c, [filter, set], scope) =>
    `${c.value(filter!, scope)}.narrow(${c.value(set!, scope)})`,
  $Accepts: (c, [filter, operand, isFinal], scope) =>
    `${c.value(filter!, scope)}.accepts(${c.later(() => c.value(operand!, scope))}, ${c.value(isFinal!, scope)})`,
  TRUE: () => 'true',
  FALSE: () => 'false',
  BOOLEAN: () => 'booleans',
  STRING: () => 'allStrings',
  '=': equals,
  '/=': negated(equals),
  '\\lnot': (c, [a], scope) => `!${c.truth(a!, scope)}`,
  '\\neg': (c, [a], scope) => `!${c.truth(a!, scope)}`,
  '\\land': junction(true),
  $ConjList: junction(true),
  '\\lor': junction(false),
  $DisjList: junction(false),
  '=>': (c, [a, b], scope) =>
    either(
      c,
      c.truth(a!, scope),
      () => c.truth(b!, scope),
      () => 'true',
    ),
  '\\equiv': (c, [a, b], scope) => `(${c.truth(a!, scope)} === ${c.truth(b!, scope)})`,
  '\\in': by('isIn'),
  '\\notin': negated(by('isIn')),
  '\\subseteq': by('isSubset'),
  '\\union': by('union'),
  '\\cup': by('union'),
  '\\intersect': (c, [a, b], scope) =>
    `filtered(${c.value(a!, scope)}, ${c.value(b!, scope)}, true)`,
  '\\cap': (c, [a, b], scope) => `filtered(${c.value(a!, scope)}, ${c.value(b!, scope)}, true)`,
  '\\': (c, [a, b], scope) => `filtered(${c.value(a!, scope)}, ${c.value(b!, scope)}, false)`,
  SUBSET: by('powerSet'),
  UNION: by('unionOf'),
  DOMAIN: by('domainSet'),
  '[]': (c, [a], scope) => `lasso.always(${inEachState(c, a!, scope)})`,
  '<>': (c, [a], scope) => `lasso.eventually(${inEachState(c, a!, scope)})`,
  '~>': (c, [a, b], scope) =>
    `lasso.always(() => !(${inEachState(c, a!, scope)})() || lasso.eventually(${inEachState(c, b!, scope)}))`,
  '\\cdot': (c, actions, scope) => `(${c.composed(actions, scope)}.length > 0)`,
  UNCHANGED: unchanged,
  ENABLED: (c, [action], scope) => c.enabled(action!, scope),
  "'": (c, [a], scope) => {
    if (scope.isNext) throw new UnsupportedError('a prime within a prime', a!.span);
    return c.value(a!, { ...scope, isNext: true });
  },
  $SetEnumerate: (c, args, scope) =>
    args.length === 0
      ? 'emptySet'
      : `${args.length === 1 ? 'new SetValue' : 'setOf'}([${args.map((each) => c.value(each, scope)).join(', ')}])`,
  $Tuple: (c, args, scope) =>
    args.length === 0
      ? 'emptyTuple'
      : `tuple([${args.map((each) => c.value(each, scope)).join(', ')}])`,
  $SetOfFcns: by('functionsFrom'),
  $CartesianProd: (c, args, scope) =>
    `product([${args.map((each) => c.value(each, scope)).join(', ')}])`,
  $RcdConstructor: (c, args, scope) => {
    const [domain, values] = record(c, args, scope);
    return `new Fcn(${c.constantObject(domain)}, ${values})`;
  },
  $SetOfRcds: (c, args, scope) => {
    const [domain, ranges] = record(c, args, scope);
    return `recordsOf(${c.constantObject(domain)}, ${ranges})`;
  },
  $RcdSelect: applied,
  $FcnApply: applied,
  $Except: except,
  $IfThenElse: (c, [condition, yes, no], scope) =>
    either(
      c,
      c.truth(condition!, scope),
      () => c.value(yes!, scope),
      () => c.value(no!, scope),
    ),
  $Case: (c, args, scope) => cases(c, args, scope),
  // `[A]_v` means `A \/ UNCHANGED v`.
  $SquareAct: (c, [action, subscript], scope, term) => {
    const ways = [action!, same(subscript!, term)];
    // Many steps of a trace spec stutter, and that is much cheaper to test.
    const isPure = c.hasHost && (c.analysis.needs(term).variables & volatileBit) === 0;
    return junction(false)(c, isPure ? ways.toReversed() : ways, scope, term);
  },
  $AngleAct: (c, [action, subscript], scope, term) =>
    either(
      c,
      c.truth(action!, scope),
      () => `!${c.truth(same(subscript!, term), scope)}`,
      () => 'false',
    ),
};

const unchangedTerms = new WeakMap<Term, Term>();
/**
 * Returns the term `UNCHANGED subscript`. It is cached because other caches are keyed by term
 * identity.
 */
export function same(subscript: Term, { span }: Term): Term {
  const known = unchangedTerms.get(subscript);
  if (known !== undefined) return known;
  const made: Term = { kind: 'builtin', name: 'UNCHANGED', args: [subscript], span };
  unchangedTerms.set(subscript, made);
  return made;
}
