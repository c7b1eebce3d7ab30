/**
 * Tests transactions and their errors through the AWS SDK. transactionRefusals.slow.test.ts covers
 * conflicts and capacity.
 */
import type {
  AttributeValue,
  DynamoDB,
  TransactWriteItem,
  TransactWriteItemsInput,
} from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

type Item = Record<string, AttributeValue>;

let endpoint: StartedEndpoint;
let db: DynamoDB;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  db = officialClient(endpoint.url);
  for (const name of ['one', 'two']) await db.createTable(plainTable(name));
});
afterAll(async () => {
  db.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const item = (k: string, extra: Item = {}): Item => ({ k: { S: k }, ...extra });
const itemKey = (k: string, TableName = 'one') => ({ TableName, Key: item(k) });
const n = (value: number): Item => ({ n: { N: String(value) } });
const put = (k: string, extra?: Item, TableName = 'one'): TransactWriteItem => ({
  Put: { TableName, Item: item(k, extra) },
});
const increment = (k: string): TransactWriteItem => ({
  Update: {
    ...itemKey(k),
    UpdateExpression: 'ADD n :one',
    ExpressionAttributeValues: { ':one': { N: '1' } },
  },
});
const checkExists = (k: string): TransactWriteItem => ({
  ConditionCheck: { ...itemKey(k), ConditionExpression: 'attribute_exists(k)' },
});
const write = (TransactItems: TransactWriteItem[], extra: Partial<TransactWriteItemsInput> = {}) =>
  db.transactWriteItems({ TransactItems, ...extra });
const keys = (name: string, length: number): string[] =>
  Array.from({ length }, (_, i) => `${name}${100 + i}`);

async function read(...partitionKeys: string[]): Promise<(Item | undefined)[]> {
  const { Responses = [] } = await db.transactGetItems({
    TransactItems: partitionKeys.map((k) => ({ Get: itemKey(k) })),
  });
  return Responses.map(({ Item }) => Item);
}

const validationError = (messagePart: string): object => ({
  name: 'ValidationException',
  message: expect.stringContaining(messagePart) as string,
});
const cancellationError = (...codes: string[]): object => ({
  name: 'TransactionCanceledException',
  message: `Transaction cancelled, please refer cancellation reasons for specific reasons [${codes.join(', ')}]`,
  CancellationReasons: codes.map((Code) => ({ Code })),
});

describe('TransactWriteItems', () => {
  it('puts, updates, deletes and checks in several tables, for twice the capacity', async () => {
    await write([put('gone'), put('checked')]);
    const large = put('a', { text: { S: 'x'.repeat(1_500) } }, 'two');
    const { ConsumedCapacity } = await write(
      [increment('counted'), { Delete: itemKey('gone') }, checkExists('checked'), large],
      { ReturnConsumedCapacity: 'TOTAL' },
    );
    expect(await read('counted', 'gone', 'checked')).toEqual([
      item('counted', n(1)),
      undefined,
      item('checked'),
    ]);
    expect((await db.getItem({ ...itemKey('a', 'two'), ConsistentRead: true })).Item).toEqual(
      large.Put!.Item,
    );
    expect(ConsumedCapacity).toEqual([
      { TableName: 'one', CapacityUnits: 6, WriteCapacityUnits: 6 },
      { TableName: 'two', CapacityUnits: 4, WriteCapacityUnits: 4 },
    ]);
  });

  it('writes nothing if one item fails, and returns all reasons in order', async () => {
    await write([put('taken', n(7)), put('text', { n: { S: 'seven' } })]);
    const Delete = {
      ...itemKey('taken'),
      ConditionExpression: 'attribute_not_exists(n)',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    } as const;
    const failed = { Code: 'ConditionalCheckFailed', Message: 'The conditional request failed' };
    await expect(
      write([put('never'), { Delete }, checkExists('nobody'), increment('text')]),
    ).rejects.toHaveProperty('CancellationReasons', [
      { Code: 'None' },
      { ...failed, Item: item('taken', n(7)) },
      failed,
      {
        Code: 'ValidationError',
        Message: 'An operand in the update expression has an incorrect data type',
      },
    ]);
    expect(await read('never', 'taken')).toEqual([undefined, item('taken', n(7))]);
  });

  it.each<[string, Item, string]>([
    ['SET u = :v', { ':v': { S: 'x'.repeat(300_000) } }, 'Item size to update has exceeded'],
    ['ADD n :v', { ':v': { N: '9e125' } }, 'Number overflow'],
    ['SET a.b = :v', { ':v': { N: '1' } }, 'document path provided in the update expression'],
    ['SET n = a + :v', { ':v': { N: '1' } }, 'refers to an attribute that does not exist'],
  ])('is cancelled if `%s` fails on its item', async (UpdateExpression, values, messagePart) => {
    await write([put('full', { t: { S: 'x'.repeat(200_000) }, n: { N: '9e125' } })]);
    const Update = { ...itemKey('full'), UpdateExpression, ExpressionAttributeValues: values };
    await expect(write([put('no'), { Update }])).rejects.toHaveProperty('CancellationReasons', [
      { Code: 'None' },
      { Code: 'ValidationError', Message: expect.stringContaining(messagePart) as string },
    ]);
    expect(await read('no')).toEqual([undefined]);
  });

  it('accepts keys of the maximum length, with any characters', async () => {
    await db.createTable({
      ...plainTable('long'),
      AttributeDefinitions: [
        { AttributeName: 'k', AttributeType: 'S' },
        { AttributeName: 's', AttributeType: 'B' },
      ],
      KeySchema: [
        { AttributeName: 'k', KeyType: 'HASH' },
        { AttributeName: 's', KeyType: 'RANGE' },
      ],
    });
    const all = [0, 0xff].map((byte) =>
      item('é'.repeat(1_024), { s: { B: new Uint8Array(1_024).fill(byte) } }),
    );
    await write(all.map((Item) => ({ Put: { TableName: 'long', Item } })));
    const TransactItems = all.map((Key) => ({ Get: { TableName: 'long', Key } }));
    const { Responses } = await db.transactGetItems({ TransactItems });
    expect(Responses).toEqual(all.map((Item) => ({ Item })));
  });

  it.each<[string, TransactWriteItem[], object]>([
    [
      'an item named twice',
      [checkExists('no')],
      validationError('multiple operations on one item'),
    ],
    [
      'an item named twice, once by table ARN',
      [put('no', {}, 'arn:aws:dynamodb:local:000000000000:table/one')],
      validationError('multiple operations'),
    ],
    ['a nonexistent table', [put('a', {}, 'none')], { name: 'ResourceNotFoundException' }],
    [
      '101 items',
      keys('many', 100).map(increment),
      validationError('length less than or equal to 100'),
    ],
    [
      'two actions in one element',
      [{ ...put('a'), ...increment('b') }],
      validationError('only contain one of'),
    ],
    ['an element without an action', [{}], validationError('only contain one of')],
    ['an empty key', [put('')], validationError('cannot contain an empty string')],
    [
      'a key of the wrong type',
      [put('a', { k: { N: '1' } })],
      cancellationError('None', 'ValidationError'),
    ],
    [
      'two keys of the wrong type',
      [put('a', { k: { N: '1' } }), put('b', { k: { N: '2' } })],
      cancellationError('None', 'ValidationError', 'None'),
    ],
    [
      'an item that is too large',
      [put('a', { text: { S: 'x'.repeat(409_600) } })],
      validationError('Item size'),
    ],
    [
      'an invalid expression',
      [{ Update: { ...itemKey('a'), UpdateExpression: 'SET' } }],
      validationError('Invalid UpdateExpression'),
    ],
  ])('rejects %s', async (_, invalidItems, error) => {
    await expect(write([put('no'), ...invalidItems])).rejects.toMatchObject(error);
    expect(await read('no')).toEqual([undefined]);
  });

  it('reports each item collection that it writes once, if requested', async () => {
    const keySchema = (AttributeName: string) => [
      { AttributeName: 'k', KeyType: 'HASH' } as const,
      { AttributeName, KeyType: 'RANGE' } as const,
    ];
    const TableName = 'collected';
    await db.createTable({
      ...plainTable(TableName),
      AttributeDefinitions: [...'ksl'].map((AttributeName) => ({
        AttributeName,
        AttributeType: 'S',
      })),
      KeySchema: keySchema('s'),
      LocalSecondaryIndexes: [
        { IndexName: 'by-l', KeySchema: keySchema('l'), Projection: { ProjectionType: 'ALL' } },
      ],
    });
    const collectionKey = (k: string, s = '1') => ({ TableName, Key: item(k, { s: { S: s } }) });
    const all = [
      { Put: { TableName, Item: collectionKey('put').Key } },
      { Put: { TableName, Item: collectionKey('put', '2').Key } },
      { Update: { ...increment('updated').Update!, ...collectionKey('updated') } },
      { Delete: collectionKey('deleted') },
      {
        ConditionCheck: {
          ...collectionKey('checked'),
          ConditionExpression: 'attribute_not_exists(k)',
        },
      },
      put('without a local index'),
    ];
    const { ItemCollectionMetrics } = await write(all, { ReturnItemCollectionMetrics: 'SIZE' });
    expect(ItemCollectionMetrics).toEqual({
      collected: ['put', 'updated', 'deleted'].map((k) => ({
        ItemCollectionKey: item(k),
        SizeEstimateRangeGB: [0, 1],
      })),
    });
    expect(await write(all)).not.toHaveProperty('ItemCollectionMetrics');
  });

  it('accepts 100 items', async () => {
    const all = keys('hundred', 100);
    await write(all.map(increment));
    expect(await read(...all)).toEqual(all.map((k) => item(k, n(1))));
  });

  it('accepts exactly 4 MB in a request or a response, and no more', { tags: 'full' }, async () => {
    const all = keys('L', 16);
    const putOfSize = (k: string, extra = 0): TransactWriteItem =>
      put(k, { t: { S: 'x'.repeat((256 << 10) - 'kL100t'.length + extra) } });
    await expect(write(all.map((k, i) => putOfSize(k, i === 0 ? 1 : 0)))).rejects.toMatchObject(
      validationError('4 MB'),
    );
    await write(all.map((k) => putOfSize(k)));
    expect((await read(...all)).map((each) => Object.keys(each!).join())).toEqual(
      all.map(() => 'k,t'),
    );
    await write([put('more')]);
    await expect(read(...all, 'more')).rejects.toMatchObject(validationError('4 MB'));
    await write([...all, 'more'].map(increment));
    expect(await read('more')).toEqual([item('more', n(1))]);
  });

  it('applies a request repeated with the same token once, and rejects different content', async () => {
    const token = { ClientRequestToken: 'token', ReturnConsumedCapacity: 'TOTAL' } as const;
    const [a, b] = [{ S: 'a' }, { S: 'b' }];
    await write([increment('once'), put('order', { a, b })], token);
    const retry = await write([increment('once'), put('order', { b, a })], token);
    expect(retry.ConsumedCapacity).toEqual([
      { TableName: 'one', CapacityUnits: 4, ReadCapacityUnits: 4 },
    ]);
    const sameItems = [increment('once'), put('order', { a, b })];
    for (const [items, extra] of [
      [[increment('once')], {}],
      [sameItems, { ReturnConsumedCapacity: 'NONE' }],
      [sameItems, { ReturnItemCollectionMetrics: 'SIZE' }],
    ] as const)
      await expect(write([...items], { ...token, ...extra })).rejects.toHaveProperty(
        'name',
        'IdempotentParameterMismatchException',
      );
    expect(await read('once')).toEqual([item('once', n(1))]);
  });

  it('runs a cancelled transaction again when its token is reused', async () => {
    const send = () =>
      write([checkExists('later'), increment('anew')], { ClientRequestToken: 'anew' });
    await expect(send()).rejects.toMatchObject(cancellationError('ConditionalCheckFailed', 'None'));
    await write([put('later')]);
    await send();
    expect(await read('anew')).toEqual([item('anew', n(1))]);
  });
});

describe('TransactGetItems', () => {
  it('projects each item separately, for twice the capacity', async () => {
    await write([put('shown', n(1))]);
    const TransactItems = [
      { Get: { ...itemKey('shown'), ProjectionExpression: 'n' } },
      { Get: itemKey('absent') },
    ];
    const { Responses, ConsumedCapacity } = await db.transactGetItems({
      TransactItems,
      ReturnConsumedCapacity: 'INDEXES',
    });
    const units = { CapacityUnits: 4, ReadCapacityUnits: 4 };
    expect(Responses).toEqual([{ Item: n(1) }, {}]);
    expect(ConsumedCapacity).toEqual([{ TableName: 'one', ...units, Table: units }]);
  });

  it('reports the capacity of a table once, whether it is identified by name or by ARN', async () => {
    const arn = 'arn:aws:dynamodb:local:000000000000:table/one';
    const { ConsumedCapacity } = await db.transactGetItems({
      TransactItems: [{ Get: itemKey('a') }, { Get: itemKey('b', arn) }],
      ReturnConsumedCapacity: 'TOTAL',
    });
    expect(ConsumedCapacity).toMatchObject([{ TableName: 'one', CapacityUnits: 4 }]);
  });

  it('rejects a nonexistent table, and is cancelled by a key of the wrong type', async () => {
    const getWithValidItem = (Get: ReturnType<typeof itemKey>) =>
      db.transactGetItems({ TransactItems: [{ Get: itemKey('a') }, { Get }] });
    await expect(getWithValidItem(itemKey('a', 'none'))).rejects.toHaveProperty(
      'name',
      'ResourceNotFoundException',
    );
    await expect(
      getWithValidItem({ TableName: 'one', Key: { k: { N: '1' } } }),
    ).rejects.toMatchObject(cancellationError('None', 'ValidationError'));
  });

  it('rejects an empty list, 101 items and a duplicate item', async () => {
    await expect(read(...keys('a', 101))).rejects.toMatchObject(validationError('or equal to 100'));
    await expect(read()).rejects.toMatchObject(
      validationError('length greater than or equal to 1'),
    );
    await expect(read('a', 'a')).rejects.toMatchObject(
      validationError('multiple operations on one item'),
    );
  });
});

describe('ExecuteTransaction', () => {
  const execute = (...statements: string[]) =>
    db.executeTransaction({ TransactStatements: statements.map((Statement) => ({ Statement })) });
  const insert = (k: string): string => `INSERT INTO one VALUE {'k': '${k}', 'n': 1}`;
  const select = (k: string, extra = ''): string => `SELECT n FROM one WHERE k = '${k}' ${extra}`;

  it('writes, checks and reads', async () => {
    await execute(insert('p'), insert('q'), insert('r'));
    await execute(
      `UPDATE one SET n = 2 WHERE k = 'p'`,
      `DELETE FROM one WHERE k = 'q'`,
      `EXISTS(${select('r', 'AND n = 1')})`,
    );
    expect((await execute(select('p'), select('q'), select('r'))).Responses).toEqual([
      { Item: n(2) },
      {},
      { Item: n(1) },
    ]);
    expect((await execute(select('p', 'AND n = 1'))).Responses).toEqual([{}]);
  });

  it('is cancelled by inserting an existing item or checking a missing one', async () => {
    await execute(insert('s'));
    await expect(
      execute(insert('t'), insert('s'), `EXISTS(${select('u', 'AND n = 1')})`),
    ).rejects.toMatchObject(cancellationError('None', 'DuplicateItem', 'ConditionalCheckFailed'));
    expect(await read('t')).toEqual([undefined]);
  });

  it('applies statements repeated with the same token once, and rejects different content', async () => {
    const send = (k: string) =>
      db.executeTransaction({
        TransactStatements: [{ Statement: insert(k) }],
        ClientRequestToken: 'statements',
      });
    await send('w');
    await send('w');
    await expect(send('x')).rejects.toHaveProperty('name', 'IdempotentParameterMismatchException');
  });

  it('rejects 101 statements, and two statements on one item', async () => {
    const many = Array.from({ length: 101 }, (_, i) => insert(`many${i}`));
    await expect(execute(...many)).rejects.toThrow('length less than or equal to 100');
    await expect(execute(insert('twice'), insert('twice'))).rejects.toThrow(
      'multiple operations on one item',
    );
    expect(await read('many0', 'twice')).toEqual([undefined, undefined]);
  });

  it('rejects RETURNING and mixed reads and writes; EXISTS is rejected outside a transaction', async () => {
    await expect(execute(insert('v'), select('w'))).rejects.toMatchObject(
      validationError('both read and write'),
    );
    await expect(
      execute(`DELETE FROM one WHERE k = 'v' RETURNING ALL OLD *`),
    ).rejects.toMatchObject(validationError('RETURNING'));
    await expect(
      db.executeStatement({ Statement: `EXISTS(${select('v')})` }),
    ).rejects.toMatchObject(validationError('EXISTS'));
  });
});
