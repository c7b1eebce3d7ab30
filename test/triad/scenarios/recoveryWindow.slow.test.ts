/**
 * How far back a table can be restored, and how long nodes retain the archive that this requires.
 * `backupDays` is the region's retention of the archive, and caps the recovery period that a table
 * requests.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { ArchiveRetention } from '../../../src/services/node/archiving/archiveRetention.ts';
import type { Clock } from '../../../src/platform/clock.ts';
import { bankTable as TableName, booking } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

afterEach(() => vi.restoreAllMocks());

interface RecoveryWindow {
  readonly RecoveryPeriodInDays: number;
  readonly EarliestRestorableDateTime: number;
  readonly LatestRestorableDateTime: number;
}

function parseWindow({
  ContinuousBackupsDescription,
}: Readonly<Record<string, unknown>>): RecoveryWindow {
  const description = ContinuousBackupsDescription as {
    PointInTimeRecoveryDescription: RecoveryWindow;
  };
  return description.PointInTimeRecoveryDescription;
}

const periodRequest = (RecoveryPeriodInDays: number | undefined): object => ({
  TableName,
  PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true, RecoveryPeriodInDays },
});

const restoreRequest = (RestoreDateTime: number): object => ({
  SourceTableName: TableName,
  TargetTableName: 'then',
  RestoreDateTime,
});

/** Sets the endpoints' clocks to `days` days after `fromMs`. */
function setClocksAfter({ endpoints, first }: RegionFixture, fromMs: number, days: number): void {
  const aheadMs = first.aheadMs + fromMs + days * dayMs - first.context.nowMs();
  for (const endpoint of endpoints.all) endpoint.aheadMs = aheadMs;
}

it.each([
  { requested: undefined, backupDays: 35, days: 35 },
  { requested: 7, backupDays: 35, days: 7 },
  { requested: 7, backupDays: 3, days: 3 },
])(
  'restores to the start of a window of $days days and no earlier: $requested requested, $backupDays retained',
  { tags: 'full' },
  ({ requested, backupDays, days }) =>
    withRegionFixture(async (fixture) => {
      const { ask, scan } = await recoverableBank(fixture);
      for (const { context } of fixture.endpoints.all)
        Object.assign(context.archive!, { days: backupDays });
      await ask('UpdateContinuousBackups', periodRequest(requested));
      const items = await scan(TableName);
      await fixture.seconds(3);
      const windowStartMs = fixture.first.context.nowMs();
      await fixture.seconds(3);
      await ask('UpdateItem', booking('later', 1, 1));
      setClocksAfter(fixture, windowStartMs, days);
      const window = parseWindow(await ask('DescribeContinuousBackups', { TableName }));
      const {
        EarliestRestorableDateTime: earliestSeconds,
        LatestRestorableDateTime: latestSeconds,
      } = window;
      expect(window.RecoveryPeriodInDays).toBe(requested ?? 35);
      expect(earliestSeconds).toBeCloseTo(windowStartMs / 1_000, 0);
      expect(latestSeconds).toBeCloseTo(earliestSeconds + (days * dayMs) / 1_000 - 1, 1);
      for (const at of [earliestSeconds - 1, latestSeconds + 3]) {
        const { error } = await fixture.first.ask('RestoreTableToPointInTime', restoreRequest(at));
        expect(error).toBe('InvalidRestoreTime');
      }
      await ask('RestoreTableToPointInTime', restoreRequest(earliestSeconds + 1));
      expect(await scan('then')).toEqual(items);
    }),
);

it('the recovery window does not include times before recovery was enabled, or times that a shorter period has discarded', () =>
  withRegionFixture(async (fixture) => {
    const startMs = fixture.first.context.nowMs();
    const { ask } = await recoverableBank(fixture);
    const earliestMsWithPeriod = async (days: number): Promise<number> =>
      parseWindow(await ask('UpdateContinuousBackups', periodRequest(days)))
        .EarliestRestorableDateTime * 1_000;
    const sinceMs = await earliestMsWithPeriod(35);
    expect(sinceMs).toBeGreaterThanOrEqual(startMs);
    setClocksAfter(fixture, sinceMs, 10);
    expect(await earliestMsWithPeriod(35)).toBe(sinceMs);
    for (const days of [1, 35])
      expect(await earliestMsWithPeriod(days)).toBeCloseTo(sinceMs + 9 * dayMs, -4);
    for (const days of [0, 36])
      expect((await fixture.first.ask('UpdateContinuousBackups', periodRequest(days))).error).toBe(
        'Validation',
      );
  }));

it.each([
  [undefined, 35],
  [3, 3],
])('nodes with backupDays %s retain %i days of the archive', { tags: 'full' }, (backupDays, days) =>
  withRegionFixture(async (fixture) => {
    const { region, first, seconds } = fixture;
    const addSegmentSpy = vi.spyOn(Archive.prototype, 'add');
    // No simulated time has passed, so no node has read the config yet.
    Object.assign(region.config, { backupDays });
    const startMs = first.context.nowMs();
    await recoverableBank(fixture);
    const retentionCutoffs = (): readonly number[] =>
      addSegmentSpy.mock.calls.flatMap(([, , options]) => options?.keepFromMs ?? []);
    while (retentionCutoffs().length === 0) await seconds(1);
    expect(retentionCutoffs()[0]! + days * dayMs).toBeGreaterThanOrEqual(startMs);
    expect(retentionCutoffs()[0]! + days * dayMs).toBeLessThanOrEqual(first.context.nowMs());
  }),
);

it('requests the removal of old archive segments once an hour for each group, by the wall clock', () => {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs } as Clock;
  const retention = new ArchiveRetention({
    clock,
    wallMs: () => 40 * dayMs + nowMs,
    keepMs: 35 * dayMs,
  });
  expect(retention.cutoffFor(1)).toEqual({ keepFromMs: 5 * dayMs });
  nowMs = hourMs - 1;
  expect([retention.cutoffFor(1), retention.cutoffFor(2)]).toEqual([
    {},
    { keepFromMs: 5 * dayMs + nowMs },
  ]);
  nowMs = hourMs;
  expect(retention.cutoffFor(1)).toEqual({ keepFromMs: 5 * dayMs + hourMs });
});
