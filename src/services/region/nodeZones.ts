/** The zones of a region's nodes. */
import type { NodeEntry } from './regionConfig.ts';

/** Looks up the zone of a node. Nodes that are not listed count as one zone, which is the safe guess. */
export function zoneOfNode(
  nodes: readonly Pick<NodeEntry, 'id' | 'zone'>[],
): (node: string) => string {
  const zones = new Map(nodes.map(({ id, zone }) => [id, zone]));
  return (node) => zones.get(node) ?? '';
}
