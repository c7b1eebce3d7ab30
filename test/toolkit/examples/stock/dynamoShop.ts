/** This code has the race that docs/bisim/races.md finds and fixes. */
import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';

const TableName = 'stock';
const Key = { id: 'tea' };

export async function restock(db: DynamoDBDocument): Promise<void> {
  const { Item } = await db.get({ TableName, Key, ConsistentRead: true });
  await db.put({ TableName, Item: { ...Key, units: Number(Item?.['units']) + 1 } });
}
