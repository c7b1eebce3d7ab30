// Describes the actions of a next-state relation: its disjuncts, with their names and parameters. A
// leaf is a disjunct as it appears in the syntax tree, with the path of quantifiers, calls and
// conjuncts that leads to it.
//
// Invariants:
// - The disjunction of the actions is Next.
// - A generated module can call each action with constant arguments, so that TLC's edge labels
//   distinguish the calls. State-dependent arguments are quantified inside the action.

import type { TlcLocation } from '../tlc/result.ts';
import { inlineNextId } from './behaviourSpec.ts';
import { leafActionName, nextLeaves, type Leaf, type LeafContext } from './nextLeaves.ts';
import type { TextAt } from './sourceText.ts';
import { SpecError } from './specError.ts';
import { levelOf, spanLocation, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import { isUnnamedTerminating, terminatingName } from './terminating.ts';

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
export function formatDisjunctCall(
  { action, operator = action }: Pick<Disjunct, 'action' | 'operator'>,
  args: readonly string[],
): string {
  return args.length === 0 ? operator : `${operator}(${args.join(', ')})`;
}

export const definitionsOf = (disjuncts: readonly Disjunct[]): string[] =>
  disjuncts.flatMap(({ definition }) => definition ?? []);

export interface NextOptions {
  /** Returns the source text of a span. */
  readonly text: TextAt;
  /** The names that the cfg overrides with `<-`. */
  readonly overriddenNames: ReadonlySet<string>;
  /** The action names that the binding uses. */
  readonly bindingActions: ReadonlySet<string>;
}

export function readNext(
  syntax: SpecSyntax,
  next: Definition,
  options: NextOptions,
): readonly Disjunct[] {
  const leaves = nextLeaves(syntax, next, options);
  if (leaves.length === 0) {
    const message = `${next.name} has no actions`;
    throw new SpecError('no-actions', message, 'Add an action.', spanLocation(next.span));
  }
  const builders = leaves.map((leaf) => new DisjunctBuilder(syntax, options.text, leaf));
  return builders.map((each, index) => {
    const occurrences = builders.filter(({ name }) => name === each.name);
    // An action has the same parameters wherever it occurs in Next, so an argument counts as
    // constant only if it is constant in every occurrence.
    const isConstantArg = (position: number): boolean =>
      occurrences.every(({ isConstant }) => isConstant[position]);
    return each.build(next, index, isConstantArg);
  });
}

/** Converts a leaf of Next, with its enclosing quantifiers and conjuncts, into a `Disjunct`. */
class DisjunctBuilder {
  readonly name: string;
  /** For each parameter, whether its argument is the same in every state. */
  readonly isConstant: readonly boolean[];
  readonly #layers: readonly Layer[];
  readonly #quantifiers: readonly Quantifier[];
  readonly #args: readonly string[];
  readonly #syntax: SpecSyntax;
  readonly #text: TextAt;
  readonly #leaf: Leaf;

  constructor(syntax: SpecSyntax, text: TextAt, leaf: Leaf) {
    this.#syntax = syntax;
    this.#text = text;
    this.#leaf = leaf;
    this.name = leafActionName(leaf);
    this.#layers = layersOf(syntax, text, leaf.path);
    this.#quantifiers = this.#layers.flatMap((each) =>
      each.kind === 'quantifiers' ? each.quantifiers : [],
    );
    const operands = leaf.operator ? syntax.operands(leaf.expression) : [];
    const stateDependentNames = new Set(
      this.#quantifiers.flatMap((each) => (each.isConstant ? [] : each.names)),
    );
    this.#args = operands.map((each) => text(spanOf(each)));
    this.isConstant = operands.map(
      (each, position) =>
        levelOf(each) === 0 &&
        !wordsOf(this.#args[position]!).some((word) => stateDependentNames.has(word)),
    );
  }

  build(next: Definition, index: number, isConstantArg: (position: number) => boolean): Disjunct {
    const leaf = this.#leaf;
    const quantifiers = this.#quantifiers;
    const args = this.#args;
    const location = spanLocation(spanOf(leaf.expression));
    const { operator } = leaf;
    if (operator?.isLocal) {
      const message = `${operator.name} is LOCAL to its module and cannot be called from another`;
      throw new SpecError('unnamed-action', message, 'Remove LOCAL.', location);
    }
    const nextName = next.id === inlineNextId ? 'Next' : (next.name.split('!').at(-1) ?? '');
    if (leaf.expression === next.body && operator === undefined) {
      const wholeNext = { params: [], binders: [], args: [], operator: next.name };
      return { action: nextName, ...wholeNext, location };
    }
    const hasOnlyQuantifiers = this.#layers.every(({ kind }) => kind === 'quantifiers');
    const isCallable = operator !== undefined && !operator.name.includes('!');
    const isDirectCall =
      isCallable && hasOnlyQuantifiers && quantifiers.every((each) => each.isConstant);
    const params = operator ? this.#syntax.parameters(operator) : [];
    if (isDirectCall && args.every((_, position) => isConstantArg(position))) {
      return { action: this.name, params, binders: quantifiers, args, location };
    }
    const constantIndexes = args.flatMap((_, position) =>
      isConstantArg(position) ? [position] : [],
    );
    return {
      action:
        this.name ||
        (isUnnamedTerminating(this.#text(spanOf(leaf.expression))) ? terminatingName : nextName),
      params: constantIndexes.map((position) => params[position]!),
      args: constantIndexes.map((position) => args[position]!),
      binders: this.#referencedQuantifiers(constantIndexes),
      ...this.#defineOperator(`BisimStep${index + 1}`, constantIndexes),
      label: nextName,
      location,
    };
  }

  /**
   * The quantifiers that the arguments at these indexes refer to, directly or through other
   * quantifiers.
   */
  #referencedQuantifiers(constantIndexes: readonly number[]): readonly Quantifier[] {
    const words = new Set(constantIndexes.flatMap((position) => wordsOf(this.#args[position]!)));
    return this.#quantifiers
      .toReversed()
      .filter(({ names, text }) => {
        const isReferenced = names.some((name) => words.has(name));
        if (isReferenced) for (const word of wordsOf(text)) words.add(word);
        return isReferenced;
      })
      .toReversed();
  }

  /**
   * Defines an operator whose parameters are only the arguments at these indexes. Its body is the
   * disjunct as it occurs in Next, restricted to the steps with those arguments.
   */
  #defineOperator(
    operator: string,
    constantIndexes: readonly number[],
  ): Pick<Disjunct, 'operator' | 'definition'> {
    const formal = (position: number): string => `BisimGiven${position + 1}`;
    const formalByBoundName = new Map<string, string>();
    const isSoleBoundName = (name: string): boolean =>
      this.#quantifiers.some(
        ({ names: [first, ...otherNames] }) => first === name && otherNames.length === 0,
      );
    const argumentEqualities: string[] = [];
    for (const position of constantIndexes) {
      const arg = this.#args[position]!.trim();
      if (isSoleBoundName(arg) && !formalByBoundName.has(arg))
        formalByBoundName.set(arg, formal(position));
      else argumentEqualities.push(`${formal(position)} = (${this.#args[position]!})`);
    }
    const formatQuantifier = ({ names, text }: Quantifier): string => {
      const formalName = formalByBoundName.get(names[0] ?? '');
      return `\\E ${formalName === undefined ? text : `${names[0]} \\in {${formalName}}`} :\n`;
    };
    const guardedLeaf = [
      ...argumentEqualities,
      `(${this.#text(spanOf(this.#leaf.expression))})`,
    ].join(' /\\ ');
    const body = this.#layers.reduceRight((inner, layer) => {
      if (layer.kind === 'quantifiers')
        return `${layer.quantifiers.map(formatQuantifier).join('')} (${inner})`;
      const { before, after } = layer;
      const parenthesize = (text: string): string => `(${text})`;
      return [...before.map(parenthesize), `(${inner})`, ...after.map(parenthesize)].join(' /\\ ');
    }, guardedLeaf);
    const formals = constantIndexes.map(formal).join(', ');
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

/** One level of context around an expression: either quantifiers or sibling conjuncts. */
export type Layer =
  | { readonly kind: 'quantifiers'; readonly quantifiers: readonly Quantifier[] }
  | {
      readonly kind: 'siblings';
      readonly before: readonly string[];
      readonly after: readonly string[];
    };

/** The identifiers and numbers in the text, outside string literals. */
const wordsOf = (text: string): string[] =>
  text.replace(/"(?:[^"\\]|\\.)*"/g, '').match(/\w+/g) ?? [];

/** Converts the path to a leaf into layers of TLA+ text, outermost first. */
function layersOf(
  syntax: SpecSyntax,
  text: TextAt,
  path: readonly LeafContext[],
): readonly Layer[] {
  const quantifiers: Quantifier[] = [];
  const add = (
    names: readonly string[],
    boundNames: string,
    set: string,
    level: number,
  ): Quantifier => {
    const stateDependentNames = new Set(
      quantifiers.flatMap((each) => (each.isConstant ? [] : each.names)),
    );
    const isConstant = level === 0 && !wordsOf(set).some((word) => stateDependentNames.has(word));
    const argument = /^\{\s*(\w+)\s*\}$/.exec(set.trim())?.[1];
    const aliasedQuantifier = quantifiers.findLast((each) => each.names.includes(argument ?? ''));
    const domain = aliasedQuantifier?.domain ?? set.trim();
    const quantifier = { names, text: `${boundNames} \\in ${set}`, domain, isConstant };
    quantifiers.push(quantifier);
    return quantifier;
  };
  return path.map((each): Layer => {
    if (each.kind === 'exists') {
      const layerQuantifiers = (syntax.binders(each.expression) ?? []).map(
        ({ names, isTuple, domain }) => {
          const boundNames = isTuple ? `<<${names.join(', ')}>>` : names.join(', ');
          return add(names, boundNames, text(spanOf(domain)), levelOf(domain));
        },
      );
      return { kind: 'quantifiers', quantifiers: layerQuantifiers };
    }
    if (each.kind === 'call') {
      const operands = syntax.operands(each.expression);
      const layerQuantifiers = syntax.parameters(each.operator).flatMap((name, position) => {
        const operand = operands[position]!;
        const argument = text(spanOf(operand));
        return argument.trim() === name
          ? []
          : [add([name], name, `{${argument}}`, levelOf(operand))];
      });
      return { kind: 'quantifiers', quantifiers: layerQuantifiers };
    }
    const textsOf = (conjuncts: typeof each.before): string[] =>
      conjuncts.map((conjunct) => text(spanOf(conjunct)));
    return { kind: 'siblings', before: textsOf(each.before), after: textsOf(each.after) };
  });
}
