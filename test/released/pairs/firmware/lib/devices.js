import { GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';

export async function report(db, serial, version) {
  const target = { TableName: 'devices', Key: { serial: { S: serial } } };
  const { Item } = await db.send(new GetItemCommand({ ...target, ConsistentRead: true }));
  if (Number(Item.firmware.N) >= version) return;
  try {
    await db.send(
      new UpdateItemCommand({
        ...target,
        UpdateExpression: 'SET firmware = :version',
        ConditionExpression: 'firmware < :version',
        ExpressionAttributeValues: { ':version': { N: String(version) } },
      }),
    );
  } catch (error) {
    if (error.name !== 'ConditionalCheckFailedException') throw error;
  }
}
