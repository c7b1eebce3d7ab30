/**
 * Cases for the type and constraint checks of individual parameters, which run before all other
 * validation.
 */
import { key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const typeErrorCase = (step: Step, message: string): Case => ({
  title: `${step[0]} ${JSON.stringify(step[1])}`,
  docPage: 'Programming.LowLevelAPI',
  steps: [step],
  expectedError: ['SerializationException', message],
});
const constraintErrorCase = (step: Step, message: string): Case => ({
  title: `${step[0]} ${JSON.stringify(step[1]).slice(0, 200)}`,
  docPage: `API_${step[0]}`,
  steps: [step],
  expectedError: ['ValidationException', message],
});
const unexpectedMapMessage = 'Start of structure or map found where not expected';
const memberMust = 'failed to satisfy constraint: Member must';

const typeCases: readonly Case[] = [
  typeErrorCase(['DescribeTable', { TableName: {} }], unexpectedMapMessage),
  typeErrorCase(['CreateTable', { KeySchema: 'x' }], 'Unexpected field type'),
  typeErrorCase(['CreateTable', { KeySchema: {} }], unexpectedMapMessage),
  typeErrorCase(
    ['CreateTable', { ProvisionedThroughput: [] }],
    'Start of list found where not expected',
  ),
  typeErrorCase(
    ['CreateTable', { ProvisionedThroughput: { ReadCapacityUnits: 'x' } }],
    'STRING_VALUE cannot be converted to Long',
  ),
  typeErrorCase(put({ a: { B: [1] } }), 'Start of list found where not expected'),
  typeErrorCase(
    put({ a: { B: 'abc' } }),
    'Base64 encoded length is expected a multiple of 4 bytes but found: 3',
  ),
  typeErrorCase(put({ a: { B: 'ab*=' } }), "Invalid Base64 character: '*'"),
  typeErrorCase(put({ a: { B: 'ab==' } }), 'Invalid last non-pad Base64 character dectected'),
  typeErrorCase(
    put({ a: { M: { b: { L: [{ NULL: 1 }] } } } }),
    'NUMBER_VALUE cannot be converted to Boolean',
  ),
  typeErrorCase(
    ['PutItem', { Expected: { a: { Exists: 1 } } }],
    'NUMBER_VALUE cannot be converted to Boolean',
  ),
  typeErrorCase(['BatchWriteItem', { RequestItems: { plain: {} } }], unexpectedMapMessage),
];

const missingTableNameMessage =
  "The parameter 'TableName' is required but was not present in the request";
const schema = { AttributeDefinitions: [], KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }] };
const tableNameCases = ['CreateTable', 'DeleteTable', 'DescribeTable', 'UpdateTable'].flatMap(
  (name) => [
    constraintErrorCase([name, {}], missingTableNameMessage),
    ...['ab', 'x'.repeat(256)].map((TableName) =>
      constraintErrorCase(
        [name, { ...schema, TableName }],
        `1 validation error detected: Value '${TableName}' at 'tableName' failed to satisfy constraint: Member must have length`,
      ),
    ),
  ],
);
const keySchemaValue =
  "Value '[KeySchemaElement(attributeName=a, keyType=HASH), KeySchemaElement(attributeName=b, keyType=RANGE), KeySchemaElement(attributeName=c, keyType=RANGE)]' at 'keySchema'";
const threeKeyElements = [
  { AttributeName: 'a', KeyType: 'HASH' },
  { AttributeName: 'b', KeyType: 'RANGE' },
  { AttributeName: 'c', KeyType: 'RANGE' },
];
const batchSizeConstraints =
  'Member must have length less than or equal to 25, Member must have length greater than or equal to 1';

const constraintCases: readonly Case[] = [
  ...tableNameCases,
  constraintErrorCase(
    ['DescribeTable', { TableName: 'ab*' }],
    `1 validation error detected: Value 'ab*' at 'tableName' ${memberMust} satisfy regular expression pattern: [a-zA-Z0-9_.-]+`,
  ),
  constraintErrorCase(
    ['GetItem', { TableName: '', Key: key }],
    `1 validation error detected: Value '' at 'tableName' ${memberMust} have length greater than or equal to 1`,
  ),
  constraintErrorCase(
    ['ListTables', { ExclusiveStartTableName: 'a*' }],
    `2 validation errors detected: Value 'a*' at 'exclusiveStartTableName' ${memberMust} satisfy regular expression pattern: [a-zA-Z0-9_.-]+; Value 'a*' at 'exclusiveStartTableName' ${memberMust} have length greater than or equal to 3`,
  ),
  constraintErrorCase(
    ['PutItem', { ReturnValues: 'x' }],
    `3 validation errors detected: Value null at 'tableName' ${memberMust} not be null; Value null at 'item' ${memberMust} not be null; Value 'x' at 'returnValues' ${memberMust} satisfy enum value set: [ALL_NEW, UPDATED_OLD, ALL_OLD, NONE, UPDATED_NEW]`,
  ),
  constraintErrorCase(
    ['CreateTable', { TableName: 'wrong', AttributeDefinitions: [], KeySchema: threeKeyElements }],
    `1 validation error detected: ${keySchemaValue} ${memberMust} have length less than or equal to 2`,
  ),
  constraintErrorCase(
    [
      'CreateTable',
      { TableName: 'wrong', AttributeDefinitions: [], KeySchema: [{ KeyType: 'x' }] },
    ],
    `2 validation errors detected: Value null at 'keySchema.1.member.attributeName' ${memberMust} not be null; Value 'x' at 'keySchema.1.member.keyType' ${memberMust} satisfy enum value set: [HASH, RANGE]`,
  ),
  constraintErrorCase(
    ['BatchWriteItem', { RequestItems: {} }],
    `1 validation error detected: Value at 'RequestItems' ${memberMust} have length greater than or equal to 1`,
  ),
  constraintErrorCase(
    ['BatchWriteItem', { RequestItems: { plain: null } }],
    `1 validation error detected: Value at 'RequestItems.plain.member' ${memberMust} not be null`,
  ),
  constraintErrorCase(
    ['BatchExecuteStatement', { Statements: [null] }],
    `1 validation error detected: Value null at 'statements.1.member' ${memberMust} not be null`,
  ),
  constraintErrorCase(
    ['BatchWriteItem', { RequestItems: { plain: [] } }],
    `1 validation error detected: Value at 'RequestItems' failed to satisfy constraint: Map value must satisfy constraint: [${batchSizeConstraints}]`,
  ),
  constraintErrorCase(
    ['BatchWriteItem', { RequestItems: { plain: [{ PutRequest: {} }] } }],
    `1 validation error detected: Value at 'RequestItems.plain.member.1.member.PutRequest.Item' ${memberMust} not be null`,
  ),
  constraintErrorCase(
    ['UntagResource', { ResourceArn: 'x', TagKeys: [''] }],
    "1 validation error detected: Value '[]' at 'tagKeys' failed to satisfy constraint: Member must satisfy constraint: [Member must have length less than or equal to 128, Member must have length greater than or equal to 1]",
  ),
];

export const inputs: readonly Case[] = [...typeCases, ...constraintCases];
