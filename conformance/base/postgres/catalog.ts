/** Reads what the schema has created. */
import { exemptionSql, privilegedSql } from './access.ts';
import type { Query } from './connection.ts';

export interface Column {
  readonly name: string;
  readonly sqlName: string;
  /** `tableID.columnID`, as in the fields of a result. */
  readonly fieldId: string;
  /** If it is a generated column, the columns from which the server computes it. */
  readonly inputs: readonly string[] | null;
  /** The sequence from which it takes its default. */
  readonly sequence: string | null;
  /** The target of its foreign key, or else the column that it inherits. */
  readonly references: readonly [table: string, column: string] | null;
}

export interface Relation {
  /** As in `pg_class`: a table, a partitioned table, a sequence or a materialized view. */
  readonly kind: 'r' | 'p' | 'S' | 'm';
  /** With its schema, unless that is `public`. */
  readonly name: string;
  readonly sqlName: string;
  readonly columns: readonly Column[];
  /** The `name` of the whole table if this is a partition, and otherwise its own. */
  readonly root: string;
  /** The user's enabled triggers and rules, as in `['RULE keep', 'ENABLE ALWAYS']`. */
  readonly hooks: readonly (readonly [hook: string, enable: string])[];
  /** The rights of an owner that the user lacks, as in `UPDATE,DELETE`. */
  readonly revoked: string | null;
  readonly startValue: string | null;
}

export interface Catalog {
  /** The result of `versionSql`, which changes when the code creates a table or restricts one. */
  readonly version: string;
  readonly relations: readonly Relation[];
  readonly tables: readonly Relation[];
  readonly sequences: readonly Relation[];
  readonly serials: readonly string[];
}

export const versionSql = `(SELECT concat_ws(' ', max(oid), sum(oid::int8) FILTER (WHERE relrowsecurity AND row_security_active(oid)),
  (SELECT sum(xmin::text::int8) FROM pg_policy), (SELECT max(oid) FROM pg_rewrite)) FROM pg_class)`;

const shortName = "CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || relname";
const nameOf = (oid: string, form = "format('%I.%I', nspname, relname)"): string =>
  `(SELECT ${form} FROM pg_class x JOIN pg_namespace y ON y.oid = x.relnamespace WHERE x.oid = ${oid})`;

const columnsSql = `SELECT coalesce(json_agg(json_build_object(
    'name', a.attname, 'sqlName', quote_ident(a.attname), 'fieldId', c.oid || '.' || a.attnum,
    'inputs', (
      SELECT ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND adbin::text LIKE '%:varattno ' || attnum || ' %' ORDER BY attname)
      FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum AND a.attgenerated <> ''),
    'sequence', coalesce(pg_get_serial_sequence(${nameOf('c.oid')}, a.attname), (
      SELECT ${nameOf('s.seqrelid')} FROM pg_attrdef f
      JOIN pg_depend d ON d.classid = 'pg_attrdef'::regclass AND d.objid = f.oid
      JOIN pg_sequence s ON s.seqrelid = d.refobjid
      WHERE f.adrelid = c.oid AND f.adnum = a.attnum AND s.seqrelid <> '_bisim.draws'::regclass LIMIT 1)),
    'references', coalesce((
      SELECT json_build_array(${nameOf('k.confrelid')}, r.attname) FROM pg_constraint k
      JOIN pg_attribute r ON r.attrelid = k.confrelid AND r.attnum = k.confkey[array_position(k.conkey, a.attnum)]
      WHERE k.conrelid = c.oid AND k.contype = 'f' LIMIT 1), (
      SELECT json_build_array(${nameOf('inhparent')}, attname) FROM pg_inherits
      JOIN pg_attribute ON attrelid = inhparent AND attname = a.attname WHERE inhrelid = c.oid LIMIT 1))
  ) ORDER BY a.attnum), '[]')
  FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped`;

const hooksSql = `SELECT coalesce(json_agg(json_build_array(hook, CASE mode WHEN 'A' THEN 'ENABLE ALWAYS' ELSE 'ENABLE' END)), '[]')
  FROM (SELECT format('TRIGGER %I', tgname), tgenabled FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal
    UNION ALL SELECT format('RULE %I', rulename), ev_enabled FROM pg_rewrite WHERE ev_class = c.oid
  ) hooks (hook, mode) WHERE mode IN ('O', 'A')`;

const revokedSql = `SELECT string_agg(name, ',') FROM unnest('{SELECT,UPDATE,INSERT,DELETE}'::text[]) name
  WHERE (c.relkind <> 'S' OR name IN ('SELECT', 'UPDATE')) AND NOT has_table_privilege(c.oid, name)`;

/** The tables of extensions are left alone. */
const relationsSql = `SELECT ${versionSql}, json_agg(json_build_object(
    'kind', c.relkind, 'sqlName', format('%I.%I', n.nspname, c.relname),
    'name', ${shortName}, 'root', ${nameOf('coalesce(pg_partition_root(c.oid), c.oid)', shortName)},
    'columns', (${columnsSql}), 'hooks', (${hooksSql}), 'revoked', (${revokedSql}),
    'startValue', (SELECT seqstart::text FROM pg_sequence WHERE seqrelid = c.oid)
  ) ORDER BY c.oid)
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p', 'S', 'm') AND n.nspname !~ '^(pg_|information_schema$)' AND NOT EXISTS (
    SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;

/** Also exempts the adapter from the row security that it finds. */
export async function readCatalog(query: Query): Promise<Catalog> {
  const [row] = await query(privilegedSql([], exemptionSql, relationsSql));
  const relations = JSON.parse(row![1]!) as Relation[];
  const ofKind = (kind: Relation['kind']): Relation[] => relations.filter((r) => r.kind === kind);
  const serials = relations.flatMap(({ columns }) => {
    const isSerial = (name: string): boolean => columns.some((c) => c.name === name && c.sequence);
    return columns.filter((c) => (c.inputs ?? [c.name]).every(isSerial)).map((c) => c.fieldId);
  });
  return { version: row![0]!, relations, tables: ofKind('r'), sequences: ofKind('S'), serials };
}
