/** A three-member etcd on the loopback, with its default durability and timing. */
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../src/services/local/freePorts.ts';
import type { Address } from '../../src/platform/wire.ts';

const host = '127.0.0.1';
const electionMs = 30_000;
/** etcd retains every revision, and compacting them during a run would count against it. */
const quotaBytes = 8 * 2 ** 30;

/** ETCD_* variables could disable fsync or point the members at another cluster. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.startsWith('ETCD_')),
);

export interface Etcd {
  readonly pids: ReadonlyMap<string, number>;
  /** Waits for a leader and returns its client address. */
  leader(): Promise<Address>;
  close(): Promise<void>;
}

/** Returns undefined if the program is missing or is not etcd. */
export function etcdVersion(program: string): string | undefined {
  const { stdout, status } = spawnSync(program, ['--version'], { encoding: 'utf8', env });
  return status === 0 ? /^etcd Version: (\S+)/.exec(stdout)?.[1] : undefined;
}

const urlOf = (port: number): string => `http://${host}:${port}`;

async function isLeader(port: number): Promise<boolean> {
  try {
    const response = await fetch(`${urlOf(port)}/metrics`, { signal: AbortSignal.timeout(2_000) });
    return /^etcd_server_is_leader 1$/m.test(await response.text());
  } catch {
    return false;
  }
}

export async function startEtcd(program: string, folder: string): Promise<Etcd> {
  const names = ['etcd1', 'etcd2', 'etcd3'];
  const clientPorts = await freePorts(names.length, host);
  const peerUrls = (await freePorts(names.length, host)).map(urlOf);
  const cluster = names.map((name, i) => `${name}=${peerUrls[i]}`).join(',');
  const members = names.map((name, i) => {
    const port = clientPorts[i]!;
    const args = [
      `--name=${name}`,
      `--data-dir=${join(folder, name)}`,
      `--listen-client-urls=${urlOf(port)}`,
      `--advertise-client-urls=${urlOf(port)}`,
      `--listen-peer-urls=${peerUrls[i]}`,
      `--initial-advertise-peer-urls=${peerUrls[i]}`,
      `--initial-cluster=${cluster}`,
      `--quota-backend-bytes=${quotaBytes}`,
      '--logger=zap',
      '--log-level=error',
    ];
    const logPath = join(folder, `${name}.log`);
    const log = openSync(logPath, 'w');
    const child = spawn(program, args, { env, stdio: ['ignore', log, log] });
    closeSync(log);
    // Covers an uncaught exception, which skips `close`.
    process.once('exit', () => child.kill('SIGKILL'));
    const exited = new Promise((resolve) => child.once('exit', resolve));
    return { name, port, child, logPath, exited };
  });
  return {
    pids: new Map(members.map(({ name, child }) => [name, child.pid!])),
    async leader() {
      const deadline = performance.now() + electionMs;
      while (performance.now() < deadline) {
        for (const { name, port, child, logPath } of members) {
          if ((child.exitCode ?? child.signalCode) !== null)
            throw new Error(`${name} exited:\n${readFileSync(logPath, 'utf8')}`);
          if (await isLeader(port)) return { host, port };
        }
        await sleep(100);
      }
      throw new Error(`etcd elected no leader within ${electionMs} ms`);
    },
    async close() {
      for (const { child } of members) child.kill('SIGKILL');
      await Promise.all(members.map(({ exited }) => exited));
    },
  };
}
