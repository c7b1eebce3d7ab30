/**
 * Chooses the listen addresses for a region that is restored from another, which may still be
 * running.
 */
import type { Address } from '../../platform/wire.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { listenAddresses } from '../region/configValidation.ts';
import { externalAddresses } from '../region/regionKeys.ts';
import { freePorts } from './freePorts.ts';

/**
 * Returns the config with new free ports if all its addresses are on loopback, and otherwise
 * unchanged.
 */
export async function withFreePorts(region: RegionConfig): Promise<RegionConfig> {
  if (externalAddresses(region).length > 0) return region;
  const ports = await freePorts(listenAddresses(region).length, region.control.host);
  const withNextPort = (address: Address): Address => ({ ...address, port: ports.shift()! });
  const withNewPorts = <T extends { readonly address: Address; readonly http: Address }>(
    entry: T,
  ): T => {
    return { ...entry, address: withNextPort(entry.address), http: withNextPort(entry.http) };
  };
  const { nodes, metadata, control } = region;
  return {
    ...region,
    nodes: nodes.map(withNewPorts),
    control: withNextPort(control),
    ...(metadata && { metadata: metadata.map(withNewPorts) }),
  };
}
