/** Explains an operator that was applied to a value of the wrong kind, or outside its domain. */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { closestName } from '../../../base/text/closestName.ts';
import { Atom, Fcn, SetValue, type Value } from '../value/value.ts';
import {
  kindOf,
  shownValue,
  type Expression,
  type FailedExpression,
  type Kind,
} from './failedExpression.ts';
import { isInAlgorithm } from '../../modules/origin.ts';
import { withOrigin } from './origins.ts';

type Need = 'a set' | 'a sequence' | 'an integer' | 'a function';

/** The kind that each operand of an operator must have. */
const needs: readonly (readonly [RegExp, readonly (Need | undefined)[]])[] = [
  [/^([-+*^%<>]|\\[lg]eq|\\div|\.\.|-\.)$/, ['an integer', 'an integer']],
  [/^(\\union|\\intersect|\\|\\subseteq|\$SetOfFcns|\$CartesianProd)$/, ['a set', 'a set']],
  [/^(Cardinality|SUBSET|UNION|Seq|Permutations|IsFiniteSet)$/, ['a set']],
  [/^\\(not)?in$/, [undefined, 'a set']],
  [/^(Len|Head|Tail|Append|SelectSeq)$/, ['a sequence']],
  [/^SubSeq$/, ['a sequence', 'an integer', 'an integer']],
  [/^\\o$/, ['a sequence', 'a sequence']],
  [/^(DOMAIN|\$FcnApply|\$RcdSelect|\$Except)$/, ['a function']],
  [/^@@$/, ['a function', 'a function']],
];

const sizeFieldPattern = /^(length|len|size|count)$/i;

const isFunction = (kind: Kind | undefined): boolean =>
  kind === 'a function' || kind === 'a sequence' || kind === 'a record';
const suits = (kind: Kind, need: Need): boolean =>
  kind === need || (need === 'a function' && isFunction(kind));

export function explainOperands(failed: FailedExpression): Diagnostic | undefined {
  const found = explainWrongKind(failed) ?? explainDomain(failed);
  if (found !== undefined) return found;
  const comparison = explainComparison(failed);
  const variable = failed.operands().find(({ declaredAs }) => declaredAs === 'variable');
  return comparison && withOrigin(comparison, failed, variable);
}

function explainWrongKind(failed: FailedExpression): Diagnostic | undefined {
  const operator = failed.expression?.operator ?? '';
  const operands = failed.operands();
  const required = needs.find(([pattern]) => pattern.test(operator))?.[1] ?? [];
  const fields = operator === '$SetOfRcds' ? operands.map((pair) => failed.operands(pair)[1]!) : [];
  const checks = [
    ...operands.map((operand, i) => [operand, required[i]] as const),
    ...[...failed.domains(), ...fields].map((domain) => [domain, 'a set'] as const),
  ];
  for (const [operand, need] of checks) {
    if (need === undefined || operand.kind === undefined || suits(operand.kind, need)) continue;
    const wanted = operator === '$RcdSelect' ? 'a record' : need;
    const message = `${operand.text} is ${operand.kind}, but ${wanted} is needed here`;
    const fix =
      adviceForOperator(failed, operand, need) ?? adviceForValue(failed, operand, need, wanted);
    const shown = [operand, ...operands.slice(0, operator.startsWith('$') ? 0 : 2)];
    return withOrigin(failed.error(message, fix, shown), failed, operand);
  }
  return undefined;
}

/** Either the value or its use may be the mistake, so the advice covers both. */
function adviceForValue(
  failed: FailedExpression,
  operand: Expression,
  need: Need,
  wanted: Kind,
): string | undefined {
  const { text, value, declaredAs } = operand;
  if (
    declaredAs === 'constant' &&
    value instanceof Atom &&
    value.isModel &&
    value.text !== text &&
    failed.context.syntax.named(value.text)
  )
    return `In the cfg, = makes ${value.text} a model value. To use the definition ${value.text} of the spec, write ${text} <- ${value.text}.`;
  const parts = [
    adviceForSource(operand, wanted),
    initialValueAdvice(operand, need),
    adviceForKind(operand, need, wanted),
  ].filter(Boolean);
  return parts.length > 0 ? parts.join(' Otherwise: ') : undefined;
}

/** Recognizes an operator of sets that was used for one of sequences, and the like. */
function adviceForOperator(
  failed: FailedExpression,
  wrong: Expression,
  need: Need,
): string | undefined {
  const { operator } = failed.expression!;
  const [first, second] = failed.operands();
  const [a, b, { kind, text }] = [first?.text, second?.text, wrong];
  const isFirst = wrong.element === first?.element;
  if (operator === '$SetOfRcds')
    return `[field : S] is the set of all records with a field in S. For one record, write |-> instead of each colon; for a set of one value, write {${text}}.`;
  if (operator === '$SetOfFcns' && !isFirst)
    return `[S -> T] is the set of all functions into T. For one function, write [x \\in ${a} |-> ${b}].`;
  if (wrong.operator === '$RcdConstructor' && /^\\(not)?in$/.test(operator))
    return '|-> builds one record. Write [field : S, …] for a set of records, or [S -> T] for a set of functions.';
  if (wrong.operator === '$FcnConstructor' && /^\\(not)?in$/.test(operator))
    return '[x \\in S |-> e] is one function. Write [S -> T] for a set of functions, or = instead of \\in.';
  if (
    wrong.operator === '$Tuple' &&
    need === 'a set' &&
    /^(\\(not)?in|\$Bounded\w+)$/.test(operator)
  )
    return 'A set is written in braces, {a, b}; and the set of all sequences over S is Seq(S).';
  if (operator === '$Except' && wrong.operator === '$FcnApply')
    return `EXCEPT takes the whole function, and the key after the !: [${failed.operands(wrong)[0]!.text} EXCEPT ![key] = …].`;
  const [only, ...others] = /^\$(SetEnumerate|Tuple)$/.test(wrong.operator)
    ? failed.operands(wrong)
    : [];
  if (
    need === 'an integer' &&
    only?.kind === need &&
    others.length === 0 &&
    !(isFirst && operator === '-')
  )
    return `For the integer itself, write ${only.text} without the brackets around it.`;
  if (kind === 'a set' && isFirst) {
    if (operator === '$RcdSelect' && wrong.operator !== '$SetOfRcds')
      return sizeFieldPattern.test(b ?? '')
        ? `For its size, write Cardinality(${a}).`
        : `Only an element can have the field ${b}. Pick one, as in \\E x \\in ${a} : x.${b} = ….`;
    if (operator === 'Len')
      return `Write Cardinality(${a}), from FiniteSets; or make ${a} a sequence, <<…>>.`;
    if (operator === 'Append')
      return `To add to a set, write ${a} \\union {${b}}; or make ${a} a sequence, which starts as <<>>.`;
    if (/^[+-]$/.test(operator))
      return `If ${a} should be a set, write ${a} ${operator === '+' ? '\\union' : '\\'} ${second?.kind === 'a set' ? b : `{${b}}`}.`;
    if (need === 'a sequence' || (operator === '$FcnApply' && second?.kind === 'an integer')) {
      const binder = isInAlgorithm(failed.span.origin)
        ? `the statement \`with x \\in ${a}\``
        : `\\E x \\in ${a} : …`;
      return `A set has no order. Pick an element with ${binder}, or make ${a} a sequence, <<…>>.`;
    }
  }
  if (operator === 'Append' && second?.kind === 'a sequence')
    return `The sequence comes first: Append(${b}, ${a}).`;
  if (operator === '\\o' && [first, second].some((each) => each?.kind === 'a sequence'))
    return `\\o joins two sequences. Write <<${text}>> for a sequence of one element.`;
  if (operator === '+' && first?.kind === 'a sequence')
    return second?.kind === 'a sequence' ? `Write ${a} \\o ${b}.` : `Write Append(${a}, ${b}).`;
  if (operator === '+' && first?.kind === 'a string' && second?.kind === 'a string')
    return `Strings are joined with \\o: ${a} \\o ${b}.`;
  if (operator === 'Cardinality' && isFunction(kind))
    return kind === 'a sequence' ? `Write Len(${a}).` : `Write Cardinality(DOMAIN ${a}).`;
  if (operator === '\\union' && first?.kind === 'a sequence')
    return `To add to a sequence, write Append(${a}, element); or make ${a} a set, which starts as {}.`;
  if (operator === '\\subseteq' && isFirst && kind !== 'a sequence' && kind !== 'a function')
    return `For one element, write ${a} \\in ${b}.`;
  const other = isFirst ? second : first;
  if (
    /^\\(union|intersect|)$/.test(operator) &&
    other?.kind === 'a set' &&
    (wrong.declaredAs !== 'constant' || shownValue(wrong.value) === text)
  )
    return `Both sides must be sets. Write {${text}} for the set of this one element.`;
  return undefined;
}

function adviceForSource(
  { declaredAs, text, value }: Expression,
  need: string,
): string | undefined {
  if (declaredAs !== 'constant') return undefined;
  const example =
    need === 'a set'
      ? `, as in ${text} = {a, b}`
      : need === 'an integer' && value instanceof Atom && /^\d+$/.test(value.text)
        ? `, without quotes: ${text} = ${value.text}`
        : '';
  return `If ${text} should be ${need}, correct its value in the cfg${example}.`;
}

const initialValueAdvice = ({ text, declaredAs, value }: Expression, need: Need): string =>
  declaredAs === 'variable' && need === 'a set' && shownValue(value) === '<<>>'
    ? `If ${text} should be a set, start it as {} instead of <<>>.`
    : '';

function adviceForKind(
  { text, kind, value, declaredAs, span }: Expression,
  need: Need,
  wanted: Kind,
): string | undefined {
  if (need === 'a set' && (kind === 'a sequence' || kind === 'a function'))
    return `Write DOMAIN ${text} for its ${kind === 'a sequence' ? 'indexes' : 'keys'}, or {${text}[i] : i \\in DOMAIN ${text}} for its values.`;
  if (need === 'a set' && kind === 'an integer')
    return `Write a range such as 1..${text}, or {${text}} for this one value.`;
  if (need === 'a set')
    return `Write {${text}} for the set of this one value, or = instead of \\in.`;
  if (need === 'an integer' && kind === 'a record')
    return `Select a field, such as ${text}.${fieldsOf(value).find((_, i) => typeof (value as Fcn).values[i] === 'number') ?? 'name'}.`;
  if (need === 'an integer' && kind === 'a model value')
    return 'Model values have no order and no arithmetic. Use integers for these values in the cfg, or test for this value first.';
  if (need === 'an integer' && kind === 'a set')
    return `If its size is meant, write Cardinality(${text}).`;
  if (need === 'an integer' && kind === 'a sequence')
    return `Write Len(${text}) for its length, or ${text}[i] for an element.`;
  if (need === 'an integer' && /^"-?\d+"$/.test(text))
    return `Remove the quotes: ${text.slice(1, -1)}.`;
  if (need === 'an integer' && kind === 'a boolean' && declaredAs !== 'variable')
    return `To count TRUE as 1, write (IF ${text} THEN 1 ELSE 0).`;
  if (need === 'an integer' && kind === 'a function') return `Apply it to a key: ${text}[key].`;
  return declaredAs === 'variable' ? sourceAdvice({ text, kind, span }, wanted) : undefined;
}

function sourceAdvice(
  { text, kind, span }: Pick<Expression, 'text' | 'kind' | 'span'>,
  need: Kind,
): string {
  const isPlusCal = isInAlgorithm(span.origin);
  const sources = isPlusCal
    ? 'its initial value or the last assignment to it'
    : 'Init or the last step that changed it';
  const advice = `If ${text} should be ${need}, correct ${sources}.`;
  if (need === 'a sequence')
    return `${advice} A sequence is written <<a, b>>, and the empty one <<>>.`;
  if (kind === 'a set' && isFunction(need))
    return `${advice} [S -> T] and [field : S] are sets of values: pick one with \\in, or build one with |->.`;
  if (need !== 'a function') return advice;
  const update = isPlusCal ? `${text}[key] := …` : `${text}' = [${text} EXCEPT ![key] = …]`;
  return `${advice} A function starts as ${text} = [x \\in S |-> …], and changes by ${update}.`;
}

const fieldsOf = (value: Value | undefined): string[] =>
  value instanceof Fcn ? value.domain.keys.map((key) => (key instanceof Atom ? key.text : '')) : [];

function guardAdvice({ owner, span }: FailedExpression, guard: string): string {
  if (owner?.span.origin?.kind === 'statement')
    return `To wait until it has a value, write \`await ${guard};\` before this statement. Otherwise, test that in an \`if\`.`;
  if (isInAlgorithm(span.origin))
    return `Wait with \`await ${guard};\` before the statement that uses this, or write IF ${guard} THEN … ELSE ….`;
  const where = owner?.name ? ` in ${owner.name}` : '';
  return owner?.level === 2
    ? `Add a guard${where}, before the conjunct that needs this value: /\\ ${guard}`
    : `Guard it${where}, as in ${guard} => …, or IF ${guard} THEN … ELSE ….`;
}

/** A guard is no remedy for an operand that always has the value `forbidden`. */
function adviceAgainst(failed: FailedExpression, operand: Expression, forbidden: string): string {
  const { text, declaredAs } = operand;
  if (text.replaceAll(/[\s()]/g, '') === forbidden)
    return `This fails whenever it is evaluated. Replace ${forbidden} with the value that is meant.`;
  const guard = guardAdvice(failed, `${text} # ${forbidden}`);
  return declaredAs === 'constant'
    ? `If ${text} should not be ${forbidden}, correct its value in the cfg. Otherwise: ${guard}`
    : guard;
}

/** Tells `f[a, b]`, whose key is one tuple, from `f[a][b]`. */
function adviceForKeyCount(
  failed: FailedExpression,
  { text, value }: Expression,
  argument: Expression,
): string | undefined {
  if (!(value instanceof Fcn)) return undefined;
  const countOf = (key: Value): number =>
    kindOf(key) === 'a sequence' ? (key as Fcn).values.length : 1;
  const [count, ...otherCounts] = new Set(value.domain.keys.map(countOf));
  const keys =
    argument.operator === '$Tuple' ? failed.operands(argument).map((each) => each.text) : [];
  const given = argument.value === undefined ? keys.length : countOf(argument.value);
  if (!count || !given || otherCounts.length > 0 || count === given) return undefined;
  if (count > 1)
    return `Each key of ${text} has ${count} parts. Write them in one pair of brackets: ${text}[${Array.from({ length: count }, (_, i) => `key${i + 1}`).join(', ')}].`;
  if (keys.length === 0) return undefined;
  return value.values.every((each) => isFunction(kindOf(each)))
    ? `${text} takes one key at a time: write ${text}[${keys.join('][')}].`
    : `${text} takes one key. Pass only one, or build ${text} over several sets, as in [x \\in S, y \\in T |-> …].`;
}

function explainDomain(failed: FailedExpression): Diagnostic | undefined {
  const operator = failed.expression?.operator ?? '';
  const operands = failed.operands();
  const [first, second] = operands;
  if (first === undefined) return undefined;
  if (/^(Head|Tail)$/.test(operator) && first.kind === 'a sequence')
    return failed.error(
      `${first.text} is empty, so it has no ${operator}`,
      adviceAgainst(failed, first, '<<>>'),
      operands,
    );
  if (/^(\\div|%)$/.test(operator) && second?.value === 0)
    return failed.error('division by zero', adviceAgainst(failed, second, '0'), operands);
  if (operator === 'SubSeq' && first.value instanceof Fcn) {
    const message = `the range of SubSeq is outside 1..${first.value.values.length}`;
    return failed.error(
      message,
      `Keep both bounds within 1..Len(${first.text}): sequences start at index 1.`,
      operands,
    );
  }
  if (!/^\$(FcnApply|RcdSelect)$/.test(operator) || !isFunction(first.kind) || !second)
    return undefined;
  const key =
    operator === '$RcdSelect' ? `"${second.text}"` : (shownValue(second.value) ?? second.text);
  const shown = operator === '$RcdSelect' ? [first] : operands;
  const [message, fix] = describeMissingKey(failed, first, second, key);
  const countAdvice =
    operator === '$FcnApply' ? adviceForKeyCount(failed, first, second) : undefined;
  return failed.error(message, countAdvice ?? fix, shown);
}

function describeMissingKey(
  failed: FailedExpression,
  { text, kind, value }: Expression,
  argument: Expression,
  key: string,
): [message: string, fix: string] {
  const isField = failed.expression!.operator === '$RcdSelect';
  const name = key.replaceAll('"', '');
  const guard = `${argument.text} \\in DOMAIN ${text}`;
  if (kind === 'a sequence' && argument.kind === 'an integer') {
    const { length } = (value as Fcn).values;
    const message = `${text} has no index ${key}: ${length === 0 ? 'it is empty' : `its indexes are 1..${length}`}`;
    const ifEmpty =
      length === 0
        ? ` An empty one has no element at all. ${guardAdvice(failed, `${text} # <<>>`)}`
        : '';
    if (argument.text === '-1')
      return [message, `The last element is ${text}[Len(${text})].${ifEmpty}`];
    if (argument.text === '0')
      return [message, `Sequences start at index 1: write ${text}[1].${ifEmpty}`];
    return [
      message,
      `Sequences run from index 1 to Len(${text}): correct the index or its range, or first test ${guard}.`,
    ];
  }
  if (kind === 'a record' && (isField || argument.kind === 'an integer')) {
    const fields = fieldsOf(value);
    const similar = closestName(name, fields);
    const fix = similar
      ? `Did you mean ${text}.${similar}?`
      : `Use one of these fields, add ${isField ? name : 'the field'} where the record is built, or test first which kind of record it is.`;
    return [`${text} has no field ${name}; its fields are ${fields.join(', ')}`, fix];
  }
  if (isField) {
    const isInElements =
      value instanceof Fcn && value.values.some((each) => fieldsOf(each).includes(name));
    const fix = isInElements
      ? `Its elements have that field. Select one first: ${text}[key].${name}.`
      : kind === 'a sequence' && sizeFieldPattern.test(name)
        ? `For its length, write Len(${text}).`
        : `A dot takes the name of a field. If ${name} stands for a key, write ${text}[${name}].`;
    return [`${text} is ${kind}, not a record with the field ${name}`, fix];
  }
  const message = `${key} is not in the domain of ${text}`;
  if (!(value instanceof Fcn))
    return [message, `Extend the domain in the definition of ${text}, or add a base case.`];
  const domain = shownValue(value.domain.set) ?? '';
  if (fieldsOf(value).includes(name))
    return [
      `${message}, which is ${domain}`,
      `The string "${name}" and the model value ${name} are different values. Use the same form in the spec and in the cfg.`,
    ];
  return [
    `${message}, which is ${domain}`,
    `Correct the key, or the set over which ${text} is built, or first test ${guard}.`,
  ];
}

const isComparable = (a: Kind, b: Kind): boolean =>
  a === b || a === 'a model value' || b === 'a model value' || (isFunction(a) && isFunction(b));

function explainComparison(failed: FailedExpression): Diagnostic | undefined {
  const operator = failed.expression?.operator ?? '';
  const [left, right] = failed.operands();
  if (left?.kind === undefined || right?.kind === undefined) return undefined;
  if (operator === '=' || operator === '/=') {
    if (isComparable(left.kind, right.kind)) return undefined;
    const message = `${left.text} is ${left.kind} and ${right.text} is ${right.kind}, which cannot be compared`;
    return failed.error(message, equalityAdvice(left, right), [left, right]);
  }
  if (!/^\\(not)?in$/.test(operator)) return undefined;
  const elementKind = kindOfElements(right);
  if (elementKind === undefined || isComparable(left.kind, elementKind)) return undefined;
  const message = `${left.text} is ${left.kind}, but each element of ${right.text} is ${elementKind}`;
  const [only, ...others] = right.operator === '$SetEnumerate' ? failed.operands(right) : [];
  if (only !== undefined && others.length === 0 && elementKind === 'a set')
    return failed.error(message, `${only.text} is a set already. Remove the braces around it.`, [
      left,
    ]);
  const subset = `If ${left.text} should be a set of such values, write ${left.text} \\subseteq ${right.text}. ${sourceAdvice(left, elementKind)}`;
  const fix =
    left.kind === 'a set'
      ? subset
      : isFunction(left.kind) && !isFunction(elementKind)
        ? `Write ${left.text} \\in ${left.kind === 'a sequence' ? `Seq(${right.text})` : `[DOMAIN ${left.text} -> ${right.text}]`}, or test one element, ${left.text}[key].${left.kind === 'a sequence' && elementKind === 'a set' ? ' If it should be a set, the empty one is {}.' : ''}`
        : left.declaredAs === 'variable'
          ? `${sourceAdvice(left, elementKind)} Otherwise, correct the set.`
          : mixedKindsAdvice;
  return failed.error(message, fix, [left, right]);
}

export const mixedKindsAdvice =
  'Compare values of one kind. If one of them stands for "no value", use a model value, which can be compared with anything: declare CONSTANT None, and write None = None in the cfg.';

const elementKinds: ReadonlyMap<string, Kind> = new Map([
  ['Nat', 'an integer'],
  ['Int', 'an integer'],
  ['..', 'an integer'],
  ['STRING', 'a string'],
  ['SUBSET', 'a set'],
  ['Seq', 'a sequence'],
  ['$SetOfFcns', 'a function'],
  ['$SetOfRcds', 'a record'],
]);

function kindOfElements({ value, operator }: Expression): Kind | undefined {
  const kinds = value instanceof SetValue ? value.items.map(kindOf) : [];
  return elementKinds.get(operator) ?? kinds.find((kind) => kind !== 'a model value');
}

function equalityAdvice(left: Expression, right: Expression): string {
  if (left.kind === 'a sequence' && right.text === '{}')
    return 'The empty sequence is <<>>, not {}.';
  if (left.kind === 'a set' && /^<< *>>$/.test(right.text)) return 'The empty set is {}, not <<>>.';
  if (right.kind === 'a set' && left.kind !== 'a sequence' && right.text !== '{}')
    return `For membership, write ${left.text} \\in ${right.text}.`;
  if (left.kind === 'a set')
    return `Write ${right.text} \\in ${left.text} for membership, {${right.text}} for a set, or Cardinality(${left.text}) for the size.`;
  if (isFunction(left.kind) && !isFunction(right.kind) && left.declaredAs === 'variable')
    return `To compare one element, write ${left.text}${left.kind === 'a record' ? '.field' : '[key]'}. Otherwise, make both sides values of one kind.`;
  const quoted = [left, right].find(({ text }) => /^"(\d+|TRUE|FALSE)"$/i.test(text));
  if (quoted) return `Remove the quotes: ${quoted.text.slice(1, -1).toUpperCase()}.`;
  const constant = [left, right].find(({ declaredAs }) => declaredAs === 'constant');
  const other = constant === left ? right : left;
  const source = constant && adviceForSource(constant, other.kind!);
  return source ? `${source} Otherwise: ${mixedKindsAdvice}` : mixedKindsAdvice;
}
