/**
 * Tests when a node rereads (scrubs) its log to find damage, and what it logs about the findings.
 * In the findings, `found` counts the damaged files since startup, including repaired ones.
 * `restMs` is the pause between two passes.
 */
import { expect, it, vi } from 'vitest';
import { LogScrubScheduler } from '../../../../src/services/node/disk/logScrubScheduler.ts';
import { NodeEventLogger } from '../../../../src/services/node/status/nodeEventLogger.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { segmentName } from '../../../../src/storage/log/segment.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entryOf, options } from '../../storage/log/logModel.ts';

const restMs = 1_000;

it('pauses between passes, reads one file per tick, and continues after a failed pass', async () => {
  const disk = new SimulatedDisk();
  const log = await LogFile.open(disk, options);
  for (const slot of [1, 2]) await log.append(entryOf(0, slot, options.segmentBytesMax));
  let nowMs = 0;
  const clock = { nowMs: () => nowMs };
  const scheduler = new LogScrubScheduler({ log, clock, pauseMs: restMs, onStopped: vi.fn() });
  const openSpy = vi.fn();
  disk.hook = openSpy;
  const tickAt = async (atMs: number): Promise<string> => {
    nowMs = atMs;
    openSpy.mockClear();
    scheduler.tick();
    scheduler.tick();
    await new Promise(setImmediate);
    return openSpy.mock.calls.join().replaceAll('open ', '');
  };
  const filesReadPerTick: string[] = [];
  for (const atMs of [999, 1_000, 1_100, 1_200, 2_199]) filesReadPerTick.push(await tickAt(atMs));
  expect(filesReadPerTick).toEqual([
    '',
    'manifest-a,manifest-b',
    segmentName(1),
    segmentName(2),
    '',
  ]);

  const failure = new Error('too many open files');
  openSpy.mockImplementationOnce(() => {
    throw failure;
  });
  await tickAt(2_200);
  expect(scheduler.findings).toEqual({ corruptFiles: [], found: 0, ageMs: 1_000, failure });
  for (const atMs of [3_200, 3_300, 3_400]) await tickAt(atMs);
  expect(scheduler.findings).toEqual({ corruptFiles: [], found: 0, ageMs: 0, failure: undefined });
});

it('logs damage and its repair once each, even if both happened between two polls', () => {
  const logFindings = { corruptFiles: [] as string[], found: 0 };
  const replicas = new Map();
  const node = { mode: 'up', slow: false, damagedGroups: [], replicas, logFindings } as const;
  const logger = { info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const eventLogger = new NodeEventLogger(node, realClock, logger);
  eventLogger.close();
  const errorAndInfoCountsAfter = (found: number, ...damagedFiles: string[]): readonly number[] => {
    Object.assign(logFindings, { found, corruptFiles: damagedFiles });
    eventLogger.poll();
    eventLogger.poll();
    return [logger.error.mock.calls.length, logger.info.mock.calls.length];
  };
  expect(errorAndInfoCountsAfter(1, 'manifest-a')).toEqual([1, 0]);
  expect(logger.error).toHaveBeenCalledWith(
    { files: ['manifest-a'], found: 1 },
    expect.any(String),
  );
  expect(errorAndInfoCountsAfter(1)).toEqual([1, 1]);
  expect(errorAndInfoCountsAfter(2)).toEqual([2, 2]);
});
