// SMT expressions as a hash-consed graph. Identity implies equality; the converse is never assumed.

import { Untranslatable } from '../translation.ts';

/** `Bool`, `Int`, `(Array A B)` or the name of an uninterpreted sort. */
export type Sort = string;

export interface Interval {
  readonly min: bigint;
  readonly max: bigint;
}

/** An uninterpreted function. */
export interface SmtSymbol {
  readonly id: number;
  /** A name that makes the script readable. It need not be unique. */
  readonly name: string;
  readonly sort: Sort;
  /**
   * Whether the symbol represents a constant of the spec. This affects only the choice of triggers.
   */
  readonly isConstant?: boolean;
  /** Used only to expand quantifiers. The formulas must assert the bounds themselves. */
  readonly bounds?: Interval | undefined;
  /** A fact about an application, asserted wherever that application occurs. */
  readonly axiom?: (args: readonly Expr[]) => Expr;
  /**
   * Restates a query that asserts `formulas`, with lemmas about this symbol and related ones. They
   * need not determine the symbol, so a model of the new query may be spurious. Returns `formulas`
   * itself only if none can be. `isBrief` asks for only the most useful lemmas.
   */
  readonly theory?: (formulas: readonly Expr[], isBrief: boolean) => readonly Expr[];
}

export interface Expr {
  readonly id: number;
  /** An SMT-LIB operator, or `literal`, `variable` or `apply`. */
  readonly op: string;
  readonly sort: Sort;
  /** For a quantifier: the body, followed by the bound variables. */
  readonly args: readonly Expr[];
  /** A string is the TLA+ text of a string or model value. */
  readonly literal: boolean | bigint | string | undefined;
  readonly symbol: SmtSymbol | undefined;
  readonly freeVariables: readonly Expr[];
  /** The largest number of bound variables along any path from this expression to a leaf. */
  readonly height: number;
}

const maxExpressions = 1_000_000;
const maxSteps = 30_000_000;

const internTable = new Map<string, Expr>();
let lastId = 0;
let steps = 0;

export const nextId = (): number => ++lastId;

/** Clears the intern table and resets the size limits. Existing expressions remain valid. */
export function resetExpressions(): void {
  internTable.clear();
  steps = 0;
}

export const tooLargeError = (): Untranslatable =>
  new Untranslatable('the translation is too large', 'use smaller constants in the cfg');

/**
 * Counts one unit of work, and throws if the translation has exceeded its limits. The limit is on
 * work instead of time, so that the same specs are rejected on every machine.
 */
export function countStep(): void {
  if (++steps > maxSteps || internTable.size > maxExpressions) throw tooLargeError();
}

export const isQuantifier = (op: string): boolean => op === 'forall' || op === 'exists';

function freeVariablesIn(op: string, args: readonly Expr[]): readonly Expr[] {
  if (isQuantifier(op)) return args[0]!.freeVariables.filter((each) => !args.includes(each, 1));
  const argsWithFreeVariables = args.filter(({ freeVariables: free }) => free.length > 0);
  return argsWithFreeVariables.length === 1
    ? argsWithFreeVariables[0]!.freeVariables
    : [...new Set(argsWithFreeVariables.flatMap(({ freeVariables: free }) => free))];
}

function intern(key: string, create: () => Expr): Expr {
  countStep();
  let expr = internTable.get(key);
  if (expr === undefined) internTable.set(key, (expr = create()));
  return expr;
}

function leaf(op: string, sort: Sort, literal: Expr['literal'], free: Expr[] = []): Expr {
  return {
    id: nextId(),
    op,
    sort,
    args: [],
    literal,
    symbol: undefined,
    freeVariables: free,
    height: 0,
  };
}

/** Builds an application without simplifying it. */
export function node(op: string, sort: Sort, args: readonly Expr[], symbol?: SmtSymbol): Expr {
  return intern(`${symbol?.id ?? op} ${args.map(({ id }) => id).join()}`, () => {
    const height = args.reduce((max, each) => Math.max(max, each.height), 0);
    const free = freeVariablesIn(op, args);
    return {
      id: nextId(),
      op,
      sort,
      args,
      literal: undefined,
      symbol,
      freeVariables: free,
      height,
    };
  });
}

export const TRUE: Expr = leaf('literal', 'Bool', true);
export const FALSE: Expr = leaf('literal', 'Bool', false);

export const booleanLiteral = (value: boolean): Expr => (value ? TRUE : FALSE);

export const integer = (value: bigint | number): Expr =>
  intern(`integer ${value}`, () => leaf('literal', 'Int', BigInt(value)));

/** A named element of an uninterpreted sort. Different names denote different elements. */
export const atom = (text: string, sort: Sort): Expr =>
  intern(`atom ${sort} ${text}`, () => leaf('literal', sort, text));

export const call = (symbol: SmtSymbol, args: readonly Expr[]): Expr =>
  node('apply', symbol.sort, args, symbol);

export function freshVariable(sort: Sort, height = 0): Expr {
  const free: Expr[] = [];
  const variable = { ...leaf('variable', sort, undefined, free), height };
  free.push(variable);
  return variable;
}

/**
 * Returns the same variable for the same arguments, which makes formulas comparable by identity.
 */
export const canonicalVariable = (name: string, sort: Sort, height = 0): Expr =>
  intern(`variable ${name} ${sort} ${height}`, () => freshVariable(sort, height));

export const integerOf = ({ literal }: Expr): bigint | undefined =>
  typeof literal === 'bigint' ? literal : undefined;

/** An arbitrary element, which stands in for the value of an undefined expression. */
export function placeholder(sort: Sort): Expr {
  if (sort === 'Bool') return FALSE;
  if (sort === 'Int') return integer(0);
  return intern(`placeholder ${sort}`, () => call({ id: nextId(), name: 'any', sort }, []));
}
