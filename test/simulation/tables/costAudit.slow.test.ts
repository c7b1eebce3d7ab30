import { afterEach, expect, it, vi } from 'vitest';
import { Meter, RangeMeter } from '../../../src/api/capacity/metering.ts';
import { withRegionFixture } from '../calmRegion.ts';
import { runCostAudit } from './costAudit.ts';
import { createPlainTable, TableName, toJson } from './items.ts';

afterEach(() => void vi.restoreAllMocks());

it('charges a query whose start key leaves an empty range', { tags: 'full' }, () =>
  withRegionFixture(async ({ endpoints, first }) => {
    await endpoints.askUntilDone('CreateTable', createPlainTable);
    const complete = vi.spyOn(Meter.prototype, 'complete');
    await first.ask('Query', {
      TableName,
      ExclusiveStartKey: toJson({ k: 'a', s: 1 }),
      KeyConditionExpression: 'k = :k AND s <= :s',
      ExpressionAttributeValues: toJson({ ':k': 'a', ':s': 1 }),
    });
    expect(complete.mock.calls).toEqual([[0.5]]);
  }),
);

it('finds a range read that is charged less than it reports', async () => {
  const { settle } = RangeMeter.prototype;
  vi.spyOn(RangeMeter.prototype, 'settle').mockImplementation(function (this: RangeMeter, units) {
    return settle.call(this, Math.min(units, 1));
  });
  expect((await runCostAudit(1)).failure).toMatch(/it is charged table read 1 instead of/);
});
