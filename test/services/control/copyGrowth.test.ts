/** Tests what `triad recover` counts as progress of a replica copy. */
import { expect, it } from 'vitest';
import { CopyGrowth } from '../../../src/services/control/copyGrowth.ts';
import type { GroupStatus, NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';

type CopyProgress = Pick<GroupStatus, 'group' | 'copied' | 'pieces'>;
const items = (group: number, pieces: number): CopyProgress => ({ group, copied: 0, pieces });
const log = (group: number, copied: number): CopyProgress => ({ group, copied });

it.each([
  ['snapshot chunks as progress', [items(1, 1), items(1, 2), items(1, 2)], 1],
  ['log slots after the snapshot as progress', [items(1, 9), log(1, 1), log(1, 2), log(1, 2)], 2],
  [
    'chunks of a copy that is ahead in the queue as progress',
    [log(1, 0), items(2, 1), items(2, 2)],
    2,
  ],
  [
    'no progress for a copy that has restarted',
    [items(1, 2), log(1, 0), items(1, 1), items(1, 2)],
    0,
  ],
  ['no progress for the writes of a serving group', [items(1, 1), log(2, 5), log(2, 6)], 0],
])('counts %s', (_, polls, lastMs) => {
  const growth = new CopyGrowth();
  for (const [nowMs, progress] of polls.entries())
    growth.observe({ node: 'n2', groups: [progress] } as unknown as NodeStatus, 1, nowMs);
  expect(growth.lastProgressMs).toBe(lastMs);
});
