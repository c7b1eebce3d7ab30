/** Tests which unresponsive nodes count as down, for readiness and for splits. */
import { expect, it } from 'vitest';
import { withoutDepartedNodes } from '../../../src/services/node/status/nodeStatus.ts';
import { threeNodes } from '../region/threeNodes.ts';

it('omits a node only if it is both leaving and unresponsive', () => {
  const all = threeNodes({ leaseMs: 500, driftMs: 10 }).nodes;
  const nodes = all.map((node) => ({ ...node, leaving: node.id !== 'n3' }));
  expect(withoutDepartedNodes({ nodes }, [undefined, 'n2', undefined])).toEqual(['n2', undefined]);
});
