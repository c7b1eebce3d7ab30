/**
 * Suggests a value for a constant that has none, from the way in which the spec uses it: a number
 * for `1..N`, two model values for `\E p \in Procs`, and the constant's own name for one that is
 * only compared, such as NULL. A suggestion is only ever printed, so a wrong one decides nothing.
 */
import { shellWord } from '../../../base/text/shellWord.ts';
import { fitsCfg, parseLiteral } from '../../value/literal.ts';
import type { Definition, SpecSyntax } from '../syntax.ts';
import { child, childText, type XmlElement } from '../xml.ts';

const setOperators =
  /^(?:\\union|\\intersect|\\|\\subseteq|SUBSET|\$SetOfFcns|\$CartesianProd|Cardinality|IsFiniteSet|Permutations|Seq)$/;
const numberOperators = /^(?:[-+*^<>%]|-\.|\.\.|\\leq|\\geq|\\div)$/;
const booleanOperators = /^(?:\\land|\\lor|\\lnot|\\equiv|=>|\$ConjList|\$DisjList)$/;
const sequenceOperators = /^(?:Len|Head|Tail|Append|SubSeq|SelectSeq|\\o|DOMAIN|\$FcnApply)$/;
const standardElements = new Map([
  ['Nat', '3'],
  ['Int', '3'],
  ['BOOLEAN', 'TRUE'],
  ['STRING', '"a"'],
]);

function elementsIn(definitions: Iterable<Definition>): XmlElement[] {
  const elements = new Set([...definitions].flatMap(({ body, instance = body }) => instance ?? []));
  for (const { children } of elements)
    for (const each of children) if (each.name !== 'location') elements.add(each);
  return [...elements];
}

class Suggestions {
  readonly #assumed: readonly XmlElement[];
  readonly #elements: readonly XmlElement[];
  readonly #prefixes = new Set<string>();
  readonly #syntax: SpecSyntax;

  constructor(syntax: SpecSyntax) {
    this.#syntax = syntax;
    this.#assumed = elementsIn(syntax.assumptions);
    this.#elements = elementsIn(syntax.definitions);
  }

  valueFor(constant: Definition): string {
    return this.#fromAssumptions(constant) ?? this.#fromUses(constant) ?? constant.name;
  }

  #fromAssumptions(constant: Definition): string | undefined {
    const syntax = this.#syntax;
    for (const element of this.#assumed) {
      const [left, right] = syntax.operands(element);
      if (!left || !right || syntax.operator(left) !== constant) continue;
      const relation = syntax.operator(element)?.name;
      const sample = this.#elementOf(right);
      if (sample !== undefined && relation === '\\in') return sample;
      if (sample !== undefined && relation === '\\subseteq') return `{${sample}}`;
    }
    return undefined;
  }

  #elementOf(set: XmlElement): string | undefined {
    const { name = '', kind } = this.#syntax.operator(set) ?? {};
    const [first, last = first] = this.#syntax.operands(set);
    if (kind === 'constant') return `CHOOSE ${this.#unusedName('e')} \\in ${name} : TRUE`;
    if (first === undefined || last === undefined) return standardElements.get(name);
    if (name === '\\') return this.#elementOf(first);
    if (name === '..' || name === '$SetEnumerate') return this.#atomText(first);
    const firstName = this.#atomText(first);
    if (name === 'SUBSET' && this.#syntax.operator(first)?.kind === 'constant') return firstName;
    const inner = this.#elementOf(last);
    if (inner === undefined) return undefined;
    if (name === 'SUBSET') return `{${inner}}`;
    if (name === 'Seq') return `<<${inner}>>`;
    if (name !== '$SetOfFcns' || firstName === undefined) return undefined;
    return `[${this.#unusedName(`${firstName.toLowerCase()}Key`)} \\in ${firstName} |-> ${inner}]`;
  }

  #atomText(element: XmlElement): string | undefined {
    if (element.name === 'NumeralNode') return childText(element, 'IntValue');
    if (element.name === 'StringNode') return JSON.stringify(childText(element, 'StringValue'));
    const operator = this.#syntax.operator(element);
    return operator?.arity === 0 ? operator.name : undefined;
  }

  #unusedName(name: string): string {
    return this.#syntax.named(name) ? this.#unusedName(`${name}_`) : name;
  }

  /** Follows the constant into the parameters, instances and definitions that stand for it. */
  #fromUses(constant: Definition): string | undefined {
    const syntax = this.#syntax;
    const aliases = new Set([constant.id]);
    for (const id of aliases) {
      const isAlias = (each?: XmlElement): boolean => !!each && syntax.operator(each)?.id === id;
      for (const each of syntax.definitions) if (isAlias(each.body)) aliases.add(each.id);
      for (const element of this.#elements) {
        const { name, children } = element;
        if (name === 'Subst' && isAlias(children[1])) aliases.add(childText(children[0]!, 'UID'));
        if (name === 'bound' && isAlias(children.at(-1))) return this.#modelValues(constant);
        const operator = child(element, 'operands') && syntax.operator(element);
        if (operator === undefined) continue;
        const operands = syntax.operands(element);
        if (
          operator.name === '$SetOfRcds' &&
          operands.some((pair) => isAlias(syntax.operands(pair)[1]))
        )
          return this.#modelValues(constant);
        const index = operands.findIndex(isAlias);
        if (index < 0) continue;
        const value = this.#asOperand(constant, operator.name, index);
        if (value !== undefined) return value;
        if (operator.kind === 'operator') aliases.add(operator.params[index]!);
      }
    }
    return undefined;
  }

  #asOperand(constant: Definition, operator: string, index: number): string | undefined {
    const isSet = setOperators.test(operator) || (/^\\(not)?in$/.test(operator) && index === 1);
    if (isSet) return this.#modelValues(constant);
    if (numberOperators.test(operator)) return '3';
    if (booleanOperators.test(operator) || (operator === '$IfThenElse' && index === 0))
      return 'TRUE';
    return sequenceOperators.test(operator) && index === 0 ? '<<1, 2>>' : undefined;
  }

  /** Each set gets a prefix of its own, so that the sets are disjoint. */
  #modelValues({ name }: Definition): string {
    const letters = name.toLowerCase();
    const isTaken = (prefix: string): boolean =>
      this.#prefixes.has(prefix) || [1, 2].some((n) => this.#syntax.named(`${prefix}${n}`));
    let prefix = letters[0]!;
    while (isTaken(prefix) || !/[a-z]/.test(prefix)) prefix += letters[prefix.length] ?? 'v';
    this.#prefixes.add(prefix);
    return `{${prefix}1, ${prefix}2}`;
  }
}

type Entry = readonly [name: string, sign: '=' | '<-', value: string];

function suggestedEntries(missing: readonly Definition[], syntax: SpecSyntax): Entry[] {
  const suggestions = new Suggestions(syntax);
  return missing.map((each) =>
    each.arity > 0 ? [each.name, '<-', 'DEFINITION'] : [each.name, '=', suggestions.valueFor(each)],
  );
}

const asFlags = (entries: readonly Entry[]): string =>
  entries.map((entry) => `--constant ${shellWord(entry.join(''))}`).join(' ');

/** The advice for a command that may have no cfg. */
export const missingConstantFlags = (missing: readonly Definition[], syntax: SpecSyntax): string =>
  `Try: ${asFlags(suggestedEntries(missing, syntax))}`;

/** The advice for a cfg. It names `check`, because `verify` has no such flag. */
export function missingConstantHint(missing: readonly Definition[], syntax: SpecSyntax): string {
  const entries = suggestedEntries(missing, syntax);
  const lines = entries.map(([name, sign, value]) => {
    const literal = parseLiteral(value);
    const namesOthers = value.split(/\W+/).some((word) => word !== name && syntax.named(word));
    const fits = literal !== undefined && fitsCfg(literal) && !namesOthers;
    return fits ? `${name} ${sign} ${value}` : `${name} <- DEFINITION`;
  });
  return `Add a line to the cfg, such as CONSTANT ${lines.join(' ')}, or try bisim check with ${asFlags(entries)}`;
}
