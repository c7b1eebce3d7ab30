/** Discovers a region's nodes through its control plane. */
import type { Address } from '../../platform/wire.ts';
import { fetchPage } from '../region/fetchPage.ts';
import { parseHostPort } from '../region/parseHostPort.ts';
import { connect, Unavailable } from './client.ts';
import type { Client, ClientOptions, NodeAddress } from './client.ts';
import { loadKeyRing } from './keysOptions.ts';

interface RegionDescription {
  readonly region: string;
  readonly nodes: readonly NodeAddress[];
  readonly groups: readonly unknown[];
}

/**
 * Creates a client by fetching the region's config from its control plane. The client does not need
 * the control plane afterwards.
 *
 * @param control - The control plane's address, as HOST:PORT.
 * @throws {@link Unavailable} if the control plane does not respond.
 */
export async function find(
  control: string,
  options: Omit<ClientOptions, 'region'> = {},
): Promise<Client> {
  const address = parseHostPort(control);
  if (address === undefined) throw new RangeError(`${control} is not a valid HOST:PORT`);
  const { region, nodes, groups } = await fetchRegion(address, options);
  return connect(nodes, groups.length, { ...options, region });
}

async function fetchRegion(
  address: Address,
  { timeoutMs, ...options }: ClientOptions,
): Promise<RegionDescription> {
  const keys = loadKeyRing(options);
  try {
    const limit = timeoutMs === undefined ? {} : { timeoutMs };
    return (await fetchPage(address, '/region', { keys, ...limit })) as RegionDescription;
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new Unavailable(
      `no control plane answers at ${address.host}:${address.port} (${reason}): pass the nodes of the ` +
        "region's config to connect instead",
      { cause },
    );
  }
}
