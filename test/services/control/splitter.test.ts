/** Tests when groups may split. test/api/splits.test.ts tests the splits themselves. */
import { expect, it } from 'vitest';
import { splitBlocker } from '../../../src/services/control/splitter.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';

const handshake = { splits: true } as NonNullable<NodeStatus['terms']>;
const up = { node: 'n1', mode: 'up', terms: handshake } as const;

it('splits no group while a node does not support splits or has a damaged log', () => {
  expect(splitBlocker([up, undefined, { ...up, node: 'n2' }])).toBeUndefined();
  expect(splitBlocker([up, { node: 'n2', mode: 'up' }])).toContain('n2 cannot split groups');
  const damaged = { ...up, node: 'n3', mode: 'quarantined' } as const;
  expect(splitBlocker([up, damaged])).toContain('the log of n3 is damaged');
});
