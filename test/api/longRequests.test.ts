/** Requests with far more in them than any client sends: what they are told stays short. */
import { expect, it } from 'vitest';
import { checkInput } from '../../src/api/input/checkInput.ts';

function told(operation: string, json: Readonly<Record<string, unknown>>): string {
  try {
    checkInput(operation, json);
  } catch (error) {
    return (error as Error).message;
  }
  return '';
}

const many = 500_000;
const long = 'x'.repeat(many);
const tables = Object.fromEntries(Array.from({ length: 100_000 }, (_, i) => [`table${i}`, []]));
it.each([
  ['parts that are null', 'BatchWriteItem', { RequestItems: { abc: Array(many).fill(null) } }],
  ['empty parts', 'BatchWriteItem', { RequestItems: { abc: Array(many).fill({}) } }],
  ['many tables', 'BatchWriteItem', { RequestItems: tables }],
  ['parts without a bound', 'CreateTable', { TableName: 'abc', Tags: Array(many).fill(null) }],
  ['a long name', 'BatchWriteItem', { RequestItems: { [long]: Array(25).fill(null) } }],
  ['a long text', 'ListTables', { ExclusiveStartTableName: `${long}*` }],
])('tells the first faults of a request with %s', (_, operation, json) => {
  const message = told(operation, json);
  expect(message).toMatch(/^\d{1,3} validation errors? detected: /);
  expect(message.length).toBeLessThan(250_000);
});

it('tells what is wrong in the last part of a batch that is one too long', () => {
  const DeleteRequest = { Key: { k: { S: 'a' } } };
  const requests = [...Array<object>(25).fill({ DeleteRequest }), { PutRequest: {} }];
  const message = told('BatchWriteItem', { RequestItems: { abc: requests } });
  expect(message).toMatch(/^2 validation errors detected: /);
  expect(message).toContain("at 'RequestItems.abc.member.26.member.PutRequest.Item'");
});
