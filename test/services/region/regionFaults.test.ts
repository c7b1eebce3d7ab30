/** Tests configs that match the schema but do not describe a workable region. */
import { expect, it } from 'vitest';
import { regionFaults } from '../../../src/services/region/regionFaults.ts';
import { threeNodes } from './threeNodes.ts';

const region = threeNodes({ leaseMs: 500, driftMs: 10 });
const [group] = region.groups;

it('accepts a group of three members', () => {
  expect(regionFaults(region)).toEqual([]);
});

it('rejects a group of one member, which would never have a leader', () => {
  const alone = { ...group!, members: group!.members.slice(0, 1) };
  expect(regionFaults({ ...region, groups: [alone] })).toEqual([
    'group 1 has one member and cannot elect a leader: give it three',
  ]);
});

it('rejects a metadata instance that has the same name as a node', () => {
  const at = (port: number) => ({ host: '127.0.0.1', port });
  const { id } = region.nodes[0]!;
  const metadata = [{ id, address: at(9_001), http: at(9_002) }];
  expect(regionFaults({ ...region, metadata })).toEqual([
    `a node and an instance of \`metadata\` are called ${id}`,
  ]);
  expect(regionFaults({ ...region, metadata: [{ ...metadata[0]!, id: 'm1' }] })).toEqual([]);
});

it('rejects a canary in a zone that does not exist', () => {
  expect(regionFaults({ ...region, canaries: [region.nodes[0]!.zone, 'mars'] })).toEqual([
    '`canaries` names mars, but no node is in that zone',
  ]);
});
