// Describes the actions of a next-state relation: its disjuncts, with their names and parameters.
//
// Invariants:
// - The disjunction of the actions is Next.
// - A generated module can call each action with constant arguments, so that TLC's edge labels
//   distinguish the calls. State-dependent arguments are quantified inside the action.

import type { TlcLocation } from '../tlc/result.ts';
import { inlineNext } from './behaviourSpec.ts';
import { nameOf, nextLeaves, type Leaf, type Passed } from './nextLeaves.ts';
import type { TextAt } from './sourceText.ts';
import { SpecError } from './specError.ts';
import { levelOf, placeOf, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import { isUnnamedEnd, terminating } from './terminating.ts';

export interface SpecAction {
  readonly name: string;
  /** The operator's parameter names, except those whose arguments depend on the state. */
  readonly params: readonly string[];
  /**
   * For each parameter, the set that its quantifier ranges over, as TLA+ text. It is '' if the
   * argument is an expression.
   */
  readonly domains: readonly string[];
  readonly location: TlcLocation;
}

/** One disjunct of Next: quantifiers, then an action applied to expressions over the bound names. */
export interface Disjunct {
  readonly action: string;
  readonly params: readonly string[];
  /** The quantifiers as TLA+ text, such as `b \in Ballots`, outermost first. */
  readonly binders: readonly {
    readonly names: readonly string[];
    readonly text: string;
    readonly domain: string;
  }[];
  readonly args: readonly string[];
  /** The operator to call, if it differs from the action's name. */
  readonly operator?: string;
  /**
   * The definition of `operator`, if the spec has none. Every module that calls it must include it.
   */
  readonly definition?: string;
  /** TLC's label for the disjunct's steps, if it differs from the action's name. */
  readonly label?: string;
  readonly location: TlcLocation;
}

/** Formats a call of the disjunct with these arguments as TLA+ text. */
export function called(
  { action, operator = action }: Pick<Disjunct, 'action' | 'operator'>,
  args: readonly string[],
): string {
  return args.length === 0 ? operator : `${operator}(${args.join(', ')})`;
}

export const definitionsOf = (disjuncts: readonly Disjunct[]): string[] =>
  disjuncts.flatMap(({ definition }) => definition ?? []);

export interface NextOptions {
  readonly text: TextAt;
  /** The names that the cfg overrides with `<-`. */
  readonly replaced: ReadonlySet<string>;
  /** The action names that the binding uses. */
  readonly bound: ReadonlySet<string>;
}

export function readNext(
  syntax: SpecSyntax,
  next: Definition,
  o: NextOptions,
): readonly Disjunct[] {
  const leaves = nextLeaves(syntax, next, o);
  if (leaves.length === 0) {
    const message = `${next.name} has no actions`;
    throw new SpecError('no-actions', message, 'Add an action.', placeOf(next.span));
  }
  const read = leaves.map((leaf) => new ReadLeaf(syntax, o.text, leaf));
  return read.map((each, index) => {
    const alike = read.filter(({ name }) => name === each.name);
    // An action has the same parameters wherever it occurs in Next, so an argument counts as
    // constant only if it is constant in every occurrence.
    const isGiven = (at: number): boolean => alike.every(({ isConstant }) => isConstant[at]);
    return each.disjunct(next, index, isGiven);
  });
}

/** Converts a leaf of Next, with its enclosing quantifiers and conjuncts, into a `Disjunct`. */
class ReadLeaf {
  readonly name: string;
  /** For each parameter, whether its argument is the same in every state. */
  readonly isConstant: readonly boolean[];
  private readonly layers: readonly Layer[];
  private readonly quantifiers: readonly Quantifier[];
  private readonly args: readonly string[];

  constructor(
    private readonly syntax: SpecSyntax,
    private readonly text: TextAt,
    private readonly leaf: Leaf,
  ) {
    this.name = nameOf(leaf);
    this.layers = layersOf(syntax, text, leaf.path);
    this.quantifiers = this.layers.flatMap((each) => (each.kind === 'bound' ? each.by : []));
    const operands = leaf.operator ? syntax.operands(leaf.expression) : [];
    const open = new Set(this.quantifiers.flatMap((each) => (each.isConstant ? [] : each.names)));
    this.args = operands.map((each) => text(spanOf(each)));
    this.isConstant = operands.map(
      (each, at) => levelOf(each) === 0 && !wordsOf(this.args[at]!).some((word) => open.has(word)),
    );
  }

  disjunct(next: Definition, index: number, isGiven: (at: number) => boolean): Disjunct {
    const { leaf, quantifiers, args, syntax } = this;
    const location = placeOf(spanOf(leaf.expression));
    const { operator } = leaf;
    if (operator?.isLocal) {
      const message = `${operator.name} is LOCAL to its module and cannot be called from another`;
      throw new SpecError('unnamed-action', message, 'Remove LOCAL.', location);
    }
    const nextName = next.id === inlineNext ? 'Next' : (next.name.split('!').at(-1) ?? '');
    if (leaf.expression === next.body && operator === undefined) {
      const whole = { params: [], binders: [], args: [], operator: next.name };
      return { action: nextName, ...whole, location };
    }
    const isFlat = this.layers.every(({ kind }) => kind === 'bound');
    const isCalled = operator !== undefined && !operator.name.includes('!');
    const isPlain = isCalled && isFlat && quantifiers.every((each) => each.isConstant);
    const params = operator ? syntax.parameters(operator) : [];
    if (isPlain && args.every((_, at) => isGiven(at))) {
      return { action: this.name, params, binders: quantifiers, args, location };
    }
    const given = args.flatMap((_, at) => (isGiven(at) ? [at] : []));
    return {
      action:
        this.name || (isUnnamedEnd(this.text(spanOf(leaf.expression))) ? terminating : nextName),
      params: given.map((at) => params[at]!),
      args: given.map((at) => args[at]!),
      binders: this.needed(given),
      ...this.defined(`BisimStep${index + 1}`, given),
      label: nextName,
      location,
    };
  }

  /**
   * The quantifiers that the arguments at these indexes refer to, directly or through other
   * quantifiers.
   */
  private needed(given: readonly number[]): readonly Quantifier[] {
    const words = new Set(given.flatMap((at) => wordsOf(this.args[at]!)));
    return this.quantifiers
      .toReversed()
      .filter(({ names, text }) => {
        const isSpokenOf = names.some((name) => words.has(name));
        if (isSpokenOf) for (const word of wordsOf(text)) words.add(word);
        return isSpokenOf;
      })
      .toReversed();
  }

  /**
   * Defines an operator whose parameters are only the arguments at these indexes. Its body is the
   * disjunct as it occurs in Next, restricted to the steps with those arguments.
   */
  private defined(
    operator: string,
    given: readonly number[],
  ): Pick<Disjunct, 'operator' | 'definition'> {
    const formal = (at: number): string => `BisimGiven${at + 1}`;
    const single = new Map<string, string>();
    const isSingle = (name: string): boolean =>
      this.quantifiers.some(({ names: [first, ...more] }) => first === name && more.length === 0);
    const checks: string[] = [];
    for (const at of given) {
      const arg = this.args[at]!.trim();
      if (isSingle(arg) && !single.has(arg)) single.set(arg, formal(at));
      else checks.push(`${formal(at)} = (${this.args[at]!})`);
    }
    const bound = ({ names, text }: Quantifier): string => {
      const only = single.get(names[0] ?? '');
      return `\\E ${only === undefined ? text : `${names[0]} \\in {${only}}`} :\n`;
    };
    const own = [...checks, `(${this.text(spanOf(this.leaf.expression))})`].join(' /\\ ');
    const body = this.layers.reduceRight((inner, layer) => {
      if (layer.kind === 'bound') return `${layer.by.map(bound).join('')} (${inner})`;
      const { before, after } = layer;
      const part = (text: string): string => `(${text})`;
      return [...before.map(part), `(${inner})`, ...after.map(part)].join(' /\\ ');
    }, own);
    const formals = given.map(formal).join(', ');
    const head = formals === '' ? operator : `${operator}(${formals})`;
    return { operator, definition: `${head} ==\n ${body}` };
  }
}

/** The distinct actions with their parameters and domains, in the order of Next. */
export function actionsOf(disjuncts: readonly Disjunct[]): SpecAction[] {
  const actions = new Map<string, SpecAction>();
  for (const { action, params, binders, args, location } of disjuncts) {
    const domains = args.map(
      (arg) => binders.findLast(({ names }) => names.includes(arg.trim()))?.domain ?? '',
    );
    if (!actions.has(action)) actions.set(action, { name: action, params, domains, location });
  }
  return [...actions.values()];
}

// A binder around an action of Next, as TLA+ text for a generated module. It is either a quantifier
// or a parameter of an expanded operator, written as a quantifier over a singleton set.

export interface Quantifier {
  readonly names: readonly string[];
  /** For example, `b \in Ballots`. */
  readonly text: string;
  readonly domain: string;
  /** Whether the domain is the same in every state. */
  readonly isConstant: boolean;
}

/**
 * One level of context around an expression: quantifiers (`bound`) or sibling conjuncts (`beside`).
 */
export type Layer =
  | { readonly kind: 'bound'; readonly by: readonly Quantifier[] }
  | {
      readonly kind: 'beside';
      readonly before: readonly string[];
      readonly after: readonly string[];
    };

/** The identifiers and numbers in the text, outside string literals. */
const wordsOf = (text: string): string[] =>
  text.replace(/"(?:[^"\\]|\\.)*"/g, '').match(/\w+/g) ?? [];

/** Converts the path to a leaf into layers of TLA+ text, outermost first. */
function layersOf(syntax: SpecSyntax, text: TextAt, path: readonly Passed[]): readonly Layer[] {
  const found: Quantifier[] = [];
  const add = (names: readonly string[], bound: string, set: string, level: number): Quantifier => {
    const open = new Set(found.flatMap((each) => (each.isConstant ? [] : each.names)));
    const isConstant = level === 0 && !wordsOf(set).some((word) => open.has(word));
    const given = /^\{\s*(\w+)\s*\}$/.exec(set.trim())?.[1];
    const same = found.findLast((each) => each.names.includes(given ?? ''));
    const domain = same?.domain ?? set.trim();
    const quantifier = { names, text: `${bound} \\in ${set}`, domain, isConstant };
    found.push(quantifier);
    return quantifier;
  };
  return path.map((each): Layer => {
    if (each.kind === 'exists') {
      const by = (syntax.binders(each.expression) ?? []).map(({ names, isTuple, domain }) => {
        const bound = isTuple ? `<<${names.join(', ')}>>` : names.join(', ');
        return add(names, bound, text(spanOf(domain)), levelOf(domain));
      });
      return { kind: 'bound', by };
    }
    if (each.kind === 'call') {
      const operands = syntax.operands(each.expression);
      const by = syntax.parameters(each.operator).flatMap((name, at) => {
        const operand = operands[at]!;
        const given = text(spanOf(operand));
        return given.trim() === name ? [] : [add([name], name, `{${given}}`, levelOf(operand))];
      });
      return { kind: 'bound', by };
    }
    const parts = (all: typeof each.before): string[] => all.map((part) => text(spanOf(part)));
    return { kind: 'beside', before: parts(each.before), after: parts(each.after) };
  });
}
