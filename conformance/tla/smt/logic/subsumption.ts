// Decides whether one query asserts all that another does, up to the names of symbols and sorts:
//
//   general:   r \in Node,  Inv,           ~Inv'(r)
//   specific:  q \in Node,  Inv,  up[q],   ~Inv'(q)
//
// If the general query is unsatisfiable, so is the specific one. The search only selects conjuncts
// of the specific query. Soundness depends only on the last step, which prints the selection and
// compares it with the general script.

import { TRUE, type Expr, type SmtSymbol } from './expr.ts';
import { allOf, conjunctsOf } from './operators.ts';
import { subexpressions } from './rewrite.ts';
import { Script } from './script.ts';

/** These bound the backtracking and its depth. A match that is missed only costs a solver call. */
const matchStepsMax = 20_000;
const conjunctsMax = 1_000;

/** A formula's structure, with a number in place of each of its `symbols`. */
interface Shape {
  readonly key: string;
  readonly symbols: readonly SmtSymbol[];
}

const shapes = new WeakMap<Expr, Shape>();

function shapeOf(formula: Expr): Shape {
  return shapes.getOrInsertComputed(formula, () => {
    const nodes = [...subexpressions([formula])];
    const symbols = [...new Set(nodes.flatMap(({ symbol }) => symbol ?? []))];
    const numbers = new Map([...nodes, ...symbols].map((each, i) => [each, i]));
    const parts = nodes.map(({ op, literal, symbol, args }) =>
      [symbol ? numbers.get(symbol) : (literal ?? op), ...args.map((a) => numbers.get(a))].join(
        ' ',
      ),
    );
    return { key: parts.join(), symbols };
  });
}

type Renaming = ReadonlyMap<SmtSymbol, SmtSymbol>;

/** Extends a one-to-one renaming so that it turns `from` into `to`, which has the same shape. */
function extend(renaming: Renaming, from: Expr, to: Expr): Renaming | undefined {
  const extended = new Map(renaming);
  for (const [i, symbol] of shapeOf(from).symbols.entries()) {
    const image = shapeOf(to).symbols[i]!;
    if ((extended.get(symbol) ?? image) !== image) return undefined;
    extended.set(symbol, image);
  }
  return new Set(extended.values()).size === extended.size ? extended : undefined;
}

/** Maps each conjunct of `general` to one of `specific`, all under the same renaming. */
export function matchConjuncts(
  general: readonly Expr[],
  specific: readonly Expr[],
): ReadonlyMap<Expr, Expr> | undefined {
  const available = [...new Set([TRUE, ...specific.flatMap(conjunctsOf)])];
  const choices: { from: Expr; targets: readonly Expr[] }[] = [];
  // The goal is last, and is the likeliest to differ.
  for (const from of new Set(general.toReversed().flatMap(conjunctsOf))) {
    const { key } = shapeOf(from);
    const targets = available.filter((each) => shapeOf(each).key === key);
    if (targets.length === 0 || choices.length === conjunctsMax) return undefined;
    choices.push({ from, targets });
  }
  choices.sort((a, b) => a.targets.length - b.targets.length);
  const match = new Map<Expr, Expr>();
  let steps = 0;
  const search = (index: number, renaming: Renaming): boolean => {
    if (index === choices.length) return true;
    const { from, targets } = choices[index]!;
    return targets.some((to) => {
      const extended = ++steps > matchStepsMax ? undefined : extend(renaming, from, to);
      match.set(from, to);
      return extended !== undefined && search(index + 1, extended);
    });
  };
  return search(0, new Map()) ? match : undefined;
}

/** Whether some conjuncts of `specific` have the script of `general`, but for its names. */
export function subsumes(
  general: readonly Expr[],
  specific: readonly Expr[],
  hasTriggerHints?: boolean,
): boolean {
  const match = matchConjuncts(general, specific);
  if (match === undefined) return false;
  const selection = general.map((each) => allOf(conjunctsOf(each).map((a) => match.get(a)!)));
  const print = (assertions: readonly Expr[]): string =>
    new Script(assertions, [], hasTriggerHints).anonymousText;
  return print(selection) === print(general);
}
