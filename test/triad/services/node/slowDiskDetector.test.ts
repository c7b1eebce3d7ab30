/**
 * Tests when a node considers its disk slow, and when it considers it fast again. `holdBackMs` is
 * how long a node with a slow disk delays its election campaigns.
 */
import { describe, expect, it } from 'vitest';
import {
  SlowDiskDetector,
  recoveryMs,
  slowWaitMs,
} from '../../../../src/services/node/disk/slowDiskDetector.ts';

const checkIntervalMs = 100;
const holdBackMs = 2_000;

/**
 * Simulates back-to-back fsyncs of `fsyncMs` each for `forMs`. Returns how often the disk became
 * slow.
 */
function simulateFsyncs(
  detector: SlowDiskDetector,
  options: { fromMs: number; forMs: number; fsyncMs: number },
): number {
  let slowCount = 0;
  let fsyncEndsMs = -1;
  for (let ms = 0; ms < options.forMs; ms += 10) {
    const nowMs = options.fromMs + ms;
    if (fsyncEndsMs >= 0 && nowMs >= fsyncEndsMs) {
      detector.recordDurable();
      fsyncEndsMs = -1;
    }
    if (fsyncEndsMs < 0) {
      detector.recordAppend();
      fsyncEndsMs = nowMs + options.fsyncMs;
    }
    if (nowMs % checkIntervalMs === 0 && detector.check(nowMs)) slowCount += 1;
  }
  if (fsyncEndsMs >= 0) detector.recordDurable();
  return slowCount;
}

describe('a disk', () => {
  it('becomes slow once during long fsyncs, and delays campaigns by the length of an election', () => {
    const detector = new SlowDiskDetector({ checkIntervalMs, holdBackMs });
    expect(simulateFsyncs(detector, { fromMs: 0, forMs: 5_000, fsyncMs: 20 })).toBe(0);
    expect([detector.slow, detector.holdBackMs]).toEqual([false, 0]);
    expect(
      simulateFsyncs(detector, { fromMs: 5_000, forMs: 20_000, fsyncMs: slowWaitMs + 400 }),
    ).toBe(1);
    expect([detector.slow, detector.holdBackMs]).toEqual([true, 3 * (slowWaitMs + 300)]);
  });

  it('is fast again only after it has been fast for a while', () => {
    const detector = new SlowDiskDetector({ checkIntervalMs, holdBackMs });
    simulateFsyncs(detector, { fromMs: 0, forMs: 3_000, fsyncMs: 1_000 });
    simulateFsyncs(detector, { fromMs: 3_000, forMs: recoveryMs - 1_000, fsyncMs: 20 });
    expect(detector.slow).toBe(true);
    simulateFsyncs(detector, { fromMs: 2_000 + recoveryMs, forMs: 3_000, fsyncMs: 20 });
    expect([detector.slow, detector.holdBackMs]).toEqual([false, 0]);
  });

  it('is slow under a lagging event loop only if an append stays pending for many checks', () => {
    const detector = new SlowDiskDetector({ checkIntervalMs, holdBackMs });
    detector.recordAppend();
    const becameSlow = Array.from({ length: 30 }, (_, turn) =>
      detector.check(turn * 2 * checkIntervalMs),
    );
    expect(becameSlow.indexOf(true)).toBe(20);
  });

  it('is not slow if the process was starved of CPU, or if nothing is written', () => {
    const detector = new SlowDiskDetector({ checkIntervalMs, holdBackMs });
    detector.check(0);
    detector.recordAppend();
    detector.check(100);
    // The next check runs seconds late, before the completed fsync has been reported.
    expect(detector.check(9_000)).toBe(false);
    detector.recordDurable();
    for (let nowMs = 9_100; nowMs < 20_000; nowMs += checkIntervalMs)
      expect(detector.check(nowMs)).toBe(false);
    expect(detector.slow).toBe(false);
  });
});
