/**
 * Tests the errors that the AWS SDK receives for conflicts with a running transaction, and for
 * transactions that exceed a table's capacity.
 */
import {
  TransactionCanceledException,
  TransactionConflictException,
  TransactionInProgressException,
} from '@aws-sdk/client-dynamodb';
import type { CreateTableInput, DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { StepClient } from '../../src/services/transactions/stepClient.ts';
import type { Step } from '../../src/services/transactions/steps.ts';
import { Sweep } from '../../src/services/transactions/sweep.ts';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const TableName = 'shared';
const patiently = { timeout: 60_000 };

let endpoint: StartedEndpoint;
let db: DynamoDB;
beforeAll(async () => {
  // On a slow machine, the recovery sweep would abort the transactions that these tests pause.
  vi.spyOn(Sweep.prototype, 'pass').mockResolvedValue();
  endpoint = await startedEndpoint({ admission: { isHeld: true, serverMs: 60_000 } });
  db = officialClient(endpoint.url);
  await db.createTable(plainTable(TableName));
});
afterAll(async () => {
  db.destroy();
  await endpoint.close();
  vi.restoreAllMocks();
  expect(endpoint.warned).toEqual([]);
});

const at = (k: string, table = TableName) => ({ TableName: table, Key: { k: { S: k } } });
const put = (k: string, by: string, table = TableName) => ({
  TableName: table,
  Item: { k: { S: k }, by: { S: by } },
});
const writerOf = async (k: string): Promise<string | undefined> =>
  (await db.getItem({ ...at(k), ConsistentRead: true })).Item?.['by']?.S;

const errorOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => undefined,
    (error: unknown) => error,
  );

/** Returns the cancellation reasons of a cancelled transaction, or any other error unchanged. */
async function reasonsOf(call: Promise<unknown>): Promise<unknown> {
  const error = await errorOf(call);
  return error instanceof TransactionCanceledException ? error.CancellationReasons : error;
}

/**
 * Starts a transaction and pauses its steps of the given kind. Returns a function that resumes
 * them.
 */
async function heldAt(
  kind: Step['is'],
  send: () => Promise<unknown>,
): Promise<() => Promise<unknown>> {
  const { ask } = StepClient.prototype;
  const held: (() => void)[] = [];
  let stamp: string | undefined;
  const spy = vi.spyOn(StepClient.prototype, 'ask');
  spy.mockImplementation(async function (this: StepClient, step, ...more) {
    const isOwn = step.is === kind && 'stamp' in step && step.stamp === (stamp ??= step.stamp);
    if (isOwn) await new Promise<void>((goOn) => held.push(goOn));
    return ask.call(this, step, ...more);
  });
  const answered = send();
  const goOn = (): Promise<unknown> => {
    spy.mockRestore();
    for (const each of held) each();
    return answered;
  };
  onTestFinished(async () => void (await goOn()));
  await vi.waitUntil(() => held.length > 0, patiently);
  return goOn;
}

describe('during a running transaction', () => {
  const singleWrites = (k: string): readonly (() => Promise<unknown>)[] => [
    () => db.putItem(put(k, 'single')),
    () => db.putItem({ ...put(k, 'single'), ConditionExpression: 'attribute_not_exists(gone)' }),
    () => db.deleteItem(at(k)),
    () => db.deleteItem({ ...at(k), ReturnValues: 'ALL_OLD' }),
    () => db.updateItem({ ...at(k), UpdateExpression: 'REMOVE gone' }),
    () => db.executeStatement({ Statement: `DELETE FROM shared WHERE k = '${k}'` }),
  ];

  it.each(['decide', 'release'] as const)(
    'single writes to its items are rejected before its %s step, and succeed afterwards',
    async (kind) => {
      const keys = ['new', 'replaced', 'deleted', 'checked'].map((k) => `${kind} ${k}`);
      const [fresh = '', replaced = '', deleted = '', checked = ''] = keys;
      for (const k of [replaced, deleted, checked]) await db.putItem(put(k, 'earlier'));
      const TransactItems = [
        { Put: put(fresh, 'transaction') },
        { Put: put(replaced, 'transaction') },
        { Delete: at(deleted) },
        { ConditionCheck: { ...at(checked), ConditionExpression: 'attribute_exists(k)' } },
      ];
      const writers = () => Promise.all(keys.map(writerOf));
      const goOn = await heldAt(kind, () => db.transactWriteItems({ TransactItems }));

      for (const write of keys.flatMap(singleWrites))
        await expect(write()).rejects.toBeInstanceOf(TransactionConflictException);

      expect(await writers()).toEqual([undefined, 'earlier', 'earlier', 'earlier']);
      await goOn();
      expect(await writers()).toEqual(['transaction', 'transaction', undefined, 'earlier']);
      for (const k of [fresh, deleted]) await db.putItem(put(k, 'single'));
      for (const k of [replaced, checked]) await db.deleteItem(at(k));
      expect(await writers()).toEqual(['single', undefined, 'single', undefined]);
    },
  );

  it('a put that arrives before the prepare step succeeds, and the condition of the transaction sees it', async () => {
    const Put = { ...put('raced', 'transaction'), ConditionExpression: 'attribute_not_exists(k)' };
    const send = () => reasonsOf(db.transactWriteItems({ TransactItems: [{ Put }] }));
    const goOn = await heldAt('prepare', send);
    await db.putItem(put('raced', 'single'));
    expect(await goOn()).toMatchObject([{ Code: 'ConditionalCheckFailed' }]);
    expect(await writerOf('raced')).toBe('single');
  });

  it('other transactions are cancelled if they share an item with it', async () => {
    await heldAt('decide', () =>
      db.transactWriteItems({ TransactItems: [{ Put: put('met', 'transaction') }] }),
    );
    const keys = ['free', 'met'];
    const execute = (verb: string) =>
      db.executeTransaction({
        TransactStatements: keys.map((k) => ({
          Statement: `${verb} FROM shared WHERE k = '${k}'`,
        })),
      });
    for (const send of [
      () => db.transactWriteItems({ TransactItems: keys.map((k) => ({ Put: put(k, 'other') })) }),
      () => db.transactGetItems({ TransactItems: keys.map((k) => ({ Get: at(k) })) }),
      () => execute('DELETE'),
      () => execute('SELECT *'),
    ])
      expect(await reasonsOf(send())).toEqual([
        { Code: 'None' },
        { Code: 'TransactionConflict', Message: 'Transaction is ongoing for the item' },
      ]);
    expect(await writerOf('free')).toBeUndefined();
  });

  const TransactItems = [{ Put: put('token', 'transaction') }];
  const TransactStatements = [{ Statement: `INSERT INTO shared VALUE {'k': 'inserted'}` }];
  it.each([
    ['items', () => db.transactWriteItems({ TransactItems, ClientRequestToken: 'items' })],
    ['statements', () => db.executeTransaction({ TransactStatements, ClientRequestToken: 'ql' })],
  ])('resending the same %s with its token reports it in progress, and succeeds afterwards', async (_, send) => {
    const goOn = await heldAt('decide', send);
    const error = await errorOf(send());
    expect(error).toBeInstanceOf(TransactionInProgressException);
    expect(error).toHaveProperty(
      'message',
      'The transaction with the given request token is already in progress',
    );
    await goOn();
    expect(await errorOf(send())).toBeUndefined();
  });
});

describe('a table that has no capacity left', () => {
  const provisioned = {
    BillingMode: 'PROVISIONED',
    ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
  } as const;
  const onDemand = { OnDemandThroughput: { MaxReadRequestUnits: 1, MaxWriteRequestUnits: 1 } };

  it.each<[string, Partial<CreateTableInput>, string]>([
    [
      'ProvisionedThroughputExceeded',
      provisioned,
      'provisioned throughput for the table was exceeded',
    ],
    ['ThrottlingError', onDemand, 'exceeds the current capacity of your table or index'],
  ])('cancels writes and reads with the reason %s', async (Code, capacity, words) => {
    await db.createTable({ ...plainTable(Code), ...capacity });
    // This write costs more than the table's burst capacity, and overdraws it for minutes.
    await db.putItem(put('large', 'x'.repeat(400_000), Code));
    const reasons = [{ Code: 'None' }, { Code, Message: expect.stringContaining(words) as string }];
    const writes = [{ Put: put(Code, 'transaction') }, { Put: put('small', 'transaction', Code) }];
    const reads = [{ Get: at(Code) }, { Get: at('large', Code) }];

    expect(await reasonsOf(db.transactWriteItems({ TransactItems: writes }))).toEqual(reasons);
    expect(await writerOf(Code)).toBeUndefined();
    // A read is charged only after it has found its item, so the first reads may succeed.
    const read = () => reasonsOf(db.transactGetItems({ TransactItems: reads }));
    await expect.poll(read, patiently).toEqual(reasons);
  });
});
