/** A payment service on Kysely, with a cache and a provider. `bug` selects one planted mistake. */
import { randomUUID } from 'node:crypto';
import { Kysely, PostgresDialect, sql, type Generated, type PostgresPool } from 'kysely';

export const schema = `
  CREATE TABLE account (name text PRIMARY KEY, balance int NOT NULL, version int NOT NULL DEFAULT 0);
  CREATE TABLE event (key text PRIMARY KEY, at timestamptz NOT NULL DEFAULT now());
  CREATE TABLE hold (id serial PRIMARY KEY, key text UNIQUE NOT NULL, status text NOT NULL);
  INSERT INTO account VALUES ('ann', 20), ('bob', 10);
`;

interface Tables {
  account: { name: string; balance: number; version: number };
  event: { key: string; at: Generated<Date> };
  hold: { id: Generated<number>; key: string; status: string };
}
type Db = Kysely<Tables>;

export type Bug =
  | 'lostUpdate'
  | 'missingLock'
  | 'writeSkew'
  | 'uniqueViolation'
  | 'noRetry'
  | 'deadlock'
  | 'staleCache'
  | 'checkThenAct'
  | 'tornWrite'
  | 'newKey';

/** Keeps the balance with the highest version. */
export class Cache {
  private readonly entries = new Map<string, Tables['account']>();
  get = async (name: string) => this.entries.get(name);
  put = async (row: Tables['account'], isForced: boolean) => {
    if (isForced || row.version > (this.entries.get(row.name)?.version ?? -1))
      this.entries.set(row.name, row);
  };
}

export class Provider {
  readonly payouts = new Map<string, string>();
  pay = async (idempotencyKey: string, hold: string) => void this.payouts.set(idempotencyKey, hold);
}

const amount = 10;

export class Wallet {
  private readonly db: Db;

  constructor(
    pool: PostgresPool,
    private readonly cache: Cache,
    private readonly provider: Provider,
    private readonly bug?: Bug,
  ) {
    this.db = new Kysely({ dialect: new PostgresDialect({ pool }) });
  }

  private account(db: Db, name: string, locks = false) {
    const query = db.selectFrom('account').selectAll().where('name', '=', name);
    return (locks ? query.forUpdate() : query).executeTakeFirstOrThrow();
  }

  private async add(db: Db, name: string, change: number): Promise<void> {
    const balance =
      this.bug === 'lostUpdate'
        ? (await this.account(db, name)).balance + change
        : sql<number>`balance + ${change}`;
    const version = sql<number>`version + 1`;
    await db.updateTable('account').set({ balance, version }).where('name', '=', name).execute();
  }

  /** Credits Ann once for each event. */
  deposit(key: string): Promise<string> {
    const record = async (db: Db): Promise<string> => {
      const insert = db.insertInto('event').values({ key }).returning('key');
      const isNew =
        this.bug === 'uniqueViolation'
          ? !(await db
              .selectFrom('event')
              .select('key')
              .where('key', '=', key)
              .executeTakeFirst()) && (await insert.executeTakeFirst())
          : await insert.onConflict((conflict) => conflict.doNothing()).executeTakeFirst();
      if (!isNew) return 'duplicate';
      await this.add(db, 'ann', amount);
      return 'credited';
    };
    return this.bug === 'tornWrite' ? record(this.db) : this.db.transaction().execute(record);
  }

  transfer(from: string, to: string): Promise<void> {
    return this.db.transaction().execute(async (db) => {
      for (const name of this.bug === 'deadlock' ? [from, to] : [from, to].sort()) {
        const { balance } = await this.account(db, name, this.bug !== 'missingLock');
        if (name === from && balance < amount) throw new Error('insufficient funds');
      }
      for (const name of [from, to].sort())
        await this.add(db, name, name === to ? amount : -amount);
    });
  }

  /** At most one hold is open. */
  async hold(key: string): Promise<{ id: number } | 'refused'> {
    const level = this.bug === 'writeSkew' ? 'repeatable read' : 'serializable';
    const attempt = async (db: Db): Promise<{ id: number } | 'refused'> => {
      const holds = await db.selectFrom('hold').select(['key', 'status']).execute();
      if (holds.some((each) => each.status === 'open' || each.key === key)) return 'refused';
      const insert = db.insertInto('hold').values({ key, status: 'open' });
      return insert.returning('id').executeTakeFirstOrThrow();
    };
    for (;;) {
      try {
        return await this.db.transaction().setIsolationLevel(level).execute(attempt);
      } catch (error) {
        const { code = '' } = error as { code?: string };
        if (this.bug === 'noRetry' || !['40001', '23505'].includes(code)) throw error;
      }
    }
  }

  async capture(key: string): Promise<boolean> {
    const update = this.db.updateTable('hold').set({ status: 'captured' }).where('key', '=', key);
    if (this.bug !== 'checkThenAct')
      return (await update.where('status', '=', 'open').executeTakeFirst()).numUpdatedRows > 0;
    return (await this.statusOf(key)) === 'open' && (await update.execute(), true);
  }

  async settle(key: string): Promise<void> {
    if ((await this.statusOf(key)) !== 'captured') return;
    await this.provider.pay(this.bug === 'newKey' ? randomUUID() : key, key);
    await this.db.updateTable('hold').set({ status: 'settled' }).where('key', '=', key).execute();
  }

  private async statusOf(key: string): Promise<string | undefined> {
    const query = this.db.selectFrom('hold').select('status').where('key', '=', key);
    return (await query.executeTakeFirst())?.status;
  }

  /** A cached balance is valid while its version is current. */
  async balance(name: string): Promise<number> {
    const cached = await this.cache.get(name);
    const query = this.db.selectFrom('account').where('name', '=', name);
    const { version } = await query.select('version').executeTakeFirstOrThrow();
    if (cached?.version === version) return cached.balance;
    if (this.bug !== 'staleCache') {
      const row = await this.account(this.db, name);
      await this.cache.put(row, false);
      return row.balance;
    }
    const { balance } = await this.account(this.db, name);
    const current = await this.account(this.db, name);
    await this.cache.put({ ...current, balance }, true);
    return balance;
  }
}
