/** The archiver works through its backlog at an even pace, and as fast as the backlog grows. */
import { describe, expect, it } from 'vitest';
import { ArchivePace, spreadMs } from '../../../../src/services/node/archiving/archivePace.ts';
import type { Clock } from '../../../../src/world/clock.ts';

const piece = 64 << 10;

/**
 * Creates a pacer on a virtual clock, which jumps to the next timer and stands still during other
 * work.
 */
function pacing(waitingBytes: number, { isUrgent = false, lateMs = 0 } = {}) {
  let [nowMs, soonCalls, yields] = [0, 0, 0];
  const timers: { readonly dueMs: number; readonly run: () => void }[] = [];
  const next = (): void => {
    timers.sort((a, b) => b.dueMs - a.dueMs);
    const timer = timers.pop()!;
    nowMs = timer.dueMs;
    timer.run();
  };
  const clock: Clock = {
    nowMs: () => nowMs,
    every: () => ({ cancel: () => undefined }),
    after(delayMs, run) {
      yields += 1;
      timers.push({ dueMs: nowMs + delayMs + lateMs, run });
      setImmediate(next);
      return { cancel: () => undefined };
    },
    soon(run) {
      soonCalls += 1;
      yields += 1;
      queueMicrotask(run);
    },
  };
  const pace = new ArchivePace({
    clock,
    waitingBytes: () => waitingBytes,
    isUrgent: () => isUrgent,
  });
  return { pace, nowMs: () => nowMs, soonCalls: () => soonCalls, yields: () => yields };
}

/** Simulates archiving, which handles every byte three times. */
async function archive(pace: ArchivePace, bytes: number): Promise<void> {
  for (let pass = 0; pass < 3; pass += 1) {
    for (let left = bytes; left > 0; left -= piece) await pace.turn(Math.min(left, piece));
  }
}

describe('the pace of the archiver', () => {
  it('spreads a backlog of any size over the same time', async () => {
    for (const bytes of [8 << 20, 64 << 20, 512 << 20]) {
      const { pace, nowMs } = pacing(bytes);
      await archive(pace, bytes);
      expect(nowMs() / spreadMs).toBeCloseTo(1, 2);
    }
  });

  it('catches up after the process was delayed, but still in small steps', async () => {
    const { pace, nowMs, yields } = pacing(16 << 20, { lateMs: 100 });
    await archive(pace, 16 << 20);
    expect(nowMs() / spreadMs).toBeCloseTo(1, 1);
    expect(yields()).toBeGreaterThanOrEqual((3 * 16) << 2);
  });

  it('limits the pause after each chunk if the backlog is small', async () => {
    const { pace, nowMs } = pacing(2 * piece);
    await archive(pace, 2 * piece);
    expect(nowMs()).toBe(6 * 50);
  });

  it('is shared by all groups that are archived concurrently', async () => {
    const { pace, nowMs } = pacing(8 << 20);
    await Promise.all(Array.from({ length: 8 }, () => archive(pace, 1 << 20)));
    expect(nowMs()).toBeGreaterThanOrEqual(spreadMs - 50);
  });

  it('yields without pausing while a caller is waiting', async () => {
    const { pace, nowMs, soonCalls } = pacing(1 << 20, { isUrgent: true });
    await archive(pace, 1 << 20);
    expect([nowMs(), soonCalls()]).toEqual([0, 3 * 4]);
  });

  it('continues after an empty chunk, with no other backlog', async () => {
    const { pace, nowMs } = pacing(0);
    await pace.turn(0);
    await archive(pace, piece);
    expect(nowMs()).toBeGreaterThanOrEqual(0);
  });
});
