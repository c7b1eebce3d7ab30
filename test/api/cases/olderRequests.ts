/**
 * Cases for the legacy parameters that predate expressions: `AttributeUpdates`, `KeyConditions`,
 * `ScanFilter` and `AttributesToGet`.
 */
import { attributes, get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';
import { B, inNumbers, invalid, listed, N, one, partition, query, S, set } from './parts.ts';

const page = 'LegacyConditionalParameters';
const change = (AttributeUpdates: object, more: object = {}): Step => [
  'UpdateItem',
  { TableName: 'plain', Key: key, AttributeUpdates, ReturnValues: 'ALL_NEW', ...more },
];
const changed = (says: string, before: object, changes: object, after: object): Case => ({
  ...{ says, page: 'API_AttributeValueUpdate' },
  steps: [put(before), change(changes)],
  answer: attributes(after),
});
const refusedChange = (says: string, before: object, changes: object, message: string): Case => ({
  ...{ says, page: 'API_AttributeValueUpdate' },
  steps: [put(before), change(changes)],
  refused: ['ValidationException', message],
});
const add = (Value: object): object => ({ a: { Action: 'ADD', Value } });
const take = (Value: object): object => ({ a: { Action: 'DELETE', Value } });
const updates: readonly Case[] = [
  changed('PUT replaces a value', { a: one }, { a: { Action: 'PUT', Value: set } }, { a: set }),
  changed('PUT is the default', {}, { a: { Value: one } }, { a: one }),
  changed('An attribute name is not parsed as a path', {}, { 'a.b[0]': { Value: one } }, { 'a.b[0]': one }),
  changed(
    'DELETE removes an attribute',
    { a: one, b: one },
    { a: { Action: 'DELETE' } },
    { b: one },
  ),
  changed('DELETE of a missing attribute does nothing', { b: one }, { a: { Action: 'DELETE' } }, { b: one }),
  changed('DELETE subtracts a set', { a: { NS: ['1', '2'] } }, take({ NS: ['2'] }), {
    a: { NS: ['1'] },
  }),
  changed('DELETE removes a set that becomes empty', { a: set }, take(set), {}),
  changed('ADD adds a number', { a: N('5') }, add(N('-7')), { a: N('-2') }),
  changed('ADD treats a missing number as 0', {}, add(N('3')), { a: N('3') }),
  changed('ADD adds to a set', { a: set }, add({ SS: ['x', 'y'] }), { a: { SS: ['x', 'y'] } }),
  changed('ADD creates a missing set', {}, add({ BS: ['AQ=='] }), { a: { BS: ['AQ=='] } }),
  refusedChange(
    'The type must match: ADD',
    { a: S('x') },
    add(one),
    'Type mismatch for attribute to update',
  ),
  refusedChange(
    'The set types must match: ADD',
    { a: set },
    add({ NS: ['1'] }),
    'Type mismatch for attribute to update',
  ),
  refusedChange(
    'The set types must match: DELETE',
    { a: set },
    take({ NS: ['1'] }),
    'Type mismatch for attribute to update',
  ),
  ...['S', 'B', 'BOOL', 'M'].map((type) => {
    const value = { S: S('x'), B: B('AQ=='), BOOL: { BOOL: true }, M: { M: {} } }[type]!;
    return refusedChange(
      `Do not use ADD for any other data types: ${type}`,
      {},
      add(value),
      `${invalid}ADD action is not supported for the type ${type}`,
    );
  }),
  refusedChange(
    'DELETE with a value only supports sets',
    {},
    take(one),
    `${invalid}DELETE action with value is not supported for the type N`,
  ),
  refusedChange(
    'PUT needs a value',
    {},
    { a: { Action: 'PUT' } },
    `${invalid}Only DELETE action is allowed when no attribute value is specified`,
  ),
  refusedChange(
    'ADD | PUT | DELETE',
    {},
    { a: { Action: 'SET', Value: one } },
    "1 validation error detected: Value 'SET' at 'attributeUpdates.a.member.action' failed to satisfy constraint: Member must satisfy enum value set: [",
  ),
  refusedChange(
    'You cannot use UpdateItem to update any primary key attributes',
    {},
    { k: { Value: S('x') } },
    `${invalid}Cannot update attribute k. This attribute is part of the key`,
  ),
  {
    ...{ says: 'DELETE - Nothing happens; there is no attribute to delete.', page },
    steps: [change({ a: { Action: 'DELETE' } }), get()],
    answer: {},
  },
  {
    ...{ says: 'PUT creates a new item with the specified primary key', page },
    steps: [change({ a: { Value: one } }), get()],
    answer: { Item: { ...key, a: one } },
  },
  {
    ...{ says: 'Expected can be combined with AttributeUpdates', page: 'API_UpdateItem' },
    steps: [
      put({ a: one }),
      change(
        { a: { Value: N('2') } },
        { Expected: { a: { Value: one } }, ReturnValues: 'UPDATED_OLD' },
      ),
    ],
    answer: { Attributes: { a: one } },
  },
];

const ranged = (operator: string, values: string[], ...found: string[]): Case => ({
  says: `KeyConditions: ${operator} ${values.join(', ')}`,
  page: `${page}.KeyConditions`,
  steps: [
    ...['-5', '0', '1', '10'].map((n) => inNumbers(n)),
    query({
      KeyConditions: { ...partition, n: listed(operator, ...values.map(N)) },
      AttributesToGet: ['n'],
    }),
  ],
  answer: {
    Items: found.map((n) => ({ n: N(n) })),
    Count: found.length,
    ScannedCount: found.length,
  },
});
const refusedQuery = (says: string, more: object, message: string): Case => ({
  ...{ says, page: `${page}.KeyConditions` },
  steps: [query(more)],
  refused: ['ValidationException', message],
});
const reads: readonly Case[] = [
  ranged('EQ', ['1'], '1'),
  ranged('LT', ['1'], '-5', '0'),
  ranged('LE', ['1'], '-5', '0', '1'),
  ranged('GT', ['0'], '1', '10'),
  ranged('GE', ['0'], '0', '1', '10'),
  ranged('BETWEEN', ['0', '9'], '0', '1'),
  refusedQuery(
    'The condition on the partition key must be EQ',
    { KeyConditions: { k: listed('GT', S('x')) } },
    'Query key condition not supported',
  ),
  refusedQuery(
    'You must provide the partition key',
    { KeyConditions: { n: listed('EQ', one) } },
    'Query condition missed key schema element: k',
  ),
  refusedQuery(
    'KeyConditions can only name key attributes',
    { KeyConditions: { ...partition, a: listed('EQ', one) } },
    'Query condition missed key schema element: n',
  ),
  refusedQuery(
    'KeyConditions must have one or two conditions',
    { KeyConditions: {} },
    'Conditions can be of length 1 or 2 only',
  ),
  refusedQuery(
    'EQ | LE | LT | GE | GT | BEGINS_WITH | BETWEEN',
    { KeyConditions: { ...partition, n: listed('NE', one) } },
    'Attempted conditional constraint is not an indexable operation',
  ),
  refusedQuery(
    'A key value must have the type that the table defines',
    { KeyConditions: { ...partition, n: listed('EQ', S('1')) } },
    `${invalid}Condition parameter type does not match schema type`,
  ),
  refusedQuery(
    'QueryFilter does not allow key attributes.',
    { QueryFilter: { n: listed('EQ', one) } },
    'QueryFilter can only contain non-primary key attributes: Primary key attribute: n',
  ),
  refusedQuery(
    'Select COUNT cannot be combined with AttributesToGet',
    { Select: 'COUNT', AttributesToGet: ['n'] },
    'Cannot specify the AttributesToGet when choosing to get only the Count',
  ),
  refusedQuery(
    'A condition must have an operator',
    { QueryFilter: { a: {} } },
    "1 validation error detected: Value null at 'queryFilter.a.member.comparisonOperator' failed to satisfy constraint: Member must not be null",
  ),
  {
    ...{
      says: 'If a FilterExpression is present, it is applied after',
      page: `${page}.KeyConditions`,
    },
    steps: [
      inNumbers('1', { a: one }),
      inNumbers('2', { a: N('2') }),
      query({ FilterExpression: 'a = :a', ExpressionAttributeValues: { ':a': one } }),
    ],
    answer: { Items: [{ ...key, n: one, a: one }], Count: 1, ScannedCount: 2 },
  },
  {
    ...{ says: 'ScanFilter evaluates the scan results', page: `${page}.ScanFilter` },
    steps: [
      put({ own: S('KEY'), a: one }),
      [
        'Scan',
        {
          ...{ TableName: 'plain', ConsistentRead: true, AttributesToGet: ['a'] },
          ScanFilter: { own: listed('EQ', S('KEY')), a: listed('GT', N('0')) },
          Select: 'SPECIFIC_ATTRIBUTES',
          Limit: 100_000,
        },
      ],
    ],
    part: { Items: [{ a: one }] },
  },
  {
    ...{ says: 'AttributesToGet omits missing attributes', page: `${page}.AttributesToGet` },
    steps: [put({ a: one, b: one }), get({ AttributesToGet: ['a', 'other'] })],
    answer: { Item: { a: one } },
  },
  {
    ...{ says: 'AttributesToGet cannot reach into a document', page: `${page}.AttributesToGet` },
    steps: [put({ m: { M: { a: one } } }), get({ AttributesToGet: ['m.a'] })],
    answer: { Item: {} },
  },
  {
    ...{ says: 'AttributesToGet rejects duplicate names', page: `${page}.AttributesToGet` },
    steps: [get({ AttributesToGet: ['a', 'b', 'a'] })],
    refused: ['ValidationException', `${invalid}Duplicate value in attribute name: a`],
  },
  {
    ...{ says: 'Array Members: Minimum number of 1 item.', page: 'API_GetItem' },
    steps: [get({ AttributesToGet: [] })],
    refused: [
      'ValidationException',
      "1 validation error detected: Value '[]' at 'attributesToGet' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    ...{ says: 'BatchGetItem supports AttributesToGet', page: `${page}.AttributesToGet` },
    steps: [
      put({ a: one, b: one }),
      [
        'BatchGetItem',
        { RequestItems: { plain: { Keys: [key], AttributesToGet: ['b'], ConsistentRead: true } } },
      ],
    ],
    answer: { Responses: { plain: [{ b: one }] }, UnprocessedKeys: {} },
  },
];

const mixed = (step: Step, older: string, expressions: string): Case => ({
  says: `DynamoDB does not allow mixing: ${step[0]} with ${older} and ${expressions}`,
  page,
  steps: [step],
  refused: [
    'ValidationException',
    'Can not use both expression and non-expression parameters in the same request: ' +
      `Non-expression parameters: {${older}} Expression parameters: {${expressions}}`,
  ],
});
const noA = { a: { Exists: false } };
const keyIs = {
  KeyConditionExpression: 'k = :k',
  ExpressionAttributeValues: { ':k': S('x') },
};
const mixtures: readonly Case[] = [
  mixed(
    get({ AttributesToGet: ['a'], ProjectionExpression: 'a' }),
    'AttributesToGet',
    'ProjectionExpression',
  ),
  mixed(put({}, { Expected: noA, ConditionExpression: 'a' }), 'Expected', 'ConditionExpression'),
  mixed(
    change({ a: { Value: one } }, { ConditionExpression: 'a = b' }),
    'AttributeUpdates',
    'ConditionExpression',
  ),
  mixed(
    change({ a: { Value: one } }, { UpdateExpression: 'REMOVE a', Expected: noA }),
    'AttributeUpdates, Expected',
    'UpdateExpression',
  ),
  mixed(query({ ...keyIs }), 'KeyConditions', 'KeyConditionExpression'),
  mixed(
    ['Query', { TableName: 'numbers', ...keyIs, QueryFilter: { a: listed('NULL') } }],
    'QueryFilter',
    'KeyConditionExpression',
  ),
  mixed(
    ['Query', { TableName: 'numbers', ...keyIs, AttributesToGet: ['a'] }],
    'AttributesToGet',
    'KeyConditionExpression',
  ),
  mixed(
    [
      'Scan',
      { TableName: 'numbers', FilterExpression: 'a = b', ScanFilter: { a: listed('NULL') } },
    ],
    'ScanFilter',
    'FilterExpression',
  ),
  mixed(
    ['Scan', { TableName: 'missing', FilterExpression: 'a = b', AttributesToGet: ['a'] }],
    'AttributesToGet',
    'FilterExpression',
  ),
  mixed(
    [
      'BatchGetItem',
      {
        RequestItems: {
          plain: { Keys: [key], AttributesToGet: ['b'] },
          numbers: { Keys: [{ ...key, n: one }], ProjectionExpression: 'b' },
        },
      },
    ],
    'AttributesToGet',
    'ProjectionExpression',
  ),
];

export const olderRequests: readonly Case[] = [...updates, ...reads, ...mixtures];
