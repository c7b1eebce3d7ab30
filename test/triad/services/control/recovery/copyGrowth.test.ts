/**
 * Tests what `triad recover` counts as progress while it waits for a copy of group 1. In a group's
 * status, `pieces` is the number of snapshot chunks received, and `copied` the number of log slots.
 * Each case lists the statuses polled at times 0, 1, 2 and so on, and the expected time of the last
 * progress.
 */
import { expect, it } from 'vitest';
import { CopyGrowth } from '../../../../../src/services/control/recovery/copyGrowth.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';

type CopyProgress = Pick<GroupStatus, 'group' | 'copied' | 'pieces'>;
const snapshotProgress = (group: number, pieces: number): CopyProgress => ({
  group,
  copied: 0,
  pieces,
});
const logProgress = (group: number, copied: number): CopyProgress => ({ group, copied });

it.each([
  [
    'snapshot chunks as progress',
    [snapshotProgress(1, 1), snapshotProgress(1, 2), snapshotProgress(1, 2)],
    1,
  ],
  [
    'log slots after the snapshot as progress',
    [snapshotProgress(1, 9), logProgress(1, 1), logProgress(1, 2), logProgress(1, 2)],
    2,
  ],
  [
    'chunks of a copy that is ahead in the queue as progress',
    [logProgress(1, 0), snapshotProgress(2, 1), snapshotProgress(2, 2)],
    2,
  ],
  [
    'no progress for a copy that has restarted',
    [snapshotProgress(1, 2), logProgress(1, 0), snapshotProgress(1, 1), snapshotProgress(1, 2)],
    0,
  ],
  [
    'no progress for the writes of a serving group',
    [snapshotProgress(1, 1), logProgress(2, 5), logProgress(2, 6)],
    0,
  ],
])('counts %s', (_, polls, expectedLastProgressMs) => {
  const growth = new CopyGrowth();
  for (const [nowMs, progress] of polls.entries())
    growth.observe({ node: 'n2', groups: [progress] } as unknown as NodeStatus, 1, nowMs);
  expect(growth.lastProgressMs).toBe(expectedLastProgressMs);
});
