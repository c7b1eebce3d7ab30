/** The zones of a region's nodes. */
import { spread } from '../../protocol/membership/zones.ts';
import type { ZoneOf } from '../../protocol/membership/zones.ts';
import type { NodeEntry } from './regionConfig.ts';

/** Looks up the zone of a node. Nodes that are not listed count as one zone, which is the safe guess. */
export function zoneOfNode(
  nodes: readonly Pick<NodeEntry, 'id' | 'zone'>[],
): (node: string) => string {
  const zones = new Map(nodes.map(({ id, zone }) => [id, zone]));
  return (node) => zones.get(node) ?? '';
}

/** The zone that holds a quorum of these nodes, if there is one. */
export function majorityZone(nodes: readonly string[], zoneOf: ZoneOf): string | undefined {
  // A value that fills more than half of a sorted list covers its middle.
  return spread(nodes, zoneOf) ? undefined : nodes.map(zoneOf).sort()[nodes.length >> 1];
}
