// Compiles the operators that bind names: quantifiers, CHOOSE, set comprehensions and function
// constructors.

import { UnsupportedError } from '../refused.ts';
import type { Binder, Parameter, Term } from '../term.ts';
import type { Compiler } from './compiler.ts';
import { withNames, type Named, type Scope } from './scope.ts';
import { formOf } from './setForm.ts';
import { isEndlessSet } from './standard.ts';

type Binding = Extract<Term, { kind: 'binding' }>;
type Write = (c: Compiler, term: Binding, scope: Scope) => string;

const value = (js: string, { isNext }: Scope): Named => ({
  kind: 'value',
  js,
  isNext,
  isRigid: true,
});

/** Destructures the tuple `js`, and returns the scope in which its elements are bound. */
function taken(c: Compiler, { params }: Pick<Binder, 'params'>, js: string, scope: Scope): Scope {
  c.code.add(`const ${js}v = tupleElements(${js}, ${params.length});`);
  return withNames(
    scope,
    params.map(({ id }, i) => [id, value(`${js}v[${i}]`, scope)]),
  );
}

type Names = Pick<Binder, 'params' | 'isTuple'>;

/**
 * Binds the argument of a function. With several bound names, the argument is a tuple of their
 * values.
 */
export function takenAll(c: Compiler, binders: readonly Names[], js: string, scope: Scope): Scope {
  const named = binders.flatMap((binder): readonly Names[] =>
    binder.isTuple ? [binder] : binder.params.map((param) => ({ params: [param], isTuple: false })),
  );
  const nameOne = (inside: Scope, i: number, own: string): Scope => {
    const { params, isTuple } = named[i]!;
    if (isTuple) return taken(c, { params }, own, inside);
    return withNames(inside, [[params[0]!.id, value(own, scope)]]);
  };
  if (named.length === 1) return nameOne(scope, 0, js);
  c.code.add(`const ${js}w = tupleElements(${js}, ${named.length});`);
  return named.reduce<Scope>(
    (inside, _, i) => nameOne(inside, i, c.code.toVariable(`${js}w[${i}]`)),
    scope,
  );
}

interface Loop {
  readonly param: Parameter | undefined;
  readonly binder: Binder;
  readonly set: string;
}

/** Returns an expression for the array of a set's elements. `js` evaluates to the set. */
type ItemsOf = (c: Compiler, set: Term, js: string) => string;

export const inAnyOrder: ItemsOf = (_c, _set, js) => `elements(${js})`;

export const inTlcOrder: ItemsOf = (c, set, js) => {
  if (c.hasHost) return `sortedElements(asSet(${js}).made(), tlcOrder)`;
  if (formOf(set, c.declared) !== 'unsorted') return `sortedElements(${js}, tlcOrder)`;
  throw new UnsupportedError('the order of such a union, under a VIEW or a SYMMETRY', set.span);
};

/**
 * Plans one loop for each bound name or tuple pattern. All sets are evaluated before the first
 * loop.
 */
function loopsOf(
  c: Compiler,
  binders: readonly Binder[],
  scope: Scope,
  itemsOf = inAnyOrder,
): readonly Loop[] {
  return binders.flatMap((binder): readonly Loop[] => {
    const { domain, params, isTuple } = binder;
    if (domain === undefined)
      throw new UnsupportedError(`a quantifier without a set, of ${params[0]?.name}`);
    const set = c.code.toVariable(itemsOf(c, domain, c.value(domain, scope)));
    return isTuple
      ? [{ param: undefined, binder, set }]
      : params.map((param) => ({ param, binder, set }));
  });
}

/** The JavaScript names of a loop's current element and its index. */
interface Element {
  readonly item: string;
  readonly at: string;
}

function inLoops(
  c: Compiler,
  [loop, ...others]: readonly Loop[],
  scope: Scope,
  write: (scope: Scope, last: Element) => void,
  last: Element = { item: '', at: '' },
): void {
  if (loop === undefined) return write(scope, last);
  const { code } = c;
  const [i, x] = [code.fresh('i'), code.fresh('x')];
  code.add(`spend(${loop.set}.length);`);
  code.block(`for (let ${i} = 0; ${i} < ${loop.set}.length; ${i}++)`, () => {
    code.add(`const ${x} = ${loop.set}[${i}];`);
    const inside =
      loop.param === undefined
        ? taken(c, loop.binder, x, scope)
        : withNames(scope, [[loop.param.id, value(x, scope)]]);
    inLoops(c, others, inside, write, { item: x, at: i });
  });
}

/** Writes nested loops over all values of the bound names. */
export function each(
  c: Compiler,
  binders: readonly Binder[],
  scope: Scope,
  write: (scope: Scope) => void,
): void {
  inLoops(c, loopsOf(c, binders, scope), scope, write);
}

/** Writes nested loops, but lets `narrowed` restrict each name to a subset of its elements. */
export function eachAmong(
  c: Compiler,
  binders: readonly Binder[],
  scope: Scope,
  o: { narrowed(param: Parameter, items: string): string; write(scope: Scope): void },
): void {
  const loops = loopsOf(c, binders, scope).map((loop) =>
    loop.param === undefined
      ? loop
      : { ...loop, set: c.code.toVariable(o.narrowed(loop.param, loop.set)) },
  );
  inLoops(c, loops, scope, (inside) => o.write(inside));
}

/** Writes loops in TLC's order of enumeration, in which the first name changes fastest. */
export function eachInTlcOrder(
  c: Compiler,
  binders: readonly Binder[],
  scope: Scope,
  write: (scope: Scope) => void,
): void {
  inLoops(c, loopsOf(c, binders, scope, inTlcOrder).toReversed(), scope, write);
}

const quantifier =
  (isExists: boolean): Write =>
  (c, { binders, args }, scope) => {
    const { code } = c;
    const [found, end, isRetry] = [code.fresh('q'), code.fresh('L'), code.fresh('b')];
    code.add(`let ${found} = ${!isExists};`);
    code.block(`${end}: for (let ${isRetry} = false; ; ${isRetry} = true)`, () => {
      const itemsOf: ItemsOf = (_c, _set, js) => `quantifierElements(${js}, tlcOrder, ${isRetry})`;
      const loops = loopsOf(c, binders, scope, itemsOf).toReversed();
      code.block('try', () => {
        inLoops(c, loops, scope, (inside) => {
          const truth = c.truth(args[0]!, inside);
          code.add(
            `if (${isExists ? '' : '!'}(${truth})) { ${found} = ${isExists}; break ${end}; }`,
          );
        });
        code.add('break;');
      });
      const isUnsorted = loops.map(({ set }) => `isSortDeferred(${set})`).join(' || ');
      code.block('catch (error)', () =>
        code.add(
          `if (${isRetry} || !(error instanceof EvaluationError) || !(${isUnsorted})) throw error;\nfailedPosition = -1;`,
        ),
      );
    });
    return found;
  };

const setOfAll: Write = (c, { binders, args }, scope) => {
  const all = c.code.fresh('m');
  c.code.add(`const ${all} = [];`);
  each(c, binders, scope, (inside) => {
    c.code.add(`${all}.push(${c.value(args[0]!, inside)});`);
  });
  return `setOf(${all})`;
};

const subsetOf: Write = (c, { binders, args }, scope) => {
  const domain = binders[0]?.domain;
  if (domain !== undefined && isStackOverflow(c, domain)) {
    const test = asFunction(c, binders, args[0]!, scope, (t, s) => c.truth(t, s));
    return `lazyFilter(${c.value(domain, scope)}, ${test})`;
  }
  const { code } = c;
  let whole = '';
  const itemsOf: ItemsOf = (_c, _set, js) => `${(whole = code.toVariable(`asSet(${js}).made()`))}.items`;
  const loops = loopsOf(c, binders, scope, itemsOf);
  const kept = code.fresh('m');
  code.add(`let ${kept};`);
  inLoops(c, loops, scope, (inside, { item, at }) => {
    code.add(`if (${c.truth(args[0]!, inside)}) ${kept}?.push(${item});`);
    code.add(`else ${kept} ??= copyPrefix(${whole}.items, ${at});`);
  });
  return `subsetFrom(${whole}, ${kept})`;
};

const choose: Write = (c, term, scope) => {
  const { binders, args } = term;
  const [binder] = binders;
  if (binder?.domain === undefined) throw new UnsupportedError('an unbounded CHOOSE');
  const end = c.places === undefined ? endChosen(c, term) : undefined;
  const value = c.value(binder.domain, scope);
  const set = end === undefined ? value : c.code.toVariable(value);
  const holds = asFunction(c, [binder], args[0]!, scope, (t, s) => c.truth(t, s));
  const chosen = `choose(${set}, ${holds}, tlcOrder)`;
  return end === undefined ? chosen : `(minOrMax(${set}, ${end === 'least'}) ?? ${chosen})`;
};

/**
 * Compiles `body` to a function of one argument: the bound value, or a tuple if there are several.
 */
function asFunction(
  c: Compiler,
  binders: readonly Binder[],
  body: Term,
  scope: Scope,
  write: (body: Term, scope: Scope) => string = (t, s) => c.value(t, s),
  self?: { readonly js: string; readonly names: readonly [string, Named][] },
): string {
  const x = c.code.fresh('x');
  const { lines, result } = c.code.apart(() => {
    const named = self === undefined ? scope : withNames(scope, self.names);
    return write(body, takenAll(c, binders, x, named));
  });
  const params = self === undefined ? x : `${x}, ${self.js}`;
  return `(${params}) => {\n${lines}\nreturn ${result};\n}`;
}

/** Returns an expression for the domain of a function with these bound names. */
export function domainOf(c: Compiler, binders: readonly Binder[], scope: Scope): string {
  const sets = binders.flatMap(({ params, isTuple, domain }) => {
    if (domain === undefined) throw new UnsupportedError('a function without a domain');
    const set = c.code.toVariable(c.value(domain, scope));
    return isTuple ? [set] : params.map(() => set);
  });
  return sets.length === 1 ? sets[0]! : `product([${sets.join(', ')}])`;
}

/**
 * Whether the set is STRING, Nat, Int or Seq(S), and not overridden by the cfg. Functions and
 * subsets over such a set are evaluated lazily.
 */
const isStackOverflow = ({ declared }: Compiler, domain: Term): boolean =>
  (domain.kind === 'builtin' && domain.name === 'STRING') ||
  (domain.kind === 'call' &&
    isEndlessSet(domain.operator) &&
    !declared.operators.has(domain.operator.id) &&
    !declared.values.has(domain.operator.id));

const fcnConstructor: Write = (c, term, scope) => {
  const { binders, args } = term;
  if (binders.some(({ domain }) => domain !== undefined && isStackOverflow(c, domain)))
    return recursive(c, term, scope);
  const { code } = c;
  const [domain, values, i, x] = ['d', 'm', 'i', 'x'].map((letter) => code.fresh(`${letter}_`));
  const over = domainOf(c, binders, scope);
  code.add(`const ${domain} = asSet(${over}).made().domain;`);
  code.add(`spend(${domain}.keys.length);`);
  code.add(`const ${values} = new Array(${domain}.keys.length);`);
  code.block(`for (let ${i} = 0; ${i} < ${values}.length; ${i}++)`, () => {
    code.add(`const ${x} = ${domain}.keys[${i}];`);
    code.add(`${values}[${i}] = ${c.value(args[0]!, takenAll(c, binders, x!, scope))};`);
  });
  return `new Fcn(${domain}, ${values})`;
};

const recursive: Write = (c, { binders, args }, scope) => {
  const itself = binders
    .filter(({ domain }) => domain === undefined)
    .flatMap(({ params }) => params);
  const over = binders.filter(({ domain }) => domain !== undefined);
  const domain = domainOf(c, over, scope);
  const js = c.code.fresh('r');
  const names = itself.map(({ id }): [string, Named] => [id, value(js, scope)]);
  const rule = asFunction(c, over, args[0]!, scope, undefined, { js, names });
  return `new LazyFcn(asSet(${domain}), ${rule})`;
};

export const bindings: Readonly<Record<string, Write>> = {
  $BoundedExists: quantifier(true),
  $BoundedForall: quantifier(false),
  $BoundedChoose: choose,
  $SetOfAll: setOfAll,
  $SubsetOf: subsetOf,
  $FcnConstructor: fcnConstructor,
  $RecursiveFcnSpec: recursive,
  $NonRecursiveFcnSpec: recursive,
};

const idOf = (term: Term | undefined): string | undefined =>
  term?.kind === 'parameter' && term.args.length === 0 ? term.id : undefined;

/** The ids of a single bound name and of the named set that it ranges over. */
function boundBy({ binders }: Binding): { readonly id: string; readonly set: string } | undefined {
  const [binder, other] = binders;
  const set = idOf(binder?.domain);
  if (binder === undefined || other !== undefined || set === undefined) return undefined;
  return binder.isTuple || binder.params.length > 1 ? undefined : { id: binder.params[0]!.id, set };
}

/**
 * Recognizes `CHOOSE x \in S : \A y \in S : x <= y` and its mirror image, which take quadratic time
 * as written. Both sets must be the same name, and the comparison must be the standard one on
 * integers.
 */
function endChosen(c: Compiler, choice: Binding): 'least' | 'greatest' | undefined {
  const [all] = choice.args;
  if (all?.kind !== 'binding' || all.name !== '$BoundedForall') return undefined;
  const [chosen, each, [test]] = [boundBy(choice), boundBy(all), all.args];
  if (chosen === undefined || chosen.set !== each?.set || test?.kind !== 'call') return undefined;
  const { operator, args } = test;
  const isOther = c.declared.operators.has(operator.id) || c.declared.values.has(operator.id);
  if (isOther || !c.calls.isStandard(operator)) return undefined;
  if (operator.name !== '\\leq' && operator.name !== '\\geq') return undefined;
  const [lower, upper] = (operator.name === '\\leq' ? args : args.toReversed()).map(idOf);
  if (lower === chosen.id && upper === each.id) return 'least';
  return lower === each.id && upper === chosen.id ? 'greatest' : undefined;
}
