/** Cases for invalid condition and update expressions, with AWS's error messages. */
import { put, update } from './case.ts';
import type { Case, Step } from './case.ts';

const numberPlaceholder = { ':a': { N: '1' } };
const errorCase = (title: string, docPage: string, step: Step, message: string): Case => ({
  title,
  docPage,
  steps: [step],
  expectedError: ['ValidationException', message],
});

const functionsDocPage = 'Expressions.OperatorsAndFunctions';
const conditionErrorCase = (
  title: string,
  text: string,
  values: object | undefined,
  reason: string,
): Case =>
  errorCase(
    title,
    functionsDocPage,
    put({}, { ConditionExpression: text, ...(values && { ExpressionAttributeValues: values }) }),
    `Invalid ConditionExpression: ${reason}`,
  );
const wrongTypeCase = (text: string, value: object): Case => {
  const name = /[a-z_]{5,}|[<>]=?|BETWEEN/.exec(text)![0];
  return conditionErrorCase(
    `${text} with ${JSON.stringify(value)}`,
    text,
    { ':a': value },
    `Incorrect operand type for operator or function; operator or function: ${name}, operand type: ${Object.keys(value)[0]}`,
  );
};
const orderComparisons = ['b < :a', 'b <= :a', 'b > :a', 'b >= :a', 'b BETWEEN :a AND c'];
const unorderedValues = [{ BOOL: true }, { NULL: true }, { SS: ['x'] }, { L: [] }, { M: {} }];

const conditions: readonly Case[] = [
  ...orderComparisons.flatMap((text) => unorderedValues.map((value) => wrongTypeCase(text, value))),
  ...[{ N: '1' }, ...unorderedValues].map((value) => wrongTypeCase('begins_with(b, :a)', value)),
  wrongTypeCase('attribute_type(b, :a)', { N: '1' }),
  conditionErrorCase(
    'size does not accept a number',
    'b > size(:a)',
    numberPlaceholder,
    'Incorrect operand type for operator or function; operator or function: size, operand type: N',
  ),
  conditionErrorCase(
    'begins_with does not accept the result of size',
    'begins_with(b, size(c))',
    undefined,
    'Incorrect operand type for operator or function; operator or function: begins_with, operand type: N',
  ),
  conditionErrorCase(
    'attribute_type takes its type from a value, not a path',
    'attribute_type(b, c)',
    undefined,
    'Incorrect operand type for operator or function; operator or function: attribute_type, operand type: {NS,SS,L,BS,N,M,B,BOOL,NULL,S}',
  ),
  conditionErrorCase(
    'Error messages show binary values in base64',
    'b BETWEEN :a AND :b',
    { ':a': { B: 'Ag==' }, ':b': { B: 'AQ==' } },
    'The BETWEEN operator requires upper bound to be greater than or equal to lower bound; lower bound operand: AttributeValue: {B:Ag==}, upper bound operand: AttributeValue: {B:AQ==}',
  ),
  conditionErrorCase(
    'size cannot be nested',
    'b > size(size(c))',
    undefined,
    'Incorrect operand type for operator or function; operator or function: size, operand type: N',
  ),
  conditionErrorCase(
    'attribute_type requires a valid type name',
    'attribute_type(b, :a)',
    { ':a': { S: 'X' } },
    'Invalid attribute type name found; type: X, valid types: {B,NULL,SS,BOOL,L,BS,N,NS,S,M}',
  ),
  conditionErrorCase(
    'The path and the operand must be distinct',
    'contains(b, b)',
    undefined,
    'The first operand must be distinct from the remaining operands for this operator or function; operator: contains, first operand: [b]',
  ),
  conditionErrorCase(
    'A path cannot be compared with itself',
    'b = b',
    undefined,
    'The first operand must be distinct from the remaining operands for this operator or function; operator: =, first operand: [b]',
  ),
  conditionErrorCase(
    'BETWEEN requires the lower bound first',
    'b BETWEEN :a AND :b',
    { ':a': { N: '2' }, ':b': { N: '1' } },
    'The BETWEEN operator requires upper bound to be greater than or equal to lower bound; lower bound operand: AttributeValue: {N:2}, upper bound operand: AttributeValue: {N:1}',
  ),
  conditionErrorCase(
    'BETWEEN requires bounds of the same type',
    'b BETWEEN :a AND :b',
    { ':a': { N: '2' }, ':b': { S: '1' } },
    'The BETWEEN operator requires same data type for lower and upper bounds; lower bound operand: AttributeValue: {N:2}, upper bound operand: AttributeValue: {S:1}',
  ),
  conditionErrorCase(
    'attribute_exists requires a path',
    'attribute_exists(:a)',
    numberPlaceholder,
    'Operator or function requires a document path; operator or function: attribute_exists',
  ),
  conditionErrorCase(
    'attribute_not_exists requires a path',
    'attribute_not_exists(:a)',
    numberPlaceholder,
    'Operator or function requires a document path; operator or function: attribute_not_exists',
  ),
  conditionErrorCase(
    'attribute_exists takes one operand',
    'attribute_exists(b, c)',
    undefined,
    'Incorrect number of operands for operator or function; operator or function: attribute_exists, number of operands: 2',
  ),
  conditionErrorCase(
    'begins_with takes two operands',
    'begins_with(b)',
    undefined,
    'Incorrect number of operands for operator or function; operator or function: begins_with, number of operands: 1',
  ),
  conditionErrorCase(
    'contains takes no more than two operands',
    'contains(b, c, d)',
    undefined,
    'Incorrect number of operands for operator or function; operator or function: contains, number of operands: 3',
  ),
  conditionErrorCase(
    'An unknown function is rejected',
    'sizes(b) = :a',
    numberPlaceholder,
    'Invalid function name; function: sizes',
  ),
  conditionErrorCase(
    'Update functions are not allowed in a condition',
    'if_not_exists(b, c)',
    undefined,
    'The function is not allowed in a condition expression; function: if_not_exists',
  ),
  conditionErrorCase(
    'size alone is not a condition',
    'size(b)',
    undefined,
    'The function is not allowed to be used this way in an expression; function: size',
  ),
  conditionErrorCase(
    'A condition cannot be an operand',
    'attribute_exists(b) = :a',
    numberPlaceholder,
    'The function is not allowed to be used this way in an expression; function: attribute_exists',
  ),
  conditionErrorCase(
    'The list can contain up to 100 values',
    `b IN (${'c, '.repeat(100)}c)`,
    undefined,
    'The IN operator is provided with too many operands; number of operands: 101',
  ),
  conditionErrorCase(
    'Redundant parentheses are rejected',
    '((b = c))',
    undefined,
    'The expression has redundant parentheses;',
  ),
  conditionErrorCase(
    'A missing operand is a syntax error',
    'b =',
    undefined,
    'Syntax error; token: "<EOF>", near: "="',
  ),
  conditionErrorCase(
    'Two adjacent operators are a syntax error',
    'b = > c',
    undefined,
    'Syntax error; token: ">", near: "= > c"',
  ),
  conditionErrorCase(
    'A literal is a syntax error',
    "b = 'x'",
    undefined,
    'Syntax error; token: "\'", near: ',
  ),
  conditionErrorCase(
    'An expression cannot be empty',
    '',
    undefined,
    'The expression can not be empty;',
  ),
  conditionErrorCase(
    'A value placeholder must be defined',
    'b = :b',
    numberPlaceholder,
    'An expression attribute value used in expression is not defined; attribute value: :b',
  ),
  conditionErrorCase(
    'A name placeholder must be defined',
    '#b = c',
    undefined,
    'An expression attribute name used in the document path is not defined; attribute name: #b',
  ),
  conditionErrorCase(
    'The maximum length of any expression string is 4 KB.',
    `b = ${'c'.repeat(4096)}`,
    undefined,
    'Expression size has exceeded the maximum allowed size',
  ),
  conditionErrorCase(
    'The maximum number of operators or functions is 300',
    `b=c${' or b=c'.repeat(150)}`,
    undefined,
    'The expression contains too many operators; operator count: 301',
  ),
  ...[
    'name',
    'Status',
    'DATE',
    'data',
    'items',
    'ttl',
    'year',
    'size',
    'Count',
    'user',
    'value',
    'timestamp',
    'type',
    'token',
    'url',
    'role',
  ].map((word) =>
    conditionErrorCase(
      `Rejects a reserved word: ${word}`,
      `b = ${word}`,
      undefined,
      `Attribute name is a reserved keyword; reserved keyword: ${word}`,
    ),
  ),
];

const updateErrorCase = (
  title: string,
  text: string,
  values: object | undefined,
  reason: string,
): Case =>
  errorCase(
    title,
    'Expressions.UpdateExpressions',
    update(text, values),
    `Invalid UpdateExpression: ${reason}`,
  );
const typeNames = { S: 'STRING', B: 'BINARY', BOOL: 'BOOLEAN', NULL: 'NULL', L: 'LIST', M: 'MAP' };
const samples = {
  S: { S: 'x' },
  B: { B: 'AA==' },
  BOOL: { BOOL: true },
  NULL: { NULL: true },
  L: { L: [] },
  M: { M: {} },
};
const updates: readonly Case[] = [
  ...(['ADD', 'DELETE'] as const).flatMap((action) =>
    Object.entries(typeNames).map(([type, name]) =>
      updateErrorCase(
        `${action} does not support ${type}`,
        `${action} b :a`,
        { ':a': samples[type as keyof typeof samples] },
        `Incorrect operand type for operator or function; operator: ${action}, operand type: ${name}`,
      ),
    ),
  ),
  updateErrorCase(
    'DELETE only supports sets',
    'DELETE b :a',
    numberPlaceholder,
    'Incorrect operand type for operator or function; operator: DELETE, operand type: NUMBER',
  ),
  updateErrorCase(
    'Only numbers can be added',
    'SET b = c + :a',
    { ':a': { S: '1' } },
    'Incorrect operand type for operator or function; operator or function: +, operand type: S',
  ),
  updateErrorCase(
    'Only numbers can be subtracted',
    'SET b = c - :a',
    { ':a': { SS: ['1'] } },
    'Incorrect operand type for operator or function; operator or function: -, operand type: SS',
  ),
  updateErrorCase(
    'list_append takes two lists',
    'SET b = list_append(b, :a)',
    { ':a': { S: 'x' } },
    'Incorrect operand type for operator or function; operator or function: list_append, operand type: S',
  ),
  updateErrorCase(
    'list_append takes two operands',
    'SET b = list_append(b)',
    undefined,
    'Incorrect number of operands for operator or function; operator or function: list_append, number of operands: 1',
  ),
  updateErrorCase(
    'if_not_exists requires a path as its first operand',
    'SET b = if_not_exists(:a, b)',
    numberPlaceholder,
    'Operator or function requires a document path; operator or function: if_not_exists',
  ),
  updateErrorCase(
    'The function name is case-sensitive',
    'SET b = List_Append(b, c)',
    undefined,
    'Invalid function name; function: List_Append',
  ),
  updateErrorCase(
    'Condition functions are not allowed in an update',
    'SET b = size(c)',
    undefined,
    'The function is not allowed in an update expression; function: size',
  ),
  updateErrorCase(
    'A clause must be SET, REMOVE, ADD or DELETE',
    'PUT b = c',
    undefined,
    'Syntax error; token: "PUT", near: "PUT b"',
  ),
  updateErrorCase(
    'Each action keyword can appear only once: REMOVE',
    'REMOVE b REMOVE c',
    undefined,
    'The "REMOVE" section can only be used once in an update expression;',
  ),
  updateErrorCase(
    'A path cannot be updated twice',
    'SET b = :a, b = :a',
    numberPlaceholder,
    'Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [b], path two: [b]',
  ),
  updateErrorCase(
    'An updated path cannot contain another',
    'SET b = :a REMOVE b.c',
    numberPlaceholder,
    'Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [b], path two: [b, c]',
  ),
  updateErrorCase(
    'The error lists overlapping paths in the order in which they were written',
    'REMOVE b.c SET b = :a',
    numberPlaceholder,
    'Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [b, c], path two: [b]',
  ),
  updateErrorCase(
    'A sum cannot be an operand',
    'SET b = (b + :a) + :a',
    numberPlaceholder,
    'Syntax error; token: "+"',
  ),
  updateErrorCase(
    'A sum allows at most one pair of parentheses',
    'SET b = ((b + :a))',
    numberPlaceholder,
    'The expression has redundant parentheses;',
  ),
  updateErrorCase(
    'Paths cannot treat one attribute as both a map and a list',
    'SET b.c = :a, b[0] = :a',
    numberPlaceholder,
    'Two document paths conflict with each other; must remove or rewrite one of these paths; path one: [b, c], path two: [b, [0]]',
  ),
  updateErrorCase(
    'A name placeholder in an update must be defined',
    'REMOVE #b',
    undefined,
    'An expression attribute name used in the document path is not defined; attribute name: #b',
  ),
  updateErrorCase(
    'Reserved words are rejected in an update',
    'REMOVE name',
    undefined,
    'Attribute name is a reserved keyword; reserved keyword: name',
  ),
  updateErrorCase(
    'An expression cannot be empty',
    ' ',
    undefined,
    'The expression can not be empty;',
  ),
];

export const refusedExpressions: readonly Case[] = [...conditions, ...updates];
