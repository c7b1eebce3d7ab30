/** Tests that validation errors stay short, even for extremely large requests. */
import { expect, it } from 'vitest';
import { checkInput } from '../../../src/api/input/checkInput.ts';

function validationMessage(operation: string, json: Readonly<Record<string, unknown>>): string {
  try {
    checkInput(operation, json);
  } catch (error) {
    return (error as Error).message;
  }
  return '';
}

const hugeCount = 500_000;
const hugeString = 'x'.repeat(hugeCount);
const tables = Object.fromEntries(Array.from({ length: 100_000 }, (_, i) => [`table${i}`, []]));
it.each([
  ['null elements', 'BatchWriteItem', { RequestItems: { abc: Array(hugeCount).fill(null) } }],
  ['empty elements', 'BatchWriteItem', { RequestItems: { abc: Array(hugeCount).fill({}) } }],
  ['many tables', 'BatchWriteItem', { RequestItems: tables }],
  [
    'a list that has no length limit',
    'CreateTable',
    { TableName: 'abc', Tags: Array(hugeCount).fill(null) },
  ],
  ['a long name', 'BatchWriteItem', { RequestItems: { [hugeString]: Array(25).fill(null) } }],
  ['a long string', 'ListTables', { ExclusiveStartTableName: `${hugeString}*` }],
])('reports only the first errors of a request with %s', (_, operation, json) => {
  const message = validationMessage(operation, json);
  expect(message).toMatch(/^\d{1,3} validation errors? detected: /);
  expect(message.length).toBeLessThan(250_000);
});

it('reports an error in the last element of a batch that is one element too long', () => {
  const DeleteRequest = { Key: { k: { S: 'a' } } };
  const requests = [...Array<object>(25).fill({ DeleteRequest }), { PutRequest: {} }];
  const message = validationMessage('BatchWriteItem', { RequestItems: { abc: requests } });
  expect(message).toMatch(/^2 validation errors detected: /);
  expect(message).toContain("at 'RequestItems.abc.member.26.member.PutRequest.Item'");
});
