/** Several endpoints serve one region: what one of them does with a table the others come to know. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ask, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
let other: string;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  other = await endpoint.another();
});
afterAll(() => endpoint.close());

const TableName = 'again';
const table = {
  ...{ TableName, BillingMode: 'PAY_PER_REQUEST' },
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};
const k = { k: { S: 'one' } };

const send = async (url: string, operation: string, request: object) =>
  (await ask(url, operation, JSON.stringify(request))).json;

it('keeps what is written to a table that was made anew by another endpoint', async () => {
  await send(endpoint.url, 'CreateTable', table);
  // From now on the other one knows the table without asking, for a while.
  await send(other, 'PutItem', { TableName, Item: k });
  await send(endpoint.url, 'DeleteTable', { TableName });
  let made: object = {};
  while (!('TableDescription' in made)) made = await send(endpoint.url, 'CreateTable', table);
  expect(await send(other, 'PutItem', { TableName, Item: { ...k, n: { N: '2' } } })).toEqual({});
  const found = await send(endpoint.url, 'GetItem', { TableName, Key: k, ConsistentRead: true });
  expect(found).toEqual({ Item: { ...k, n: { N: '2' } } });
});

it('leaves nothing of a table that is deleted while both write to it', async () => {
  let written = 0;
  const writeUntilRefused = async (url: string): Promise<unknown> => {
    for (;;) {
      const Item = { k: { S: `k${(written += 1)}` } };
      const { __type: refusal } = await send(url, 'PutItem', { TableName, Item });
      if (refusal === undefined) continue;
      // Nobody knows of one that was under way as its group went. AWS's clients send it again.
      const isUnknown = (refusal as string).endsWith('#InternalServerError');
      return isUnknown ? (await send(url, 'PutItem', { TableName, Item }))['__type'] : refusal;
    }
  };
  const writers = [endpoint.url, other, other].map(writeUntilRefused);
  await expect.poll(() => written, { timeout: 20_000 }).toBeGreaterThan(10);
  await send(endpoint.url, 'DeleteTable', { TableName });
  for (const refusal of await Promise.all(writers))
    expect(refusal).toMatch(/#ResourceNotFoundException$/);
  let made: object = {};
  while (!('TableDescription' in made)) made = await send(endpoint.url, 'CreateTable', table);
  expect(await send(other, 'Scan', { TableName, ConsistentRead: true })).toMatchObject({
    Count: 0,
  });
  expect(endpoint.warned).toEqual([]);
  // Half of the time for which the endpoint's client would ask a group that is no more.
}, 30_000);

it('comes to the end of a deletion whose endpoint has ended for good', async () => {
  await send(endpoint.url, 'DeleteTable', { TableName });
  await endpoint.endFirst();
  await expect
    .poll(() => send(other, 'ListTables', {}), { timeout: 20_000 })
    .toEqual({ TableNames: [] });
}, 30_000);
