/** Chooses the address on which a process of a distributed search listens. */
import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

export const loopback = '127.0.0.1';
export const allAddresses = '0.0.0.0';

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'));

/**
 * `host` is the name at which workers reach the server. It may stand for none of this machine's
 * interfaces, as behind address translation, and connections may then arrive on any of them.
 */
export async function serverAddress(host: string): Promise<string> {
  if (isLoopback(host)) return host;
  const resolved = await lookup(host, { all: true }).catch(() => []);
  const own = Object.values(networkInterfaces())
    .flatMap((entries) => entries ?? [])
    .filter(
      (entry) => !entry.internal && resolved.some(({ address }) => address === entry.address),
    );
  // Java connects over IPv4 if it can.
  return (own.find(({ family }) => family === 'IPv4') ?? own[0])?.address ?? allAddresses;
}
