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

function rightsIn(section: Readonly<Record<string, unknown>>): Pick<ClientKey, 'rights'> {
  const { triad_read: read, triad_write: write, ...others } = section;
  // Passed over, a slip of the pen would give a key all tables.
  const unknown = Object.keys(others).find((name) => /^triad/i.test(name));
  if (unknown !== undefined && !isSection(others[unknown]))
    throw new Error(`unknown setting ${unknown}; expected triad_read or triad_write`);
  if (read === undefined && write === undefined) return {};
  return { rights: { read: listIn(read), write: listIn(write) } };
}

/** A point in a profile's name makes a section within a section of it. */
function keysIn(section: Readonly<Record<string, unknown>>, profile = ''): readonly ClientKey[] {
  const { aws_access_key_id: keyId, aws_secret_access_key: secret } = section;
  const isPair = typeof keyId === 'string' && typeof secret === 'string';
  if (!isPair && (keyId !== undefined || secret !== undefined))
    throw new Error(`[${profile}] needs both aws_access_key_id and aws_secret_access_key`);
  const within = Object.entries(section).flatMap(([name, value]) =>
    isSection(value) ? keysIn(value, profile === '' ? name : `${profile}.${name}`) : [],
  );
  // Anybody could sign with an empty secret.
  return isPair && secret !== ''
    ? [{ profile, keyId, secret, ...rightsIn(section) }, ...within]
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
