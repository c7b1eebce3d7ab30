/** Reads the rows of a scratch database, and restores those that its schema inserted (the seed). */
import pg from 'pg';
import { privilegedSql } from './access.ts';
import { readCatalog, versionSql, type Catalog, type Relation } from './catalog.ts';
import { defaultsSql, type Query } from './connection.ts';

/** By the SQL name of each sequence: the latest value that it has given out, or one less than its next. */
export type SequenceValues = ReadonlyMap<string, number>;

export interface Seed {
  /** By the SQL name of each table that has rows: an array literal of them. */
  readonly rows: ReadonlyMap<string, string>;
  /** By the SQL name of each sequence: the arguments with which `setval` restores it. */
  readonly positions: ReadonlyMap<string, string>;
  readonly sequenceValues: SequenceValues;
}

export interface Contents {
  readonly catalog: Catalog;
  /** For each table of the catalog, its rows as a JSON array. */
  readonly rows: readonly string[];
  readonly sequenceValues: SequenceValues;
}

const pageBytes = 8_192;

const arraySql = (relations: readonly Relation[], toSql: (relation: Relation) => string): string =>
  `to_json(ARRAY[${relations.map((each) => `(${toSql(each)})::text`).join()}]::text[])`;

const sequenceValueSql = ({ sqlName }: Relation): string =>
  `SELECT last_value - (NOT is_called)::int FROM ${sqlName}`;

const parseArray = (json: string | undefined): string[] => JSON.parse(json!) as string[];

function byName<T>(relations: readonly Relation[], values: readonly T[]): Map<string, T> {
  return new Map(
    relations.flatMap(({ sqlName }, i) => (values[i] === null ? [] : [[sqlName, values[i]!]])),
  );
}

export class Tables {
  private constructor(
    public catalog: Catalog,
    readonly seed: Seed,
  ) {}

  /** Databases with one schema share a `seed`, since a migration may insert the real time. */
  static async open(query: Query, getSeed: (own: Seed) => Seed): Promise<Tables> {
    const catalog = await readCatalog(query);
    const { relations, tables, sequences } = catalog;
    const columns = [
      arraySql(tables, ({ sqlName }) => `SELECT array_agg(_row.*) FROM ONLY ${sqlName} _row`),
      arraySql(sequences, (each) => `SELECT last_value || ', ' || is_called FROM ${each.sqlName}`),
      arraySql(sequences, sequenceValueSql),
    ];
    // New statistics could change a plan, and with it the order of rows and locks.
    const noAnalyze = tables.map(
      ({ sqlName }) => `ALTER TABLE ${sqlName} SET (autovacuum_enabled = off)`,
    );
    const [row] = await query(privilegedSql(relations, ...noAnalyze, `SELECT ${columns.join()}`));
    const seed = {
      rows: byName(tables, parseArray(row![0])),
      positions: byName(sequences, parseArray(row![1])),
      sequenceValues: byName(sequences, parseArray(row![2]).map(Number)),
    };
    const opened = new Tables(catalog, getSeed(seed));
    if (tables.length > 0) await query(`VACUUM ${tables.map(({ sqlName }) => sqlName).join()}`);
    return opened;
  }

  async read(query: Query): Promise<Contents> {
    const { catalog } = this;
    const { relations, tables, sequences } = catalog;
    const rows = arraySql(
      tables,
      ({ sqlName }) =>
        `SELECT coalesce(json_agg(to_jsonb(_row.*)), '[]') FROM ONLY ${sqlName} _row`,
    );
    const select = `SELECT ${versionSql}, ${rows}, ${arraySql(sequences, sequenceValueSql)}`;
    const [row] = await query(privilegedSql(relations, select));
    if (await this.#refresh(query, catalog, row![0]!)) return this.read(query);
    const sequenceValues = byName(sequences, parseArray(row![2]).map(Number));
    return { catalog, rows: parseArray(row![1]), sequenceValues };
  }

  /**
   * TRUNCATE would cost an fsync for each index. After DELETE alone, new rows would fill the gaps of
   * earlier runs, and a query without ORDER BY would return them in another order. VACUUM prevents that.
   */
  async reset(query: Query): Promise<void> {
    const { catalog, seed } = this;
    const { relations, tables, sequences } = catalog;
    const deletion = changeSql(tables, ({ sqlName }) => `DELETE FROM ONLY ${sqlName}`);
    const bytes = arraySql(tables, (each) => `pg_relation_size(${pg.escapeLiteral(each.sqlName)})`);
    const [row] = await query(privilegedSql(relations, deletion, `SELECT ${versionSql}, ${bytes}`));
    if (await this.#refresh(query, catalog, row![0]!)) return this.reset(query);
    const sizes = parseArray(row![1]).map(Number);
    const used = tables.filter((_, i) => sizes[i]! > 0).map(({ sqlName }) => sqlName);
    const shrinks = sizes.some((size) => size > pageBytes);
    if (used.length > 0)
      await query(
        `VACUUM (INDEX_CLEANUP on, PROCESS_TOAST off, TRUNCATE ${shrinks}) ${used.join()}`,
      );
    const positions = sequences.map(({ sqlName, startValue }) => {
      const position = seed.positions.get(sqlName) ?? `${startValue!}, false`;
      return `SELECT setval(${pg.escapeLiteral(sqlName)}, ${position})`;
    });
    const seeded = tables.filter(({ sqlName }) => seed.rows.has(sqlName));
    const insertion = changeSql(seeded, (table) => insertSql(table, seed.rows.get(table.sqlName)!));
    const views = relations.filter(({ kind }) => kind === 'm');
    const refreshes = views.map(({ sqlName }) => `REFRESH MATERIALIZED VIEW ${sqlName}`);
    // Constraints and views may call functions that need the search path. Policies apply to views.
    const steps = [defaultsSql('search_path'), insertion, ...positions, 'RESET bisim.adapter'];
    await query(privilegedSql(relations, ...steps, ...refreshes));
  }

  /** Returns whether the code has changed the catalog since `used` was read. */
  async #refresh(query: Query, used: Catalog, version: string): Promise<boolean> {
    if (version === used.version) return false;
    this.catalog = await readCatalog(query);
    return true;
  }
}

function insertSql({ sqlName, columns }: Relation, rows: string): string {
  const names = columns.flatMap((column) => (column.inputs ? [] : column.sqlName)).join();
  return `INSERT INTO ${sqlName} (${names}) OVERRIDING SYSTEM VALUE
    SELECT ${names} FROM unnest(${pg.escapeLiteral(rows)}::${sqlName}[])`;
}

/** Changes the tables without triggers and rules, in one statement so that foreign keys hold at its end. */
function changeSql(tables: readonly Relation[], toSql: (table: Relation) => string): string {
  if (tables.length === 0) return '';
  const toggles = (isOn: boolean): string[] =>
    tables.flatMap(({ sqlName, hooks }) =>
      hooks.map(([hook, enable]) => `ALTER TABLE ${sqlName} ${isOn ? enable : 'DISABLE'} ${hook}`),
    );
  const change = `WITH ${tables.map((table, i) => `t${i} AS (${toSql(table)})`).join()} SELECT`;
  return ['SET CONSTRAINTS ALL IMMEDIATE', ...toggles(false), change, ...toggles(true)].join(';');
}
