/**
 * Creates and drops a scratch database on the user's server.
 *
 * Invariants:
 * - The database in the URL gets only the statements that create and drop the scratch database.
 * - The scratch database is dropped however this thread ends, because a guard process outlives it.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import pg from 'pg';
import { resolveWorkerPath } from '../installation/bundle.ts';
import type { ScratchAddress } from './confinement/childEnvironment.ts';
import { Connection } from './connection.ts';
import { environmentError } from './errors.ts';
import { dropSql, lockSql, type GuardOrder } from './guardOrder.ts';
import { adapterMark } from './pgCalls.ts';
import { ServerSessions, type Connections } from './serverSessions.ts';
import type { ServerUrl } from './serverUrl.ts';
import type { Backend } from './sessions.ts';

const connectMsMax = 10_000;
const versionMin = 14;

const adviceByCode: Readonly<Record<string, string>> = {
  '28000': "Check the user in `url`, and the server's pg_hba.conf.",
  '28P01': 'Check the user and the password in `url`.',
  '3D000': 'Name a database that exists in `url`, such as postgres. It is never changed.',
  '42501': 'Let the user create databases (ALTER ROLE name CREATEDB), or name another in `url`.',
  '53300': "Raise the server's max_connections, or run fewer jobs at once.",
};

function serverError(url: ServerUrl, what: string, error: unknown): Error {
  const next =
    adviceByCode[String((error as pg.DatabaseError).code)] ?? 'Start the server, or correct `url`.';
  return environmentError(`${what} PostgreSQL at ${url.address}: ${url.describe(error)}`, next);
}

async function connect(url: ServerUrl, database?: string): Promise<Connection> {
  let connection: Connection | undefined;
  try {
    const connectionString = url.connectionString(database);
    const client = new pg.Client({ connectionString, connectionTimeoutMillis: connectMsMax });
    Reflect.set(client.connection.stream, adapterMark, true);
    connection = new Connection(client);
    await client.connect();
    const [row] = await connection.query(
      "SELECT pg_backend_pid(), current_database(), current_setting('server_version_num')::int / 10000",
    );
    const [pid, name, version] = row!;
    if (Number(version) < versionMin) throw new Error(`version ${versionMin} or later is needed`);
    // A proxy may send every connection to one database.
    if (database !== undefined && name !== database)
      throw new Error(`it opened ${name!} in place of ${database}`);
    // A caller that never closes its binding must still be able to exit.
    if (database !== undefined) (client.connection.stream as Socket).unref();
    connection.pid = Number(pid);
    return connection;
  } catch (error) {
    void connection?.end();
    throw serverError(url, 'cannot connect to', error);
  }
}

/** The guard drops the database when its input closes. An argument would show the password in `ps`. */
function startGuard(order: GuardOrder): ChildProcess {
  const guard = spawn(process.execPath, [resolveWorkerPath('./guard.js', import.meta.url)], {
    // Ctrl-C reaches the whole process group.
    detached: true,
    // Under Jest, Node's default is not the environment of the test.
    env: process.env,
    stdio: ['pipe', 'ignore', 'ignore'],
    windowsHide: true,
  });
  // Without a guard, the database is still dropped at the end of the run.
  for (const emitter of [guard, guard.stdin]) emitter.on('error', () => undefined);
  guard.stdin.write(JSON.stringify(order));
  (guard.stdin as Socket).unref();
  guard.unref();
  return guard;
}

/** Returns a function that drops the database. */
async function createDatabase(url: ServerUrl, name: string): Promise<() => Promise<void>> {
  const creator = await connect(url);
  const guard = startGuard({ connectionString: url.connectionString(), name });
  try {
    await creator.query(lockSql(name));
    await creator.query(`CREATE DATABASE ${name} TEMPLATE template0`);
    await creator.query(
      `ALTER DATABASE ${name} SET synchronous_commit = off; ALTER DATABASE ${name} SET jit = off`,
    );
  } catch (error) {
    guard.stdin!.end();
    throw serverError(url, 'cannot create a scratch database in', error);
  } finally {
    await creator.end();
  }
  return async () => {
    let dropper: Connection | undefined;
    try {
      await (dropper = await connect(url)).query(dropSql(name));
      guard.kill();
    } catch (error) {
      guard.stdin!.end();
      throw serverError(url, `cannot drop the scratch database ${name} in`, error);
    } finally {
      await dropper?.end();
    }
  };
}

export function scratchAddress(server: ServerUrl, database: string): ScratchAddress {
  const url = server.connectionString(database);
  // A client fills in the defaults. Creating one does not connect.
  const { host, port, user, password } = new pg.Client({ connectionString: url });
  const login = { PGUSER: user ?? '', PGPASSWORD: password ?? '' };
  return { url, variables: { PGHOST: host, PGPORT: String(port), PGDATABASE: database, ...login } };
}

export async function openServer(url: ServerUrl): Promise<Backend> {
  const name = `bisim_${randomBytes(12).toString('hex')}`;
  const drop = await createDatabase(url, name);
  const [all, idle]: [Connection[], Connection[]] = [[], []];
  const open = async (): Promise<Connection> => {
    const connection = await connect(url, name);
    all.push(connection);
    await connection.reset();
    return connection;
  };
  const close = async (): Promise<void> => {
    for (const connection of all) void connection.end();
    await drop();
  };
  const monitor = await open().catch(async (error: unknown) => {
    await close().catch(() => undefined);
    throw error;
  });
  const connections: Connections = {
    monitor,
    take: async () => idle.pop() ?? open(),
    giveBack: (connection) => void idle.push(connection),
  };
  const createSessions: Backend['createSessions'] = (host) => new ServerSessions(host, connections);
  const closeIdle = (): void => idle.splice(0).forEach((connection) => void connection.end());
  return { monitor, createSessions, closeIdle, close };
}
