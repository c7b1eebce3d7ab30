/** A shop on two tables. It is correct unless it is given one of the typical bugs. */
import { randomUUID } from 'node:crypto';
import type {
  CreateTableCommandInput,
  TransactionCanceledException,
} from '@aws-sdk/client-dynamodb';
import { paginateQuery, type DynamoDBDocument } from '@aws-sdk/lib-dynamodb';

export type Bug =
  | 'no-condition'
  | 'eventual-read'
  | 'index-check'
  | 'plain-add'
  | 'own-write'
  | 'own-conflict'
  | 'conflict-as-refusal'
  | 'dropped-items'
  | 'one-page'
  | 'torn-write';

export const usersTable: CreateTableCommandInput = {
  TableName: 'users',
  KeySchema: [{ AttributeName: 'name', KeyType: 'HASH' }],
  AttributeDefinitions: [
    { AttributeName: 'name', AttributeType: 'S' },
    { AttributeName: 'team', AttributeType: 'S' },
  ],
  GlobalSecondaryIndexes: [
    {
      IndexName: 'byTeam',
      KeySchema: [{ AttributeName: 'team', KeyType: 'HASH' }],
      Projection: { ProjectionType: 'ALL' },
    },
  ],
};

export const shopTable: CreateTableCommandInput = {
  TableName: 'shop',
  KeySchema: [
    { AttributeName: 'pk', KeyType: 'HASH' },
    { AttributeName: 'sk', KeyType: 'RANGE' },
  ],
  AttributeDefinitions: [
    { AttributeName: 'pk', AttributeType: 'S' },
    { AttributeName: 'sk', AttributeType: 'S' },
  ],
};

const TableName = 'shop';

/** Resolves to false if a condition fails. */
async function succeeds(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    const { name, CancellationReasons = [] } = error as TransactionCanceledException;
    const codes = [name, ...CancellationReasons.map(({ Code }) => Code)];
    if (codes.some((code) => code?.startsWith('ConditionalCheckFailed'))) return false;
    throw error;
  }
}

const changeStock = (by: number) => ({
  TableName,
  Key: { pk: 'stock', sk: 'tea' },
  UpdateExpression: 'ADD units :by',
  ConditionExpression: 'units >= :needed',
  ExpressionAttributeValues: { ':by': by, ':needed': -by },
});

export class Shop {
  constructor(
    private readonly db: DynamoDBDocument,
    private readonly bug?: Bug,
  ) {}

  async register(name: string): Promise<boolean> {
    const Item = { name, team: 'staff', id: randomUUID(), createdAt: new Date().toISOString() };
    const Put = { TableName: 'users', Item, ConditionExpression: 'attribute_not_exists(id)' };
    return succeeds(
      this.bug === 'own-write'
        ? this.db.put(Put)
        : this.db.transactWrite({ TransactItems: [{ Put }] }),
    );
  }

  async mayLogIn(name: string): Promise<boolean> {
    if (this.bug === 'index-check') return (await this.staff()).includes(name);
    const ConsistentRead = this.bug !== 'eventual-read';
    const { Item } = await this.db.get({ TableName: 'users', Key: { name }, ConsistentRead });
    return Item !== undefined;
  }

  async staff(): Promise<string[]> {
    const { Items = [] } = await this.db.query({
      TableName: 'users',
      IndexName: 'byTeam',
      KeyConditionExpression: 'team = :team',
      ExpressionAttributeValues: { ':team': 'staff' },
      Limit: 10,
    });
    return Items.map(({ name }) => name as string);
  }

  async restock(): Promise<void> {
    if (this.bug === 'plain-add') await this.db.update(changeStock(1));
    else await this.db.transactWrite({ TransactItems: [{ Update: changeStock(1) }] });
  }

  async buy(name: string): Promise<string> {
    const Put = { TableName, Item: { pk: `orders#${name}`, sk: randomUUID(), at: Date.now() } };
    const isTorn = this.bug === 'torn-write';
    const TransactItems = [{ Update: changeStock(-1) }, ...(isTorn ? [] : [{ Put }])];
    const isSold = await succeeds(this.db.transactWrite({ TransactItems })).catch(
      (error: Error) => {
        if (this.bug !== 'conflict-as-refusal' || error.name !== 'TransactionCanceledException')
          throw error;
      },
    );
    if (isSold && isTorn) await this.db.put(Put);
    return isSold ? 'sold' : 'sold out';
  }

  async countOrders(name: string): Promise<number> {
    const query = {
      TableName,
      KeyConditionExpression: 'pk = :pk',
      ExpressionAttributeValues: { ':pk': `orders#${name}` },
      ConsistentRead: true,
    };
    let count = 0;
    for await (const { Count = 0 } of paginateQuery({ client: this.db }, query)) {
      count += Count;
      if (this.bug === 'one-page') break;
    }
    return count;
  }

  /** The read may be stale, because the write checks it. The request id lets the SDK repeat the write. */
  async like(): Promise<string> {
    const Key = { pk: 'likes', sk: 'tea' };
    const { Item } = await this.db.get({ TableName, Key });
    const likes = (Item?.['likes'] ?? 0) as number;
    const requestId = randomUUID();
    const condition = this.bug !== 'no-condition' && {
      ConditionExpression: 'attribute_not_exists(likes) OR likes = :likes OR requestId = :id',
      ExpressionAttributeValues: {
        ':likes': likes,
        ':id': this.bug === 'own-conflict' ? '' : requestId,
      },
    };
    const write = this.db.put({
      TableName,
      Item: { ...Key, likes: likes + 1, requestId },
      ...condition,
    });
    return (await succeeds(write)) ? 'liked' : 'conflict';
  }

  async tag(tags: readonly string[]): Promise<void> {
    let writes: object[] | undefined = tags.map((sk) => ({
      PutRequest: { Item: { pk: 'tags', sk } },
    }));
    do
      writes = (await this.db.batchWrite({ RequestItems: { shop: writes } })).UnprocessedItems?.[
        'shop'
      ];
    while (writes !== undefined && this.bug !== 'dropped-items');
  }
}
