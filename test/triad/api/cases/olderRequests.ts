/**
 * Cases for the legacy parameters that predate expressions: `AttributeUpdates`, `KeyConditions`,
 * `ScanFilter` and `AttributesToGet`. Many titles are quotations from AWS's documentation.
 */
import { attributes, get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';
import {
  B,
  putNumbered,
  invalidValuesPrefix,
  legacyCondition,
  N,
  one,
  partitionCondition,
  query,
  S,
  stringSet,
} from './builders.ts';

const docPage = 'LegacyConditionalParameters';
const legacyUpdate = (AttributeUpdates: object, extra: object = {}): Step => [
  'UpdateItem',
  { TableName: 'plain', Key: key, AttributeUpdates, ReturnValues: 'ALL_NEW', ...extra },
];
const updateCase = (title: string, before: object, changes: object, after: object): Case => ({
  title,
  docPage: 'API_AttributeValueUpdate',
  steps: [put(before), legacyUpdate(changes)],
  response: attributes(after),
});
const updateErrorCase = (
  title: string,
  before: object,
  changes: object,
  message: string,
): Case => ({
  title,
  docPage: 'API_AttributeValueUpdate',
  steps: [put(before), legacyUpdate(changes)],
  expectedError: ['ValidationException', message],
});
const add = (Value: object): object => ({ a: { Action: 'ADD', Value } });
const deleteElements = (Value: object): object => ({ a: { Action: 'DELETE', Value } });
const updates: readonly Case[] = [
  updateCase(
    'PUT replaces a value',
    { a: one },
    { a: { Action: 'PUT', Value: stringSet } },
    { a: stringSet },
  ),
  updateCase('PUT is the default', {}, { a: { Value: one } }, { a: one }),
  updateCase(
    'An attribute name is not parsed as a path',
    {},
    { 'a.b[0]': { Value: one } },
    { 'a.b[0]': one },
  ),
  updateCase(
    'DELETE removes an attribute',
    { a: one, b: one },
    { a: { Action: 'DELETE' } },
    { b: one },
  ),
  updateCase(
    'DELETE of a missing attribute does nothing',
    { b: one },
    { a: { Action: 'DELETE' } },
    { b: one },
  ),
  updateCase('DELETE subtracts a set', { a: { NS: ['1', '2'] } }, deleteElements({ NS: ['2'] }), {
    a: { NS: ['1'] },
  }),
  updateCase(
    'DELETE removes a set that becomes empty',
    { a: stringSet },
    deleteElements(stringSet),
    {},
  ),
  updateCase('ADD adds a number', { a: N('5') }, add(N('-7')), { a: N('-2') }),
  updateCase('ADD treats a missing number as 0', {}, add(N('3')), { a: N('3') }),
  updateCase('ADD adds to a set', { a: stringSet }, add({ SS: ['x', 'y'] }), {
    a: { SS: ['x', 'y'] },
  }),
  updateCase('ADD creates a missing set', {}, add({ BS: ['AQ=='] }), { a: { BS: ['AQ=='] } }),
  updateErrorCase(
    'The type must match: ADD',
    { a: S('x') },
    add(one),
    'Type mismatch for attribute to update',
  ),
  updateErrorCase(
    'The set types must match: ADD',
    { a: stringSet },
    add({ NS: ['1'] }),
    'Type mismatch for attribute to update',
  ),
  updateErrorCase(
    'The set types must match: DELETE',
    { a: stringSet },
    deleteElements({ NS: ['1'] }),
    'Type mismatch for attribute to update',
  ),
  ...['S', 'B', 'BOOL', 'M'].map((type) => {
    const value = { S: S('x'), B: B('AQ=='), BOOL: { BOOL: true }, M: { M: {} } }[type]!;
    return updateErrorCase(
      `Do not use ADD for any other data types: ${type}`,
      {},
      add(value),
      `${invalidValuesPrefix}ADD action is not supported for the type ${type}`,
    );
  }),
  updateErrorCase(
    'DELETE with a value only supports sets',
    {},
    deleteElements(one),
    `${invalidValuesPrefix}DELETE action with value is not supported for the type N`,
  ),
  updateErrorCase(
    'PUT needs a value',
    {},
    { a: { Action: 'PUT' } },
    `${invalidValuesPrefix}Only DELETE action is allowed when no attribute value is specified`,
  ),
  updateErrorCase(
    'The action must be ADD, PUT or DELETE',
    {},
    { a: { Action: 'SET', Value: one } },
    "1 validation error detected: Value 'SET' at 'attributeUpdates.a.member.action' failed to satisfy constraint: Member must satisfy enum value set: [",
  ),
  updateErrorCase(
    'You cannot use UpdateItem to update any primary key attributes',
    {},
    { k: { Value: S('x') } },
    `${invalidValuesPrefix}Cannot update attribute k. This attribute is part of the key`,
  ),
  {
    title: 'DELETE - Nothing happens; there is no attribute to delete.',
    docPage,
    steps: [legacyUpdate({ a: { Action: 'DELETE' } }), get()],
    response: {},
  },
  {
    title: 'PUT creates a new item with the specified primary key',
    docPage,
    steps: [legacyUpdate({ a: { Value: one } }), get()],
    response: { Item: { ...key, a: one } },
  },
  {
    title: 'Expected can be combined with AttributeUpdates',
    docPage: 'API_UpdateItem',
    steps: [
      put({ a: one }),
      legacyUpdate(
        { a: { Value: N('2') } },
        { Expected: { a: { Value: one } }, ReturnValues: 'UPDATED_OLD' },
      ),
    ],
    response: { Attributes: { a: one } },
  },
];

const keyRangeCase = (operator: string, values: string[], ...expectedKeys: string[]): Case => ({
  title: `KeyConditions: ${operator} ${values.join(', ')}`,
  docPage: `${docPage}.KeyConditions`,
  steps: [
    ...['-5', '0', '1', '10'].map((n) => putNumbered(n)),
    query({
      KeyConditions: { ...partitionCondition, n: legacyCondition(operator, ...values.map(N)) },
      AttributesToGet: ['n'],
    }),
  ],
  response: {
    Items: expectedKeys.map((n) => ({ n: N(n) })),
    Count: expectedKeys.length,
    ScannedCount: expectedKeys.length,
  },
});
const queryErrorCase = (title: string, extra: object, message: string): Case => ({
  title,
  docPage: `${docPage}.KeyConditions`,
  steps: [query(extra)],
  expectedError: ['ValidationException', message],
});
const reads: readonly Case[] = [
  keyRangeCase('EQ', ['1'], '1'),
  keyRangeCase('LT', ['1'], '-5', '0'),
  keyRangeCase('LE', ['1'], '-5', '0', '1'),
  keyRangeCase('GT', ['0'], '1', '10'),
  keyRangeCase('GE', ['0'], '0', '1', '10'),
  keyRangeCase('BETWEEN', ['0', '9'], '0', '1'),
  queryErrorCase(
    'The condition on the partition key must be EQ',
    { KeyConditions: { k: legacyCondition('GT', S('x')) } },
    'Query key condition not supported',
  ),
  queryErrorCase(
    'You must provide the partition key',
    { KeyConditions: { n: legacyCondition('EQ', one) } },
    'Query condition missed key schema element: k',
  ),
  queryErrorCase(
    'KeyConditions can only name key attributes',
    { KeyConditions: { ...partitionCondition, a: legacyCondition('EQ', one) } },
    'Query condition missed key schema element: n',
  ),
  queryErrorCase(
    'KeyConditions must have one or two conditions',
    { KeyConditions: {} },
    'Conditions can be of length 1 or 2 only',
  ),
  queryErrorCase(
    'A key condition only supports EQ, LE, LT, GE, GT, BEGINS_WITH and BETWEEN',
    { KeyConditions: { ...partitionCondition, n: legacyCondition('NE', one) } },
    'Attempted conditional constraint is not an indexable operation',
  ),
  queryErrorCase(
    'A key value must have the type that the table defines',
    { KeyConditions: { ...partitionCondition, n: legacyCondition('EQ', S('1')) } },
    `${invalidValuesPrefix}Condition parameter type does not match schema type`,
  ),
  queryErrorCase(
    'QueryFilter does not allow key attributes.',
    { QueryFilter: { n: legacyCondition('EQ', one) } },
    'QueryFilter can only contain non-primary key attributes: Primary key attribute: n',
  ),
  queryErrorCase(
    'Select COUNT cannot be combined with AttributesToGet',
    { Select: 'COUNT', AttributesToGet: ['n'] },
    'Cannot specify the AttributesToGet when choosing to get only the Count',
  ),
  queryErrorCase(
    'A condition must have an operator',
    { QueryFilter: { a: {} } },
    "1 validation error detected: Value null at 'queryFilter.a.member.comparisonOperator' failed to satisfy constraint: Member must not be null",
  ),
  {
    title: 'A FilterExpression is applied after KeyConditions',
    docPage: `${docPage}.KeyConditions`,
    steps: [
      putNumbered('1', { a: one }),
      putNumbered('2', { a: N('2') }),
      query({ FilterExpression: 'a = :a', ExpressionAttributeValues: { ':a': one } }),
    ],
    response: { Items: [{ ...key, n: one, a: one }], Count: 1, ScannedCount: 2 },
  },
  {
    title: 'ScanFilter evaluates the scan results',
    docPage: `${docPage}.ScanFilter`,
    steps: [
      put({ own: S('KEY'), a: one }),
      [
        'Scan',
        {
          TableName: 'plain',
          ConsistentRead: true,
          AttributesToGet: ['a'],
          ScanFilter: { own: legacyCondition('EQ', S('KEY')), a: legacyCondition('GT', N('0')) },
          Select: 'SPECIFIC_ATTRIBUTES',
          Limit: 100_000,
        },
      ],
    ],
    partialResponse: { Items: [{ a: one }] },
  },
  {
    title: 'AttributesToGet omits missing attributes',
    docPage: `${docPage}.AttributesToGet`,
    steps: [put({ a: one, b: one }), get({ AttributesToGet: ['a', 'other'] })],
    response: { Item: { a: one } },
  },
  {
    title: 'AttributesToGet cannot reach into a document',
    docPage: `${docPage}.AttributesToGet`,
    steps: [put({ m: { M: { a: one } } }), get({ AttributesToGet: ['m.a'] })],
    response: { Item: {} },
  },
  {
    title: 'AttributesToGet rejects duplicate names',
    docPage: `${docPage}.AttributesToGet`,
    steps: [get({ AttributesToGet: ['a', 'b', 'a'] })],
    expectedError: [
      'ValidationException',
      `${invalidValuesPrefix}Duplicate value in attribute name: a`,
    ],
  },
  {
    title: 'Array Members: Minimum number of 1 item.',
    docPage: 'API_GetItem',
    steps: [get({ AttributesToGet: [] })],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value '[]' at 'attributesToGet' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    title: 'BatchGetItem supports AttributesToGet',
    docPage: `${docPage}.AttributesToGet`,
    steps: [
      put({ a: one, b: one }),
      [
        'BatchGetItem',
        { RequestItems: { plain: { Keys: [key], AttributesToGet: ['b'], ConsistentRead: true } } },
      ],
    ],
    response: { Responses: { plain: [{ b: one }] }, UnprocessedKeys: {} },
  },
];

const mixedParametersCase = (step: Step, legacyParameters: string, expressions: string): Case => ({
  title: `DynamoDB does not allow mixing: ${step[0]} with ${legacyParameters} and ${expressions}`,
  docPage,
  steps: [step],
  expectedError: [
    'ValidationException',
    'Can not use both expression and non-expression parameters in the same request: ' +
      `Non-expression parameters: {${legacyParameters}} Expression parameters: {${expressions}}`,
  ],
});
const expectAbsent = { a: { Exists: false } };
const keyExpression = {
  KeyConditionExpression: 'k = :k',
  ExpressionAttributeValues: { ':k': S('x') },
};
const mixedParameters: readonly Case[] = [
  mixedParametersCase(
    get({ AttributesToGet: ['a'], ProjectionExpression: 'a' }),
    'AttributesToGet',
    'ProjectionExpression',
  ),
  mixedParametersCase(
    put({}, { Expected: expectAbsent, ConditionExpression: 'a' }),
    'Expected',
    'ConditionExpression',
  ),
  mixedParametersCase(
    legacyUpdate({ a: { Value: one } }, { ConditionExpression: 'a = b' }),
    'AttributeUpdates',
    'ConditionExpression',
  ),
  mixedParametersCase(
    legacyUpdate({ a: { Value: one } }, { UpdateExpression: 'REMOVE a', Expected: expectAbsent }),
    'AttributeUpdates, Expected',
    'UpdateExpression',
  ),
  mixedParametersCase(query({ ...keyExpression }), 'KeyConditions', 'KeyConditionExpression'),
  mixedParametersCase(
    [
      'Query',
      { TableName: 'numbers', ...keyExpression, QueryFilter: { a: legacyCondition('NULL') } },
    ],
    'QueryFilter',
    'KeyConditionExpression',
  ),
  mixedParametersCase(
    ['Query', { TableName: 'numbers', ...keyExpression, AttributesToGet: ['a'] }],
    'AttributesToGet',
    'KeyConditionExpression',
  ),
  mixedParametersCase(
    [
      'Scan',
      {
        TableName: 'numbers',
        FilterExpression: 'a = b',
        ScanFilter: { a: legacyCondition('NULL') },
      },
    ],
    'ScanFilter',
    'FilterExpression',
  ),
  mixedParametersCase(
    ['Scan', { TableName: 'missing', FilterExpression: 'a = b', AttributesToGet: ['a'] }],
    'AttributesToGet',
    'FilterExpression',
  ),
  mixedParametersCase(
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

export const olderRequests: readonly Case[] = [...updates, ...reads, ...mixedParameters];
