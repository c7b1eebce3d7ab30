/** Tests when a node considers its disk slow, and when it considers it fast again. */
import { describe, expect, it } from 'vitest';
import { DiskPace, restMs, slowMs } from '../../../src/services/node/disk/diskPace.ts';

const lookMs = 100;
const holdBackMs = 2_000;

/**
 * Simulates back-to-back fsyncs of `fsyncMs` each for `forMs`. Returns how often the disk became
 * slow.
 */
function run(pace: DiskPace, o: { fromMs: number; forMs: number; fsyncMs: number }): number {
  let became = 0;
  let endsMs = -1;
  for (let ms = 0; ms < o.forMs; ms += 10) {
    const nowMs = o.fromMs + ms;
    if (endsMs >= 0 && nowMs >= endsMs) {
      pace.kept();
      endsMs = -1;
    }
    if (endsMs < 0) {
      pace.append();
      endsMs = nowMs + o.fsyncMs;
    }
    if (nowMs % lookMs === 0 && pace.look(nowMs)) became += 1;
  }
  if (endsMs >= 0) pace.kept();
  return became;
}

describe('a disk', () => {
  it('becomes slow once during long fsyncs, and delays campaigns by the length of an election', () => {
    const pace = new DiskPace({ lookMs, holdBackMs });
    expect(run(pace, { fromMs: 0, forMs: 5_000, fsyncMs: 20 })).toBe(0);
    expect([pace.slow, pace.holdBackMs]).toEqual([false, 0]);
    expect(run(pace, { fromMs: 5_000, forMs: 20_000, fsyncMs: slowMs + 400 })).toBe(1);
    expect([pace.slow, pace.holdBackMs]).toEqual([true, 3 * (slowMs + 300)]);
  });

  it('is fast again only after it has been fast for a while', () => {
    const pace = new DiskPace({ lookMs, holdBackMs });
    run(pace, { fromMs: 0, forMs: 3_000, fsyncMs: 1_000 });
    run(pace, { fromMs: 3_000, forMs: restMs - 1_000, fsyncMs: 20 });
    expect(pace.slow).toBe(true);
    run(pace, { fromMs: 2_000 + restMs, forMs: 3_000, fsyncMs: 20 });
    expect([pace.slow, pace.holdBackMs]).toEqual([false, 0]);
  });

  it('is slow under a lagging event loop only if an append takes many turns', () => {
    const pace = new DiskPace({ lookMs, holdBackMs });
    pace.append();
    const becameSlow = Array.from({ length: 30 }, (_, turn) => pace.look(turn * 2 * lookMs));
    expect(becameSlow.indexOf(true)).toBe(20);
  });

  it('is not slow if the process was starved of CPU, or if nothing is written', () => {
    const pace = new DiskPace({ lookMs, holdBackMs });
    pace.look(0);
    pace.append();
    pace.look(100);
    // The next check runs seconds late, before the completed fsync has been reported.
    expect(pace.look(9_000)).toBe(false);
    pace.kept();
    for (let nowMs = 9_100; nowMs < 20_000; nowMs += lookMs) expect(pace.look(nowMs)).toBe(false);
    expect(pace.slow).toBe(false);
  });
});
