/** Parses an endpoint's address as a user types it: a URL, or HOST:PORT for plain HTTP. */
import type { Address } from '../../world/wire.ts';
import { readAddress } from '../region/readAddress.ts';

export interface EndpointAddress extends Address {
  readonly isHttps?: boolean;
}

function ofUrl(typed: string): EndpointAddress | undefined {
  if (!/^https?:/i.test(typed) || !URL.canParse(typed)) return undefined;
  const { protocol, hostname, port } = new URL(typed);
  const isHttps = protocol === 'https:';
  const address = readAddress(`${hostname}:${port || (isHttps ? 443 : 80)}`);
  return address && { ...address, isHttps };
}

/** Throws a SyntaxError if the text is not a valid address. */
export function endpointAt(typed: string): EndpointAddress {
  const address = typed.includes('://') ? ofUrl(typed) : readAddress(typed);
  if (address !== undefined) return address;
  throw new SyntaxError(`${typed} is neither HOST:PORT nor a URL such as https://HOST:PORT`);
}
