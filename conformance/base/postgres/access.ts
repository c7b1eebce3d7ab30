/** Lets the adapter's statements past the restrictions of a schema, which still hold for the code. */

/**
 * Adds `OR _bisim.is_adapter()` to row security. Turning that off for each read would need a lock that
 * conflicts with the code's open transactions. The function is IMMUTABLE, so the planner drops one side
 * of the OR: the code keeps its plans, and the adapter evaluates no policy that needs the code's settings.
 */
export const exemptionSql = `DO $$ DECLARE command text; BEGIN FOR command IN
      SELECT format('CREATE POLICY _bisim ON %s USING (_bisim.is_adapter())', oid::regclass)
      FROM pg_class WHERE relrowsecurity AND row_security_active(oid)
        AND oid NOT IN (SELECT polrelid FROM pg_policy WHERE polname = '_bisim')
      UNION ALL
      SELECT format('ALTER POLICY %I ON %s %s (_bisim.is_adapter() OR %s)', polname, polrelid::regclass, clause, test)
      FROM pg_policy, LATERAL (VALUES ('USING', polqual), ('WITH CHECK', polwithcheck)) v (clause, tree), pg_get_expr(tree, polrelid) test
      WHERE NOT polpermissive AND row_security_active(polrelid) AND test NOT LIKE '%_bisim.is_adapter()%'
    LOOP EXECUTE command; END LOOP; END $$`;

/** Overrides the defaults of the database. A serializable read could make the code's transactions fail. */
const settingsSql = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE;
  SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = 0; SET LOCAL TimeZone = 'UTC';
  SET LOCAL row_security = on; SET LOCAL bisim.adapter = 'on';
  SELECT set_config('role', pg_get_userbyid(nspowner), true) FROM pg_namespace WHERE nspname = '_bisim'`;

/**
 * Makes one transaction with all rights on `relations`. They go to a role that the user inherits,
 * since revoking them from the user would also revoke its rights on single columns.
 */
export function privilegedSql(
  relations: readonly { sqlName: string; revoked: string | null }[],
  ...statements: string[]
): string {
  const rights = relations.flatMap(({ sqlName, revoked }) =>
    revoked === null ? [] : `${revoked} ON ${sqlName}`,
  );
  const grants = rights.map((each) => `GRANT ${each} TO pg_database_owner`);
  const revocations = rights.map((each) => `REVOKE ${each} FROM pg_database_owner`);
  return [settingsSql, ...grants, ...statements, ...revocations].join(';');
}
