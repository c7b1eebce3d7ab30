/**
 * Generates the mutants of a spec: edits to the actions of Next and to the operators that they use.
 * The edits are located through the syntax tree of SANY, the TLA+ parser. Each edit comes with a
 * "probe": an alternative edit that fails when evaluated, and so shows whether the model reaches
 * that location.
 *
 * Invariants:
 * - An edit touches only text that SANY has located.
 * - Every edit changes the meaning of its expression.
 */
import { ownBodyOf } from '../../tla/spec/instanceBody.ts';
import { levelOf, spanOf, type Definition, type SpecSyntax } from '../../tla/spec/syntax.ts';
import { child, childText, type XmlElement } from '../../tla/spec/xml.ts';
import type { Edit } from './edit.ts';

export const specOperators = [
  'drop-conjunct',
  'negate-guard',
  'drop-update',
  'comparison',
  'membership',
  'junction',
  'set-operand',
  'off-by-one',
  'swap-arguments',
] as const;

/** A module's text and the offsets at which its lines begin. */
export class SourceText {
  readonly path: string;
  readonly text: string;
  readonly #lineStarts: number[] = [0];

  constructor(path: string, text: string) {
    this.path = path;
    this.text = text;
    for (let offset = text.indexOf('\n'); offset >= 0; offset = text.indexOf('\n', offset + 1)) {
      this.#lineStarts.push(offset + 1);
    }
  }

  /**
   * Returns the offsets of a SANY node, or undefined if it has no location or a tab makes its
   * columns ambiguous.
   */
  range(element: XmlElement): { start: number; end: number } | undefined {
    const { line, column, endLine, endColumn } = spanOf(element);
    const [first, last] = [this.#lineStarts[line - 1], this.#lineStarts[endLine - 1]];
    if (first === undefined || last === undefined || column < 1) return undefined;
    const [start, end] = [first + column - 1, last + endColumn];
    const lines = this.text.slice(first, end);
    return lines.includes('\t') || start >= end ? undefined : { start, end };
  }
}

interface Traversal {
  readonly syntax: SpecSyntax;
  readonly sources: ReadonlyMap<string, SourceText>;
  readonly edits: Edit[];
  readonly visitedDefinitions: Set<string>;
  /**
   * Conjunctions and disjunctions of three or more operands without parentheses. TLA+ does not
   * allow mixing the two operators in such a chain, so they are not swapped.
   */
  readonly unparenthesizedChains: Set<XmlElement>;
}

/** The module being edited, and the name of the enclosing definition (`inside`). */
interface EditScope {
  readonly source: SourceText;
  readonly inside: string;
}

/** An expression that makes TLC fail if it is evaluated. It is valid in any module. */
const probeExpression = '(CHOOSE bisimProbe \\in {} : TRUE)';

export function specEdits(
  syntax: SpecSyntax,
  sources: ReadonlyMap<string, SourceText>,
  next: Definition,
): Edit[] {
  const traversal: Traversal = {
    syntax,
    sources,
    edits: [],
    visitedDefinitions: new Set(),
    unparenthesizedChains: new Set(),
  };
  // Next itself only lists actions, so it is not mutated.
  const body = ownBodyOf(next);
  if (body) visitCalls(traversal, body);
  return traversal.edits;
}

function visitDefinition(traversal: Traversal, operator: Definition): void {
  const body = ownBodyOf(operator);
  if (body === undefined) return;
  // Each INSTANCE has its own copy of a definition, but all copies share one text.
  const span = spanOf(body);
  const position = JSON.stringify(span);
  if (traversal.visitedDefinitions.has(position)) return;
  traversal.visitedDefinitions.add(position);
  const source = traversal.sources.get(span.module);
  const inside = operator.name.slice(operator.name.lastIndexOf('!') + 1);
  if (source) visitExpression(traversal, body, { source, inside });
}

/** Visits the definitions that an expression refers to, without mutating the expression itself. */
function visitCalls(traversal: Traversal, element: XmlElement): void {
  if (element.name === 'OpApplNode') {
    const operator = traversal.syntax.operator(element);
    if (operator?.kind === 'operator') visitDefinition(traversal, operator);
    for (const { domain } of traversal.syntax.binders(element) ?? []) visitCalls(traversal, domain);
    for (const each of traversal.syntax.operands(element)) visitCalls(traversal, each);
    return;
  }
  for (const each of bodiesOf(traversal.syntax, element)) visitCalls(traversal, each);
}

/**
 * Returns the body of a LET or a label. The definitions of a LET are visited where they are used.
 */
function bodiesOf(_syntax: SpecSyntax, element: XmlElement): readonly XmlElement[] {
  const isBlock = element.name === 'LetInNode' || element.name === 'LabelNode';
  return isBlock ? (child(element, 'body')?.children ?? []) : [];
}

function visitExpression(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const { syntax } = traversal;
  if (element.name === 'NumeralNode') mutateNumeral(traversal, element, scope);
  if (element.name !== 'OpApplNode') {
    for (const each of bodiesOf(syntax, element)) visitExpression(traversal, each, scope);
    return;
  }
  const operator = syntax.operator(element);
  const operands = syntax.operands(element);
  if (!operator) return;
  if (operator.kind === 'operator') visitDefinition(traversal, operator);
  mutate(traversal, element, operator, scope);
  for (const { domain } of syntax.binders(element) ?? []) visitExpression(traversal, domain, scope);
  if (operator.name === 'UNCHANGED' || operator.name === '$Pair') {
    const [, value] = operands;
    if (operator.name === '$Pair' && value) visitPair(traversal, operands, scope);
    return;
  }
  for (const each of operands) visitExpression(traversal, each, scope);
}

/**
 * Visits a pair. Its key is skipped if it is a field name, but not if it is the guard of a CASE.
 */
function visitPair(
  traversal: Traversal,
  [key, value]: readonly XmlElement[],
  scope: EditScope,
): void {
  if (key && key.name !== 'StringNode') visitExpression(traversal, key, scope);
  if (value) visitExpression(traversal, value, scope);
}

function mutate(
  traversal: Traversal,
  element: XmlElement,
  { name, kind }: Definition,
  scope: EditScope,
): void {
  switch (name) {
    case '$ConjList':
      return mutateConjuncts(traversal, element, scope);
    case '\\land':
      mutateConjuncts(traversal, element, scope);
      return mutateJunction(traversal, element, scope, /\/\\|\\land/, '\\/');
    case '\\lor':
      return mutateJunction(traversal, element, scope, /\\\/|\\lor/, '/\\');
    case '\\in':
      return replaceInfixOperator(traversal, element, scope, 'membership', /\\in\b/, '\\notin');
    case '\\notin':
      return replaceInfixOperator(traversal, element, scope, 'membership', /\\notin\b/, '\\in');
    case '<':
      return replaceInfixOperator(traversal, element, scope, 'comparison', /</, '<=');
    case '>':
      return replaceInfixOperator(traversal, element, scope, 'comparison', />/, '>=');
    case '\\leq':
      return replaceInfixOperator(traversal, element, scope, 'comparison', /<=|=<|\\leq/, '<');
    case '\\geq':
      return replaceInfixOperator(traversal, element, scope, 'comparison', />=|\\geq/, '>');
    case '/=':
      return replaceInfixOperator(traversal, element, scope, 'comparison', /#|\/=/, '=');
    case '=':
      if (!isUpdate(traversal.syntax, element)) {
        return replaceInfixOperator(traversal, element, scope, 'comparison', /=/, '#');
      }
      return;
    case '\\union':
    case '\\intersect':
    case '\\':
      return keepFirstOperand(traversal, element, scope);
    default:
      if (kind === 'operator') swapArguments(traversal, element, scope);
  }
}

const isPrimed = (syntax: SpecSyntax, element: XmlElement | undefined): boolean =>
  element !== undefined && syntax.operator(element)?.name === "'";

/** Whether an equality is an assignment `v' = e` rather than a comparison. */
function isUpdate(syntax: SpecSyntax, element: XmlElement): boolean {
  return isPrimed(syntax, syntax.operands(element)[0]);
}

function addEdit(
  { edits }: Traversal,
  { source, inside }: EditScope,
  operator: string,
  change: { start: number; end: number; replacement: string },
  probe?: { start: number; end: number; replacement: string },
): void {
  const { start, end } = change;
  const defaultProbe = { start, end, replacement: probeExpression };
  edits.push({ operator, file: source.path, inside, ...change, probe: probe ?? defaultProbe });
}

/**
 * These operators need no `negate-guard` mutant, because their own mutant is already their
 * negation.
 */
const selfNegatingOperators = new Set(['=', '/=', '\\in', '\\notin']);

function mutateConjuncts(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const { syntax } = traversal;
  for (const conjunct of syntax.operands(element)) {
    const range = scope.source.range(conjunct);
    const operator = syntax.operator(conjunct);
    if (!range || operator?.name === 'TRUE') continue;
    if (levelOf(conjunct) < 2) {
      addEdit(traversal, scope, 'drop-conjunct', { ...range, replacement: 'TRUE' });
      if (selfNegatingOperators.has(operator?.name ?? '')) continue;
      const text = scope.source.text.slice(range.start, range.end);
      addEdit(traversal, scope, 'negate-guard', {
        ...range,
        replacement: `~(${indentContinuationLines(text, 2)})`,
      });
    } else if (operator?.name === '=' && isUpdate(syntax, conjunct)) {
      dropUpdate(traversal, conjunct, scope);
    }
  }
}

/**
 * Indents continuation lines. Columns matter in TLA+, so the bullets of a junction list must stay
 * aligned.
 */
function indentContinuationLines(text: string, columns: number): string {
  return text.replaceAll('\n', `\n${' '.repeat(columns)}`);
}

function dropUpdate(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const [target, value] = traversal.syntax.operands(element);
  const variable = target && traversal.syntax.operands(target)[0];
  const [valueRange, variableRange] = [
    value && scope.source.range(value),
    variable && scope.source.range(variable),
  ];
  if (!valueRange || !variableRange) return;
  const name = scope.source.text.slice(variableRange.start, variableRange.end);
  addEdit(traversal, scope, 'drop-update', { ...valueRange, replacement: name });
}

function mutateJunction(
  traversal: Traversal,
  element: XmlElement,
  scope: EditScope,
  symbol: RegExp,
  replacement: string,
): void {
  const { syntax, unparenthesizedChains } = traversal;
  const [a, b] = syntax.operands(element);
  const [left, right] = [a && scope.source.range(a), b && scope.source.range(b)];
  const gap = left && right ? scope.source.text.slice(left.end, right.start) : '';
  for (const [operand, parenthesis] of [[a, ')'] as const, [b, '('] as const]) {
    const name = operand && syntax.operator(operand)?.name;
    if (operand === undefined || (name !== '\\land' && name !== '\\lor')) continue;
    if (!gap.includes(parenthesis)) unparenthesizedChains.add(element).add(operand);
  }
  if (!unparenthesizedChains.has(element))
    replaceInfixOperator(traversal, element, scope, 'junction', symbol, replacement);
}

/** Replaces the infix operator between two operands. */
function replaceInfixOperator(
  traversal: Traversal,
  element: XmlElement,
  scope: EditScope,
  operator: string,
  symbol: RegExp,
  replacement: string,
): void {
  const [a, b] = traversal.syntax.operands(element).map((each) => scope.source.range(each));
  const expressionRange = scope.source.range(element);
  if (!a || !b || !expressionRange || a.end > b.start) return;
  const gap = scope.source.text.slice(a.end, b.start);
  const match = symbol.exec(gap);
  if (!match || gap.includes('\\*') || gap.includes('(*')) return;
  const start = a.end + match.index;
  const change = { start, end: start + match[0].length, replacement };
  addEdit(traversal, scope, operator, change, { ...expressionRange, replacement: probeExpression });
}

function keepFirstOperand(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const [a] = traversal.syntax.operands(element).map((each) => scope.source.range(each));
  const expressionRange = scope.source.range(element);
  if (!a || !expressionRange || a.end >= expressionRange.end) return;
  const change = { start: a.end, end: expressionRange.end, replacement: '' };
  addEdit(traversal, scope, 'set-operand', change, {
    ...expressionRange,
    replacement: probeExpression,
  });
}

function mutateNumeral(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const range = scope.source.range(element);
  const value = Number(childText(element, 'IntValue'));
  if (range) addEdit(traversal, scope, 'off-by-one', { ...range, replacement: String(value + 1) });
}

function swapArguments(traversal: Traversal, element: XmlElement, scope: EditScope): void {
  const ranges = traversal.syntax.operands(element).map((each) => scope.source.range(each));
  const expressionRange = scope.source.range(element);
  for (const [index, a] of ranges.entries()) {
    const b = ranges[index + 1];
    if (!a || !b || !expressionRange || a.end > b.start) continue;
    const { text } = scope.source;
    const [left, gap, right] = [
      text.slice(a.start, a.end),
      text.slice(a.end, b.start),
      text.slice(b.start, b.end),
    ];
    // Swap only plain names. Other expressions rarely have the same type, so their mutants would
    // fail trivially.
    if (!/^\w+$/.test(left) || !/^\w+$/.test(right) || !/^\s*,\s*$/.test(gap)) continue;
    const change = { start: a.start, end: b.end, replacement: right + gap + left };
    addEdit(traversal, scope, 'swap-arguments', change, {
      ...expressionRange,
      replacement: probeExpression,
    });
  }
}
