/**
 * Tests `emptyNodes`: which leaving nodes (`old1` and `old2`) are known to hold no replica of group
 * 7, which is being dropped. A leaving node that does not respond counts as empty, unless the group
 * still lists it as a member. A result of undefined means that the group must not be dropped yet.
 */
import { expect, it } from 'vitest';
import { emptyNodes } from '../../../../../src/services/control/placement/emptyNodes.ts';

const nodes = ['n1', 'n2', 'n3', 'old1', 'old2'].map((id) => ({
  id,
  leaving: id.startsWith('old'),
}));

it.each([
  ['n1 n2 n3', 'n1 n2 n3', ['old1', 'old2']],
  ['n1 n2 n3', 'n1 n2 n3 old1', ['old2']],
  ['n1 n2 old1', 'n1 n2 n3', ['old2']],
  ['n1 n2 old1', 'n1 n3', undefined],
  ['n1 old1 old2', 'n1 n2 n3', undefined],
])(
  'for a group on %s, when %s respond, the empty nodes are %j',
  (memberNodes, respondingNodes, expectedEmptyNodes) => {
    const members = memberNodes.split(' ').map((node) => `${node}-a`);
    const groups = [{ group: 7, epoch: 2, members }];
    const statuses = respondingNodes
      .split(' ')
      .map((node) => ({ node, groups: node === 'n1' ? groups : [] }));
    expect(emptyNodes(nodes, statuses, 7)).toEqual(expectedEmptyNodes);
  },
);

it.each([
  ['n1 n2 n3', ['old1', 'old2']],
  ['n1 n3', []],
])(
  'for a group that none of %s holds, the empty nodes are %j',
  (respondingNodes, expectedEmptyNodes) => {
    const statuses = respondingNodes.split(' ').map((node) => ({ node, groups: [] }));
    expect(emptyNodes(nodes, statuses, 7)).toEqual(expectedEmptyNodes);
  },
);
