/**
 * Transactions under faults. Most tests pause the coordinator, which runs on the endpoint `first`,
 * at a chosen step, and send other requests to the endpoint `second`. A transaction begins in the
 * ledger, prepares (locks) its items, decides, and releases the items. A transactional read reads
 * its items and then confirms that they are unchanged.
 *
 * The tests use a table of bank accounts:
 * - `transfer` is a transaction that moves money from account `a` to account `b`, with booking id
 *   1, and `audit` is a transactional read of both.
 * - `booking(account, id, amount)` is an update that adds the amount and appends the id to the
 *   account's list of bookings. `readBookings` returns these lists for `a` and `b`, so `[[1], [1]]`
 *   means that the transfer was applied exactly once.
 * - `claim(key, partner)` is a put that creates an item if it is absent, and `releaseClaim` deletes
 *   that item.
 *
 * The ledger stores the state of each transaction. A sweep is the periodic recovery pass that
 * finishes or cancels transactions whose coordinator seems to have died.
 */
import { describe, expect, it, vi } from 'vitest';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { encodeChange } from '../../../src/item/change.ts';
import { stamp } from '../../../src/protocol/transaction.ts';
import { parseSteps } from '../../../src/services/transactions/stepCodec.ts';
import { stepsKey } from '../../../src/services/transactions/steps.ts';
import type { Step } from '../../../src/services/transactions/steps.ts';
import {
  bankTable as TableName,
  booking,
  claim,
  createBank,
  releaseClaim,
  itemAt,
} from '../../simulation/bankRequests.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import {
  audit,
  readBookings,
  bookingsIn,
  pauseAtStep,
  withBankTable,
  withBankTableNoSpecCheck,
  transfer,
} from '../../simulation/pausedTransactions.ts';
import { isLong } from '../../tier.ts';

const hourMs = 3_600_000;
const conflict = { Code: 'TransactionConflict', Message: 'Transaction is ongoing for the item' };

/**
 * Splits both groups just after the start of their ranges, so that nearly all items move to the
 * children.
 */
async function splitBothGroups({ region }: RegionFixture): Promise<void> {
  for (const splitKeyHash of ['--0', 'V-0'])
    expect(await region.controls[0]!.split(TableName, splitKeyHash)).toBe(true);
}

describe('while a transaction is prepared', () => {
  it(
    'conflicting requests are rejected immediately, and plain reads see the old state',
    { tags: 'full' },
    withBankTable(async (fixture) => {
      const { second } = fixture;
      const resume = await pauseAtStep('decide', fixture);
      expect((await second.ask('UpdateItem', booking('a', 2, 0))).error).toBe(
        'TransactionConflict',
      );
      const RequestItems = { [TableName]: [{ PutRequest: { Item: { k: { S: 'a' } } } }] };
      expect((await second.ask('BatchWriteItem', { RequestItems })).json).toEqual({
        UnprocessedItems: RequestItems,
      });
      const conflictingTransaction = await second.ask('TransactWriteItems', {
        TransactItems: [claim('c', 'b'), claim('b', 'c')],
      });
      expect(conflictingTransaction.json['CancellationReasons']).toEqual([
        { Code: 'None' },
        conflict,
      ]);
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
    { tags: 'full' },
    withBankTable(async (fixture) => {
      const resume = await pauseAtStep('decide', fixture);
      await splitBothGroups(fixture);
      expect(await readBookings(fixture.second)).toBe('TransactionCanceled');
      const put = await fixture.second.ask('PutItem', { TableName, Item: { k: { S: 'a' } } });
      const deleted = await fixture.second.ask('DeleteItem', itemAt('b'));
      expect([put.error, deleted.error]).toEqual(['TransactionConflict', 'TransactionConflict']);
      expect(await resume()).toEqual({ json: {} });
      expect(await readBookings(fixture.second)).toEqual([[1], [1]]);
    }),
  );

  it(
    'an index can be created, and includes the committed writes',
    withBankTable(async (fixture) => {
      const resume = await pauseAtStep('decide', fixture);
      const Create = { ...createBank.GlobalSecondaryIndexes[0], IndexName: 'later' };
      const { AttributeDefinitions } = createBank;
      await fixture.second.ask('UpdateTable', {
        TableName,
        AttributeDefinitions,
        GlobalSecondaryIndexUpdates: [{ Create }],
      });
      await fixture.seconds(1);
      expect(await resume()).toEqual({ json: {} });
      await fixture.seconds(3);
      expect(
        (await fixture.second.ask('Scan', { TableName, IndexName: 'later' })).json['Count'],
      ).toBe(2);
    }),
  );

  it(
    'one of its tables can be deleted, and the other table still gets its writes',
    { tags: 'full' },
    withBankTableNoSpecCheck(async (fixture) => {
      await fixture.endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'other' });
      const Put = { TableName: 'other', Item: { k: { S: 'a' } } };
      const resume = await pauseAtStep('release', fixture, {
        TransactItems: [{ Put }, ...transfer.TransactItems],
      });
      await fixture.second.ask('DeleteTable', { TableName: 'other' });
      await fixture.seconds(2);
      expect(await resume()).toEqual({ json: {} });
      expect(await readBookings(fixture.second)).toEqual([[1], [1]]);
    }),
  );
});

it(
  'retries a transactional read if a transaction commits between the reads of two items',
  withBankTable(async ({ first, second }) => {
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
  'retries a transactional read if its items are written between its two rounds of reads, %s a split',
  { tags: 'full' },
  (when) =>
    withBankTable(async (fixture) => {
      const resume = await pauseAtStep('confirm', fixture, audit);
      if (when === 'after') await splitBothGroups(fixture);
      await fixture.second.ask('TransactWriteItems', transfer);
      if (when === 'before') await splitBothGroups(fixture);
      expect(bookingsIn(await resume())).toEqual([[1], [1]]);
    })(),
);

it(
  'a coordinator retries with a new timestamp if its prepares arrive after a sweep has cancelled the transaction and the groups have split',
  withBankTable(async (fixture) => {
    const resume = await pauseAtStep('prepare', fixture);
    await fixture.seconds(10);
    await splitBothGroups(fixture);
    expect(await resume()).toEqual({ json: {} });
    // `late` counts the attempts that were retried because their timestamp was too old.
    expect(fixture.first.context.transactions.coordinator.counts.late).toBe(1);
    expect(await readBookings(fixture.second)).toEqual([[1], [1]]);
  }),
);

it(
  'retains an idempotency token for ten minutes, despite clock skew and restarts',
  { tags: 'full' },
  withBankTable(async ({ first, second, seconds }) => {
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
  withBankTable(async ({ endpoints, first }) => {
    first.extraOptions = () => ({ admission: { isEnforced: true } });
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
  { tags: 'full' },
  withBankTable(async ({ first, seconds }) => {
    first.extraOptions = () => ({ admission: { isEnforced: true } });
    first.kill();
    first.start();
    const text = { S: 'x'.repeat(390_000) };
    const TransactItems = Array.from({ length: 10 }, (_, i) => ({
      Put: { TableName, Item: { k: { S: `large ${i}` }, text } },
    }));
    const write = async () => (await first.ask('TransactWriteItems', { TransactItems })).error;
    expect([await write(), await write()]).toEqual([undefined, 'TransactionCanceled']);
    await seconds(10);
    // Reads and writes share one refill clock, so a read must also pay off the write debt.
    for (const { Put } of TransactItems)
      await first.ask('GetItem', { TableName, Key: { k: Put.Item.k }, ConsistentRead: true });
    expect(await write()).toBeUndefined();
  }),
);

it(
  'consumes no capacity of one table for transactions that another table throttles',
  { tags: 'full' },
  withBankTable(async ({ endpoints, first }) => {
    first.extraOptions = () => ({ admission: { isEnforced: true } });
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
  'a coordinator sends its finish step to the ledger together with the next transaction, or shortly afterwards',
  withBankTable(async ({ first, seconds }) => {
    const { items, transactions } = first.context;
    await first.ask('TransactWriteItems', { TransactItems: [claim('c', 'd')] });
    await seconds(1);
    vi.spyOn(transactions.sweep, 'pass').mockResolvedValue();
    const changeSpy = vi.spyOn(items, 'change');
    const finishBatches = (): readonly (readonly Step[])[] =>
      changeSpy.mock.calls
        .filter(([key]) => key === stepsKey)
        .map(([, text]) => parseSteps(text))
        .filter((steps) => steps.some(({ kind }) => kind === 'finish'));
    await first.ask('TransactWriteItems', transfer);
    await seconds(0.01);
    expect(finishBatches()).toEqual([]);
    // The same idempotency token maps to the same ledger group.
    await first.ask('TransactWriteItems', transfer);
    expect(finishBatches()).toMatchObject([[{ kind: 'finish' }, { kind: 'begin' }]]);
    await first.ask('TransactWriteItems', { TransactItems: [releaseClaim('c', 'd')] });
    await seconds(1);
    expect(finishBatches().at(-1)).toHaveLength(1);
    expect(finishBatches()).toHaveLength(2);
  }),
);

it.each([hourMs, 100])(
  'commits on the first attempt with a clock skew of ± %i ms',
  { tags: 'full' },
  (skewMs) =>
    withBankTable(async ({ endpoints, first, second }) => {
      [first.aheadMs, second.aheadMs] = [skewMs, -skewMs];
      // This is the worst case for timestamps. The items are repeatedly created and deleted, and all
      // absent items of a group share one minimum timestamp (the floor) that a transaction must
      // exceed.
      const [clients, rounds] = [[...'abcdefgh'], isLong ? 50 : 20];
      const total = clients.length * rounds;
      const runClient = async (name: string): Promise<void> => {
        for (let i = 0; i < rounds; i += 1) {
          const action = i % 2 === 0 ? claim : releaseClaim;
          const TransactItems = [action(name, `${name}'`), action(`${name}'`, name)];
          expect(await endpoints.ask('TransactWriteItems', { TransactItems })).toEqual({
            json: {},
          });
        }
      };
      await Promise.all(clients.map(runClient));
      // `late` counts the attempts that were retried because their timestamp was too old.
      const retries = endpoints.all.reduce(
        (sum, { context }) => sum + context.transactions.coordinator.counts.late,
        0,
      );
      console.log(`± ${skewMs} ms: ${retries} extra attempts for ${total} transactions`);
      expect(retries).toBeLessThanOrEqual(total / 10);
    })(),
);

it(
  'releases a lock that the ledger does not know, such as one left by a restore',
  withBankTableNoSpecCheck(async ({ first, seconds }) => {
    const { tables, transactions } = first.context;
    const key = keyOfItem(await tables.get(TableName), new Map([['k', { type: 'S', value: 'a' }]]));
    const change = encodeChange({ kind: 'delete', values: new Map() });
    const holder = { token: 'lost', stamp: stamp(1, 'gone') };
    await transactions.steps.sendItemStep({
      kind: 'prepare',
      ...holder,
      key,
      change,
      // The version of the table's definition.
      shape: { version: 0 },
      isCheck: false,
      // The vote need not include the current item.
      returnsItem: false,
    });
    expect((await first.ask('UpdateItem', booking('a', 1, 0))).error).toBe('TransactionConflict');
    await seconds(3);
    expect(await first.ask('UpdateItem', booking('a', 1, 0))).toEqual({ json: {} });
  }),
);
