/**
 * Cases for the legacy conditional parameters (`Expected`, `QueryFilter`), which predate
 * expressions.
 */
import { attributes, key, put } from './case.ts';
import type { Case } from './case.ts';
import {
  B,
  putNumbered,
  invalidValuesPrefix,
  legacyCondition,
  N,
  one,
  query,
  S,
  stringSet,
} from './builders.ts';

const docPage = 'LegacyConditionalParameters';
const item = {
  s: { S: 'Company' },
  n: { N: '5' },
  b: { B: 'AQL/' },
  yes: { BOOL: true },
  none: { NULL: true },
  ss: { SS: ['Red', 'Blue'] },
  ns: { NS: ['1', '2'] },
  bs: { BS: ['AQ==', 'Ag=='] },
  l: { L: [{ S: 'x' }, { N: '1' }] },
  m: { M: { a: { N: '1' } } },
};

/** A comparison of an attribute of `item` with some values, and whether it holds. */
type Row = readonly [
  operator: string,
  attribute: string,
  values: readonly object[],
  holds: boolean,
];

const rows: readonly Row[] = [
  ...['s', 'n', 'b', 'yes', 'none', 'ss', 'ns', 'bs', 'l', 'm'].flatMap((name): Row[] => [
    ['EQ', name, [item[name as keyof typeof item]], true],
    ['NE', name, [item[name as keyof typeof item]], false],
    ['NOT_NULL', name, [], true],
    ['NULL', name, [], false],
  ]),
  ['EQ', 'n', [N('5.00')], true],
  ['EQ', 'n', [S('5')], false],
  ['EQ', 'ns', [{ NS: ['2', '1'] }], true],
  ['EQ', 'other', [N('5')], false],
  ['NE', 'n', [S('5')], true],
  ['NE', 's', [S('company')], true],
  ['NULL', 'other', [], true],
  ['NOT_NULL', 'other', [], false],
  ['LT', 'n', [N('10')], true],
  ['LT', 'n', [N('5')], false],
  ['LE', 'n', [N('5')], true],
  ['LE', 'n', [N('4.9')], false],
  ['GT', 'n', [N('-10')], true],
  ['GT', 'n', [N('5')], false],
  ['GE', 'n', [N('5')], true],
  ['GE', 'n', [N('5.1')], false],
  ['LT', 's', [S('a')], true],
  ['GT', 's', [S('a')], false],
  ['GT', 'b', [B('AQL+')], true],
  ['LT', 'n', [S('6')], false],
  ['GT', 'other', [N('0')], false],
  ['BETWEEN', 'n', [N('5'), N('10')], true],
  ['BETWEEN', 'n', [N('-5'), N('4')], false],
  ['BETWEEN', 's', [S('A'), S('D')], true],
  ['BETWEEN', 's', [N('1'), N('9')], false],
  ['IN', 'n', [N('1'), N('5')], true],
  ['IN', 'n', [N('1')], false],
  ['IN', 's', [S('Company')], true],
  ['BEGINS_WITH', 's', [S('Comp')], true],
  ['BEGINS_WITH', 's', [S('any')], false],
  ['BEGINS_WITH', 'b', [B('AQI=')], true],
  ['BEGINS_WITH', 'n', [S('5')], false],
  ['CONTAINS', 's', [S('pan')], true],
  ['CONTAINS', 's', [S('pen')], false],
  ['CONTAINS', 'b', [B('Av8=')], true],
  ['CONTAINS', 'ss', [S('Red')], true],
  ['CONTAINS', 'ss', [S('Re')], false],
  ['CONTAINS', 'ns', [N('2.0')], true],
  ['CONTAINS', 'bs', [B('Ag==')], true],
  ['CONTAINS', 'l', [N('1')], true],
  ['CONTAINS', 'l', [S('1')], false],
  ['NOT_CONTAINS', 's', [S('pen')], true],
  ['NOT_CONTAINS', 's', [S('pan')], false],
  ['NOT_CONTAINS', 'ss', [S('Green')], true],
  ['NOT_CONTAINS', 'l', [S('x')], false],
];

const conditionFailed = [
  'ConditionalCheckFailedException',
  'The conditional request failed',
] as const;
const describeRow = ([operator, name, values, holds]: Row): string =>
  `${name} ${operator} ${JSON.stringify(values)} is ${holds}`;
const conditionOf = ([operator, name, values]: Row): object => ({
  [name]: {
    ComparisonOperator: operator,
    ...(values.length > 0 && { AttributeValueList: values }),
  },
});

const expectedCases = rows.map((row): Case => ({
  title: `Expected: ${describeRow(row)}`,
  docPage: `${docPage}.Expected`,
  steps: [put(item), put({}, { Expected: conditionOf(row), ReturnValues: 'ALL_OLD' })],
  ...(row[3] ? { response: attributes(item) } : { expectedError: conditionFailed }),
}));

const { n: _n, ...otherAttributes } = item;
const filterCases = rows
  .filter(([, name]) => name !== 'n')
  .map((row): Case => {
    const storedItem = { ...key, n: { N: '1' }, ...otherAttributes };
    return {
      title: `QueryFilter: ${describeRow(row)}`,
      docPage: `${docPage}.QueryFilter`,
      steps: [putNumbered('1', otherAttributes), query({ QueryFilter: conditionOf(row) })],
      response: { Items: row[3] ? [storedItem] : [], Count: row[3] ? 1 : 0, ScannedCount: 1 },
    };
  });

const invalidExpectedCase = (title: string, condition: object, message: string): Case => ({
  title,
  docPage: 'API_ExpectedAttributeValue',
  steps: [put({}, { Expected: { a: condition } })],
  expectedError: ['ValidationException', message],
});
const wrongCountCase = (operator: string, ...values: object[]): Case =>
  invalidExpectedCase(
    `The number of values depends on the ComparisonOperator: ${operator} with ${values.length}`,
    legacyCondition(operator, ...values),
    `${invalidValuesPrefix}Invalid number of argument(s) for the ${operator} ComparisonOperator`,
  );
const wrongTypeCase = (operator: string, value: object): Case =>
  invalidExpectedCase(
    `${operator} cannot take ${JSON.stringify(value)}`,
    legacyCondition(operator, ...(operator === 'BETWEEN' ? [value, value] : [value])),
    `${invalidValuesPrefix}ComparisonOperator ${operator} is not valid for ${Object.keys(value)[0]} AttributeValue type`,
  );

const errors: readonly Case[] = [
  ...['EQ', 'NE', 'LT', 'LE', 'GT', 'GE', 'CONTAINS', 'NOT_CONTAINS'].map((operator) =>
    wrongCountCase(operator, one, one),
  ),
  ...['EQ', 'IN', 'BETWEEN', 'BEGINS_WITH'].map((operator) => wrongCountCase(operator)),
  ...['NULL', 'NOT_NULL', 'BETWEEN'].map((operator) => wrongCountCase(operator, one)),
  ...['LT', 'LE', 'GT', 'GE', 'CONTAINS', 'NOT_CONTAINS', 'BEGINS_WITH', 'IN', 'BETWEEN'].flatMap(
    (operator) => [wrongTypeCase(operator, stringSet), wrongTypeCase(operator, { L: [] })],
  ),
  wrongTypeCase('BEGINS_WITH', one),
  invalidExpectedCase(
    'BETWEEN: two elements of the same type',
    legacyCondition('BETWEEN', one, S('2')),
    `${invalidValuesPrefix}AttributeValues inside AttributeValueList must all be of the same type`,
  ),
  invalidExpectedCase(
    'BETWEEN: greater than or equal to the first, less than or equal to the second',
    legacyCondition('BETWEEN', N('10'), N('9')),
    `${invalidValuesPrefix}The BETWEEN condition was provided a range where the lower bound is greater than the upper bound`,
  ),
  invalidExpectedCase(
    'Exists is true but there is no Value to check.',
    { Exists: true },
    `${invalidValuesPrefix}Value must be provided when Exists is true for Attribute: a`,
  ),
  invalidExpectedCase(
    'Exists is false but you also provide a Value.',
    { Exists: false, Value: one },
    `${invalidValuesPrefix}Value cannot be used when Exists is false for Attribute: a`,
  ),
  invalidExpectedCase(
    'The default setting for Exists is true.',
    {},
    `${invalidValuesPrefix}Value must be provided when Exists is null for Attribute: a`,
  ),
  invalidExpectedCase(
    'Value and Exists are incompatible with AttributeValueList and ComparisonOperator.',
    { Exists: true, ...legacyCondition('EQ', one) },
    `${invalidValuesPrefix}Exists and ComparisonOperator cannot be used together for Attribute: a`,
  ),
  invalidExpectedCase(
    'Value is incompatible with AttributeValueList',
    { Value: one, ...legacyCondition('EQ', one) },
    `${invalidValuesPrefix}Value and AttributeValueList cannot be used together for Attribute: a`,
  ),
  invalidExpectedCase(
    'AttributeValueList needs a ComparisonOperator',
    { AttributeValueList: [one] },
    `${invalidValuesPrefix}AttributeValueList can only be used with a ComparisonOperator for Attribute: a`,
  ),
  invalidExpectedCase(
    'Valid values: EQ | NE | IN | ...',
    legacyCondition('eq', one),
    "1 validation error detected: Value 'eq' at 'expected.a.member.comparisonOperator' failed to satisfy constraint: Member must satisfy enum value set: [",
  ),
];

const conditionalDeleteCase = (
  title: string,
  condition: object,
  holds: boolean,
  extra: object = {},
): Case => ({
  title,
  docPage: 'API_ExpectedAttributeValue',
  steps: [
    put({ a: one, b: one }),
    ['DeleteItem', { TableName: 'plain', Key: key, Expected: condition, ...extra }],
  ],
  ...(holds ? { response: {} } : { expectedError: conditionFailed }),
});
const orOperator = { ConditionalOperator: 'OR' };
const existsAndOperatorCases: readonly Case[] = [
  conditionalDeleteCase(
    'If you supply a Value all by itself, it must be equal',
    { a: { Value: one } },
    true,
  ),
  conditionalDeleteCase(
    'The condition fails if the Value differs',
    { a: { Value: N('2') } },
    false,
  ),
  conditionalDeleteCase(
    'Exists: true passes if the attribute has the Value',
    { a: { Exists: true, Value: one } },
    true,
  ),
  conditionalDeleteCase(
    'Exists: false fails if the attribute exists',
    { a: { Exists: false } },
    false,
  ),
  conditionalDeleteCase(
    'Exists: false passes if the attribute is missing',
    { other: { Exists: false } },
    true,
  ),
  conditionalDeleteCase(
    'Conditions are combined with AND by default',
    { a: { Value: one }, b: { Value: N('2') } },
    false,
  ),
  conditionalDeleteCase(
    'OR passes if at least one condition is true',
    { a: { Value: one }, b: { Value: N('2') } },
    true,
    orOperator,
  ),
  conditionalDeleteCase(
    'OR fails if no condition is true',
    { a: { Exists: false }, b: { Value: N('2') } },
    false,
    orOperator,
  ),
  {
    title: 'ConditionalOperator requires a map of conditions',
    docPage,
    steps: [put({}, { ConditionalOperator: 'AND' })],
    expectedError: [
      'ValidationException',
      'ConditionalOperator cannot be used without Filter or Expected',
    ],
  },
  {
    title: 'ConditionalOperator requires at least two conditions',
    docPage,
    steps: [put({}, { ...orOperator, Expected: { a: { Exists: false } } })],
    expectedError: [
      'ValidationException',
      'ConditionalOperator can only be used when Filter or Expected has two or more elements',
    ],
  },
  {
    title: 'ConditionalOperator: AND | OR',
    docPage,
    steps: [put({}, { ConditionalOperator: 'NOT', Expected: { a: { Exists: false } } })],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value 'NOT' at 'conditionalOperator' failed to satisfy constraint: Member must satisfy enum value set: [OR, AND]",
    ],
  },
];

export const olderConditions: readonly Case[] = [
  ...expectedCases,
  ...filterCases,
  ...errors,
  ...existsAndOperatorCases,
];
