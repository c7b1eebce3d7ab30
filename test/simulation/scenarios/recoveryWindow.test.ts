/**
 * How far back a table can be restored, and how long nodes retain the archive that this requires.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { Keeping } from '../../../src/services/node/archiving/keeping.ts';
import type { Clock } from '../../../src/world/clock.ts';
import { bankTable as TableName, booking } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { recoverableBank } from '../recoverableBank.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

afterEach(() => vi.restoreAllMocks());

interface Window {
  readonly RecoveryPeriodInDays: number;
  readonly EarliestRestorableDateTime: number;
  readonly LatestRestorableDateTime: number;
}

function windowIn({ ContinuousBackupsDescription }: Readonly<Record<string, unknown>>): Window {
  const all = ContinuousBackupsDescription as { PointInTimeRecoveryDescription: Window };
  return all.PointInTimeRecoveryDescription;
}

const period = (RecoveryPeriodInDays: number | undefined): object => ({
  TableName,
  PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true, RecoveryPeriodInDays },
});

const restoreTo = (RestoreDateTime: number): object => ({
  SourceTableName: TableName,
  TargetTableName: 'then',
  RestoreDateTime,
});

/** Sets the endpoints' clocks to `days` days after `fromMs`. */
function age({ endpoints, first }: Calm, fromMs: number, days: number): void {
  const aheadMs = first.aheadMs + fromMs + days * dayMs - first.context.nowMs();
  for (const endpoint of endpoints.all) endpoint.aheadMs = aheadMs;
}

it.each([
  { requested: undefined, backupDays: 35, days: 35 },
  { requested: 7, backupDays: 35, days: 7 },
  { requested: 7, backupDays: 3, days: 3 },
])(
  'restores to the start of a window of $days days and no earlier: $requested requested, $backupDays retained',
  ({ requested, backupDays, days }) =>
    inCalmRegion(async (calm) => {
      const { ask, scan } = await recoverableBank(calm);
      for (const { context } of calm.endpoints.all)
        Object.assign(context.archive!, { days: backupDays });
      await ask('UpdateContinuousBackups', period(requested));
      const items = await scan(TableName);
      await calm.seconds(3);
      const edgeMs = calm.first.context.nowMs();
      await calm.seconds(3);
      await ask('UpdateItem', booking('later', 1, 1));
      age(calm, edgeMs, days);
      const window = windowIn(await ask('DescribeContinuousBackups', { TableName }));
      const { EarliestRestorableDateTime: first, LatestRestorableDateTime: last } = window;
      expect(window.RecoveryPeriodInDays).toBe(requested ?? 35);
      expect(first).toBeCloseTo(edgeMs / 1_000, 0);
      expect(last).toBeCloseTo(first + (days * dayMs) / 1_000 - 1, 1);
      for (const at of [first - 1, last + 3]) {
        const { error } = await calm.first.ask('RestoreTableToPointInTime', restoreTo(at));
        expect(error).toBe('InvalidRestoreTime');
      }
      await ask('RestoreTableToPointInTime', restoreTo(first + 1));
      expect(await scan('then')).toEqual(items);
    }),
);

it('does not reach back before recovery was enabled, or to times that a shorter period has discarded', () =>
  inCalmRegion(async (calm) => {
    const beganMs = calm.first.context.nowMs();
    const { ask } = await recoverableBank(calm);
    const firstMsBy = async (days: number): Promise<number> =>
      windowIn(await ask('UpdateContinuousBackups', period(days))).EarliestRestorableDateTime *
      1_000;
    const sinceMs = await firstMsBy(35);
    expect(sinceMs).toBeGreaterThanOrEqual(beganMs);
    age(calm, sinceMs, 10);
    expect(await firstMsBy(35)).toBe(sinceMs);
    for (const days of [1, 35]) expect(await firstMsBy(days)).toBeCloseTo(sinceMs + 9 * dayMs, -4);
    for (const days of [0, 36])
      expect((await calm.first.ask('UpdateContinuousBackups', period(days))).error).toBe(
        'Validation',
      );
  }));

it.each([
  [undefined, 35],
  [3, 3],
])('nodes with backupDays %s retain %i days of the archive', (backupDays, days) =>
  inCalmRegion(async (calm) => {
    const { region, first, seconds } = calm;
    const add = vi.spyOn(Archive.prototype, 'add');
    // No simulated time has passed, so no node has read the config yet.
    Object.assign(region.config, { backupDays });
    const beganMs = first.context.nowMs();
    await recoverableBank(calm);
    const kept = (): readonly number[] => add.mock.calls.flatMap(([, , o]) => o?.keepFromMs ?? []);
    while (kept().length === 0) await seconds(1);
    expect(kept()[0]! + days * dayMs).toBeGreaterThanOrEqual(beganMs);
    expect(kept()[0]! + days * dayMs).toBeLessThanOrEqual(first.context.nowMs());
  }),
);

it('requests the removal of old archive segments once an hour for each group, by the wall clock', () => {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs } as Clock;
  const keeping = new Keeping({ clock, wallMs: () => 40 * dayMs + nowMs, keepMs: 35 * dayMs });
  expect(keeping.from(1)).toEqual({ keepFromMs: 5 * dayMs });
  nowMs = hourMs - 1;
  expect([keeping.from(1), keeping.from(2)]).toEqual([{}, { keepFromMs: 5 * dayMs + nowMs }]);
  nowMs = hourMs;
  expect(keeping.from(1)).toEqual({ keepFromMs: 5 * dayMs + hourMs });
});
