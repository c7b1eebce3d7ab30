import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import settings from './settings.json';

export const TableName = settings.table;
export const db = DynamoDBDocument.from(new DynamoDBClient({ region: settings.region }));
