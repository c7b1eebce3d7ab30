/**
 * Validates a region config beyond its schema, for example by finding duplicate names and members
 * on unknown nodes.
 *
 * Invariant: Every config that passes can be started.
 */
import type { Address } from '../../platform/wire.ts';
import type { GroupConfig, RegionConfig } from './regionConfig.ts';

/** The maximum number of errors reported for one config. */
const reportedErrorsMax = 10;

/** Lists every listen address in the region. `owner` names the process that listens on it. */
export const listenAddresses = ({
  control,
  nodes,
  metadata = [],
}: Pick<RegionConfig, 'control' | 'nodes' | 'metadata'>): {
  readonly owner: string;
  readonly address: Address;
}[] => [
  { owner: 'the control plane', address: control },
  ...[...nodes, ...metadata].flatMap(({ id, address, http }) =>
    [address, http].map((each) => ({ owner: id, address: each })),
  ),
];

export const zonesOf = ({ nodes }: Pick<RegionConfig, 'nodes'>): readonly string[] => [
  ...new Set(nodes.map(({ zone }) => zone)),
];

const findDuplicates = (values: readonly string[]): string[] => {
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const value of values) {
    if (seen.has(value)) duplicates.add(value);
    seen.add(value);
  }
  return [...duplicates];
};

function groupConfigErrors(
  { number, members }: GroupConfig,
  roles: ReadonlyMap<string, 'storage' | 'log'>,
): string[] {
  const errors = [
    ...findDuplicates(members.map(({ node }) => node)).map((nodeId) => `two members on ${nodeId}`),
    ...findDuplicates(members.map(({ replica }) => replica)).map(
      (id) => `two replicas called ${id}`,
    ),
  ];
  for (const { node, role } of members) {
    const nodeRole = roles.get(node);
    if (nodeRole === undefined) errors.push(`a member on ${node}, which is not a configured node`);
    if (nodeRole === 'log' && role === 'storage') {
      errors.push(`a storage replica on ${node}, which only hosts log replicas`);
    }
  }
  if (members.length === 1) errors.push('one member and cannot elect a leader: give it three');
  if (members.every(({ role }) => role === 'log'))
    errors.push('no storage replica, so no member can lead');
  return errors.map((fault) => `group ${number} has ${fault}`);
}

/** Returns the config's errors as messages for its author. */
export function regionConfigErrors(
  region: Pick<RegionConfig, 'control' | 'nodes' | 'metadata' | 'groups' | 'canaries'>,
): string[] {
  const { nodes, metadata = [], groups, canaries = [] } = region;
  const addresses = listenAddresses(region).map(({ address }) => address);
  const isNode = (id: string): boolean => nodes.some((node) => node.id === id);
  const errors = [
    ...findDuplicates(nodes.map(({ id }) => id)).map((id) => `two nodes are called ${id}`),
    ...findDuplicates(metadata.map(({ id }) => id)).map((id) => `two instances are called ${id}`),
    ...metadata.flatMap(({ id }) =>
      isNode(id) ? [`a node and an instance of \`metadata\` are called ${id}`] : [],
    ),
    ...findDuplicates(addresses.map(({ host, port }) => `${host}:${port}`)).map(
      (hostPort) => `${hostPort} is listed twice`,
    ),
    ...canaries.flatMap((zone) =>
      zonesOf(region).includes(zone)
        ? []
        : [`\`canaries\` names ${zone}, but no node is in that zone`],
    ),
  ];
  const numbers = groups.map(({ number }) => number).sort((a, b) => a - b);
  // Clients compute a key's group number from the number of groups alone.
  if (numbers.some((number, i) => number !== i + 1)) {
    errors.push(`groups must be numbered from 1 to ${numbers.length}, each number once`);
  }
  const roles = new Map(nodes.map(({ id, role }) => [id, role]));
  return [...errors, ...groups.flatMap((group) => groupConfigErrors(group, roles))].slice(
    0,
    reportedErrorsMax,
  );
}
