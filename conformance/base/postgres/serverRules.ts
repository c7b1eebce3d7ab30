/**
 * Decides whether one statement reaches beyond the scratch database. The rules catch accidents, such
 * as a set-up script that was written for `psql`. They are no sandbox.
 *
 * - Databases. Refused: creating, dropping or renaming one, and \connect; ALTER, COMMENT, SECURITY
 *   LABEL, GRANT and REVOKE on another. Allowed: ALTER, COMMENT, SECURITY LABEL, GRANT and REVOKE
 *   on the scratch database.
 * - Roles. Refused: ALTER, DROP and COMMENT on a shared role; ALTER ROLE ALL. Allowed: CREATE
 *   ROLE; ALTER ROLE … IN DATABASE on the scratch database; DROP ROLE IF EXISTS of a role that is
 *   not in use.
 * - Membership. Refused: adding a shared role to, or removing it from, a role that is in use or
 *   predefined. Allowed: granting any role to the user of the URL.
 * - Ownership. Refused: REASSIGN OWNED if the role owns another database or a tablespace; DROP
 *   OWNED if it was granted rights on one. Allowed: REASSIGN OWNED and DROP OWNED for any other
 *   role.
 * - Remote data. Refused: calls of dblink; CREATE SERVER; CREATE SUBSCRIPTION. Allowed: CREATE
 *   EXTENSION; servers of file_fdw.
 * - The server. Refused: ALTER SYSTEM; rights on parameters; ALTER and REVOKE on a tablespace;
 *   COPY to a file or with a program; lo_export; pg_drop_replication_slot. Allowed: creating a
 *   tablespace, and dropping an empty one.
 * - Catalogs. Refused: writes to the catalogs of databases, roles and tablespaces; ending or
 *   cancelling sessions by datname. Allowed: the same statements, if restricted by datname =
 *   current_database().
 *
 * A role is in use if it is a superuser or the user of the URL, or has objects, rights, settings
 * or a session outside the scratch databases. So is one with a predefined role, an attribute such
 * as REPLICATION or CREATEDB, or a login as a member, unless `schema` created it that way through
 * its pool. It is shared if it is in use, or if it could log in before the run and the binding has
 * sent no CREATE ROLE for it.
 *
 * A name may be computed with `format`, `concat`, `quote_ident`, `||`, variables and arguments.
 * The statements above are refused if they compute one in another way. The exception is the name
 * of a role, if the binding also creates roles under computed names.
 */
import type { Query } from './connection.ts';
import { markOwnRoles, type Role, type ServerFacts } from './serverRoles.ts';
import { computed, keyOf } from './sqlTokens.ts';

export type Objection = readonly [reason: string, next: string];

const leaveOut = 'Leave it out when Bisim runs the code.';
const databaseAdvice =
  "Leave it out: Bisim creates and drops the scratch database itself. To configure that one, write DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET …', current_database()); END $$.";
const roleAdvice =
  'Leave it out, or use a role that no other database uses, and send its CREATE ROLE in every run of `schema`, if need be in a DO block. ALTER ROLE … IN DATABASE may name the scratch database. If only an earlier run has left the role behind, drop it yourself.';
const serverChange: Objection = ['would change the whole server', leaveOut];

const list = String.raw`(\S+(?: , \S+)*)`;
/** Tells the keyword in `ON DATABASE shop` from a table or a schema, as in `ON database TO ann`. */
const nameFollows = '(?!(?:to|from|is|[,.]) )';
const always: readonly (readonly [RegExp, Objection])[] = [
  [/^(create|drop) database /, ['would create or drop a database', databaseAdvice]],
  [/^alter database \S+ rename /, ['would rename a database', databaseAdvice]],
  [/^\\ c(onnect)? /, ['is the command of psql that opens another database', databaseAdvice]],
  [/^alter (system|tablespace) /, serverChange],
  [new RegExp(`^(grant|revoke) .* on parameter ${nameFollows}`), serverChange],
  [new RegExp(`^revoke .* on tablespace ${nameFollows}`), serverChange],
  [/^copy .* (to '|program ')/, ['would write a file or run a program on the server', leaveOut]],
  [
    /^create (subscription |server .* wrapper (?!file_fdw))/,
    ['would connect to another database', 'Create ordinary tables in place of the remote ones.'],
  ],
];
const databaseNames = new RegExp(
  String.raw`^(?:alter|alter (?:role|user) \S+ in|(?:comment|security label|grant|revoke)(?: .*)? on) database ${nameFollows}${list}`,
);
const catalogWrite =
  /^(update|delete from|insert into) (only )?(pg_catalog \. )?pg_(database|authid|auth_members|db_role_setting|tablespace) /;
const sessionEnd = /^(?=.*\bpg_(terminate|cancel)_backend \().* datname /;
const roleChange = new RegExp(
  `^(?:alter|drop|comment on) (?:role|user|group) (if exists )?${list}`,
);
const ownedChange = new RegExp(`^(drop|reassign) owned by ${list}`);
const membership = new RegExp(
  String.raw`^(grant|revoke) (?:\S+ option for )?${list} (?:to|from) ${list}`,
);

export function objectionToCall(name: string): Objection | undefined {
  if (/^dblink(_exec|_connect|_connect_u)?$/.test(name))
    return ['would open a connection of its own', 'Use a second client of the scratch pool.'];
  return /^(lo_export|pg_drop_replication_slot)$/.test(name) ? serverChange : undefined;
}

export class ServerRules {
  /** Roles outlive a scratch database, so the binding's own may exist from an earlier run. */
  readonly #createdRoles = new Set<string>();

  readonly database: string;
  readonly user: string;
  readonly #roles: Map<string, Role>;

  constructor(readonly facts: ServerFacts) {
    this.database = facts.database;
    this.user = facts.user;
    this.#roles = new Map(facts.roles.map((role) => [keyOf(role.name), role]));
    for (const alias of ['current_user', 'current_role', 'session_user'])
      this.#roles.set(alias, this.#roles.get(keyOf(facts.user))!);
  }

  /** Lets later runs change the roles that this one has created. */
  async markCreatedRoles(query: Query): Promise<void> {
    if (this.#createdRoles.size === 0) return;
    await markOwnRoles(query, this.facts, (name) => this.#createdRoles.has(keyOf(name)));
  }

  /** `keys` are those of the statement's tokens, and `datname` is what it equates that column with. */
  objectionTo(keys: string, datname: () => string): Objection | undefined {
    const found = always.find(([pattern]) => pattern.test(keys));
    if (found !== undefined) return found[1];
    const selectsDatabases = catalogWrite.test(keys) || sessionEnd.test(keys);
    const names = selectsDatabases ? [datname()] : databaseNames.exec(keys)?.[1]!.split(' , ');
    if (names === undefined) return this.#objectionToRoles(keys);
    if (names.every((name) => name === this.database)) return undefined;
    return names.includes(computed)
      ? ['may change another database, since it does not name the scratch one', databaseAdvice]
      : ['would change another database', databaseAdvice];
  }

  #objectionToRoles(keys: string): Objection | undefined {
    const created = /^create (?:role|user|group) (\S+)/.exec(keys)?.[1];
    if (created !== undefined) this.#createdRoles.add(created);
    return this.#changesSharedRole(keys)
      ? ['would change a role on which other databases may depend', roleAdvice]
      : undefined;
  }

  #changesSharedRole(keys: string): boolean {
    const some = (names: string, test: (role: Role) => boolean): boolean =>
      names.split(' , ').some((name) => {
        const role = this.#roles.get(name);
        if (role !== undefined) return test(role);
        return name === 'all' || (name === computed && !this.#createdRoles.has(name));
      });
    const isShared = ({ name, isInUse, canLogIn }: Role): boolean =>
      isInUse || (canLogIn && !this.#createdRoles.has(keyOf(name)));

    const [, ifExists, changed] = roleChange.exec(keys) ?? [];
    // A script drops the role of its last run before it creates it again.
    if (changed) return some(changed, ifExists ? ({ isInUse }) => isInUse : isShared);
    const [, verb, owners] = ownedChange.exec(keys) ?? [];
    if (owners)
      return some(owners, (role) => (verb === 'drop' ? role.hasSharedRights : role.ownsShared));
    const [, direction, groups, members] = membership.exec(keys) ?? [];
    if (!groups || !members) return false;
    const hasRights = (group: Role): boolean => group.isInUse || group.name.startsWith('pg_');
    if (!some(groups, hasRights)) return false;
    if (direction === 'revoke') return some(members, isShared);
    // SET ROLE needs the user of the URL to be a member.
    const gainsRights = ({ name, memberOf }: Role): boolean =>
      name !== this.user &&
      some(groups, (group) => hasRights(group) && !memberOf.includes(group.name));
    return some(members, (member) => isShared(member) && gainsRights(member));
  }
}
