/**
 * Cases for the type and constraint checks of individual parameters, which run before all other
 * validation.
 */
import { key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const typed = (step: Step, message: string): Case => ({
  ...{ says: `${step[0]} ${JSON.stringify(step[1])}`, page: 'Programming.LowLevelAPI' },
  ...{ steps: [step], refused: ['SerializationException', message] },
});
const bounded = (step: Step, message: string): Case => ({
  ...{ says: `${step[0]} ${JSON.stringify(step[1]).slice(0, 200)}`, page: `API_${step[0]}` },
  ...{ steps: [step], refused: ['ValidationException', message] },
});
const notExpected = 'Start of structure or map found where not expected';
const failed = 'failed to satisfy constraint: Member must';

const types: readonly Case[] = [
  typed(['DescribeTable', { TableName: {} }], notExpected),
  typed(['CreateTable', { KeySchema: 'x' }], 'Unexpected field type'),
  typed(['CreateTable', { KeySchema: {} }], notExpected),
  typed(['CreateTable', { ProvisionedThroughput: [] }], 'Start of list found where not expected'),
  typed(
    ['CreateTable', { ProvisionedThroughput: { ReadCapacityUnits: 'x' } }],
    'STRING_VALUE cannot be converted to Long',
  ),
  typed(put({ a: { B: [1] } }), 'Start of list found where not expected'),
  typed(
    put({ a: { B: 'abc' } }),
    'Base64 encoded length is expected a multiple of 4 bytes but found: 3',
  ),
  typed(put({ a: { B: 'ab*=' } }), "Invalid Base64 character: '*'"),
  typed(put({ a: { B: 'ab==' } }), 'Invalid last non-pad Base64 character dectected'),
  typed(
    put({ a: { M: { b: { L: [{ NULL: 1 }] } } } }),
    'NUMBER_VALUE cannot be converted to Boolean',
  ),
  typed(
    ['PutItem', { Expected: { a: { Exists: 1 } } }],
    'NUMBER_VALUE cannot be converted to Boolean',
  ),
  typed(['BatchWriteItem', { RequestItems: { plain: {} } }], notExpected),
];

const absent = "The parameter 'TableName' is required but was not present in the request";
const schema = { AttributeDefinitions: [], KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }] };
const ofTables = ['CreateTable', 'DeleteTable', 'DescribeTable', 'UpdateTable'].flatMap((name) => [
  bounded([name, {}], absent),
  ...['ab', 'x'.repeat(256)].map((TableName) =>
    bounded(
      [name, { ...schema, TableName }],
      `1 validation error detected: Value '${TableName}' at 'tableName' failed to satisfy constraint: Member must have length`,
    ),
  ),
]);
const of =
  "Value '[KeySchemaElement(attributeName=a, keyType=HASH), KeySchemaElement(attributeName=b, keyType=RANGE), KeySchemaElement(attributeName=c, keyType=RANGE)]' at 'keySchema'";
const keys = [
  { AttributeName: 'a', KeyType: 'HASH' },
  { AttributeName: 'b', KeyType: 'RANGE' },
  { AttributeName: 'c', KeyType: 'RANGE' },
];
const each =
  'Member must have length less than or equal to 25, Member must have length greater than or equal to 1';

const bounds: readonly Case[] = [
  ...ofTables,
  bounded(
    ['DescribeTable', { TableName: 'ab*' }],
    `1 validation error detected: Value 'ab*' at 'tableName' ${failed} satisfy regular expression pattern: [a-zA-Z0-9_.-]+`,
  ),
  bounded(
    ['GetItem', { TableName: '', Key: key }],
    `1 validation error detected: Value '' at 'tableName' ${failed} have length greater than or equal to 1`,
  ),
  bounded(
    ['ListTables', { ExclusiveStartTableName: 'a*' }],
    `2 validation errors detected: Value 'a*' at 'exclusiveStartTableName' ${failed} satisfy regular expression pattern: [a-zA-Z0-9_.-]+; Value 'a*' at 'exclusiveStartTableName' ${failed} have length greater than or equal to 3`,
  ),
  bounded(
    ['PutItem', { ReturnValues: 'x' }],
    `3 validation errors detected: Value null at 'tableName' ${failed} not be null; Value null at 'item' ${failed} not be null; Value 'x' at 'returnValues' ${failed} satisfy enum value set: [ALL_NEW, UPDATED_OLD, ALL_OLD, NONE, UPDATED_NEW]`,
  ),
  bounded(
    ['CreateTable', { TableName: 'wrong', AttributeDefinitions: [], KeySchema: keys }],
    `1 validation error detected: ${of} ${failed} have length less than or equal to 2`,
  ),
  bounded(
    [
      'CreateTable',
      { TableName: 'wrong', AttributeDefinitions: [], KeySchema: [{ KeyType: 'x' }] },
    ],
    `2 validation errors detected: Value null at 'keySchema.1.member.attributeName' ${failed} not be null; Value 'x' at 'keySchema.1.member.keyType' ${failed} satisfy enum value set: [HASH, RANGE]`,
  ),
  bounded(
    ['BatchWriteItem', { RequestItems: {} }],
    `1 validation error detected: Value at 'RequestItems' ${failed} have length greater than or equal to 1`,
  ),
  bounded(
    ['BatchWriteItem', { RequestItems: { plain: null } }],
    `1 validation error detected: Value at 'RequestItems.plain.member' ${failed} not be null`,
  ),
  bounded(
    ['BatchExecuteStatement', { Statements: [null] }],
    `1 validation error detected: Value null at 'statements.1.member' ${failed} not be null`,
  ),
  bounded(
    ['BatchWriteItem', { RequestItems: { plain: [] } }],
    `1 validation error detected: Value at 'RequestItems' failed to satisfy constraint: Map value must satisfy constraint: [${each}]`,
  ),
  bounded(
    ['BatchWriteItem', { RequestItems: { plain: [{ PutRequest: {} }] } }],
    `1 validation error detected: Value at 'RequestItems.plain.member.1.member.PutRequest.Item' ${failed} not be null`,
  ),
  bounded(
    ['UntagResource', { ResourceArn: 'x', TagKeys: [''] }],
    "1 validation error detected: Value '[]' at 'tagKeys' failed to satisfy constraint: Member must satisfy constraint: [Member must have length less than or equal to 128, Member must have length greater than or equal to 1]",
  ),
];

export const inputs: readonly Case[] = [...types, ...bounds];
