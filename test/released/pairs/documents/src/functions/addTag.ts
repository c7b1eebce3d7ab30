import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import { db, TableName } from '@libs';

export default async function addTag(path: string, tag: string): Promise<void> {
  const { Item } = await db.get({ TableName, Key: { path }, ConsistentRead: true });
  const { tags, revision } = Item as { tags: string[]; revision: number };
  if (tags.includes(tag)) return;
  try {
    await db.put({
      TableName,
      Item: { path, tags: [...tags, tag], revision: revision + 1 },
      ConditionExpression: 'revision = :read',
      ExpressionAttributeValues: { ':read': revision },
    });
  } catch (error) {
    if (!(error instanceof ConditionalCheckFailedException)) throw error;
    await addTag(path, tag);
  }
}
