/**
 * A process that drops a scratch database when its input closes. That happens however the thread
 * that uses the database ends: by Ctrl-C under a test runner, at a time limit, or by SIGKILL.
 */
import { text } from 'node:stream/consumers';
import { dropSql, lockSql, type GuardOrder } from './guardOrder.ts';

const patienceMs = 120_000;

const { connectionString, name } = JSON.parse(await text(process.stdin)) as GuardOrder;
setTimeout(() => process.exit(1), patienceMs).unref();
const { default: pg } = await import('pg');
const client = new pg.Client({ connectionString });
await client.connect();
await client.query(lockSql(name));
await client.query(dropSql(name));
await client.end();
