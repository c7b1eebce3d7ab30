/**
 * A transaction coordinator resumes long after a recovery sweep has presumed it dead and its client
 * has retried elsewhere. With BISIM_LONG=1 it is paused for an hour.
 */
import { expect, it, vi } from 'vitest';
import { itemAt } from '../bankCalls.ts';
import type { Calm } from '../calmRegion.ts';
import { auditOf, booked, heldAt, heldAtTable, inBank, transferOf } from '../heldTransactions.ts';
import type { GoOn } from '../heldTransactions.ts';

/** Idempotency tokens are retained for ten minutes and a few seconds. */
const awaySeconds = process.env['BISIM_LONG'] === '1' ? 3_600 : 630;

const stops = ['table', 'begin', 'prepare', 'decide', 'release'] as const;
type Stop = (typeof stops)[number];

/**
 * Each pause point has its own transfer and accounts, so that all of them share one long wait,
 * which is the expensive part.
 */
const accountsAt = (stop: Stop) => [`${stop}-from`, `${stop}-to`] as const;
const transferAt = (stop: Stop) => transferOf(...accountsAt(stop));

async function atEach<T>(work: (stop: Stop) => Promise<T>): Promise<Record<Stop, T>> {
  const all: Partial<Record<Stop, T>> = {};
  for (const stop of stops) all[stop] = await work(stop);
  return all as Record<Stop, T>;
}

/**
 * Pauses a transfer at each point, lets the other endpoint complete it, and deletes its source
 * account. A late write would recreate the account.
 */
async function overtaken(calm: Calm): Promise<Record<Stop, GoOn>> {
  const { second, seconds } = calm;
  const held = await atEach((stop) =>
    stop === 'table' ? heldAtTable(calm, transferAt(stop)) : heldAt(stop, calm, transferAt(stop)),
  );
  await seconds(10);
  for (const stop of stops) {
    const [from, to] = accountsAt(stop);
    const swept = stop === 'release' ? [1] : [];
    expect(await booked(second, auditOf(from, to)), stop).toEqual([swept, swept]);
    expect(await second.ask('TransactWriteItems', transferAt(stop)), stop).toEqual({ json: {} });
    expect(await second.ask('DeleteItem', itemAt(from)), stop).toEqual({ json: {} });
  }
  return held;
}

async function isKnown({ second }: Calm, stop: Stop): Promise<boolean> {
  const request = { token: transferAt(stop).ClientRequestToken, content: '' };
  return (await second.context.transactions.coordinator.earlier(request)) !== undefined;
}

/**
 * Resumes the coordinator with only one of its clocks showing the pause. After a suspend, the wall
 * clock has advanced but the monotonic clock has not. The reverse happens if the wall clock is set
 * back.
 */
async function withOneClock<T>(
  { first }: Calm,
  stop: Stop,
  pauseSeconds: number,
  goOn: () => Promise<T>,
): Promise<T> {
  const { clock } = first.context;
  const nowMs = clock.nowMs.bind(clock);
  const [sleptMs, backMs] = stop === 'begin' ? [0, pauseSeconds * 1_000] : [pauseSeconds * 1_000, 0];
  const spy = vi.spyOn(clock, 'nowMs').mockImplementation(() => nowMs() - sleptMs);
  first.aheadMs = -backMs;
  return goOn().finally(() => spy.mockRestore());
}

it.each([
  { tokens: 'known', pauseSeconds: 1, beforeDecision: 'success' },
  { tokens: 'forgotten', pauseSeconds: awaySeconds, beforeDecision: 'ServiceUnavailable' },
])('changes nothing when it resumes at any step, when idempotency tokens are $tokens', ({ tokens, pauseSeconds, beforeDecision }) =>
  inBank(async (calm) => {
    const held = await overtaken(calm);
    await calm.seconds(pauseSeconds);
    for (const stop of stops) expect(await isKnown(calm, stop), stop).toBe(tokens === 'known');

    const answers = await atEach(
      async (stop) => (await withOneClock(calm, stop, pauseSeconds, held[stop])).error ?? 'success',
    );

    expect(answers).toEqual({
      table: beforeDecision,
      begin: beforeDecision,
      prepare: beforeDecision,
      // The ledger no longer records the outcome of this coordinator's own attempt.
      decide: 'InternalServerError',
      release: 'success',
    });
    for (const stop of stops)
      expect(await booked(calm.second, auditOf(...accountsAt(stop))), stop).toEqual([[], [1]]);
  })(),
);
