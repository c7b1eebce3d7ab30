import { UpdateItemCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';

const tables = scratchTables({
  tables: [
    {
      TableName: 'posts',
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    },
  ],
});

/** Counts twice if the reply is lost, because the SDK then sends the request again. */
async function like(client: DynamoDBClient): Promise<void> {
  await client.send(
    new UpdateItemCommand({
      TableName: 'posts',
      Key: { id: { S: 'first' } },
      UpdateExpression: 'ADD likes :one',
      ExpressionAttributeValues: { ':one': { N: '1' } },
    }),
  );
}

export const likes = defineRunningBinding<DynamoDBClient>({
  name: 'likes',
  start: (_constants, _initial, runtime) => tables.client(runtime),
  actions: { Like: like },
  overlap: { faults: 0 },
});
