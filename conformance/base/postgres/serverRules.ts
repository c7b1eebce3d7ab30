/**
 * Decides whether one statement reaches beyond the scratch database. The rules catch accidents, such
 * as a set-up script that was written for `psql`. They are no sandbox.
 */
import type { Query } from './connection.ts';
import { computed, keyOf } from './sqlTokens.ts';

export type Objection = readonly [reason: string, next: string];

interface Role {
  readonly name: string;
  readonly canLogIn: boolean;
  /** It has rights or objects outside the scratch databases, or is the user of the URL. */
  readonly isInUse: boolean;
  /** Whether it owns, or was granted rights on, a database or a tablespace. */
  readonly ownsShared: boolean;
  readonly hasSharedRights: boolean;
  readonly memberOf: readonly string[];
}

const factsSql = `WITH others AS (SELECT oid FROM pg_database WHERE datname !~ '^bisim_[0-9a-f]{24}$'),
  uses AS (SELECT DISTINCT refobjid AS role, dbid = 0 AS shared, deptype FROM pg_shdepend
    WHERE refclassid = 'pg_authid'::regclass AND (dbid IN (TABLE others) OR classid = 'pg_tablespace'::regclass
      OR classid = 'pg_database'::regclass AND objid IN (TABLE others)))
  SELECT current_database(), session_user, json_agg(json_build_object('name', rolname, 'canLogIn', rolcanlogin,
    'isInUse', rolsuper OR rolname = session_user OR EXISTS (SELECT FROM uses WHERE pg_has_role(r.oid, role, 'MEMBER')),
    'ownsShared', (r.oid, true, 'o'::"char") IN (TABLE uses), 'hasSharedRights', (r.oid, true, 'a'::"char") IN (TABLE uses),
    'memberOf', ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid)))
  FROM pg_roles r`;

const leaveOut = 'Leave it out when Bisim runs the code.';
const databaseAdvice =
  "Leave it out: Bisim creates and drops the scratch database itself. To configure that one, write DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET …', current_database()); END $$.";
const roleAdvice =
  'Leave it out, or use a role that no other database uses, and send its CREATE ROLE in every run of `schema`, if need be in a DO block. ALTER ROLE … IN DATABASE may name the scratch database.';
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

  private constructor(
    readonly database: string,
    readonly user: string,
    private readonly roles: ReadonlyMap<string, Role>,
  ) {}

  static async read(query: Query): Promise<ServerRules> {
    const [database, user, json] = (await query(factsSql))[0]!;
    const roles = new Map((JSON.parse(json!) as Role[]).map((role) => [keyOf(role.name), role]));
    for (const alias of ['current_user', 'current_role', 'session_user'])
      roles.set(alias, roles.get(keyOf(user!))!);
    return new ServerRules(database!, user!, roles);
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
        const role = this.roles.get(name);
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
