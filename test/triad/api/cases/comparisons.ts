/**
 * Cases for comparisons and functions on every data type, both in write conditions and in query
 * filters.
 */
import { attributes, key, put } from './case.ts';
import type { Case } from './case.ts';

const item = {
  s: { S: 'Äpfel' },
  n: { N: '-1.50' },
  b: { B: 'AP8=' },
  t: { BOOL: false },
  z: { NULL: true },
  ss: { SS: ['a', 'b', 'c'] },
  ns: { NS: ['1', '20'] },
  bs: { BS: ['AA=='] },
  l: { L: [{ N: '1' }, { S: 'x' }, { L: [{ M: { deep: { S: 'y' } } }] }] },
  m: { M: { one: { N: '1' }, two: { SS: ['a'] }, part2: { M: { k: { BOOL: true } } } } },
  e: { S: '' },
  same: { S: 'Äpfel' },
  zero: { N: '0' },
  l0: { L: [] },
};
const storedItem = { ...item, n: { N: '-1.5' } };

/** A condition, whether it holds for `item`, and the values of its placeholders `:a` and `:b`. */
type Row = readonly [condition: string, holds: boolean, value?: object, other?: object];
/** Each data type, with the attribute of `item` that has it. */
const types = Object.entries({
  S: 's',
  N: 'n',
  B: 'b',
  BOOL: 't',
  NULL: 'z',
  SS: 'ss',
  NS: 'ns',
  BS: 'bs',
  L: 'l',
  M: 'm',
});
const valueOf = (name: string): object => item[name as keyof typeof item];

const rows: readonly Row[] = [
  ...types.flatMap(([type, name], i): Row[] => [
    [`${name} = :a`, true, valueOf(name)],
    [`${name} <> :a`, true, valueOf(types[(i + 1) % types.length]![1])],
    [`attribute_type(${name}, :a)`, true, { S: type }],
    [`attribute_type(${name}, :a)`, false, { S: type === 'S' ? 'N' : 'S' }],
  ]),
  ['s > :a', true, { S: 'Apfel' }],
  ['s < :a', true, { S: 'Öl' }],
  ['n < :a', true, { N: '-1.49' }],
  ['n >= :a', true, { N: '-1.5E0' }],
  ['n > :a', false, { N: '-1.5' }],
  ['b > :a', true, { B: 'AP4=' }],
  ['b < :a', false, { B: 'AH8=' }],
  ['n < :a', false, { S: '0' }],
  ['gone < :a', false, { N: '0' }],
  ['gone = :a', false, { N: '0' }],
  ['gone <> :a', true, { N: '0' }],
  ['gone = gone2', false],
  ['s = same', true],
  ['s <> same', false],
  [':a = s', true, { S: 'Äpfel' }],
  ['ss = :a', true, { SS: ['c', 'a', 'b'] }],
  ['ss = :a', false, { SS: ['a', 'b'] }],
  ['l[0] = :a', true, { N: '1' }],
  ['l[0] = m.one', true],
  ['l[2][0].deep = :a', true, { S: 'y' }],
  ['l[3] = :a', false, { N: '1' }],
  ['m.part2.k = :a', true, { BOOL: true }],
  ['n BETWEEN :a AND :b', true, { N: '-2' }, { N: '-1.5' }],
  ['n BETWEEN :a AND :b', false, { N: '-1' }, { N: '2' }],
  ['s BETWEEN :a AND :b', true, { S: 'A' }, { S: 'Ö' }],
  ['b BETWEEN :a AND :b', true, { B: 'AA==' }, { B: 'AQ==' }],
  ['zero BETWEEN n AND :a', true, { N: '1' }],
  ['s IN (:a, :b)', true, { S: 'x' }, { S: 'Äpfel' }],
  ['m IN (:a)', true, valueOf('m')],
  ['s IN (m.one, same)', true],
  ['gone IN (:a)', false, { S: 'x' }],
  ['attribute_exists(m.part2.k)', true],
  ['attribute_exists(m.part2.gone)', false],
  ['attribute_exists(s.gone)', false],
  ['attribute_exists(z)', true],
  ['attribute_not_exists(l[2][0].deep)', false],
  ['attribute_not_exists(l[7])', true],
  ['attribute_type(gone, :a)', false, { S: 'NULL' }],
  ['begins_with(s, :a)', true, { S: 'Ä' }],
  ['begins_with(s, :a)', true, { S: '' }],
  ['begins_with(s, same)', true],
  ['begins_with(b, :a)', true, { B: 'AA==' }],
  ['begins_with(b, :a)', false, { B: '/w==' }],
  ['begins_with(n, :a)', false, { S: '-' }],
  ['begins_with(gone, :a)', false, { S: 'x' }],
  ['contains(s, :a)', true, { S: 'pfe' }],
  ['contains(s, :a)', false, { S: 'PFE' }],
  ['contains(b, :a)', true, { B: '/w==' }],
  ['contains(ss, :a)', true, { S: 'b' }],
  ['contains(ss, :a)', false, { S: 'ab' }],
  ['contains(ns, :a)', true, { N: '20.0' }],
  ['contains(bs, :a)', true, { B: 'AA==' }],
  ['contains(l, :a)', true, { S: 'x' }],
  ['contains(l, :a)', true, { L: [{ M: { deep: { S: 'y' } } }] }],
  ['contains(l, :a)', false, { S: 'y' }],
  ['contains(n, :a)', false, { N: '1' }],
  ['contains(m, :a)', false, { S: 'one' }],
  ['contains(m.two, :a)', true, { S: 'a' }],
  ['size(s) = :a', true, { N: '5' }],
  ['size(e) = :a', true, { N: '0' }],
  ['size(b) = :a', true, { N: '2' }],
  ['size(ss) = :a', true, { N: '3' }],
  ['size(ns) < size(ss)', true],
  ['size(l) = :a', true, { N: '3' }],
  ['size(l0) = :a', true, { N: '0' }],
  ['size(m) >= :a', true, { N: '3' }],
  ['size(m.part2) BETWEEN :a AND :b', true, { N: '1' }, { N: '2' }],
  ['size(n) = :a', false, { N: '4' }],
  ['size(gone) = :a', false, { N: '0' }],
  ['size(t) > :a', false, { N: '0' }],
  ['NOT s = :a', false, { S: 'Äpfel' }],
  ['NOT gone = :a', true, { S: 'x' }],
  ['not (s = :a or n = :a)', true, { S: 'x' }],
  ['s = same AND (n = :a OR attribute_exists(t))', true, { N: '9' }],
  ['s = :a OR n = :a AND t = :a', true, { S: 'Äpfel' }],
  ['(s = :a OR n = :a) AND t = :a', false, { S: 'Äpfel' }],
];

const valuesOf = ([, , a, b]: Row): object => ({ ...(a && { ':a': a }), ...(b && { ':b': b }) });
const describeRow = (row: Row): string =>
  `${row[0]} is ${row[1]} for ${JSON.stringify(valuesOf(row))}`;
const docPage = 'Expressions.OperatorsAndFunctions';

const conditionCases = rows.map((row): Case => {
  const values = valuesOf(row);
  const parameters = {
    ConditionExpression: row[0],
    ReturnValues: 'ALL_OLD',
    ...(Object.keys(values).length > 0 && { ExpressionAttributeValues: values }),
  };
  return {
    title: `ConditionExpression: ${describeRow(row)}`,
    docPage,
    steps: [put(item), put({}, parameters)],
    ...(row[1]
      ? { response: attributes(storedItem) }
      : { expectedError: ['ConditionalCheckFailedException', 'The conditional request failed'] }),
  };
});

const filterCases = rows.map((row): Case => ({
  title: `FilterExpression: ${describeRow(row)}`,
  docPage,
  steps: [
    put(item),
    [
      'Query',
      {
        TableName: 'plain',
        ConsistentRead: true,
        Select: 'COUNT',
        KeyConditionExpression: 'k = :key',
        FilterExpression: row[0],
        ExpressionAttributeValues: { ...valuesOf(row), ':key': key.k },
      },
    ],
  ],
  response: { Count: row[1] ? 1 : 0, ScannedCount: 1 },
}));

export const comparisons: readonly Case[] = [...conditionCases, ...filterCases];
