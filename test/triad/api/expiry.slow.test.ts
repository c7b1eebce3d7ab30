/** Tests time-to-live expiry in a region where two endpoints both scan for expired items. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildExpiryDelete } from '../../../src/api/maintenance/expiry.ts';
import { evaluateChange } from '../../../src/item/change.ts';
import { wallMs } from '../../../src/platform/clock.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let clockOffsetMs = 0;
const nowMs = (): number => wallMs() + clockOffsetMs;
const epochSecondsIn = (offsetSeconds: number): string =>
  String(Math.floor(nowMs() / 1_000) + offsetSeconds);
const hourSeconds = 3_600;
const yearSeconds = 365 * 24 * hourSeconds;

let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint({ nowMs });
  await endpoint.startSecond();
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const TableName = 'sessions';
const send = async (operation: string, request: object) =>
  (await sendRequest(endpoint.url, operation, JSON.stringify({ TableName, ...request }))).json;
const put = (k: string, until?: object) =>
  send('PutItem', { Item: { k: { S: k }, ...(until && { until }) } });

async function remainingKeys(): Promise<readonly string[]> {
  const { Items } = await send('Scan', { ConsistentRead: true });
  return (Items as { k: { S: string } }[]).map(({ k }) => k.S).sort();
}

it('deletes expired items and no others', { tags: 'full', timeout: 220_000 }, async () => {
  await send('CreateTable', {
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  });
  await put('for ever');
  // As in DynamoDB, a time more than five years in the past does not expire an item.
  await put('a mistake', { N: epochSecondsIn(-6 * yearSeconds) });
  await put('no number', { S: epochSecondsIn(-1) });
  await put('until later', { N: epochSecondsIn(hourSeconds) });
  await put('much later', { N: epochSecondsIn(3 * hourSeconds) });
  await put('over', { N: epochSecondsIn(-1) });
  await send('UpdateTimeToLive', {
    TimeToLiveSpecification: { Enabled: true, AttributeName: 'until' },
  });
  const unexpired = ['a mistake', 'for ever', 'much later', 'no number'];
  await expect.poll(remainingKeys, { timeout: 100_000 }).toEqual([...unexpired, 'until later']);
  clockOffsetMs += 2 * hourSeconds * 1_000;
  await expect.poll(remainingKeys, { timeout: 100_000 }).toEqual(unexpired);
});

it('does not delete an item that was renewed after it was read', () => {
  const item = (until: string) => new Map([['until', { type: 'N', value: until }]] as const);
  const removal = buildExpiryDelete('until', nowMs());
  expect(evaluateChange(removal, item(epochSecondsIn(-1)))).toEqual({
    kind: 'changed',
    item: undefined,
  });
  expect(evaluateChange(removal, item(epochSecondsIn(hourSeconds)))).toEqual({
    kind: 'conditionFailed',
  });
});
