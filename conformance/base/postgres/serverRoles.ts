/**
 * Finds out which roles of a server are in real use.
 *
 * Roles outlive a scratch database, and one that `schema` has created may have the same powers as a real
 * one. It therefore gets a comment with a hash of its powers, and is the binding's own while they match.
 */
import type { Query } from './connection.ts';

export interface Role {
  readonly oid: string;
  readonly name: string;
  readonly canLogIn: boolean;
  /** Something outside the scratch databases may depend on it. */
  readonly isInUse: boolean;
  /** Whether it owns, or was granted rights on, a database, a tablespace or a parameter. */
  readonly ownsShared: boolean;
  readonly hasSharedRights: boolean;
  readonly memberOf: readonly string[];
}

export interface ServerFacts {
  /** The name of the scratch database. */
  readonly database: string;
  readonly user: string;
  readonly roles: readonly Role[];
}

/**
 * The powers of the role `r` that no database records, or NULL: its predefined roles, its attributes and
 * those of its groups, and the logins that it has as members, since pg_hba.conf may name a group.
 */
const powersSql = `(SELECT string_agg(power, ',' ORDER BY power) FROM (
    SELECT concat(g.oid, g.rolsuper, g.rolreplication, g.rolcreatedb, g.rolcreaterole, g.rolbypassrls) FROM pg_roles g
      WHERE (g.rolname ~ '^pg_' OR g.rolsuper OR g.rolreplication OR g.rolcreatedb OR g.rolcreaterole
        OR g.rolbypassrls AND r.rolcanlogin) AND pg_has_role(r.oid, g.oid, 'MEMBER')
    UNION SELECT m.oid::text FROM pg_auth_members JOIN pg_roles m ON m.oid = member
      WHERE roleid = r.oid AND m.rolcanlogin AND m.rolname <> session_user) powers (power))`;
const markSql = `'Created for a scratch database of Bisim: ' || md5(${powersSql})`;
const commentSql = `coalesce(shobj_description(r.oid, 'pg_authid'), '')`;

const factsSql = `WITH others AS (SELECT oid FROM pg_database WHERE datname !~ '^bisim_[0-9a-f]{24}$'),
  uses AS (SELECT DISTINCT refobjid AS role, dbid = 0 AS shared, deptype FROM pg_shdepend
    WHERE refclassid = 'pg_authid'::regclass AND (dbid IN (TABLE others)
      OR classid IN ('pg_tablespace'::regclass, to_regclass('pg_parameter_acl'), 'pg_subscription'::regclass)
      OR classid = 'pg_database'::regclass AND objid IN (TABLE others)))
  SELECT current_database(), session_user, json_agg(json_build_object('oid', r.oid, 'name', rolname, 'canLogIn', rolcanlogin,
    'isInUse', is_needed OR has_foreign_powers,
    'ownsShared', (r.oid, true, 'o'::"char") IN (TABLE uses), 'hasSharedRights', (r.oid, true, 'a'::"char") IN (TABLE uses),
    'memberOf', ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid)))
  FROM pg_roles r, LATERAL (SELECT
    rolsuper OR rolname = session_user OR EXISTS (SELECT FROM uses WHERE pg_has_role(r.oid, role, 'MEMBER'))
      OR EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = r.oid AND (datid IS NULL OR datid IN (TABLE others)))
      OR EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = r.oid AND setdatabase IN (TABLE others)),
    coalesce(${markSql} <> ${commentSql}, false)) reasons (is_needed, has_foreign_powers)`;

export async function readServerFacts(query: Query): Promise<ServerFacts> {
  const [database, user, json] = (await query(factsSql))[0]!;
  return { database: database!, user: user!, roles: JSON.parse(json!) as Role[] };
}

/** Marks the roles with powers for which the binding has sent CREATE ROLE, unless they were in use `before`. */
export async function markOwnRoles(
  query: Query,
  before: ServerFacts,
  isCreated: (name: string) => boolean,
): Promise<void> {
  const inUse = before.roles.filter(({ isInUse }) => isInUse).map(({ oid }) => oid);
  const rows = await query(`SELECT rolname, format('COMMENT ON ROLE %I IS %L', rolname, ${markSql})
    FROM pg_roles r WHERE r.oid NOT IN (${inUse.join()}) AND ${markSql} <> ${commentSql}`);
  for (const [name, statement] of rows) {
    // Another thread may be marking it too. A role without a mark is only protected more.
    if (isCreated(name!)) await query(statement!).catch(() => undefined);
  }
}
