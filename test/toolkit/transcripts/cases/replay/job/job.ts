/** A job with a race: a stalled worker completes the job of its successor. */
import { defineRunningBinding } from 'bisim';

type Row = Record<string, string>;

class Table {
  readonly row: Row = { status: 'ready', owner: 'none' };

  async select(): Promise<Row> {
    return { ...this.row };
  }

  async update(where: Row, set: Row): Promise<boolean> {
    if (Object.entries(where).some(([key, value]) => this.row[key] !== value)) return false;
    Object.assign(this.row, set);
    return true;
  }
}

async function complete(db: Table, worker: string): Promise<boolean> {
  if ((await db.select()).owner !== worker) return false;
  const where = { status: 'running' };
  return db.update(where, { status: 'done' });
}

export const job = defineRunningBinding({
  name: 'job',
  spec: 'specs/Job.tla',
  model: 'specs/Job.cfg',
  deterministic: true,
  start(_constants, _initial, runtime) {
    const table = new Table();
    return { table, db: runtime.interleave(table) };
  },
  actions: {
    Claim: ({ db }, { w }) => db.update({ status: 'ready' }, { status: 'running', owner: w }),
    Requeue: ({ db }) => db.update({ status: 'running' }, { status: 'ready', owner: 'none' }),
    Complete: ({ db }, { w }) => complete(db, w),
  },
  observe: ({ table }) => ({ ...table.row }),
});
