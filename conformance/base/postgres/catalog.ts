/** Reads what the schema has created. */
import type { Query } from './connection.ts';

export interface Column {
  readonly name: string;
  readonly sqlName: string;
  /** The server computes it from other columns. */
  readonly isComputed: boolean;
  /** The sequence from which it takes its default. */
  readonly sequence: string | null;
  /** The target of its foreign key. */
  readonly references: readonly [table: string, column: string] | null;
}

export interface Relation {
  /** As in `pg_class`: a table, a sequence or a materialized view. */
  readonly kind: 'r' | 'S' | 'm';
  /** With its schema, unless that is `public`. */
  readonly name: string;
  readonly sqlName: string;
  readonly columns: readonly Column[];
  /** The enabled triggers of the user, each with the words that enable it again. */
  readonly triggers: readonly (readonly [sqlName: string, enable: string])[];
  readonly startValue: string | null;
}

export interface Catalog {
  /** The result of `versionSql`, which changes when the code creates a table. */
  readonly version: string;
  readonly tables: readonly Relation[];
  readonly sequences: readonly Relation[];
  readonly materializedViews: readonly Relation[];
}

export const versionSql = '(SELECT max(oid) FROM pg_catalog.pg_class)';

const nameOf = (oid: string): string =>
  `(SELECT format('%I.%I', nspname, relname) FROM pg_class x JOIN pg_namespace y ON y.oid = x.relnamespace WHERE x.oid = ${oid})`;

const columnsSql = `SELECT coalesce(json_agg(json_build_object(
    'name', a.attname, 'sqlName', quote_ident(a.attname), 'isComputed', a.attgenerated <> '',
    'sequence', coalesce(pg_get_serial_sequence(${nameOf('c.oid')}, a.attname), (
      SELECT ${nameOf('s.seqrelid')} FROM pg_attrdef f
      JOIN pg_depend d ON d.classid = 'pg_attrdef'::regclass AND d.objid = f.oid
      JOIN pg_sequence s ON s.seqrelid = d.refobjid
      WHERE f.adrelid = c.oid AND f.adnum = a.attnum AND s.seqrelid <> '_bisim.draws'::regclass LIMIT 1)),
    'references', (
      SELECT json_build_array(${nameOf('k.confrelid')}, r.attname) FROM pg_constraint k
      JOIN pg_attribute r ON r.attrelid = k.confrelid AND r.attnum = k.confkey[array_position(k.conkey, a.attnum)]
      WHERE k.conrelid = c.oid AND k.contype = 'f' LIMIT 1)
  ) ORDER BY a.attnum), '[]')
  FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped`;

const triggersSql = `SELECT coalesce(json_agg(json_build_array(quote_ident(tgname),
    CASE tgenabled WHEN 'A' THEN 'ENABLE ALWAYS' ELSE 'ENABLE' END)), '[]')
  FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal AND tgenabled IN ('O', 'A')`;

/** The tables of extensions are left alone. */
const relationsSql = `SELECT ${versionSql}, json_agg(json_build_object(
    'kind', c.relkind, 'sqlName', format('%I.%I', n.nspname, c.relname),
    'name', CASE n.nspname WHEN 'public' THEN '' ELSE n.nspname || '.' END || c.relname,
    'columns', (${columnsSql}), 'triggers', (${triggersSql}),
    'startValue', (SELECT seqstart::text FROM pg_sequence WHERE seqrelid = c.oid)
  ) ORDER BY c.oid)
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'S', 'm') AND n.nspname !~ '^(pg_|information_schema$)' AND NOT EXISTS (
    SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;

export async function readCatalog(query: Query): Promise<Catalog> {
  const [row] = await query(relationsSql);
  const relations = JSON.parse(row![1]!) as Relation[];
  const ofKind = (kind: Relation['kind']): Relation[] => relations.filter((r) => r.kind === kind);
  return {
    version: row![0]!,
    tables: ofKind('r'),
    sequences: ofKind('S'),
    materializedViews: ofKind('m'),
  };
}
