/**
 * Cases for storing attribute values of every type, and for the limits on items. Most titles are
 * quotations from AWS's documentation.
 */
import { get, key, put } from './case.ts';
import type { Case } from './case.ts';

const docPage = 'HowItWorks.NamingRulesDataTypes';
const roundTripCase = (title: string, written: object, expected = written): Case => {
  return {
    title,
    docPage,
    steps: [put(written), get()],
    response: { Item: { k: { S: 'KEY' }, ...expected } },
  };
};
const nestedLists = (depth: number): object =>
  depth === 0 ? { S: 'x' } : { L: [nestedLists(depth - 1)] };
const errorCase = (title: string, written: object, message: string): Case => {
  return { title, docPage, steps: [put(written)], expectedError: ['ValidationException', message] };
};
/**
 * The longest string that fits in a 400 KB item beside the key and the attribute's name. A case's
 * key has 8 characters.
 */
const maxStringBytes = 400 * 1024 - 'k'.length - 8 - 'a'.length;

export const values: readonly Case[] = [
  roundTripCase(
    'Leading and trailing zeroes are trimmed.',
    { a: { N: '0010.50' } },
    { a: { N: '10.5' } },
  ),
  roundTripCase('Numbers can have up to 38 digits of precision.', {
    a: { N: `-${'123456789'.repeat(4)}.12` },
  }),
  errorCase(
    'Exceeding 38 digits of precision results in an exception.',
    { a: { N: `${'123456789'.repeat(4)}123` } },
    'Attempting to store more than 38 significant digits in a Number',
  ),
  roundTripCase('Strings are Unicode with UTF-8 binary encoding.', { a: { S: 'ä€𝄞\u0000' } }),
  roundTripCase('A binary value is sent in base64, and stored as bytes', {
    a: { B: 'dGhpcyB0ZXh0IGlzIGJhc2U2NC1lbmNvZGVk' },
  }),
  roundTripCase('A Boolean type attribute can store either true or false.', { a: { BOOL: false } }),
  roundTripCase('Null represents an attribute with an unknown or undefined state.', {
    a: { NULL: true },
  }),
  roundTripCase('Empty lists and maps are allowed.', { a: { L: [] }, b: { M: {} } }),
  roundTripCase('These data types can be nested within each other, up to 32 levels deep.', {
    a: nestedLists(31),
  }),
  errorCase(
    'Nesting deeper than 32 levels is rejected',
    { a: nestedLists(32) },
    'Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit',
  ),
  roundTripCase('A map is similar to a JSON object.', {
    constructor: { M: JSON.parse('{"__proto__":{"N":"1"}}') as object },
  }),
  errorCase(
    'DynamoDB does not support empty sets.',
    { a: { SS: [] } },
    'One or more parameter values were invalid: An string set  may not be empty',
  ),
  errorCase(
    'Each value within a set must be unique.',
    { a: { NS: ['1', '1.0'] } },
    'Input collection contains duplicates',
  ),
  errorCase(
    'Attribute names must be at least one character long',
    { '': { S: 'x' } },
    'One or more parameter values were invalid: Empty attribute name',
  ),
  roundTripCase('An attribute name of 65,535 bytes is accepted', {
    ['a'.repeat(65_535)]: { N: '1' },
  }),
  errorCase(
    'an attribute name must be no greater than 64 KB long',
    { ['a'.repeat(65_537)]: { N: '1' } },
    'One or more parameter values were invalid: An attribute name may not be longer',
  ),
  roundTripCase('The maximum item size in DynamoDB is 400 KB', {
    a: { S: 'x'.repeat(maxStringBytes) },
  }),
  errorCase(
    'The item size includes both attribute name binary length (UTF-8 length) and attribute value lengths',
    { a: { S: 'x'.repeat(maxStringBytes + 1) } },
    'Item size has exceeded the maximum allowed size',
  ),
  ...['', 'a'.repeat(65_536)].flatMap((name) =>
    [
      { AttributeUpdates: { [name]: { Value: { S: 'x' } } } },
      { UpdateExpression: 'SET #a = k', ExpressionAttributeNames: { '#a': name } },
    ].map((change): Case => ({
      title: `An attribute name must be between one character and 64 KB long: ${name.length} in ${Object.keys(change)[0]}`,
      docPage: 'Constraints',
      steps: [['UpdateItem', { TableName: 'plain', Key: key, ...change }]],
      expectedError: ['ValidationException'],
    })),
  ),
  ...[{ a: { S: 'x' } }, { k: { N: '1' } }].map((Item): Case => ({
    title: `Primary key attributes specified on an item do not match the schema: ${JSON.stringify(Item)}`,
    docPage: 'github.com/aws-samples/aws-serverless-workshop-innovator-island/issues/39',
    steps: [['BatchWriteItem', { RequestItems: { plain: [{ PutRequest: { Item } }] } }]],
    expectedError: ['ValidationException', 'The provided key element does not match the schema'],
  })),
];
