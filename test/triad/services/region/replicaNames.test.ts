/** Tests the lookup of a replica's node by the replica's name, whatever names the config uses. */
import { expect, it } from 'vitest';
import { nodeOf, createNodeLookup } from '../../../../src/services/region/replicaNames.ts';

it('resolves each name to the node that its group’s config specifies', () => {
  const member = (replica: string, node: string) => ({ replica, node, role: 'storage' }) as const;
  const groups = [
    { number: 1, members: [member('n1-1', 'n1'), member('n2-1', 'n2'), member('a', 'n3')] },
    { number: 2, members: [member('n1-1', 'n1'), member('n2-1', 'n3'), member('a', 'n2')] },
    { number: 3, members: [member('n1-2', 'n4')] },
  ];
  const names = ['n1-1', 'n2-1', 'a', 'n1-2', 'n5-0123ab', ''];
  const queries = groups.flatMap((group) => names.map((name) => [group, name] as const));
  const lookUpNode = createNodeLookup(groups);
  expect(queries.map(([group, name]) => lookUpNode(group, name))).toEqual(
    queries.map(([group, name]) => nodeOf(group, name)),
  );
  expect([lookUpNode(groups[0], 'n2-1'), lookUpNode(groups[1], 'n2-1')]).toEqual(['n2', 'n3']);
});
