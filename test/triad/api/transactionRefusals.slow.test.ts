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
import { StepClient } from '../../../src/services/transactions/stepClient.ts';
import type { Step } from '../../../src/services/transactions/steps.ts';
import { TransactionSweeper } from '../../../src/services/transactions/sweeper.ts';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const TableName = 'shared';
const pollOptions = { timeout: 60_000 };

let endpoint: StartedEndpoint;
let db: DynamoDB;
beforeAll(async () => {
  // On a slow machine, the recovery sweep would abort the transactions that these tests pause.
  vi.spyOn(TransactionSweeper.prototype, 'pass').mockResolvedValue();
  endpoint = await startedEndpoint({ admission: { isEnforced: true, serverTimeoutMs: 60_000 } });
  db = officialClient(endpoint.url);
  await db.createTable(plainTable(TableName));
});
afterAll(async () => {
  db.destroy();
  await endpoint.close();
  vi.restoreAllMocks();
  expect(endpoint.warnings).toEqual([]);
});

const itemKey = (k: string, table = TableName) => ({ TableName: table, Key: { k: { S: k } } });
const put = (k: string, writer: string, table = TableName) => ({
  TableName: table,
  Item: { k: { S: k }, by: { S: writer } },
});
const lastWriterOf = async (k: string): Promise<string | undefined> =>
  (await db.getItem({ ...itemKey(k), ConsistentRead: true })).Item?.['by']?.S;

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
 * them. A transaction locks its items ('prepare'), records its decision ('decide'), and then
 * applies the writes and unlocks the items ('release').
 */
async function pauseAt(
  kind: Step['kind'],
  send: () => Promise<unknown>,
): Promise<() => Promise<unknown>> {
  const { ask } = StepClient.prototype;
  const paused: (() => void)[] = [];
  let stamp: string | undefined;
  const spy = vi.spyOn(StepClient.prototype, 'ask');
  spy.mockImplementation(async function (this: StepClient, step, ...rest) {
    // Pause only the first transaction that gets here, which its timestamp identifies.
    const isStepToPause =
      step.kind === kind && 'stamp' in step && step.stamp === (stamp ??= step.stamp);
    if (isStepToPause) await new Promise<void>((resume) => paused.push(resume));
    return ask.call(this, step, ...rest);
  });
  const response = send();
  const resume = (): Promise<unknown> => {
    spy.mockRestore();
    for (const resumeStep of paused) resumeStep();
    return response;
  };
  onTestFinished(async () => void (await resume()));
  await vi.waitUntil(() => paused.length > 0, pollOptions);
  return resume;
}

describe('during a running transaction', () => {
  const singleWrites = (k: string): readonly (() => Promise<unknown>)[] => [
    () => db.putItem(put(k, 'single')),
    () => db.putItem({ ...put(k, 'single'), ConditionExpression: 'attribute_not_exists(gone)' }),
    () => db.deleteItem(itemKey(k)),
    () => db.deleteItem({ ...itemKey(k), ReturnValues: 'ALL_OLD' }),
    () => db.updateItem({ ...itemKey(k), UpdateExpression: 'REMOVE gone' }),
    () => db.executeStatement({ Statement: `DELETE FROM shared WHERE k = '${k}'` }),
  ];

  it.each(['decide', 'release'] as const)(
    'single writes to its items are rejected before its %s step, and succeed afterwards',
    { tags: 'full' },
    async (kind) => {
      const keys = ['new', 'replaced', 'deleted', 'checked'].map((k) => `${kind} ${k}`);
      const [newKey = '', replacedKey = '', deletedKey = '', checkedKey = ''] = keys;
      for (const k of [replacedKey, deletedKey, checkedKey]) await db.putItem(put(k, 'earlier'));
      const TransactItems = [
        { Put: put(newKey, 'transaction') },
        { Put: put(replacedKey, 'transaction') },
        { Delete: itemKey(deletedKey) },
        { ConditionCheck: { ...itemKey(checkedKey), ConditionExpression: 'attribute_exists(k)' } },
      ];
      const writers = () => Promise.all(keys.map(lastWriterOf));
      const resume = await pauseAt(kind, () => db.transactWriteItems({ TransactItems }));

      for (const write of keys.flatMap(singleWrites))
        await expect(write()).rejects.toBeInstanceOf(TransactionConflictException);

      expect(await writers()).toEqual([undefined, 'earlier', 'earlier', 'earlier']);
      await resume();
      expect(await writers()).toEqual(['transaction', 'transaction', undefined, 'earlier']);
      for (const k of [newKey, deletedKey]) await db.putItem(put(k, 'single'));
      for (const k of [replacedKey, checkedKey]) await db.deleteItem(itemKey(k));
      expect(await writers()).toEqual(['single', undefined, 'single', undefined]);
    },
  );

  it('a put that arrives before the prepare step succeeds, and the condition of the transaction sees it', async () => {
    const Put = { ...put('raced', 'transaction'), ConditionExpression: 'attribute_not_exists(k)' };
    const send = () => reasonsOf(db.transactWriteItems({ TransactItems: [{ Put }] }));
    const resume = await pauseAt('prepare', send);
    await db.putItem(put('raced', 'single'));
    expect(await resume()).toMatchObject([{ Code: 'ConditionalCheckFailed' }]);
    expect(await lastWriterOf('raced')).toBe('single');
  });

  it('other transactions are cancelled if they share an item with it', async () => {
    await pauseAt('decide', () =>
      db.transactWriteItems({ TransactItems: [{ Put: put('met', 'transaction') }] }),
    );
    const keys = ['free', 'met'];
    const execute = (keyword: string) =>
      db.executeTransaction({
        TransactStatements: keys.map((k) => ({
          Statement: `${keyword} FROM shared WHERE k = '${k}'`,
        })),
      });
    for (const send of [
      () => db.transactWriteItems({ TransactItems: keys.map((k) => ({ Put: put(k, 'other') })) }),
      () => db.transactGetItems({ TransactItems: keys.map((k) => ({ Get: itemKey(k) })) }),
      () => execute('DELETE'),
      () => execute('SELECT *'),
    ])
      expect(await reasonsOf(send())).toEqual([
        { Code: 'None' },
        { Code: 'TransactionConflict', Message: 'Transaction is ongoing for the item' },
      ]);
    expect(await lastWriterOf('free')).toBeUndefined();
  });

  const TransactItems = [{ Put: put('token', 'transaction') }];
  const TransactStatements = [{ Statement: `INSERT INTO shared VALUE {'k': 'inserted'}` }];
  it.each([
    ['items', () => db.transactWriteItems({ TransactItems, ClientRequestToken: 'items' })],
    ['statements', () => db.executeTransaction({ TransactStatements, ClientRequestToken: 'ql' })],
  ])(
    'resending the same %s with its token reports it in progress, and succeeds afterwards',
    async (_, send) => {
      const resume = await pauseAt('decide', send);
      const error = await errorOf(send());
      expect(error).toBeInstanceOf(TransactionInProgressException);
      expect(error).toHaveProperty(
        'message',
        'The transaction with the given request token is already in progress',
      );
      await resume();
      expect(await errorOf(send())).toBeUndefined();
    },
  );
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
  ])(
    'cancels writes and reads with the reason %s',
    { tags: 'full' },
    async (Code, capacity, message) => {
      await db.createTable({ ...plainTable(Code), ...capacity });
      // This write costs more than the table's burst capacity, and overdraws it for minutes.
      await db.putItem(put('large', 'x'.repeat(400_000), Code));
      const reasons = [
        { Code: 'None' },
        { Code, Message: expect.stringContaining(message) as string },
      ];
      const writes = [
        { Put: put(Code, 'transaction') },
        { Put: put('small', 'transaction', Code) },
      ];
      const reads = [{ Get: itemKey(Code) }, { Get: itemKey('large', Code) }];

      expect(await reasonsOf(db.transactWriteItems({ TransactItems: writes }))).toEqual(reasons);
      expect(await lastWriterOf(Code)).toBeUndefined();
      // A read is charged only after it has found its item, so the first reads may succeed.
      const read = () => reasonsOf(db.transactGetItems({ TransactItems: reads }));
      await expect.poll(read, pollOptions).toEqual(reasons);
    },
  );
});
