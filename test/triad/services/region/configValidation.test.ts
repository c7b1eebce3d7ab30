/** Tests configs that match the schema but do not describe a workable region. */
import { expect, it } from 'vitest';
import { regionConfigErrors } from '../../../../src/services/region/configValidation.ts';
import { threeNodes } from './threeNodes.ts';

const region = threeNodes({ leaseMs: 500, driftMs: 10 });
const [group] = region.groups;

it('validation accepts a group of three members', () => {
  expect(regionConfigErrors(region)).toEqual([]);
});

it('validation rejects a group of one member, which would never have a leader', () => {
  const singleMember = { ...group!, members: group!.members.slice(0, 1) };
  expect(regionConfigErrors({ ...region, groups: [singleMember] })).toEqual([
    'group 1 has one member and cannot elect a leader: give it three',
  ]);
});

it('validation rejects a metadata instance that has the same name as a node', () => {
  const addressOf = (port: number) => ({ host: '127.0.0.1', port });
  const { id } = region.nodes[0]!;
  const metadata = [{ id, address: addressOf(9_001), http: addressOf(9_002) }];
  expect(regionConfigErrors({ ...region, metadata })).toEqual([
    `a node and an instance of \`metadata\` are called ${id}`,
  ]);
  expect(regionConfigErrors({ ...region, metadata: [{ ...metadata[0]!, id: 'm1' }] })).toEqual([]);
});

it('validation rejects a canary in a zone that does not exist', () => {
  expect(regionConfigErrors({ ...region, canaries: [region.nodes[0]!.zone, 'mars'] })).toEqual([
    '`canaries` names mars, but no node is in that zone',
  ]);
});
