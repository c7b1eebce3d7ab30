/**
 * Tests which unresponsive nodes count as down, for readiness and for splits.
 * `withoutDepartedNodes` takes one response per node, undefined if the node did not respond, and
 * removes the entries of nodes that have left.
 */
import { expect, it } from 'vitest';
import { withoutDepartedNodes } from '../../../../src/services/node/status/nodeStatus.ts';
import { threeNodes } from '../region/threeNodes.ts';

it('omits a node only if it is both leaving and unresponsive', () => {
  const baseNodes = threeNodes({ leaseMs: 500, driftMs: 10 }).nodes;
  const nodes = baseNodes.map((node) => ({ ...node, leaving: node.id !== 'n3' }));
  expect(withoutDepartedNodes({ nodes }, [undefined, 'n2', undefined])).toEqual(['n2', undefined]);
});
