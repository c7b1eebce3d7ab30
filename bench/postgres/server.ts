/** Starts a PostgreSQL server of its own for a test or a benchmark, on a free port of the loopback. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import pg from 'pg';

export interface PostgresServer {
  /** For the superuser, whose password is `password`. */
  readonly url: string;
  readonly port: number;
  readonly pid: number;
  /** Runs a statement in the database `postgres`. */
  query(sql: string): Promise<Record<string, unknown>[]>;
  stop(): Promise<void>;
}

export const password = 'tiger-lily-77';

const debianFolder = '/usr/lib/postgresql';
const debianVersions = existsSync(debianFolder) ? readdirSync(debianFolder).sort().reverse() : [];
const programs = [
  ...debianVersions.map((version) => join(debianFolder, version, 'bin')),
  ...(process.env['PATH'] ?? '').split(delimiter),
].find((folder) => existsSync(join(folder, 'initdb')) && existsSync(join(folder, 'postgres')));

export const hasPostgres: boolean = programs !== undefined;
export const postgresProgram = (name: string): string => join(programs ?? '', name);
export const needsPostgres = '(skipped without PostgreSQL; Debian package: postgresql)';

/** PostgreSQL refuses to run as root. */
const nobody = { uid: 65_534, gid: 65_534 };
const owner = process.getuid?.() === 0 ? nobody : undefined;
const attemptsMax = 5;

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

export async function startPostgres(): Promise<PostgresServer> {
  // The user `nobody` may be unable to reach the temporary folder of root.
  const folder = mkdtempSync(join(owner ? '/tmp' : tmpdir(), 'bisim-postgres-'));
  const [data, passwordFile] = [join(folder, 'data'), join(folder, 'password')];
  writeFileSync(passwordFile, password);
  if (owner) for (const path of [folder, passwordFile]) chownSync(path, owner.uid, owner.gid);
  const options = { ...owner, cwd: folder, env: { LC_ALL: 'C' } };
  const flags = [
    '--no-sync',
    '-U',
    'postgres',
    '-A',
    'md5',
    '-E',
    'UTF8',
    '--pwfile',
    passwordFile,
  ];
  execFileSync(join(programs!, 'initdb'), [...flags, data], { ...options, stdio: 'pipe' });
  for (let attempt = 1; ; attempt += 1) {
    const port = await freePort();
    const settings = [
      'listen_addresses=127.0.0.1',
      'unix_socket_directories=',
      'fsync=off',
      'autovacuum=off',
      'shared_buffers=16MB',
    ];
    const args = ['-D', data, '-p', String(port), ...settings.flatMap((each) => ['-c', each])];
    const child = spawn(join(programs!, 'postgres'), args, {
      ...options,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const exited = once(child, 'exit');
    const kill = (): void => void child.kill('SIGQUIT');
    process.once('exit', kill);
    let log = '';
    const isReady = await new Promise<boolean>((resolve) => {
      child.once('exit', () => resolve(false));
      child.stderr.on('data', (text: Buffer) => {
        log = (log + String(text)).slice(-4_000);
        if (log.includes('ready to accept connections')) resolve(true);
      });
    });
    // Another process may have taken the port meanwhile.
    if (!isReady && attempt < attemptsMax) continue;
    if (!isReady) throw new Error(`PostgreSQL did not start: ${log}`);
    const url = `postgres://postgres:${password}@127.0.0.1:${port}/postgres`;
    return {
      url,
      port,
      pid: child.pid!,
      async query(sql) {
        const client = new pg.Client(url);
        await client.connect();
        return (await client.query<Record<string, unknown>>(sql).finally(() => client.end())).rows;
      },
      async stop() {
        process.off('exit', kill);
        kill();
        await exited;
        rmSync(folder, { recursive: true, force: true });
      },
    };
  }
}
