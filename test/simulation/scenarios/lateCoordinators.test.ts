/**
 * A coordinator goes on long after a sweep has taken it for dead, and its client has asked another one. With
 * BISIM_LONG=1 it is away for an hour.
 */
import { expect, it, vi } from 'vitest';
import { itemAt } from '../bankCalls.ts';
import type { Calm } from '../calmRegion.ts';
import { auditOf, booked, heldAt, heldAtTable, inBank, transferOf } from '../heldTransactions.ts';
import type { GoOn } from '../heldTransactions.ts';

/** Tokens are kept for ten minutes, and some seconds. */
const awaySeconds = process.env['BISIM_LONG'] === '1' ? 3_600 : 630;

const stops = ['table', 'begin', 'prepare', 'decide', 'release'] as const;
type Stop = (typeof stops)[number];

/** Each stop has a transfer and accounts of its own: so all share the wait, which is what costs. */
const accountsAt = (stop: Stop) => [`${stop}-from`, `${stop}-to`] as const;
const transferAt = (stop: Stop) => transferOf(...accountsAt(stop));

async function atEach<T>(work: (stop: Stop) => Promise<T>): Promise<Record<Stop, T>> {
  const all: Partial<Record<Stop, T>> = {};
  for (const stop of stops) all[stop] = await work(stop);
  return all as Record<Stop, T>;
}

/** Another endpoint does each transfer, and then its first account is deleted: a late write would bring it back. */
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

/** A machine that slept has a wall clock that went on, and another that did not. The wall clock may be set back, too. */
async function withOneClock<T>(
  { first }: Calm,
  stop: Stop,
  away: number,
  goOn: () => Promise<T>,
): Promise<T> {
  const { clock } = first.context;
  const nowMs = clock.nowMs.bind(clock);
  const [sleptMs, backMs] = stop === 'begin' ? [0, away * 1_000] : [away * 1_000, 0];
  const spy = vi.spyOn(clock, 'nowMs').mockImplementation(() => nowMs() - sleptMs);
  first.aheadMs = -backMs;
  return goOn().finally(() => spy.mockRestore());
}

it.each([
  { tokens: 'known', away: 1, early: 'success' },
  { tokens: 'forgotten', away: awaySeconds, early: 'ServiceUnavailable' },
])('changes nothing at any of its steps, when tokens are $tokens', ({ tokens, away, early }) =>
  inBank(async (calm) => {
    const held = await overtaken(calm);
    await calm.seconds(away);
    for (const stop of stops) expect(await isKnown(calm, stop), stop).toBe(tokens === 'known');

    const answers = await atEach(
      async (stop) => (await withOneClock(calm, stop, away, held[stop])).error ?? 'success',
    );

    expect(answers).toEqual({
      table: early,
      begin: early,
      prepare: early,
      // The ledger no longer tells how its own try has ended.
      decide: 'InternalServerError',
      release: 'success',
    });
    for (const stop of stops)
      expect(await booked(calm.second, auditOf(...accountsAt(stop))), stop).toEqual([[], [1]]);
  })(),
);
