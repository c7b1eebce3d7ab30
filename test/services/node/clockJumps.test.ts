/**
 * Tests the detection of jumps between a machine's monotonic and wall clocks that are large enough
 * for a lease to have expired.
 */
import { describe, expect, it } from 'vitest';
import { ClockJumps } from '../../../src/services/node/clockJumps.ts';

const [leaseMs, driftMs] = [2_000, 100];

function clocks() {
  const at = { nowMs: 5_000, wallMs: 1_700_000_000_000 };
  const jumps = new ClockJumps({
    ...{ leaseMs, driftMs },
    nowMs: () => at.nowMs,
    wallMs: () => at.wallMs,
  });
  const pass = (ms: number, wallMs = ms): boolean => {
    at.nowMs += ms;
    at.wallMs += wallMs;
    return jumps.look();
  };
  return { at, jumps, pass };
}

describe('clock jumps', () => {
  it('are reported once, whichever clock jumped ahead', () => {
    const { pass } = clocks();
    expect([pass(100), pass(10, 3_010), pass(10)]).toEqual([false, true, false]);
    expect([pass(10, -3_600_000), pass(10)]).toEqual([true, false]);
  });

  it('are reported if many short jumps add up to a long one within a lease', () => {
    const { pass } = clocks();
    const seen = Array.from({ length: 6 }, () => pass(100, 115));
    expect(seen).toContain(true);
  });

  it('are not reported for gradual drift', () => {
    const { pass } = clocks();
    const seen = Array.from({ length: 1_000 }, (_, i) => pass(100, i % 10 === 0 ? 101 : 100));
    expect(seen).not.toContain(true);
  });

  it('count toward the elapsed time, which never decreases', () => {
    const { jumps, pass } = clocks();
    const before = jumps.passedMs;
    pass(10, 3_010);
    pass(10, -5_000);
    expect(jumps.passedMs - before).toBe(3_020);
  });

  it('are not reported if the process was paused between reading the two clocks', () => {
    const at = { nowMs: 0, readings: 0 };
    const heldUpMs = 500;
    const jumps = new ClockJumps({
      ...{ leaseMs, driftMs },
      // Each check is paused once, after its first reading of this clock.
      nowMs: () => (at.readings++ % 3 === 1 ? (at.nowMs += heldUpMs) : at.nowMs),
      wallMs: () => at.nowMs,
    });
    expect(Array.from({ length: 5 }, () => jumps.look())).not.toContain(true);
  });
});
