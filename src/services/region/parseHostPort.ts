/** Parses an address typed by a user: HOST:PORT, a port alone, or an IPv6 host in brackets. */
import type { Address } from '../../platform/wire.ts';

const portMax = 65_535;

/** Returns undefined if the text is not a valid address. */
export function parseHostPort(text: string): Address | undefined {
  const [, host = '127.0.0.1', port] = /^(?:(.+):)?(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined || Number(port) < 1 || Number(port) > portMax) return undefined;
  return { host: host.replace(/^\[(.+)\]$/, '$1'), port: Number(port) };
}
