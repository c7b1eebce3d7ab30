/**
 * A transaction coordinator resumes long after a recovery sweep has presumed it dead and its client
 * has retried elsewhere. With BISIM_LONG=1 it is paused for an hour.
 *
 * The coordinator runs on the endpoint `first`, and the client retries on `second`. A transaction
 * looks up its table, begins in the ledger, prepares (locks) its items, decides, and releases the
 * items. `readBookings` returns the ids of the updates applied to each account, so `[1]` means
 * exactly once.
 */
import { expect, it, vi } from 'vitest';
import { itemAt } from '../../simulation/bankRequests.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import {
  auditOf,
  readBookings,
  pauseAtStep,
  pauseAtTableLookup,
  withBankTable,
  transferOf,
} from '../../simulation/pausedTransactions.ts';
import type { Resume } from '../../simulation/pausedTransactions.ts';
import { isLong } from '../../tier.ts';

/** Idempotency tokens are retained for ten minutes and a few seconds. */
const longPauseSeconds = isLong ? 3_600 : 630;

const pausePoints = ['table', 'begin', 'prepare', 'decide', 'release'] as const;
type PausePoint = (typeof pausePoints)[number];

/**
 * Each pause point has its own transfer and accounts, so that all of them share one long wait,
 * which is the expensive part.
 */
const accountsAt = (point: PausePoint) => [`${point}-from`, `${point}-to`] as const;
const transferAt = (point: PausePoint) => transferOf(...accountsAt(point));

async function atEachPausePoint<T>(
  work: (point: PausePoint) => Promise<T>,
): Promise<Record<PausePoint, T>> {
  const results: Partial<Record<PausePoint, T>> = {};
  for (const point of pausePoints) results[point] = await work(point);
  return results as Record<PausePoint, T>;
}

/**
 * Pauses a transfer at each point, lets the other endpoint complete it, and deletes its source
 * account. A late write would recreate the account.
 */
async function pauseAndOvertake(fixture: RegionFixture): Promise<Record<PausePoint, Resume>> {
  const { second, seconds } = fixture;
  const resumeByPoint = await atEachPausePoint((point) =>
    point === 'table'
      ? pauseAtTableLookup(fixture, transferAt(point))
      : pauseAtStep(point, fixture, transferAt(point)),
  );
  await seconds(10);
  for (const point of pausePoints) {
    const [from, to] = accountsAt(point);
    const bookedAfterSweep = point === 'release' ? [1] : [];
    expect(await readBookings(second, auditOf(from, to)), point).toEqual([
      bookedAfterSweep,
      bookedAfterSweep,
    ]);
    expect(await second.ask('TransactWriteItems', transferAt(point)), point).toEqual({ json: {} });
    expect(await second.ask('DeleteItem', itemAt(from)), point).toEqual({ json: {} });
  }
  return resumeByPoint;
}

async function isTokenRetained({ second }: RegionFixture, point: PausePoint): Promise<boolean> {
  const request = { token: transferAt(point).ClientRequestToken, content: '' };
  return (await second.context.transactions.coordinator.findEarlierOutcome(request)) !== undefined;
}

/**
 * Resumes the coordinator with only one of its clocks showing the pause. After a suspend, the wall
 * clock has advanced but the monotonic clock has not. The reverse happens if the wall clock is set
 * back.
 */
async function resumeWithOneClockAdvanced<T>(
  { first }: RegionFixture,
  point: PausePoint,
  pauseSeconds: number,
  resume: () => Promise<T>,
): Promise<T> {
  const { clock } = first.context;
  const nowMs = clock.nowMs.bind(clock);
  const [suspendedMs, setBackMs] =
    point === 'begin' ? [0, pauseSeconds * 1_000] : [pauseSeconds * 1_000, 0];
  const spy = vi.spyOn(clock, 'nowMs').mockImplementation(() => nowMs() - suspendedMs);
  first.aheadMs = -setBackMs;
  return resume().finally(() => spy.mockRestore());
}

it.each([
  { tokens: 'known', pauseSeconds: 1, outcomeBeforeDecision: 'success' },
  {
    tokens: 'forgotten',
    pauseSeconds: longPauseSeconds,
    outcomeBeforeDecision: 'ServiceUnavailable',
  },
])(
  'a paused coordinator changes nothing when it resumes at any step (idempotency tokens are $tokens)',
  { tags: 'full' },
  ({ tokens, pauseSeconds, outcomeBeforeDecision }) =>
    withBankTable(async (fixture) => {
      const resumeByPoint = await pauseAndOvertake(fixture);
      await fixture.seconds(pauseSeconds);
      for (const point of pausePoints)
        expect(await isTokenRetained(fixture, point), point).toBe(tokens === 'known');

      const outcomes = await atEachPausePoint(
        async (point) =>
          (await resumeWithOneClockAdvanced(fixture, point, pauseSeconds, resumeByPoint[point]))
            .error ?? 'success',
      );

      expect(outcomes).toEqual({
        table: outcomeBeforeDecision,
        begin: outcomeBeforeDecision,
        prepare: outcomeBeforeDecision,
        // The transaction ledger no longer records the outcome of this coordinator's own attempt.
        decide: 'InternalServerError',
        release: 'success',
      });
      for (const point of pausePoints)
        expect(await readBookings(fixture.second, auditOf(...accountsAt(point))), point).toEqual([
          [],
          [1],
        ]);
    })(),
);
