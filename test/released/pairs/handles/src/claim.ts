import { GetCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { documents } from './client.ts';

export async function handler({ handle, userId }: { handle: string; userId: string }) {
  const target = { TableName: 'handles', Key: { handle } };
  const { Item } = await documents.send(new GetCommand({ ...target, ConsistentRead: true }));
  if (Item) return { statusCode: Item['userId'] === userId ? 200 : 409 };
  const { Attributes } = await documents.send(
    new UpdateCommand({
      ...target,
      UpdateExpression: 'SET userId = if_not_exists(userId, :user)',
      ExpressionAttributeValues: { ':user': userId },
      ReturnValues: 'ALL_NEW',
    }),
  );
  return { statusCode: Attributes?.['userId'] === userId ? 200 : 409 };
}
