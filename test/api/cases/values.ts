import { get, key, put } from './case.ts';
import type { Case } from './case.ts';

const page = 'HowItWorks.NamingRulesDataTypes';
const kept = (says: string, given: object, answered = given): Case => {
  return {
    says,
    page,
    steps: [put(given), get()],
    answer: { Item: { k: { S: 'KEY' }, ...answered } },
  };
};
const nested = (depth: number): object => (depth === 0 ? { S: 'x' } : { L: [nested(depth - 1)] });
const refused = (says: string, given: object, message: string): Case => {
  return { says, page, steps: [put(given)], refused: ['ValidationException', message] };
};
/**
 * The longest string that fits in a 400 KB item beside the key and the attribute's name. A case's
 * key has 8 characters.
 */
const greatest = 400 * 1024 - 'k'.length - 8 - 'a'.length;

export const values: readonly Case[] = [
  kept('Leading and trailing zeroes are trimmed.', { a: { N: '0010.50' } }, { a: { N: '10.5' } }),
  kept('Numbers can have up to 38 digits of precision.', {
    a: { N: `-${'123456789'.repeat(4)}.12` },
  }),
  refused(
    'Exceeding 38 digits of precision results in an exception.',
    { a: { N: `${'123456789'.repeat(4)}123` } },
    'Attempting to store more than 38 significant digits in a Number',
  ),
  kept('Strings are Unicode with UTF-8 binary encoding.', { a: { S: 'ä€𝄞\u0000' } }),
  kept('Upon receipt of these values, DynamoDB decodes the data into an unsigned byte array', {
    a: { B: 'dGhpcyB0ZXh0IGlzIGJhc2U2NC1lbmNvZGVk' },
  }),
  kept('A Boolean type attribute can store either true or false.', { a: { BOOL: false } }),
  kept('Null represents an attribute with an unknown or undefined state.', { a: { NULL: true } }),
  kept('However, empty lists and maps are allowed.', { a: { L: [] }, b: { M: {} } }),
  kept('These data types can be nested within each other, up to 32 levels deep.', {
    a: nested(31),
  }),
  refused(
    'Nesting deeper than 32 levels is rejected',
    { a: nested(32) },
    'Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit',
  ),
  kept('A map is similar to a JSON object.', {
    constructor: { M: JSON.parse('{"__proto__":{"N":"1"}}') as object },
  }),
  refused(
    'DynamoDB does not support empty sets.',
    { a: { SS: [] } },
    'One or more parameter values were invalid: An string set  may not be empty',
  ),
  refused(
    'Each value within a set must be unique.',
    { a: { NS: ['1', '1.0'] } },
    'Input collection contains duplicates',
  ),
  refused(
    'Attribute names must be at least one character long',
    { '': { S: 'x' } },
    'One or more parameter values were invalid: Empty attribute name',
  ),
  kept('An attribute name of 65,535 bytes is accepted', { ['a'.repeat(65_535)]: { N: '1' } }),
  refused(
    'an attribute name must be no greater than 64 KB long',
    { ['a'.repeat(65_537)]: { N: '1' } },
    'One or more parameter values were invalid: An attribute name may not be longer',
  ),
  kept('The maximum item size in DynamoDB is 400 KB', { a: { S: 'x'.repeat(greatest) } }),
  refused(
    'The item size includes both attribute name binary length (UTF-8 length) and attribute value lengths',
    { a: { S: 'x'.repeat(greatest + 1) } },
    'Item size has exceeded the maximum allowed size',
  ),
  ...['', 'a'.repeat(65_536)].flatMap((name) =>
    [
      { AttributeUpdates: { [name]: { Value: { S: 'x' } } } },
      { UpdateExpression: 'SET #a = k', ExpressionAttributeNames: { '#a': name } },
    ].map((change): Case => ({
      says: `An attribute name must be between one character and 64 KB long: ${name.length} in ${Object.keys(change)[0]}`,
      page: 'Constraints',
      steps: [['UpdateItem', { TableName: 'plain', Key: key, ...change }]],
      refused: ['ValidationException'],
    })),
  ),
  ...[{ a: { S: 'x' } }, { k: { N: '1' } }].map((Item): Case => ({
    says: `Primary key attributes specified on an item do not match the schema: ${JSON.stringify(Item)}`,
    page: 'github.com/aws-samples/aws-serverless-workshop-innovator-island/issues/39',
    steps: [['BatchWriteItem', { RequestItems: { plain: [{ PutRequest: { Item } }] } }]],
    refused: ['ValidationException', 'The provided key element does not match the schema'],
  })),
];
