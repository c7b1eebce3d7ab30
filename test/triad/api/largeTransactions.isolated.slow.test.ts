/**
 * Tests a transaction whose request is small, but which updates large items. In one partition, it
 * changes more bytes than fit in a network frame or a log record.
 */
import { paginateScan } from '@aws-sdk/client-dynamodb';
import type { DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { Coordinator } from '../../../src/services/transactions/coordinator.ts';
import { frameBytesMax } from '../../../src/platform/frames.ts';
import { officialClient } from './officialClient.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';
import { isLong } from '../../tier.ts';

const padding = { S: 'x'.repeat(409_000) };
const itemCount = isLong ? 100 : Math.ceil(frameBytesMax / padding.S.length);
const keys = Array.from({ length: itemCount }, (_, i) => ({ k: { N: '1' }, s: { N: `${i}` } }));
const TableName = 'large';
const polling = { timeout: 100_000, interval: 1_000 };

let endpoint: StartedEndpoint;
let client: DynamoDB;
beforeAll(async () => {
  endpoint = await startedEndpoint({ hasArchive: true });
  client = officialClient(endpoint.url);
  await client.createTable({
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [...'ks'].map((AttributeName) => ({ AttributeName, AttributeType: 'N' })),
    KeySchema: [
      { AttributeName: 'k', KeyType: 'HASH' },
      { AttributeName: 's', KeyType: 'RANGE' },
    ],
    StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' },
  });
  for (const key of keys) await client.putItem({ TableName, Item: { ...key, fill: padding } });
}, polling.timeout);
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

async function scanCounters(): Promise<readonly (string | undefined)[]> {
  const found: (string | undefined)[] = [];
  const request = { TableName, ConsistentRead: true, ProjectionExpression: 'n' };
  for await (const { Items = [] } of paginateScan({ client }, request))
    found.push(...Items.map(({ n }) => n?.N));
  return found;
}

it(
  'completes a commit that its coordinator left half done',
  { tags: 'full', timeout: 300_000 },
  async () => {
    // `release` sends the decision to one item. Fail it for half of the items, so that recovery must
    // complete the commit.
    const { release } = Object.getOwnPropertyDescriptors(Coordinator.prototype);
    let commitMessages = 0;
    vi.spyOn(Coordinator.prototype, 'release').mockImplementation(function (
      this: Coordinator,
      holder,
      part,
      decision,
    ) {
      const isLost = decision === 'commit' && (commitMessages += 1) <= itemCount / 2;
      return isLost
        ? Promise.reject(new Unavailable('lost'))
        : release.value!.call(this, holder, part, decision);
    });
    const add = { UpdateExpression: 'ADD n :n', ExpressionAttributeValues: { ':n': { N: '1' } } };
    const TransactItems = keys.map((Key) => ({ Update: { TableName, Key, ...add } }));
    // On a slow machine, recovery may cancel an attempt before it is decided.
    await vi.waitUntil(async () => {
      await sendRequest(endpoint.url, 'TransactWriteItems', JSON.stringify({ TransactItems }));
      return commitMessages > 0;
    }, polling);
    await vi.waitUntil(() => commitMessages > itemCount, polling);
    await expect.poll(scanCounters, polling).toEqual(keys.map(() => '1'));
    // The deletes succeed only if no lock remains.
    for (const Key of keys) await client.deleteItem({ TableName, Key });
  },
);
