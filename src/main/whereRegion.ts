/** Lets commands locate the control plane of a running region, and query it. */
import { existsSync } from 'node:fs';
import { controlPort, regionFile } from '../services/local/devLayout.ts';
import { fetchPage, isPlain } from '../services/region/fetchPage.ts';
import { readAddress } from '../services/region/readAddress.ts';
import { BadConfig, readRegion } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { operatorKeys } from '../services/region/regionKeys.ts';
import { KeyFile } from '../world/keys.ts';
import type { KeyRing } from '../world/keys.ts';
import type { Address } from '../world/wire.ts';
import { text } from './command.ts';

export interface RegionFlags {
  readonly data?: string;
  readonly control?: string;
  readonly keys?: string;
  readonly json: boolean;
}

const speaksPlainly =
  'uses plain HTTP: the control plane has no certificates, or was started with `"keys": ' +
  '"offered"`. Pass its address with --control and omit --keys.';

/** Fetches a path from the control plane's HTTP server. */
export function controlPage(address: Address, path: string, keys?: KeyRing): Promise<unknown> {
  return fetchPage(address, path, { keys }).catch((error: unknown) => {
    const where = `${address.host}:${address.port}`;
    // Do not retry over plain HTTP: a user who passes certificates expects an authenticated server.
    if (isPlain(error as Error)) throw new Error(`${where} ${speaksPlainly}`, { cause: error });
    const next = 'Start one with triad dev or triad control, or pass its address with --control.';
    const why = (error as Error).message;
    throw new Error(`no control plane answers at ${where} (${why}). ${next}`, { cause: error });
  });
}

/** Resolves the flags to the control plane's address and the certificates to connect with. */
export async function whereOf({
  data: named,
  control: at,
  keys: file,
}: RegionFlags): Promise<Where> {
  const given = (isOffered: boolean): KeyRing | undefined =>
    file === undefined ? undefined : new KeyFile(file, isOffered);
  const data = named ?? (at === undefined ? folderAtHand() : undefined);
  if (data === undefined) return { address: addressOf(at), keys: given(false) };
  const region = await readRegion(regionFile(data));
  const own = given(region.keys === 'offered') ?? operatorKeys(region, regionFile(data));
  return { region, folder: data, address: region.control, keys: own };
}

/** Without flags, the region is the one in $TRIAD_DATA, the current directory or ./region. */
function folderAtHand(): string | undefined {
  const named = process.env['TRIAD_DATA'];
  if (named !== undefined && named !== '') return named;
  return ['.', 'region'].find((folder) => existsSync(regionFile(folder)));
}

interface Where {
  readonly region?: RegionConfig;
  readonly folder?: string;
  readonly address: Address;
  readonly keys: KeyRing | undefined;
}

function addressOf(given: string | undefined): Address {
  if (given === undefined) return { host: '127.0.0.1', port: controlPort };
  const address = readAddress(given);
  if (address === undefined) throw new BadConfig(`${given} is not a valid HOST:PORT`);
  return address;
}

export const regionFlags = {
  data: {
    kind: 'parsed',
    parse: text,
    brief:
      'Data folder of the region (default: $TRIAD_DATA, or . or ./region if it contains region.json)',
    optional: true,
  },
  control: {
    kind: 'parsed',
    parse: text,
    brief:
      'HOST:PORT of the control plane, as an alternative to --data ' +
      `(default: 127.0.0.1:${controlPort})`,
    optional: true,
  },
  keys: {
    kind: 'parsed',
    parse: text,
    brief:
      'PEM file from triad keys to authenticate with, if the region ' +
      'uses mTLS (default: found through --data)',
    optional: true,
  },
  json: { kind: 'boolean', brief: 'Print the result as one JSON object', default: false },
} as const;
