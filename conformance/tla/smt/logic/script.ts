// Prints formulas as SMT-LIB. Names depend only on the order of first use, so equal queries have
// equal text, and no text of the spec reaches the solver except letters and digits.

import { freshVariable, isQuantifier, type Expr, type SmtSymbol, type Sort } from './expr.ts';
import { forall, forallMatching, subexpressions, substitute } from './rewrite.ts';

/**
 * The membership tests in a quantifier's body that should not serve as triggers, the patterns by
 * which the solver instantiates the quantifier. If S is a constant set of unspecified size,
 * instantiating `\A x \in S : P` for every known element of S tends to loop, and is needless when P
 * has more selective terms to match.
 */
function excludedTriggers({ args: [body, ...bound] }: Expr): readonly Expr[] {
  const terms = new Set([body!]);
  for (const { op, args } of terms)
    if (!isQuantifier(op))
      for (const each of args) if (each.freeVariables.length > 0) terms.add(each);
  const applications = [...terms].filter(({ op }) => op === 'apply');
  const isMembership = ({ symbol, sort, args }: Expr): boolean =>
    symbol!.isConstant === true && sort === 'Bool' && args.length === 1;
  const argumentsOfOtherTerms = applications
    // A count, and the name of the counted set, may occur nowhere but in this quantifier.
    .filter((each) => !isMembership(each) && !each.symbol!.theory && !each.sort.startsWith('('))
    .flatMap(({ args }) => args);
  return applications
    .filter(isMembership)
    .filter(
      ({ args: [element] }) => bound.includes(element!) && argumentsOfOtherTerms.includes(element!),
    );
}

const builtinSorts = ['Bool', 'Int', 'Array'];

const sanitizeName = (name: string): string => name.replace(/[^A-Za-z0-9.]/g, '').slice(0, 40);

export const integerText = (value: bigint): string => (value < 0n ? `(- ${-value})` : `${value}`);

export const applicationText = (name: string, args: readonly string[]): string =>
  args.length === 0 ? name : `(${name} ${args.join(' ')})`;

/** The axioms of all applications within `roots`, and within those axioms. */
function axiomsOf(roots: readonly Expr[]): readonly Expr[] {
  const seen = new Set<Expr>();
  const axioms = new Map<Expr, SmtSymbol['axiom']>();
  const visit = (
    expr: Expr,
    enclosingAxiom: SmtSymbol['axiom'],
    triggers: readonly Expr[] = [],
  ): void => {
    if (seen.has(expr)) return;
    seen.add(expr);
    for (const each of expr.args)
      visit(each, enclosingAxiom, expr.op === 'triggered' ? expr.args.slice(1) : triggers);
    const axiom = expr.symbol?.axiom;
    if (axiom === undefined || axiom === enclosingAxiom) return;
    // Within a quantifier that has explicit triggers, the axiom is instantiated together with it.
    const matched = triggers.flatMap(({ freeVariables }) => freeVariables);
    const { freeVariables } = expr;
    const isMatched = freeVariables.length > 0 && freeVariables.every((x) => matched.includes(x));
    const renamed = new Map(
      (isMatched ? matched : freeVariables).map((x) => [x, freshVariable(x.sort)]),
    );
    const [variables, body] = [[...renamed.values()], axiom(substitute(expr, renamed).args)];
    const patterns = triggers.map((each) => substitute(each, renamed));
    axioms.set(
      isMatched ? forallMatching(variables, patterns, body) : forall(variables, body),
      axiom,
    );
  };
  for (const root of roots) visit(root, undefined);
  for (const [formula, axiom] of axioms) visit(formula, axiom);
  return [...axioms.keys()];
}

/** Applies the theories whose symbols occur in `formulas` or in their axioms. */
function withTheories(formulas: readonly Expr[], isBrief: boolean): readonly Expr[] {
  const all = subexpressions([...formulas, ...axiomsOf(formulas)]);
  const theories = new Set([...all].map(({ symbol }) => symbol?.theory));
  return [...theories].reduce(
    (restated, theory) => theory?.(restated, isBrief) ?? restated,
    formulas,
  );
}

export class Script {
  /** Whether a model of the script is a model of the assertions, with their intended meaning. */
  readonly isExact: boolean;
  readonly text: string;
  readonly symbols = new Map<SmtSymbol, string>();
  /** The declared strings and model values, keyed by their TLA+ text. */
  readonly atoms = new Map<string, { readonly expr: Expr; readonly name: string }>();
  readonly #useCounts = new Map<Expr, number>();
  readonly #texts = new Map<Expr, string>();
  readonly #sorts = new Set<string>(builtinSorts);
  readonly #lines: string[] = [];
  #nameCount = 0;

  /**
   * `mentioned` expressions are not asserted, but later commands may use them. The last argument
   * tells the solver not to use the `excludedTriggers` of each quantifier, and omits rarely needed
   * lemmas.
   */
  constructor(
    assertions: readonly Expr[],
    mentioned: readonly Expr[] = [],
    readonly restrictsTriggers = false,
  ) {
    const restated = withTheories(assertions, restrictsTriggers);
    this.isExact = restated === assertions;
    const asserted = [...restated, ...axiomsOf([...restated, ...mentioned])];
    for (const each of [...asserted, ...mentioned]) {
      if (each.freeVariables.length > 0) throw new Error('an SMT formula has a free variable');
      this.#countUses(each);
    }
    const formulas = asserted.map((each) => this.textOf(each));
    for (const each of mentioned) this.textOf(each);
    const commands = [...this.#distinctAtoms(), ...formulas].map((each) => `(assert ${each})`);
    this.text = `${[...this.#lines, ...commands].join('\n')}\n`;
  }

  /** The text with a number for each declared name. Scripts that agree in it are equisatisfiable. */
  get anonymousText(): string {
    const numbers = new Map<string, number>();
    return this.text.replace(/[^\s()]+/g, (token) => {
      const isDeclaredSort = this.#sorts.has(token) && !builtinSorts.includes(token);
      if (!isDeclaredSort && !token.startsWith('$')) return token;
      if (!numbers.has(token)) numbers.set(token, numbers.size);
      return `$${numbers.get(token)}`;
    });
  }

  textOf(expr: Expr): string {
    const text = this.#texts.get(expr) ?? this.#defineMacroIfRepeated(expr, this.#print(expr));
    this.#texts.set(expr, text);
    return text;
  }

  #countUses(expr: Expr): void {
    const uses = this.#useCounts.get(expr) ?? 0;
    this.#useCounts.set(expr, uses + 1);
    if (uses === 0) for (const each of expr.args) this.#countUses(each);
  }

  /** A repeated subexpression becomes a macro, which keeps the text linear in the graph's size. */
  #defineMacroIfRepeated(expr: Expr, text: string): string {
    if (this.#useCounts.get(expr) === 1 || text.length < 80 || expr.op === 'triggered') return text;
    const name = this.#freshName('t');
    const signature = `${this.#printParameters(expr.freeVariables)} ${this.#declareSort(expr.sort)}`;
    this.#lines.push(`(define-fun ${name} ${signature} ${text})`);
    const args = expr.freeVariables.map((each) => this.textOf(each));
    return applicationText(name, args);
  }

  #print(expr: Expr): string {
    const { op, args, literal, symbol } = expr;
    if (typeof literal === 'string') return this.#declareAtom(literal, expr);
    if (typeof literal === 'bigint') return integerText(literal);
    if (literal !== undefined) return String(literal);
    if (op === 'variable') return this.#freshName('x');
    if (isQuantifier(op))
      return `(${op} ${this.#printParameters(args.slice(1))} ${this.#printQuantifierBody(expr)})`;
    const operands = args.map((each) => this.textOf(each));
    if (op === 'triggered') return `(! ${operands[0]} :pattern (${operands.slice(1).join(' ')}))`;
    return applicationText(symbol === undefined ? op : this.#declareSymbol(symbol, args), operands);
  }

  #printQuantifierBody(quantifier: Expr): string {
    const body = this.textOf(quantifier.args[0]!);
    if (!this.restrictsTriggers || quantifier.args[0]!.op === 'triggered') return body;
    const hints = excludedTriggers(quantifier).map((each) => `:no-pattern ${this.textOf(each)}`);
    return hints.length === 0 ? body : applicationText('!', [body, ...hints]);
  }

  #freshName(hint: string): string {
    return `$${sanitizeName(hint)}_${this.#nameCount++}`;
  }

  #printParameters(variables: readonly Expr[]): string {
    const declarations = variables.map(
      (each) => `(${this.textOf(each)} ${this.#declareSort(each.sort)})`,
    );
    return `(${declarations.join(' ')})`;
  }

  #declareSort(sort: Sort): Sort {
    for (const name of sort.match(/\w+/g) ?? []) {
      if (!this.#sorts.has(name)) this.#lines.push(`(declare-sort ${name} 0)`);
      this.#sorts.add(name);
    }
    return sort;
  }

  #declare(hint: string, args: readonly Expr[], sort: Sort): string {
    const name = this.#freshName(hint);
    const domain = args.map((each) => this.#declareSort(each.sort)).join(' ');
    this.#lines.push(`(declare-fun ${name} (${domain}) ${this.#declareSort(sort)})`);
    return name;
  }

  #declareSymbol(symbol: SmtSymbol, args: readonly Expr[]): string {
    const name = this.symbols.get(symbol) ?? this.#declare(symbol.name, args, symbol.sort);
    this.symbols.set(symbol, name);
    return name;
  }

  #declareAtom(text: string, expr: Expr): string {
    const name = this.atoms.get(text)?.name ?? this.#declare(text, [], expr.sort);
    this.atoms.set(text, { expr, name });
    return name;
  }

  #distinctAtoms(): readonly string[] {
    const atoms = [...this.atoms.values()];
    return [...this.#sorts]
      .map((sort) => atoms.filter(({ expr }) => expr.sort === sort).map(({ name }) => name))
      .filter((names) => names.length > 1)
      .map((names) => applicationText('distinct', names));
  }
}
