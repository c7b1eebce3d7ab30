/** The archiver works through its backlog at an even pace, and as fast as the backlog grows. */
import { describe, expect, it } from 'vitest';
import {
  ArchivePacer,
  backlogClearMs,
} from '../../../../../src/services/node/archiving/archivePacer.ts';
import type { Clock } from '../../../../../src/platform/clock.ts';

const chunkBytes = 64 << 10;

/**
 * Creates a pacer on a virtual clock, which jumps to the next timer and stands still during other
 * work. Every timer fires `lateMs` after it is due.
 */
function setUpPacer(waitingBytes: number, { isUrgent = false, lateMs = 0 } = {}) {
  let [nowMs, soonCalls, yieldCount] = [0, 0, 0];
  const timers: { readonly dueMs: number; readonly run: () => void }[] = [];
  const fireNextTimer = (): void => {
    timers.sort((a, b) => b.dueMs - a.dueMs);
    const timer = timers.pop()!;
    nowMs = timer.dueMs;
    timer.run();
  };
  const clock: Clock = {
    nowMs: () => nowMs,
    every: () => ({ cancel: () => undefined }),
    after(delayMs, run) {
      yieldCount += 1;
      timers.push({ dueMs: nowMs + delayMs + lateMs, run });
      setImmediate(fireNextTimer);
      return { cancel: () => undefined };
    },
    soon(run) {
      soonCalls += 1;
      yieldCount += 1;
      queueMicrotask(run);
    },
  };
  const pacer = new ArchivePacer({
    clock,
    waitingBytes: () => waitingBytes,
    isUrgent: () => isUrgent,
  });
  return { pacer, nowMs: () => nowMs, soonCalls: () => soonCalls, yields: () => yieldCount };
}

/** Simulates archiving, which handles every byte three times. */
async function simulateArchiving(pacer: ArchivePacer, bytes: number): Promise<void> {
  for (let pass = 0; pass < 3; pass += 1) {
    for (let remaining = bytes; remaining > 0; remaining -= chunkBytes)
      await pacer.pauseAfter(Math.min(remaining, chunkBytes));
  }
}

describe('the pace of the archiver', () => {
  it('spreads a backlog of any size over the same time', async () => {
    for (const bytes of [8 << 20, 64 << 20, 512 << 20]) {
      const { pacer, nowMs } = setUpPacer(bytes);
      await simulateArchiving(pacer, bytes);
      expect(nowMs() / backlogClearMs).toBeCloseTo(1, 2);
    }
  });

  it('catches up after the process was delayed, but still in small steps', async () => {
    const { pacer, nowMs, yields: yieldCount } = setUpPacer(16 << 20, { lateMs: 100 });
    await simulateArchiving(pacer, 16 << 20);
    expect(nowMs() / backlogClearMs).toBeCloseTo(1, 1);
    expect(yieldCount()).toBeGreaterThanOrEqual((3 * 16) << 2);
  });

  it('limits the pause after each chunk if the backlog is small', async () => {
    const { pacer, nowMs } = setUpPacer(2 * chunkBytes);
    await simulateArchiving(pacer, 2 * chunkBytes);
    expect(nowMs()).toBe(6 * 50);
  });

  it('is shared by all groups that are archived concurrently', async () => {
    const { pacer, nowMs } = setUpPacer(8 << 20);
    await Promise.all(Array.from({ length: 8 }, () => simulateArchiving(pacer, 1 << 20)));
    expect(nowMs()).toBeGreaterThanOrEqual(backlogClearMs - 50);
  });

  it('yields without pausing while a caller is waiting', async () => {
    const { pacer, nowMs, soonCalls } = setUpPacer(1 << 20, { isUrgent: true });
    await simulateArchiving(pacer, 1 << 20);
    expect([nowMs(), soonCalls()]).toEqual([0, 3 * 4]);
  });

  it('continues after an empty chunk, with no other backlog', async () => {
    const { pacer, nowMs } = setUpPacer(0);
    await pacer.pauseAfter(0);
    await simulateArchiving(pacer, chunkBytes);
    expect(nowMs()).toBeGreaterThanOrEqual(0);
  });
});
