import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';

export class Keys {
  constructor(private readonly db: DynamoDBDocument) {}

  async revoke(pk: string): Promise<void> {
    await this.db.put({ TableName: 'keys', Item: { pk, status: 'revoked' } });
  }

  async authorize(pk: string): Promise<string> {
    const { Item } = await this.db.get({ TableName: 'keys', Key: { pk }, ConsistentRead: true });
    return Item?.['status'] === 'active' ? 'allow' : 'deny';
  }
}
