/** An idle group is not ticked until its deadline, or until an event wakes it. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TimerWheel } from '../../../../src/services/node/hosting/timerWheel.ts';
import { forAll } from '../../../forAll.ts';

const roundMs = 100;
const seed = Number(process.env['BISIM_SEED'] ?? 1);

describe('the timer wheel', () => {
  it('ticks a group when its deadline has passed, and not before', () => {
    const wheel = new TimerWheel(roundMs);
    for (const group of [1, 2, 3]) wheel.wake(group);
    const tickedGroups: string[] = [];
    for (let nowMs = 50; nowMs < 3_000; nowMs += roundMs) {
      wheel.run(nowMs, (group) => {
        tickedGroups.push(`${group} ${nowMs}`);
        if (group === 3) return undefined;
        return nowMs + (group === 1 ? 1_000 : Infinity);
      });
      if (nowMs === 2_250) wheel.wake(2);
    }
    const expected = ['1 50', '2 50', '3 50', '1 1050', '1 2050', '2 2350'];
    expect(tickedGroups).toEqual(expected);
  });

  const stepArbitrary = fc.record({
    elapsedMs: fc.oneof(fc.nat(300), fc.nat(20_000)),
    woken: fc.array(fc.nat(4), { maxLength: 3 }),
    sleepMs: fc.array(fc.oneof(fc.nat(500), fc.nat(20_000)), { minLength: 5, maxLength: 5 }),
  });
  forAll([fc.array(stepArbitrary, { maxLength: 60 })], { seed, numRuns: 300 })(
    'misses no deadline, however late a round runs and whichever groups are woken',
    (steps) => {
      const wheel = new TimerWheel(roundMs);
      const dueMs = [0, 0, 0, 0, 0];
      for (const group of dueMs.keys()) wheel.wake(group);
      let nowMs = 0;
      for (const { elapsedMs, woken, sleepMs } of steps) {
        nowMs += elapsedMs;
        for (const group of woken) {
          wheel.wake(group);
          dueMs[group] = 0;
        }
        const tickedGroups = new Set<number>();
        wheel.run(nowMs, (group) => {
          expect(tickedGroups.has(group)).toBe(false);
          tickedGroups.add(group);
          return (dueMs[group] = nowMs + sleepMs[group]!);
        });
        for (const [group, atMs] of dueMs.entries())
          expect([group, atMs < nowMs]).toEqual([group, false]);
      }
    },
  );
});
