import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';

export const db = DynamoDBDocument.from(new DynamoDB({ region: 'us-east-1', maxAttempts: 4 }), {
  marshallOptions: { removeUndefinedValues: true },
});
