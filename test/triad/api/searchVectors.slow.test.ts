/** Tests vector searches through the official client, on indexes larger than one page. */
import type { AttributeValue, DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const TableName = 'embeddings';
const IndexName = 'near';
const Dimensions = 4_096;

let endpoint: StartedEndpoint;
let client: DynamoDB;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  client = officialClient(endpoint.url);
  await client.createTable({
    ...plainTable(TableName),
    VectorIndexes: [
      {
        IndexName,
        VectorAttribute: { AttributeName: 'v' },
        Projection: { ProjectionType: 'ALL' },
        Dimensions,
        DistanceFunction: 'EUCLIDEAN',
      },
    ],
  });
});
afterAll(async () => {
  client.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const vectorEndingIn = (last: number): AttributeValue[] =>
  Array.from({ length: Dimensions }, (_, i) => ({ N: i === Dimensions - 1 ? `${last}` : '0' }));

it('finds the nearest vectors of maximum dimension, even in an item of nearly maximum size', async () => {
  const count = 50;
  for (let i = 0; i < count; i += 1) {
    // The byte 255 takes the most space in the stored encoding.
    const B = new Uint8Array(i === 7 ? 401_000 : 1).fill(255);
    await client.putItem({
      TableName,
      Item: { k: { S: `${i}` }, v: { L: vectorEndingIn(i) }, b: { B } },
    });
  }
  const search = (TopK: number) =>
    client.searchVectors({
      TableName,
      IndexName,
      TopK,
      SearchVector: vectorEndingIn(7.25),
      ProjectionExpression: 'k',
      ReturnConsumedCapacity: 'TOTAL',
    });
  await expect
    .poll(async () => (await search(100)).SearchResults?.length, { timeout: 60_000 })
    .toBe(count);

  const { SearchResults = [], ConsumedCapacity } = await search(3);

  expect(SearchResults.map(({ Item, Score }) => [Item?.['k']?.S, Score])).toEqual([
    ['7', 0.25],
    ['8', 0.75],
    ['6', 1.25],
  ]);
  // The search reads every vector, at four bytes per dimension, and returns three keys of two
  // bytes.
  expect(ConsumedCapacity).toEqual({ VectorSearchRequestBytes: count * Dimensions * 4 + 3 * 2 });
}, 120_000);
