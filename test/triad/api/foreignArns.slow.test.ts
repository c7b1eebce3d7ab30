/** Tests ARNs that have a local table's name but another account or region. */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clientConfig, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
let db: DynamoDB;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  db = new DynamoDB({ ...clientConfig(endpoint.url), region: 'eu-west-1' });
  await db.createTable(plainTable('music'));
});
afterAll(async () => {
  db.destroy();
  await endpoint.close();
});

const Key = { k: { S: 'a' } };
const arnIn = (region: string, account = '000000000000'): string =>
  `arn:aws:dynamodb:${region}:${account}:table/music`;

const requests: Readonly<Record<string, (arn: string) => Promise<unknown>>> = {
  DeleteTable: (TableName) => db.deleteTable({ TableName }),
  BatchGetItem: (arn) => db.batchGetItem({ RequestItems: { [arn]: { Keys: [Key] } } }),
  TransactWriteItems: (TableName) =>
    db.transactWriteItems({ TransactItems: [{ Delete: { TableName, Key } }] }),
  ExecuteStatement: (arn) => db.executeStatement({ Statement: `SELECT * FROM "${arn}"` }),
  ListTagsOfResource: (ResourceArn) => db.listTagsOfResource({ ResourceArn }),
};

it.each(Object.entries(requests))(
  '%s rejects the ARN of another region or account',
  async (operation, send) => {
    const [otherRegion, otherAccount] = [arnIn('us-east-2'), arnIn('eu-west-1', '123456789012')];
    await expect(send(otherRegion)).rejects.toMatchObject({
      name: 'ValidationException',
      message: `1 validation error detected: Invalid AWS region in '${otherRegion}'`,
    });
    await expect(send(otherAccount)).rejects.toMatchObject({
      name: 'AccessDeniedException',
      message: expect.stringContaining(
        `dynamodb:${operation} on resource: ${otherAccount}`,
      ) as string,
    });
  },
);

it('accepts ARNs with either the configured region or the signing region', async () => {
  // ARNs inside items and tags are data, and must not be checked as table names.
  const Item = { ...Key, TableArn: { S: arnIn('us-east-2') } };
  const Tags = [{ Key: 'source', Value: arnIn('us-east-2') }];
  await db.putItem({ TableName: arnIn('local'), Item });
  await db.tagResource({ ResourceArn: arnIn('local'), Tags });
  const read = await db.getItem({ TableName: arnIn('eu-west-1'), Key, ConsistentRead: true });
  expect(read.Item).toEqual(Item);
});
