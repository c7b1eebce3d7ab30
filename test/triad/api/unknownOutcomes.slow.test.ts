/**
 * Tests the responses to writes whose outcome is unknown. An SDK treats a 4xx error as "not
 * applied", so a write that may have been applied must return 500.
 */
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { apiErrorOf } from '../../../src/api/apiErrorOf.ts';
import { ValidationError } from '../../../src/item/validationError.ts';
import { Throttled } from '../../../src/services/admission/admissionClient.ts';
import { GroupGone, OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import type { ChangeResult } from '../../../src/services/requests/itemClient.ts';
import { Coordinator } from '../../../src/services/transactions/coordinator.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
const TableName = 'outcomes';
const put = (k: string) => ({ TableName, Item: { k: { S: k } } });

async function errorOf(operation: string, request: object): Promise<string | undefined> {
  const { json } = await sendRequest(endpoint.url, operation, JSON.stringify(request));
  return (json['__type'] as string | undefined)?.split('#')[1];
}

/** Replaces the results of writes to the named items. The endpoint's own writes pass through. */
function replaceWrites(results: Readonly<Record<string, () => Promise<ChangeResult>>>): void {
  const change = Reflect.get(ItemClient.prototype, 'change');
  vi.spyOn(ItemClient.prototype, 'change').mockImplementation(function (this: ItemClient, ...args) {
    const name = Object.keys(results).find((each) => args[1].includes(each));
    return name === undefined ? change.apply(this, args) : results[name]!();
  });
}

beforeAll(async () => {
  endpoint = await startedEndpoint({ admission: { isEnforced: true, serverTimeoutMs: 60_000 } });
  await errorOf('CreateTable', {
    TableName,
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    BillingMode: 'PAY_PER_REQUEST',
  });
}, 120_000);
afterEach(() => void vi.restoreAllMocks());
afterAll(() => endpoint.close());

it('does not report a batch as throttled if one of its writes may have been applied', async () => {
  replaceWrites({
    'throttled-item': () => Promise.reject(new Throttled('partition')),
    'unanswered-item': () => Promise.reject(new OutcomeUnknown('no response')),
  });
  const writes = ['throttled-item', 'unanswered-item'].map((k) => ({
    PutRequest: { Item: put(k).Item },
  }));
  const RequestItems = { [TableName]: writes };
  expect(await errorOf('BatchWriteItem', { RequestItems })).toBe('InternalServerError');
});

it('does not list a write as unprocessed if it may have been applied', async () => {
  replaceWrites({ 'unanswered-item': () => Promise.reject(new OutcomeUnknown('no response')) });
  const writes = ['written-item', 'unanswered-item'].map((k) => ({
    PutRequest: { Item: put(k).Item },
  }));
  const RequestItems = { [TableName]: writes };
  expect(await errorOf('BatchWriteItem', { RequestItems })).toBe('InternalServerError');
});

it('acknowledges a repeated transaction whose items cannot be read', async () => {
  const request = { TransactItems: [{ Put: put('repeated-item') }], ClientRequestToken: 'once' };
  const write = vi.spyOn(Coordinator.prototype, 'write');
  expect(await errorOf('TransactWriteItems', request)).toBeUndefined();
  // The storage key of the transaction's only item.
  const { key } = write.mock.calls[0]![0].parts[0]!;
  const get = Reflect.get(ItemClient.prototype, 'get');
  let failedReads = 0;
  vi.spyOn(ItemClient.prototype, 'get').mockImplementation(function (this: ItemClient, ...args) {
    if (args[0] !== key) return get.apply(this, args);
    failedReads += 1;
    return Promise.reject(new Unavailable('no leader'));
  });
  expect(await errorOf('TransactWriteItems', request)).toBeUndefined();
  expect(failedReads).toBe(1);
});

it('does not acknowledge a write that no group accepted', async () => {
  replaceWrites({ 'moved-item': () => Promise.resolve({ isDone: false, seen: undefined }) });
  expect(await errorOf('PutItem', put('moved-item'))).toBe('ResourceNotFoundException');
});

it('does not report a committed transaction as invalid', { timeout: 60_000 }, async () => {
  vi.spyOn(Coordinator.prototype, 'release').mockRejectedValueOnce(
    new ValidationError('too large'),
  );
  const TransactItems = [{ Put: put('d') }];
  expect(await errorOf('TransactWriteItems', { TransactItems })).toBe('InternalServerError');
});

it('returns 500 for any cause of an unknown outcome, and logs an unexpected cause', () => {
  const bug = new TypeError('a bug');
  const warned: unknown[] = [];
  for (const cause of [new GroupGone('deleted'), new ValidationError('invalid'), bug]) {
    const error = apiErrorOf(new OutcomeUnknown('', { cause }), (each) => warned.push(each));
    expect(error.status).toBe(500);
  }
  expect(warned).toEqual([bug]);
});
