/** Tests when groups may split. test/triad/api/splits.slow.test.ts tests the splits themselves. */
import { expect, it } from 'vitest';
import { splitBlocker } from '../../../../../src/services/control/splits/splitter.ts';
import type { NodeStatus } from '../../../../../src/services/node/status/nodeStatus.ts';

/** A node's `terms` are the capabilities that it announces in its handshake. */
const handshake = { splits: true } as NonNullable<NodeStatus['terms']>;
const upNode = { node: 'n1', mode: 'up', terms: handshake } as const;

it('splits no group while a node does not support splits or has a damaged log', () => {
  expect(splitBlocker([upNode, undefined, { ...upNode, node: 'n2' }])).toBeUndefined();
  expect(splitBlocker([upNode, { node: 'n2', mode: 'up' }])).toContain('n2 cannot split groups');
  const damaged = { ...upNode, node: 'n3', mode: 'quarantined' } as const;
  expect(splitBlocker([upNode, damaged])).toContain('the log of n3 is damaged');
});

it('splits during a rebuild, unless that node runs a version that would skip the split', () => {
  const rebuilding = { ...upNode, rebuilding: [1] };
  expect(splitBlocker([{ ...rebuilding, splitsFromLog: true }])).toBeUndefined();
  expect(splitBlocker([rebuilding])).toContain('items are being rebuilt on n1');
});
