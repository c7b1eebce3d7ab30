/** Runs code on a scratch database, in one instance of the runtime or in a search of schedules. */
import '../../../asOwnProcess.ts';
import type { Pool, PoolClient } from 'pg';
import { afterAll, beforeAll, type afterEach } from 'vitest';
import { graphOf } from '../../../../../bench/modelGraph.ts';
import { Random } from '../../../../../conformance/base/runtime/random.ts';
import type { Runtime } from '../../../../../conformance/base/runtime/runtime.ts';
import { closeSharedStores } from '../../../../../conformance/base/runtime/storeHost.ts';
import { StoreUse } from '../../../../../conformance/base/runtime/storeUse.ts';
import { SubjectRuntime } from '../../../../../conformance/base/runtime/subjectRuntime.ts';
import { EdgeCoverage } from '../../../../../conformance/tla/graph/coverage.ts';
import { searchSchedules } from '../../../../../conformance/checks/code/races/searchSchedules.ts';
import { resolveSettings } from '../../../../../conformance/checks/code/settings/settings.ts';
import type { ScratchDatabase, ScratchPool } from '../../../../../conformance/postgres.ts';
import type {
  OverlapOptions,
  RunningBinding,
} from '../../../../../conformance/project/binding/runningBinding.ts';
import {
  hasPostgres,
  startPostgres,
  type PostgresServer,
} from '../../../../../bench/postgres/server.ts';
import { totalsOf, unlimited } from '../stages.ts';

/** The server of a test file. `closes` says when the scratch databases are dropped. */
export function useServer(closes: typeof afterEach | typeof afterAll): () => PostgresServer {
  let server: PostgresServer | undefined;
  beforeAll(async () => void (server = hasPostgres ? await startPostgres() : undefined));
  afterAll(() => server?.stop());
  closes(closeSharedStores);
  return () => server!;
}

/** Runs `body` as the action of one instance. */
export async function inInstance<T>(
  database: ScratchDatabase,
  body: (pool: ScratchPool, runtime: Runtime, subject: SubjectRuntime) => Promise<T>,
): Promise<T> {
  const runtime = new SubjectRuntime(new Random(1), {}, new StoreUse());
  try {
    const pool = await runtime.run(() => database.pool(runtime.api));
    return await runtime.run(() => body(pool, runtime.api, runtime), true);
  } finally {
    runtime.close();
  }
}

export async function transaction<T>(
  pool: Pool,
  level: string,
  body: (client: PoolClient) => Promise<T>,
  retriedCodes: readonly string[] = ['40001'],
): Promise<T> {
  for (;;) {
    const client = await pool.connect();
    try {
      await client.query(`BEGIN ISOLATION LEVEL ${level}`);
      const result = await body(client);
      await client.query('COMMIT');
      return result;
    } catch (error) {
      await client.query('ROLLBACK');
      if (!retriedCodes.includes((error as { code: string }).code)) throw error;
    } finally {
      client.release();
    }
  }
}

/** The rows of `cellsSchema`. A row that does not exist is 0. */
export type Cells = Readonly<Record<'x' | 'y' | 'z', number>>;
export const cellsSchema = `CREATE TABLE cells (name text PRIMARY KEY, n int);
  INSERT INTO cells VALUES ('x', 0), ('y', 0)`;

/** For each action, its rule in the model, which returns the changes, and its code. */
export type Actions = Record<
  string,
  readonly [rule: (cells: Cells) => Partial<Cells> | false, code: (pool: Pool) => Promise<unknown>]
>;

export async function search(
  database: ScratchDatabase,
  actions: Actions,
  steps: number,
  overlap: OverlapOptions = { strict: true, faults: 0 },
) {
  const initial = { x: 0, y: 0, z: 0 };
  const names = Object.keys(actions);
  const graph = graphOf({
    initial: [initial],
    labels: names.map((action) => ({ action, args: [] })),
    next(state, { action }) {
      const changes = actions[action]![0](state as Cells);
      return changes ? [{ ...state, ...changes }] : [];
    },
  });
  const binding: RunningBinding<ScratchPool> = {
    name: 'cells',
    spec: 'Cells.tla',
    deterministic: true,
    overlap,
    stepMs: 60_000,
    start: (_constants, _initial, runtime) => database.pool(runtime),
    actions: Object.fromEntries(names.map((name) => [name, actions[name]![1]])),
    async observe(pool) {
      const { rows } = await pool.query<[string, number]>({
        text: 'TABLE cells',
        rowMode: 'array',
      });
      return { ...initial, ...Object.fromEntries(rows) };
    },
  };
  const parameterNames = Object.fromEntries(names.map((name) => [name, []]));
  const storeUse = new StoreUse();
  const result = await searchSchedules({
    ...unlimited,
    graph,
    binding,
    coverage: new EdgeCoverage(graph),
    options: { constants: {}, parameterNames, boundedLeaves: false, storeUse },
    settings: resolveSettings({ steps }),
  }).then(totalsOf);
  return { ...result, storeGaps: [...storeUse.gaps.keys()] };
}
