/**
 * Loads the mTLS key files of a region's processes from a directory beside its config.
 *
 * Invariant: A region that other machines can reach does not start without keys, unless it exists
 * already and the operator has set `plainTextVariable`.
 */
import { existsSync, readdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { KeyFile, sameIdentity } from '../../platform/keys.ts';
import type { KeyRing, KeyRole } from '../../platform/keys.ts';
import { warnAboutKeyProblems } from './certificateHealth.ts';
import { BadConfig } from './regionConfig.ts';
import type { RegionConfig } from './regionConfig.ts';
import { listenAddresses } from './configValidation.ts';

/**
 * The directory that holds the key files, given the config's path. Its name contains a dot, so it
 * cannot collide with a node's data directory.
 */
export const keysFolder = (configPath: string): string =>
  `${configPath.replace(/\.json$/, '')}.keys`;

/**
 * The file with the certificate authority's private key. Keep it off the region's machines: its
 * holder can impersonate any of them.
 */
export const authorityFile = 'authority.pem';

export const keyFile = (role: KeyRole, name: string): string =>
  role === 'node' || role === 'metadata' ? `${name}.${role}.pem` : `${name}.pem`;

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));

/** The region's listen addresses that other machines can reach. */
export const externalAddresses = (region: RegionConfig): readonly string[] =>
  listenAddresses(region).flatMap(({ address: { host, port } }) =>
    isLoopback(host) ? [] : [`${host}:${port}`],
  );

interface ProcessKeysOptions {
  readonly region: RegionConfig;
  /** Path of the region's config. */
  readonly config: string;
  readonly role: KeyRole;
  readonly name: string;
  /** True if this is the first start of a region that persists its data. */
  readonly isNew?: boolean;
  /** Receives warnings at startup, and later ones about the keys. */
  readonly warn?: (message: string) => void;
}

/** Loads a process's keys. Returns undefined if the region does not use mTLS. */
export function loadProcessKeys(options: ProcessKeysOptions): KeyRing | undefined {
  const { region, config, role, name } = options;
  const path = join(keysFolder(config), keyFile(role, name));
  if (existsSync(path)) {
    const keys = checkKeyOwner(new KeyFile(path, region.keys === 'offered'), path, options);
    if (keys.isOptional) checkOptionalTls(options);
    if (options.warn !== undefined) warnAboutKeyProblems(keys, options.warn);
    return keys;
  }
  if (existsSync(keysFolder(config)) || region.keys !== undefined)
    throw new BadConfig(`the region uses mTLS, but ${path} is missing. ${keysHint(config)}`);
  checkPlainText(options);
  return undefined;
}

/** This is no flag or config key, because the last release would refuse those after a rollback. */
const plainTextVariable = 'TRIAD_ALLOW_PLAINTEXT';

const keysHint = (config: string): string =>
  `Run \`triad keys --config ${config}\` and copy each machine's file to it.`;

/** Throws if a region may not run without keys. */
export function checkPlainText(options: Omit<ProcessKeysOptions, 'role' | 'name'>): void {
  const { region, config, isNew = false, warn } = options;
  const [externalAddress] = externalAddresses(region);
  if (externalAddress === undefined) return;
  const problem =
    `${externalAddress} can be reached from other machines, and the region has no mTLS ` +
    `certificates: anyone who can connect can read and write. ${keysHint(config)}`;
  if (isNew) throw new BadConfig(problem);
  if (process.env[plainTextVariable] !== '1')
    throw new BadConfig(
      `${problem} To go on without them, set ${plainTextVariable}=1 for every triad process.`,
    );
  warn?.(problem);
}

/**
 * Warns that optional mTLS gives no protection. Throws for a new region that other machines can
 * reach, because that mode is only for migrating a running region.
 */
function checkOptionalTls({ region, isNew = false, warn }: ProcessKeysOptions): void {
  const problem =
    'mTLS is optional (`"keys": "offered"`): anyone who can connect ' +
    'can read and write without a certificate';
  const remedy = 'set `"keys": "required"` in the config';
  if (isNew && externalAddresses(region).length > 0)
    throw new BadConfig(
      `${problem}. That mode is only for migrating an existing region: ${remedy}.`,
    );
  warn?.(`${problem}. Once all processes and clients have certificates, ${remedy} and restart.`);
}

/** Rejects another process's key file, because peers would not accept this process with it. */
function checkKeyOwner(
  keys: KeyRing,
  path: string,
  { region: { region }, role, name }: ProcessKeysOptions,
): KeyRing {
  const { identity } = keys;
  if (sameIdentity(identity, { region, role, name })) return keys;
  throw new BadConfig(
    `${path} was issued to ${identity.name} in '${identity.region}', not to ${name} in ` +
      `'${region}'. Give each machine the file that \`triad keys\` created for it.`,
  );
}

/**
 * Loads keys for an operator's command on any of the region's machines. A node's key file is
 * sufficient, because nodes accept the same requests from each other as from the control plane.
 */
export function operatorKeys(region: RegionConfig, configPath: string): KeyRing | undefined {
  const folder = keysFolder(configPath);
  const files = existsSync(folder) ? readdirSync(folder).sort() : [];
  const controlKeyFile = keyFile('control', 'control');
  const file = [controlKeyFile, ...files].find((name) => {
    return files.includes(name) && (name === controlKeyFile || name.endsWith('.node.pem'));
  });
  return file === undefined
    ? undefined
    : new KeyFile(join(folder, file), region.keys === 'offered');
}
