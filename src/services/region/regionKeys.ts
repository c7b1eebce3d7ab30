/**
 * The keys of a region's processes, in a folder beside its config. What must hold: a region whose
 * processes can be reached from other machines does not begin without keys; one that began before there
 * were any goes on, and says what is missing.
 */
import { existsSync, readdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { KeyFile, sameIdentity } from '../../world/keys.ts';
import type { KeyRing, KeyRole } from '../../world/keys.ts';
import { warnOfKeys } from './certificates.ts';
import { BadConfig } from './regionConfig.ts';
import type { RegionConfig } from './regionConfig.ts';
import { doorsOf } from './regionFaults.ts';

/** No node's folder has a point in its name. */
export const keysFolder = (config: string): string => `${config.replace(/\.json$/, '')}.keys`;

/** Keep it off the machines of the region: who has it can be any of them. */
export const authorityFile = 'authority.pem';

export const keyFile = (role: KeyRole, name: string): string =>
  role === 'node' || role === 'metadata' ? `${name}.${role}.pem` : `${name}.pem`;

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));

/** The addresses at which other machines reach the region. */
export const reachable = (region: RegionConfig): readonly string[] =>
  doorsOf(region).flatMap(({ address: { host, port } }) =>
    isLoopback(host) ? [] : [`${host}:${port}`],
  );

interface KeysWanted {
  readonly region: RegionConfig;
  /** Path of the region's config. */
  readonly config: string;
  readonly role: KeyRole;
  readonly name: string;
  /** The region begins, and keeps its data. */
  readonly isNew?: boolean;
  /** Also later, of what becomes of its keys. */
  readonly warn?: (message: string) => void;
}

/** Undefined: the process speaks without keys, and so does its region. */
export function keysFor(o: KeysWanted): KeyRing | undefined {
  const { region, config, role, name } = o;
  const path = join(keysFolder(config), keyFile(role, name));
  if (existsSync(path)) {
    const keys = own(new KeyFile(path, region.keys === 'offered'), path, o);
    if (keys.isOffered) tellOfOffer(o);
    if (o.warn !== undefined) warnOfKeys(keys, o.warn);
    return keys;
  }
  const [first] = reachable(region);
  const isMissing = existsSync(keysFolder(config)) || region.keys !== undefined;
  if (first === undefined && !isMissing) return undefined;
  const why = isMissing
    ? `the region uses mTLS, but ${path} is missing`
    : `${first} can be reached from other machines, and the region has no mTLS ` +
      'certificates: anyone who can connect can read and write';
  const next = `Run \`triad keys --config ${config}\` and copy each machine's file to it.`;
  if (isMissing || o.isNew === true) throw new BadConfig(`${why}. ${next}`);
  o.warn?.(`${why}. ${next}`);
  return undefined;
}

/** Keys that are offered keep nobody out: that is for a region that gets them while it serves. */
function tellOfOffer({ region, isNew = false, warn }: KeysWanted): void {
  const why =
    'mTLS is optional (`"keys": "offered"`): anyone who can connect ' +
    'can read and write without a certificate';
  const change = 'set `"keys": "required"` in the config';
  if (isNew && reachable(region).length > 0)
    throw new BadConfig(`${why}. That mode is only for migrating an existing region: ${change}.`);
  warn?.(`${why}. Once all processes and clients have certificates, ${change} and restart.`);
}

/** Refuses the file of another process: nobody would hear this one by it. */
function own(keys: KeyRing, path: string, { region: { region }, role, name }: KeysWanted): KeyRing {
  const { identity } = keys;
  if (sameIdentity(identity, { region, role, name })) return keys;
  throw new BadConfig(
    `${path} was issued to ${identity.name} in '${identity.region}', not to ${name} in ` +
      `'${region}'. Give each machine the file that \`triad keys\` created for it.`,
  );
}

/**
 * Of whoever looks after a region, on any of its machines: what nodes answer to the control plane they
 * answer to each other.
 */
export function operatorKeys(region: RegionConfig, config: string): KeyRing | undefined {
  const folder = keysFolder(config);
  const files = existsSync(folder) ? readdirSync(folder).sort() : [];
  const control = keyFile('control', 'control');
  const file = [control, ...files].find((name) => {
    return files.includes(name) && (name === control || name.endsWith('.node.pem'));
  });
  return file === undefined
    ? undefined
    : new KeyFile(join(folder, file), region.keys === 'offered');
}
