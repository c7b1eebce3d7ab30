/**
 * Replaces the server's clock and randomness, as the runtime replaces those of JavaScript. Otherwise
 * a column with `DEFAULT now()` would differ in every run, and disagree with the code's `new Date()`.
 * The text of each statement is rewritten, because no search path can shadow `CURRENT_TIMESTAMP`.
 */

export const defaultNowMs: number = Date.UTC(2030, 0, 1);
export const drawsSequence = '_bisim.draws';

export const setNowSql = (nowMs: number): string =>
  `SET bisim.now = '${new Date(nowMs).toISOString()}'`;

const now = `coalesce(nullif(current_setting('bisim.now', true), ''), '${new Date(defaultNowMs).toISOString()}')::timestamptz`;
/** A read-only transaction may not advance a sequence. */
const draw = `CASE WHEN current_setting('transaction_read_only')::bool
  THEN (pg_catalog.random() * 2e9)::int8 ELSE nextval('${drawsSequence}') END`;
/** A generated UUID ends in this mark and the number of its draw. */
const uuidMark = 'b151';
const uuid = `(overlay(overlay(left(md5(n::text), 20) PLACING '4' FROM 13) PLACING '8' FROM 17)
  || '${uuidMark}' || lpad(to_hex(n), 8, '0'))::uuid FROM (SELECT ${draw} AS n) AS drawn`;
const random = `('x' || left(md5((${draw})::text), 13))::bit(52)::int8 / 2::float8 ^ 52`;
const isAdapter = "current_setting('bisim.adapter', true) IS NOT DISTINCT FROM 'on'";

const clocks = ['now', 'transaction_timestamp', 'statement_timestamp', 'clock_timestamp'];
const uuids = ['gen_random_uuid', 'uuid_generate_v4'];

const define = (name: string, parameters: string, returns: string, body: string): string =>
  `CREATE FUNCTION _bisim."${name}"(${parameters}) RETURNS ${returns} LANGUAGE sql AS $$ SELECT ${body} $$`;

export const virtualFunctionsSql: string = [
  'CREATE SCHEMA _bisim',
  `CREATE SEQUENCE ${drawsSequence}`,
  'GRANT USAGE ON SCHEMA _bisim TO PUBLIC',
  `GRANT USAGE ON SEQUENCE ${drawsSequence} TO PUBLIC`,
  ...clocks.map((name) => define(name, '', 'timestamptz STABLE', now)),
  define('current_timestamp', 'int = 6', 'timestamptz STABLE', now),
  define('localtimestamp', 'int = 6', 'timestamp STABLE', `${now}::timestamp`),
  define('current_date', '', 'date STABLE', `${now}::date`),
  ...uuids.map((name) => define(name, '', 'uuid', uuid)),
  define('random', '', 'float8', random),
  define('is_adapter', '', 'bool IMMUTABLE', isAdapter),
].join(';\n');

/** The number of the draw that made a UUID, or undefined if the database did not generate it. */
export const drawOf = (text: string): number | undefined =>
  text.length === 36 && text.startsWith(`-${uuidMark}`, 23)
    ? Number.parseInt(text.slice(28), 16)
    : undefined;

const token = new RegExp(
  [
    // The body of a function or of a DO block is code, and any other quoted text is data.
    String.raw`(?<opening>\b(?:AS|DO)\s+(?<bodyTag>\$\w*\$))(?<body>[^]*?)\k<bodyTag>`,
    String.raw`(?<tag>\$(?:[a-z_]\w*)?\$)[^]*?\k<tag>`,
    String.raw`--.*|/\*[^]*?\*/|\bE'(?:\\[^]|[^'\\])*'|'[^']*'|"[^"]*"|\bAS\s+\w+\b(?!\s*\()`,
    String.raw`(?<![.\w$])(?:(?:pg_catalog|public)\.)?(?<call>${[...clocks, ...uuids, 'random'].join('|')})\s*\(\s*\)`,
    String.raw`(?<![.\w$])(?<keyword>current_timestamp|localtimestamp|current_date)\b(?<precision>\s*\(\s*\d\s*\))?`,
  ].join('|'),
  'gi',
);

export function withVirtualFunctions(sql: string): string {
  if (!/now|timestamp|current_date|random|uuid_generate/i.test(sql)) return sql;
  return sql.replaceAll(token, (text: string, ...rest: unknown[]) => {
    const groups = rest.at(-1) as Record<string, string | undefined>;
    const { opening, bodyTag, body, call, keyword, precision = '()' } = groups;
    if (body !== undefined) return `${opening!}${withVirtualFunctions(body)}${bodyTag!}`;
    const name = call ?? keyword;
    return name === undefined ? text : `_bisim."${name.toLowerCase()}"${precision}`;
  });
}
