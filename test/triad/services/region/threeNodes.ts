/**
 * Builds the config of a region with three storage nodes, each in its own zone. Every group has a
 * replica on every node.
 */
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';

export const ids = ['n1', 'n2', 'n3'];
const host = '127.0.0.1';
const role = 'storage';

type Settings = Pick<RegionConfig, 'leaseMs' | 'driftMs'> & Partial<RegionConfig>;

export function threeNodes(settings: Settings, groups = 1): RegionConfig {
  return {
    region: 'local',
    control: { host, port: 9 },
    nodes: ids.map((id, i) => {
      return { id, zone: id, role, address: { host, port: 1 + i }, http: { host, port: 11 + i } };
    }),
    groups: Array.from({ length: groups }, (_, i) => ({
      number: i + 1,
      members: ids.map((node) => ({ replica: `${node}-1`, node, role })),
    })),
    inMemory: true,
    ...settings,
  };
}
