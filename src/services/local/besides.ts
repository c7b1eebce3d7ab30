/**
 * Chooses the listen addresses for a region that is restored from another, which may still be
 * running.
 */
import type { Address } from '../../world/wire.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { doorsOf } from '../region/regionFaults.ts';
import { reachable } from '../region/regionKeys.ts';
import { freePorts } from './freePorts.ts';

/**
 * Returns the config with new free ports if all its addresses are on loopback, and otherwise
 * unchanged.
 */
export async function besides(region: RegionConfig): Promise<RegionConfig> {
  if (reachable(region).length > 0) return region;
  const ports = await freePorts(doorsOf(region).length, region.control.host);
  const other = (address: Address): Address => ({ ...address, port: ports.shift()! });
  const moved = <T extends { readonly address: Address; readonly http: Address }>(each: T): T => {
    return { ...each, address: other(each.address), http: other(each.http) };
  };
  const { nodes, metadata, control } = region;
  return {
    ...region,
    nodes: nodes.map(moved),
    control: other(control),
    ...(metadata && { metadata: metadata.map(moved) }),
  };
}
