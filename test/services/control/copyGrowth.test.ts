/** What `triad recover` takes for a copy that is coming on. */
import { expect, it } from 'vitest';
import { CopyGrowth } from '../../../src/services/control/copyGrowth.ts';
import type { GroupStatus, NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';

type Look = Pick<GroupStatus, 'group' | 'copied' | 'pieces'>;
const items = (group: number, pieces: number): Look => ({ group, copied: 0, pieces });
const log = (group: number, copied: number): Look => ({ group, copied });

it.each([
  ['pieces of items', [items(1, 1), items(1, 2), items(1, 2)], 1],
  ['slots after them', [items(1, 9), log(1, 1), log(1, 2), log(1, 2)], 2],
  ['pieces of one whose turn is first', [log(1, 0), items(2, 1), items(2, 2)], 2],
  ['no copy that has begun anew', [items(1, 2), log(1, 0), items(1, 1), items(1, 2)], 0],
  ['no writes of a group that serves', [items(1, 1), log(2, 5), log(2, 6)], 0],
])('counts %s', (_, looks, lastMs) => {
  const growth = new CopyGrowth();
  for (const [nowMs, look] of looks.entries())
    growth.see({ node: 'n2', groups: [look] } as unknown as NodeStatus, 1, nowMs);
  expect(growth.grownMs).toBe(lastMs);
});
