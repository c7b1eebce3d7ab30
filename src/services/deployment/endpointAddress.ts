/** Parses an endpoint's address as a user types it: a URL, or HOST:PORT for plain HTTP. */
import type { Address } from '../../platform/wire.ts';
import { parseHostPort } from '../region/parseHostPort.ts';

export interface EndpointAddress extends Address {
  readonly isHttps?: boolean;
}

function parseUrl(text: string): EndpointAddress | undefined {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return undefined;
  const { protocol, hostname, port } = new URL(text);
  const isHttps = protocol === 'https:';
  const address = parseHostPort(`${hostname}:${port || (isHttps ? 443 : 80)}`);
  return address && { ...address, isHttps };
}

/** Throws a SyntaxError if the text is not a valid address. */
export function parseEndpointAddress(text: string): EndpointAddress {
  const address = text.includes('://') ? parseUrl(text) : parseHostPort(text);
  if (address !== undefined) return address;
  throw new SyntaxError(`${text} is neither HOST:PORT nor a URL such as https://HOST:PORT`);
}
