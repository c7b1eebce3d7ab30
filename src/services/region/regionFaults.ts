/**
 * Validates a region config beyond its schema, for example by finding duplicate names and members
 * on unknown nodes.
 *
 * Invariant: Every config that passes can be started.
 */
import type { Address } from '../../world/wire.ts';
import type { GroupConfig, RegionConfig } from './regionConfig.ts';

/** The maximum number of errors reported for one config. */
const toldMax = 10;

/** Lists every listen address in the region. `whose` names the process that listens on it. */
export const doorsOf = ({
  control,
  nodes,
  metadata = [],
}: Pick<RegionConfig, 'control' | 'nodes' | 'metadata'>): {
  readonly whose: string;
  readonly address: Address;
}[] => [
  { whose: 'the control plane', address: control },
  ...[...nodes, ...metadata].flatMap(({ id, address, http }) =>
    [address, http].map((each) => ({ whose: id, address: each })),
  ),
];

export const zonesOf = ({ nodes }: Pick<RegionConfig, 'nodes'>): readonly string[] => [
  ...new Set(nodes.map(({ zone }) => zone)),
];

const repeated = (all: readonly string[]): string[] => {
  const seen = new Set<string>();
  const again = all.filter((each) => seen.size === seen.add(each).size);
  return [...new Set(again)];
};

function groupFaults(
  { number, members }: GroupConfig,
  roles: ReadonlyMap<string, 'storage' | 'log'>,
): string[] {
  const wrong = [
    ...repeated(members.map(({ node }) => node)).map((on) => `two members on ${on}`),
    ...repeated(members.map(({ replica }) => replica)).map((id) => `two replicas called ${id}`),
  ];
  for (const { node, role } of members) {
    const held = roles.get(node);
    if (held === undefined) wrong.push(`a member on ${node}, which is not a configured node`);
    if (held === 'log' && role === 'storage') {
      wrong.push(`a storage replica on ${node}, which only hosts log replicas`);
    }
  }
  if (members.length === 1) wrong.push('one member and cannot elect a leader: give it three');
  if (members.every(({ role }) => role === 'log'))
    wrong.push('no storage replica, so no member can lead');
  return wrong.map((fault) => `group ${number} has ${fault}`);
}

/** Returns the config's errors as messages for its author. */
export function regionFaults(
  region: Pick<RegionConfig, 'control' | 'nodes' | 'metadata' | 'groups' | 'canaries'>,
): string[] {
  const { nodes, metadata = [], groups, canaries = [] } = region;
  const doors = doorsOf(region).map(({ address }) => address);
  const isNode = (id: string): boolean => nodes.some((node) => node.id === id);
  const wrong = [
    ...repeated(nodes.map(({ id }) => id)).map((id) => `two nodes are called ${id}`),
    ...repeated(metadata.map(({ id }) => id)).map((id) => `two instances are called ${id}`),
    ...metadata.flatMap(({ id }) =>
      isNode(id) ? [`a node and an instance of \`metadata\` are called ${id}`] : [],
    ),
    ...repeated(doors.map(({ host, port }) => `${host}:${port}`)).map(
      (at) => `${at} is listed twice`,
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
    wrong.push(`groups must be numbered from 1 to ${numbers.length}, each number once`);
  }
  const roles = new Map(nodes.map(({ id, role }) => [id, role]));
  return [...wrong, ...groups.flatMap((group) => groupFaults(group, roles))].slice(0, toldMax);
}
