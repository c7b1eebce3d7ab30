import { DynamoDB } from '@aws-sdk/client-dynamodb';
import type { CreateTableInput } from '@aws-sdk/client-dynamodb';

/** The configuration for AWS's official clients. Retries are off, so that tests see every error. */
export const clientConfig = (endpoint: string) => ({
  endpoint,
  region: 'local',
  credentials: { accessKeyId: 'local', secretAccessKey: 'local' },
  maxAttempts: 1,
});

export const officialClient = (endpoint: string): DynamoDB => new DynamoDB(clientConfig(endpoint));

/** An on-demand table whose partition key is the string attribute `k`. */
export const plainTable = (TableName: string): CreateTableInput => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
});
