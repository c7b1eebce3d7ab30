/** Transactions under faults. Most tests pause the coordinator at a chosen step. */
import { describe, expect, it, vi } from 'vitest';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { encodeChange } from '../../../src/item/change.ts';
import { stamp } from '../../../src/protocol/transaction.ts';
import { parseSteps } from '../../../src/services/transactions/parseSteps.ts';
import { stepsKey } from '../../../src/services/transactions/steps.ts';
import type { Step } from '../../../src/services/transactions/steps.ts';
import {
  bankTable as TableName,
  booking,
  claim,
  createBank,
  releaseClaim,
  itemAt,
} from '../bankRequests.ts';
import type { CalmRegion } from '../calmRegion.ts';
import {
  audit,
  readBookings,
  bookingsIn,
  pauseAtStep,
  inBank,
  inBankBeyondSpec,
  transfer,
} from '../pausedTransactions.ts';

const hourMs = 3_600_000;
const conflict = { Code: 'TransactionConflict', Message: 'Transaction is ongoing for the item' };

/**
 * Splits both groups just after the start of their ranges, so that nearly all items move to the
 * children.
 */
async function splitBothGroups({ region }: CalmRegion): Promise<void> {
  for (const at of ['--0', 'V-0'])
    expect(await region.controls[0]!.split(TableName, at)).toBe(true);
}

describe('while a transaction is prepared', () => {
  it(
    'conflicting requests are rejected immediately, and plain reads see the old state',
    inBank(async (calm) => {
      const { second } = calm;
      const resume = await pauseAtStep('decide', calm);
      expect((await second.ask('UpdateItem', booking('a', 2, 0))).error).toBe(
        'TransactionConflict',
      );
      const RequestItems = { [TableName]: [{ PutRequest: { Item: { k: { S: 'a' } } } }] };
      expect((await second.ask('BatchWriteItem', { RequestItems })).json).toEqual({
        UnprocessedItems: RequestItems,
      });
      const other = await second.ask('TransactWriteItems', {
        TransactItems: [claim('c', 'b'), claim('b', 'c')],
      });
      expect(other.json['CancellationReasons']).toEqual([{ Code: 'None' }, conflict]);
      expect((await second.ask('TransactGetItems', audit)).json['CancellationReasons']).toEqual([
        conflict,
        conflict,
      ]);
      expect((await second.ask('TransactWriteItems', transfer)).error).toBe(
        'TransactionInProgress',
      );
      expect((await second.ask('Scan', { TableName, ConsistentRead: true })).json['Items']).toEqual(
        [],
      );
      expect(await resume()).toEqual({ json: {} });
      expect(await readBookings(second)).toEqual([[1], [1]]);
    }),
  );

  it(
    'groups can split, and its locks move with their items',
    inBank(async (calm) => {
      const resume = await pauseAtStep('decide', calm);
      await splitBothGroups(calm);
      expect(await readBookings(calm.second)).toBe('TransactionCanceled');
      const put = await calm.second.ask('PutItem', { TableName, Item: { k: { S: 'a' } } });
      const deleted = await calm.second.ask('DeleteItem', itemAt('b'));
      expect([put.error, deleted.error]).toEqual(['TransactionConflict', 'TransactionConflict']);
      expect(await resume()).toEqual({ json: {} });
      expect(await readBookings(calm.second)).toEqual([[1], [1]]);
    }),
  );

  it(
    'an index can be created, and includes the committed writes',
    inBank(async (calm) => {
      const resume = await pauseAtStep('decide', calm);
      const Create = { ...createBank.GlobalSecondaryIndexes[0], IndexName: 'later' };
      const { AttributeDefinitions } = createBank;
      await calm.second.ask('UpdateTable', {
        TableName,
        AttributeDefinitions,
        GlobalSecondaryIndexUpdates: [{ Create }],
      });
      await calm.seconds(1);
      expect(await resume()).toEqual({ json: {} });
      await calm.seconds(3);
      expect((await calm.second.ask('Scan', { TableName, IndexName: 'later' })).json['Count']).toBe(
        2,
      );
    }),
  );

  it(
    'one of its tables can be deleted, and the other table still gets its writes',
    inBankBeyondSpec(async (calm) => {
      await calm.endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'other' });
      const Put = { TableName: 'other', Item: { k: { S: 'a' } } };
      const resume = await pauseAtStep('release', calm, {
        TransactItems: [{ Put }, ...transfer.TransactItems],
      });
      await calm.second.ask('DeleteTable', { TableName: 'other' });
      await calm.seconds(2);
      expect(await resume()).toEqual({ json: {} });
      expect(await readBookings(calm.second)).toEqual([[1], [1]]);
    }),
  );
});

it(
  'retries a transactional read if a transaction commits between the reads of two items',
  inBank(async ({ first, second }) => {
    const { steps } = first.context.transactions;
    const ask = steps.ask.bind(steps);
    vi.spyOn(steps, 'ask').mockImplementationOnce(async (step, group) => {
      await second.ask('TransactWriteItems', transfer);
      return ask(step, group);
    });
    expect(await readBookings(first)).toEqual([[1], [1]]);
  }),
);

it.each(['before', 'after'])(
  'retries a transactional read of items that are written %s a split between its two rounds',
  (when) =>
    inBank(async (calm) => {
      const resume = await pauseAtStep('confirm', calm, audit);
      if (when === 'after') await splitBothGroups(calm);
      await calm.second.ask('TransactWriteItems', transfer);
      if (when === 'before') await splitBothGroups(calm);
      expect(bookingsIn(await resume())).toEqual([[1], [1]]);
    })(),
);

it(
  'starts over if its prepares arrive after a sweep and a split',
  inBank(async (calm) => {
    const resume = await pauseAtStep('prepare', calm);
    await calm.seconds(10);
    await splitBothGroups(calm);
    expect(await resume()).toEqual({ json: {} });
    expect(calm.first.context.transactions.coordinator.counts.late).toBe(1);
    expect(await readBookings(calm.second)).toEqual([[1], [1]]);
  }),
);

it(
  'retains an idempotency token for ten minutes, despite clock skew and restarts',
  inBank(async ({ first, second, seconds }) => {
    second.aheadMs = hourMs;
    await first.ask('TransactWriteItems', transfer);
    await seconds(300);
    for (const endpoint of [first, second]) {
      endpoint.kill();
      endpoint.start();
    }
    await seconds(299);
    expect(await second.ask('TransactWriteItems', transfer)).toEqual({ json: {} });
    expect(await readBookings(first)).toEqual([[1], [1]]);
    await seconds(16);
    await first.ask('TransactWriteItems', transfer);
    expect(await readBookings(first)).toEqual([
      [1, 1],
      [1, 1],
    ]);
  }),
);

it(
  'consumes no write capacity for a request that is repeated with the same idempotency token',
  inBank(async ({ endpoints, first }) => {
    first.extraOptions = () => ({ admission: { isHeld: true } });
    first.kill();
    first.start();
    await endpoints.askUntilDone('CreateTable', {
      TableName: 'small',
      AttributeDefinitions: createBank.AttributeDefinitions.slice(0, 1),
      KeySchema: createBank.KeySchema,
      ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
    });
    // One write of this item consumes 60 of the 300 available units.
    const Item = { k: { S: 'a' }, text: { S: 'x'.repeat(30_000) } };
    const TransactItems = [{ Put: { TableName: 'small', Item } }];
    for (let i = 0; i < 8; i += 1)
      await first.ask('TransactWriteItems', { TransactItems, ClientRequestToken: 'again' });
    expect(await first.ask('TransactWriteItems', { TransactItems })).toEqual({ json: {} });
    // Each repetition consumes 16 read units.
    for (let i = 0; i < 20; i += 1)
      await first.ask('TransactWriteItems', { TransactItems, ClientRequestToken: 'again' });
    const { error } = await first.ask('GetItem', { TableName: 'small', Key: { k: Item.k } });
    expect(error).toBe('ProvisionedThroughputExceeded');
  }),
);

it(
  'admits a transaction that exceeds one second of partition capacity, and charges the debt afterwards',
  inBank(async ({ first, seconds }) => {
    first.extraOptions = () => ({ admission: { isHeld: true } });
    first.kill();
    first.start();
    const text = { S: 'x'.repeat(390_000) };
    const TransactItems = Array.from({ length: 10 }, (_, i) => ({
      Put: { TableName, Item: { k: { S: `large ${i}` }, text } },
    }));
    const write = async () => (await first.ask('TransactWriteItems', { TransactItems })).error;
    expect([await write(), await write()]).toEqual([undefined, 'TransactionCanceled']);
    await seconds(10);
    // Reads advance the same clock that pays off the write debt.
    for (const { Put } of TransactItems)
      await first.ask('GetItem', { TableName, Key: { k: Put.Item.k }, ConsistentRead: true });
    expect(await write()).toBeUndefined();
  }),
);

it(
  'consumes no capacity of one table for transactions that another table throttles',
  inBank(async ({ endpoints, first }) => {
    first.extraOptions = () => ({ admission: { isHeld: true } });
    first.kill();
    first.start();
    for (const TableName of ['rich', 'poor'])
      await endpoints.askUntilDone('CreateTable', {
        TableName,
        AttributeDefinitions: createBank.AttributeDefinitions.slice(0, 1),
        KeySchema: createBank.KeySchema,
        ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
      });
    // One write of this item consumes 60 of the 300 available units.
    const Item = { k: { S: 'a' }, text: { S: 'x'.repeat(30_000) } };
    const writeTo = (...names: string[]) =>
      first.ask('TransactWriteItems', {
        TransactItems: names.map((TableName) => ({ Put: { TableName, Item } })),
      });
    for (let i = 0; i < 8; i += 1) await writeTo('poor');
    for (let i = 0; i < 8; i += 1) expect(await writeTo('rich', 'poor')).not.toEqual({ json: {} });
    expect(await writeTo('rich')).toEqual({ json: {} });
  }),
);

it(
  'sends the finish step to the ledger with the next transaction, or shortly afterwards',
  inBank(async ({ first, seconds }) => {
    const { items, transactions } = first.context;
    await first.ask('TransactWriteItems', { TransactItems: [claim('c', 'd')] });
    await seconds(1);
    vi.spyOn(transactions.sweep, 'pass').mockResolvedValue();
    const sent = vi.spyOn(items, 'change');
    const finishBatches = (): readonly (readonly Step[])[] =>
      sent.mock.calls
        .filter(([key]) => key === stepsKey)
        .map(([, text]) => parseSteps(text))
        .filter((steps) => steps.some(({ is }) => is === 'finish'));
    await first.ask('TransactWriteItems', transfer);
    await seconds(0.01);
    expect(finishBatches()).toEqual([]);
    // The same idempotency token maps to the same ledger group.
    await first.ask('TransactWriteItems', transfer);
    expect(finishBatches()).toMatchObject([[{ is: 'finish' }, { is: 'begin' }]]);
    await first.ask('TransactWriteItems', { TransactItems: [releaseClaim('c', 'd')] });
    await seconds(1);
    expect(finishBatches().at(-1)).toHaveLength(1);
    expect(finishBatches()).toHaveLength(2);
  }),
);

it.each([100, hourMs])('commits on the first attempt with a clock skew of ± %i ms', (skewMs) =>
  inBank(async ({ endpoints, first, second }) => {
    [first.aheadMs, second.aheadMs] = [skewMs, -skewMs];
    // The worst case for timestamps: items are created and deleted, so all items of a group share
    // one timestamp floor.
    const runClient = async (name: string): Promise<void> => {
      for (let i = 0; i < 50; i += 1) {
        const action = i % 2 === 0 ? claim : releaseClaim;
        const TransactItems = [action(name, `${name}'`), action(`${name}'`, name)];
        expect(await endpoints.ask('TransactWriteItems', { TransactItems })).toEqual({ json: {} });
      }
    };
    await Promise.all([...'abcdefgh'].map(runClient));
    const retries = endpoints.all.reduce(
      (sum, { context }) => sum + context.transactions.coordinator.counts.late,
      0,
    );
    console.log(`± ${skewMs} ms: ${retries} extra attempts for 400 transactions`);
    expect(retries).toBeLessThanOrEqual(40);
  })(),
);

it(
  'releases a lock that the ledger does not know, such as one left by a restore',
  inBankBeyondSpec(async ({ first, seconds }) => {
    const { tables, transactions } = first.context;
    const key = keyOfItem(await tables.get(TableName), new Map([['k', { type: 'S', value: 'a' }]]));
    const change = encodeChange({ kind: 'delete', values: new Map() });
    const holder = { token: 'lost', stamp: stamp(1, 'gone') };
    await transactions.steps.ofItem({
      is: 'prepare',
      ...holder,
      key,
      change,
      shape: { version: 0 },
      isCheck: false,
      tellsSeen: false,
    });
    expect((await first.ask('UpdateItem', booking('a', 1, 0))).error).toBe('TransactionConflict');
    await seconds(3);
    expect(await first.ask('UpdateItem', booking('a', 1, 0))).toEqual({ json: {} });
  }),
);
