/**
 * Races ten single statements on a real PostgreSQL server, without Bisim. A pair is an anomaly if its
 * results and rows are those of neither order of the two calls.
 *
 * Usage: npm run bench -- statementRaces [pairs]
 * Target: anomalies for exactly the statements that Bisim fails in implicitCommit.slow.test.ts.
 */
import pg from 'pg';
import { startPostgres } from './postgres/server.ts';
import { rowsSql, schema, send, statements } from './postgres/statements.ts';

const [pairs = '1000'] = process.argv.slice(2);
const stateSql = 'TABLE jobs ORDER BY 1; TABLE tags ORDER BY 1; TABLE counters ORDER BY 1';

const server = await startPostgres();
const ann = new pg.Client(server.url);
const bob = new pg.Client(server.url);
await Promise.all([ann.connect(), bob.connect()]);
await ann.query(schema);

async function outcomeOf(calls: () => Promise<unknown[]>): Promise<string> {
  await ann.query(rowsSql);
  return JSON.stringify([await calls(), await send(ann, stateSql, 'ann')]);
}

for (const { name, isSafe, sql } of statements) {
  const byAnn = (): Promise<unknown> => send(ann, sql, 'ann');
  const byBob = (): Promise<unknown> => send(bob, sql, 'bob');
  const sequential = [
    await outcomeOf(async () => [await byAnn(), await byBob()]),
    await outcomeOf(async () => [await byBob(), await byAnn()].reverse()),
  ];
  let anomalies = 0;
  for (let pair = 0; pair < Number(pairs); pair += 1) {
    const outcome = await outcomeOf(() => Promise.all([byAnn(), byBob()]));
    if (!sequential.includes(outcome)) anomalies += 1;
  }
  const agreement = isSafe === (anomalies === 0) ? 'agrees' : 'DISAGREES';
  process.stdout.write(
    `${name}: ${anomalies} anomalies in ${pairs} pairs, which ${agreement} with "${isSafe ? 'safe' : 'unsafe'}"\n`,
  );
}
await Promise.all([ann.end(), bob.end()]);
await server.stop();
