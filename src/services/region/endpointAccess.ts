/**
 * Loads the client access keys and the TLS certificate of a DynamoDB API endpoint. Both come from
 * files that are reloaded when they are replaced.
 *
 * Invariant: An endpoint that other machines can reach uses TLS. Unless authentication is disabled,
 * it also does not accept the public default access key.
 */
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import { clientKeyFile, createKeyLookup } from './clientKeys.ts';
import type { ClientKeys } from './clientKeys.ts';
import { parseAllowed } from './foreignRequests.ts';
import type { Allowed } from './foreignRequests.ts';
import { BadConfig } from './regionConfig.ts';
import { isLoopback } from './regionKeys.ts';
import { ReloadingFile } from '../../platform/reloadingFile.ts';
import type { Warn } from '../../platform/reloadingFile.ts';
import { readCertificate } from '../../platform/keys.ts';
import type { Address } from '../../platform/wire.ts';

/** The default listen address of an endpoint. */
export const loopback = '127.0.0.1';

export interface AccessFlags {
  readonly host: string;
  /** False if authentication is disabled (the `--no-auth` flag). */
  readonly auth: boolean;
  /** Path to an AWS credentials file. */
  readonly credentials?: string;
  /** Whether to fetch the access keys from the control plane (the `--authority` flag). */
  readonly authority?: boolean;
  readonly certificate?: string;
  readonly certificateKey?: string;
  readonly allowOrigin?: readonly string[];
  readonly allowHost?: readonly string[];
}

export interface Access {
  readonly allowed: Allowed;
  /**
   * The access keys that the endpoint accepts. If this is undefined, and the keys do not come from
   * the control plane either, authentication is disabled.
   */
  readonly secrets?: ClientKeys;
  /** Whether the access keys are fetched from the control plane. */
  readonly usesControlPlaneKeys?: boolean;
  /** If undefined, the endpoint uses plain HTTP. */
  readonly certificate?: { readonly current: SecureContextOptions };
  /** The profile of the first key, if a credentials file was given. */
  readonly profile?: string;
}

/** The default access key of a region on one machine. It guards against accidental access only. */
export const localKey = 'local';
export const localKeys = createKeyLookup(() => localKeyList);
const localKeyList = [{ profile: localKey, keyId: localKey, secret: localKey }] as const;

function watchFiles<T>(
  paths: readonly string[],
  read: (texts: readonly string[]) => T,
  warn?: Warn,
): ReloadingFile<T> {
  try {
    return new ReloadingFile(paths, read, warn);
  } catch (cause) {
    const message = `${paths.join(' with ')} cannot be used: ${(cause as Error).message}`;
    throw new BadConfig(message, { cause });
  }
}

function loadCertificate(flags: AccessFlags, warn?: Warn): Access['certificate'] {
  const { host, certificate, certificateKey } = flags;
  if (certificate !== undefined && certificateKey !== undefined)
    return watchFiles([certificate, certificateKey], readCertificate, warn);
  if (certificate !== undefined || certificateKey !== undefined)
    throw new BadConfig('--certificate and --certificate-key must be given together.');
  if (isLoopback(host)) return undefined;
  throw new BadConfig(
    `${host} can be reached from other machines, and plain HTTP is not ` +
      'encrypted. Pass --certificate and --certificate-key.',
  );
}

type AccessKeySettings = Pick<Access, 'secrets' | 'profile' | 'usesControlPlaneKeys'>;

function loadSecrets(
  { host, auth, credentials, authority = false }: AccessFlags,
  warn?: Warn,
): AccessKeySettings {
  if (authority) {
    if (auth && credentials === undefined) return { usesControlPlaneKeys: true };
    throw new BadConfig(
      '--authority fetches access keys from the control plane: omit --credentials and --no-auth.',
    );
  }
  if (credentials !== undefined) {
    if (!auth) throw new BadConfig('--no-auth disables authentication: omit --credentials.');
    const file = clientKeyFile(credentials, warn);
    return { secrets: createKeyLookup(() => file.current), profile: file.current[0].profile };
  }
  if (!auth) return {};
  if (isLoopback(host)) return { secrets: localKeys };
  throw new BadConfig(
    `${host} can be reached from other machines, and the default access key '${localKey}' is ` +
      'public. Pass --credentials with an AWS credentials file, or --no-auth to disable ' +
      'authentication.',
  );
}

/**
 * Loads the keys and certificate that the flags name, or throws `BadConfig`. Calls `warn` if a file
 * is later replaced by an unusable one.
 */
export const loadEndpointAccess = (flags: AccessFlags, warn?: Warn): Access => {
  const certificate = loadCertificate(flags, warn);
  const allowed = parseAllowed(flags.allowOrigin, flags.allowHost);
  return { allowed, ...loadSecrets(flags, warn), ...(certificate && { certificate }) };
};

const shellQuote = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

const wildcardHosts = ['0.0.0.0', '::'];

export function endpointUrl({ host, port }: Address, scheme = 'http'): string {
  const name = wildcardHosts.includes(host) ? hostname() : host;
  const urlHost = name.includes(':') ? `[${name}]` : name;
  return `${scheme}://${urlHost}:${port}`;
}

/** A shell command that sets the environment variables read by all official AWS clients. */
export function clientSetupLine(
  {
    host,
    credentials,
    port,
  }: Pick<AccessFlags, 'host' | 'credentials'> & { readonly port: number },
  {
    certificate,
    profile,
    usesControlPlaneKeys,
  }: Pick<Access, 'certificate' | 'profile' | 'usesControlPlaneKeys'> = {},
): string {
  const scheme = certificate === undefined ? 'http' : 'https';
  // boto3 and version 1 of the AWS CLI read only AWS_DEFAULT_REGION.
  const prefix =
    `For DynamoDB's clients: export AWS_ENDPOINT_URL_DYNAMODB=${endpointUrl({ host, port }, scheme)} ` +
    'AWS_REGION=local AWS_DEFAULT_REGION=local';
  if (usesControlPlaneKeys === true)
    return `${prefix}, with an access key from the control plane's credentials file\n`;
  const keys =
    credentials === undefined || profile === undefined
      ? `AWS_ACCESS_KEY_ID=${localKey} AWS_SECRET_ACCESS_KEY=${localKey}`
      : `AWS_SHARED_CREDENTIALS_FILE=${shellQuote(resolve(credentials))} AWS_PROFILE=${shellQuote(profile)}`;
  return `${prefix} ${keys}\n`;
}
