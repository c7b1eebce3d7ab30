/**
 * The endpoint's access keys and TLS certificate. Both come from files that are reloaded when they
 * are replaced.
 *
 * Invariant: An endpoint that other machines can reach uses TLS. Unless authentication is disabled,
 * it also does not accept the public default access key.
 */
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import { clientKeyFile, clientKeysOf } from './clientKeys.ts';
import type { ClientKeys } from './clientKeys.ts';
import { BadConfig } from './regionConfig.ts';
import { isLoopback } from './regionKeys.ts';
import { FileAgain } from '../../world/fileAgain.ts';
import type { Warn } from '../../world/fileAgain.ts';
import { readCertificate } from '../../world/keys.ts';
import type { Address } from '../../world/wire.ts';

/** The default listen address of an endpoint. */
export const loopback = '127.0.0.1';

export interface AccessFlags {
  readonly host: string;
  readonly auth: boolean;
  /** Path to an AWS credentials file. */
  readonly credentials?: string;
  /** Whether to fetch the access keys from the control plane. */
  readonly authority?: boolean;
  readonly certificate?: string;
  readonly certificateKey?: string;
}

export interface Access {
  /** If undefined, and the keys do not come from the control plane, authentication is disabled. */
  readonly secrets?: ClientKeys;
  /** Whether the access keys are fetched from the control plane. */
  readonly isAsked?: boolean;
  /** If undefined, the endpoint uses plain HTTP. */
  readonly certificate?: { readonly current: SecureContextOptions };
  /** The profile of the first key, if a credentials file was given. */
  readonly profile?: string;
}

/** The default access key of a region on one machine. It guards against accidental access only. */
export const localKey = 'local';
export const localKeys = clientKeysOf(() => local);
const local = [{ profile: localKey, keyId: localKey, secret: localKey }] as const;

function fileOf<T>(
  paths: readonly string[],
  read: (texts: readonly string[]) => T,
  warn?: Warn,
): FileAgain<T> {
  try {
    return new FileAgain(paths, read, warn);
  } catch (cause) {
    const message = `${paths.join(' with ')} cannot be used: ${(cause as Error).message}`;
    throw new BadConfig(message, { cause });
  }
}

function certificateOf(flags: AccessFlags, warn?: Warn): Access['certificate'] {
  const { host, certificate, certificateKey } = flags;
  if (certificate !== undefined && certificateKey !== undefined)
    return fileOf([certificate, certificateKey], readCertificate, warn);
  if (certificate !== undefined || certificateKey !== undefined)
    throw new BadConfig('--certificate and --certificate-key must be given together.');
  if (isLoopback(host)) return undefined;
  throw new BadConfig(
    `${host} can be reached from other machines, and plain HTTP is not ` +
      'encrypted. Pass --certificate and --certificate-key.',
  );
}

type Keys = Pick<Access, 'secrets' | 'profile' | 'isAsked'>;

function secretsOf({ host, auth, credentials, authority = false }: AccessFlags, warn?: Warn): Keys {
  if (authority) {
    if (auth && credentials === undefined) return { isAsked: true };
    throw new BadConfig(
      '--authority fetches access keys from the control plane: omit --credentials and --no-auth.',
    );
  }
  if (credentials !== undefined) {
    if (!auth) throw new BadConfig('--no-auth disables authentication: omit --credentials.');
    const file = clientKeyFile(credentials, warn);
    return { secrets: clientKeysOf(() => file.current), profile: file.current[0].profile };
  }
  if (!auth) return {};
  if (isLoopback(host)) return { secrets: localKeys };
  throw new BadConfig(
    `${host} can be reached from other machines, and the default access key '${localKey}' is ` +
      'public. Pass --credentials with an AWS credentials file, or --no-auth to disable ' +
      'authentication.',
  );
}

/** Throws `BadConfig`. Calls `warn` if a file is later replaced by an unusable one. */
export const accessOf = (flags: AccessFlags, warn?: Warn): Access => {
  const certificate = certificateOf(flags, warn);
  return { ...secretsOf(flags, warn), ...(certificate && { certificate }) };
};

const shellWord = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

const everywhere = ['0.0.0.0', '::'];

export function endpointUrl({ host, port }: Address, scheme = 'http'): string {
  const name = everywhere.includes(host) ? hostname() : host;
  const shown = name.includes(':') ? `[${name}]` : name;
  return `${scheme}://${shown}:${port}`;
}

/** A shell command that sets the environment variables read by all official AWS clients. */
export function clientLine(
  {
    host,
    credentials,
    port,
  }: Pick<AccessFlags, 'host' | 'credentials'> & { readonly port: number },
  { certificate, profile, isAsked }: Pick<Access, 'certificate' | 'profile' | 'isAsked'> = {},
): string {
  const scheme = certificate === undefined ? 'http' : 'https';
  // boto3 and version 1 of the AWS CLI read only AWS_DEFAULT_REGION.
  const beginning =
    `For DynamoDB's clients: export AWS_ENDPOINT_URL_DYNAMODB=${endpointUrl({ host, port }, scheme)} ` +
    'AWS_REGION=local AWS_DEFAULT_REGION=local';
  if (isAsked === true)
    return `${beginning}, with an access key from the control plane's credentials file\n`;
  const keys =
    credentials === undefined || profile === undefined
      ? `AWS_ACCESS_KEY_ID=${localKey} AWS_SECRET_ACCESS_KEY=${localKey}`
      : `AWS_SHARED_CREDENTIALS_FILE=${shellWord(resolve(credentials))} AWS_PROFILE=${shellWord(profile)}`;
  return `${beginning} ${keys}\n`;
}
