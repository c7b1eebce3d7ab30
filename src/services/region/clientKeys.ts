/**
 * The keys of DynamoDB's clients, and the tables that they are for: from a file of profiles, as AWS's programs have
 * it, with `triad_read` and `triad_write` beside a key. What must hold: a key without either may do all.
 */
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'ini';
import { FileAgain } from '../../world/fileAgain.ts';
import type { Warn } from '../../world/fileAgain.ts';
import { BadConfig } from './regionConfig.ts';

/** Where the control plane tells them. */
export const accessPage = '/access';

/** Names of tables; `*` stands for any letters. Undefined: all tables. */
export interface Rights {
  readonly read: readonly string[];
  /** They may be read, too. */
  readonly write: readonly string[];
}

export interface ClientKey {
  readonly profile: string;
  readonly keyId: string;
  readonly secret: string;
  readonly rights?: Rights;
}

export interface ClientKeys {
  /** Its secret. */
  get(keyId: string): string | undefined;
  /** Undefined: it may do all. */
  rightsOf(keyId: string): Rights | undefined;
  /** Nobody can tell now who has a key. */
  readonly isBlind?: boolean;
}

const isSection = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const listIn = (value: unknown): readonly string[] =>
  (typeof value === 'string' ? value : '').split(/[\s,]+/).filter((name) => name !== '');

/** The settings that AWS's programs read from a profile. triad uses only the first two. */
const awsSettings = new Set(
  `aws_access_key_id aws_secret_access_key aws_session_token aws_security_token aws_account_id
  account_id_endpoint_mode api_versions auth_scheme_preference ca_bundle cli_auto_prompt
  cli_binary_format cli_history cli_pager cli_timestamp_format credential_process credential_source
  defaults_mode disable_request_compression duration_seconds endpoint_discovery_enabled endpoint_url
  external_id ignore_configured_endpoint_urls max_attempts metadata_service_num_attempts
  metadata_service_timeout mfa_serial output parameter_validation region
  request_checksum_calculation request_min_compression_size_bytes response_checksum_validation
  retry_mode role_arn role_session_name sdk_ua_app_id services sigv4a_signing_region_set
  source_profile sso_account_id sso_region sso_registration_scopes sso_role_name sso_session
  sso_start_url sts_regional_endpoints tcp_keepalive use_dualstack_endpoint use_fips_endpoint
  web_identity_token_file`.split(/\s+/),
);

const settingsIn = (section: Readonly<Record<string, unknown>>): readonly string[] =>
  Object.keys(section).filter((name) => !isSection(section[name]));

/** A key without rights may do everything, so a misspelt line must not be ignored. */
function rightsIn(
  section: Readonly<Record<string, unknown>>,
  profile: string,
): Pick<ClientKey, 'rights'> {
  const { triad_read: read, triad_write: write, ...others } = section;
  const unknown = settingsIn(others).find((name) => !awsSettings.has(name));
  if (unknown !== undefined) {
    // The line may be a secret that has lost its name, and this message is logged.
    const shown = /^[a-z]+(?:[_. -][a-z]+)*(?![\w/+])/i.exec(unknown)?.[0].slice(0, 32);
    throw new Error(
      `unknown setting ${shown === undefined ? '' : `${shown} `}in [${profile}]; expected ` +
        'triad_read = TABLES, triad_write = TABLES or an AWS setting. Begin comments with #',
    );
  }
  if (read === undefined && write === undefined) return {};
  return { rights: { read: listIn(read), write: listIn(write) } };
}

/** Rights under a misspelt heading, or above the first, would leave their key unrestricted. */
function refuseStrayRights(section: Readonly<Record<string, unknown>>, profile: string): void {
  const stray = settingsIn(section).find((name) => /^triad|[_.-](read|write)s?$/i.test(name));
  if (stray === undefined) return;
  const where = profile === '' ? 'before the first profile' : `in [${profile}]`;
  throw new Error(`${stray} ${where} belongs to no key; move it beside aws_access_key_id`);
}

/** A point in a profile's name makes a section within a section of it. */
function keysIn(section: Readonly<Record<string, unknown>>, profile = ''): readonly ClientKey[] {
  const { aws_access_key_id: keyId, aws_secret_access_key: secret } = section;
  const isPair = typeof keyId === 'string' && typeof secret === 'string';
  if (!isPair && (keyId !== undefined || secret !== undefined))
    throw new Error(`[${profile}] needs both aws_access_key_id and aws_secret_access_key`);
  if (!isPair) refuseStrayRights(section, profile);
  const within = Object.entries(section).flatMap(([name, value]) =>
    isSection(value) ? keysIn(value, profile === '' ? name : `${profile}.${name}`) : [],
  );
  // Anybody could sign with an empty secret.
  return isPair && secret !== ''
    ? [{ profile, keyId, secret, ...rightsIn(section, profile) }, ...within]
    : within;
}

/** As for AWS's programs, a comment begins after a space: `ini` would cut a secret short at any `#` or `;`. */
const withWholeSecrets = (text: string): string =>
  text.replace(/(?<=^[ \t]*aws_secret_access_key[ \t]*=[ \t]*)[^\s"'#;]\S*/gm, (secret) =>
    secret.replace(/(?<!\\)[#;]/g, '\\$&'),
  );

/** Either one would be taken for the other. */
function refuseTwice(keys: readonly ClientKey[]): void {
  const byId = new Map<string, ClientKey>();
  for (const key of keys) {
    const first = byId.get(key.keyId) ?? key;
    byId.set(key.keyId, first);
    if (first.secret !== key.secret || !isDeepStrictEqual(first.rights, key.rights))
      throw new Error(
        `[${first.profile}] and [${key.profile}] differ but have the same access key ID`,
      );
  }
}

function readClientKeys([text = '']: readonly string[]): readonly [ClientKey, ...ClientKey[]] {
  const keys = keysIn(parse(withWholeSecrets(text)));
  refuseTwice(keys);
  const [first, ...others] = keys;
  if (first !== undefined) return [first, ...others];
  throw new Error(
    'it has no profile with aws_access_key_id and ' +
      'aws_secret_access_key, in the format of ~/.aws/credentials',
  );
}

/** Read again when it was replaced. Throws `BadConfig`. */
export function clientKeyFile(
  path: string,
  warn?: Warn,
): FileAgain<ReturnType<typeof readClientKeys>> {
  try {
    return new FileAgain([path], readClientKeys, warn);
  } catch (cause) {
    throw new BadConfig(`${path} cannot be used: ${(cause as Error).message}`, { cause });
  }
}

/** Of keys that may change at any time. */
export function clientKeysOf(current: () => readonly ClientKey[]): ClientKeys {
  let all: readonly ClientKey[] | undefined;
  let byId: ReadonlyMap<string, ClientKey> = new Map();
  const find = (keyId: string): ClientKey | undefined => {
    const now = current();
    if (now !== all) {
      all = now;
      byId = new Map(now.toReversed().map((key) => [key.keyId, key]));
    }
    return byId.get(keyId);
  };
  return {
    get: (keyId) => find(keyId)?.secret,
    rightsOf: (keyId) => find(keyId)?.rights,
  };
}
