/**
 * Tests the detection of jumps between a machine's monotonic and wall clocks that are large enough
 * for a lease to have expired.
 */
import { describe, expect, it } from 'vitest';
import { ClockJumpDetector } from '../../../../src/services/node/clockJumps.ts';

const [leaseMs, driftMs] = [2_000, 100];

function setUpClocks() {
  const time = { nowMs: 5_000, wallMs: 1_700_000_000_000 };
  const detector = new ClockJumpDetector({
    leaseMs,
    driftMs,
    nowMs: () => time.nowMs,
    wallMs: () => time.wallMs,
  });
  // Advances the monotonic clock by `ms` and the wall clock by `wallMs`. Returns whether the
  // detector reports a jump.
  const advance = (ms: number, wallMs = ms): boolean => {
    time.nowMs += ms;
    time.wallMs += wallMs;
    return detector.detectJump();
  };
  return { time, detector, advance };
}

describe('clock jumps', () => {
  it('are reported once, whichever clock jumped ahead', () => {
    const { advance } = setUpClocks();
    expect([advance(100), advance(10, 3_010), advance(10)]).toEqual([false, true, false]);
    expect([advance(10, -3_600_000), advance(10)]).toEqual([true, false]);
  });

  it('are reported if many short jumps add up to a long one within a lease', () => {
    const { advance } = setUpClocks();
    const reported = Array.from({ length: 6 }, () => advance(100, 115));
    expect(reported).toContain(true);
  });

  it('are not reported for gradual drift', () => {
    const { advance } = setUpClocks();
    const reported = Array.from({ length: 1_000 }, (_, i) =>
      advance(100, i % 10 === 0 ? 101 : 100),
    );
    expect(reported).not.toContain(true);
  });

  it('count toward the elapsed time, which never decreases', () => {
    const { detector, advance } = setUpClocks();
    const elapsedBeforeMs = detector.elapsedMs;
    advance(10, 3_010);
    advance(10, -5_000);
    expect(detector.elapsedMs - elapsedBeforeMs).toBe(3_020);
  });

  it('are not reported if the process was paused between reading the two clocks', () => {
    const time = { nowMs: 0, readings: 0 };
    const pauseMs = 500;
    const detector = new ClockJumpDetector({
      leaseMs,
      driftMs,
      // Each check is paused once, after its first reading of this clock.
      nowMs: () => (time.readings++ % 3 === 1 ? (time.nowMs += pauseMs) : time.nowMs),
      wallMs: () => time.nowMs,
    });
    expect(Array.from({ length: 5 }, () => detector.detectJump())).not.toContain(true);
  });
});
