/**
 * Writes to a new table reach its global index promptly, without waiting for the background
 * worker's periodic listing of tables.
 */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

it("brings each of a new table's first writes to its index within 100 ms", () =>
  withRegionFixture(async ({ endpoints, seconds }) => {
    for (const TableName of ['one', 'two', 'three']) {
      await endpoints.askUntilDone('CreateTable', {
        TableName,
        BillingMode: 'PAY_PER_REQUEST',
        AttributeDefinitions: ['k', 'g'].map((name) => ({
          AttributeName: name,
          AttributeType: 'S',
        })),
        KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
        GlobalSecondaryIndexes: [
          {
            IndexName: 'by-g',
            KeySchema: [{ AttributeName: 'g', KeyType: 'HASH' }],
            Projection: { ProjectionType: 'ALL' },
          },
        ],
      });
      await seconds(2.3);
      for (let count = 1; count <= 15; count += 1) {
        const Item = { k: { S: `key ${count}` }, g: { S: `owner ${count}` } };
        await endpoints.askUntilDone('PutItem', { TableName, Item });
        await seconds(0.1);
        const page = await endpoints.askUntilDone('Scan', { TableName, IndexName: 'by-g' });
        expect(page['Count']).toBe(count);
      }
    }
  }));
