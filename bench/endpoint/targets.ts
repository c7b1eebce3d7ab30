/** Starts the servers that the benchmarks compare: a triad region and dynalite. */
import { spawn, spawnSync } from 'node:child_process';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import pino from 'pino';
import type * as DevRegionModule from '../../src/services/local/devRegion.ts';
import type * as FreePortsModule from '../../src/services/local/freePorts.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { Endpoint } from './signed.ts';

export interface Target {
  readonly name: string;
  readonly endpoint: Endpoint;
  /** The ids of all the target's processes, by name. */
  readonly pids: ReadonlyMap<string, number>;
  close(): Promise<void>;
}

interface Unavailable {
  readonly missing: string;
}

export interface Triad extends Target {
  readonly build: string;
  readonly config: RegionConfig;
}

const repository = resolve(import.meta.dirname, '../..');
const defaultBuild = join(repository, 'dist/src');
export const triadProgram = join(defaultBuild, 'main.js');
const host = '127.0.0.1';

const freePort = async (): Promise<number> => {
  const module = join(defaultBuild, 'services/local/freePorts.js');
  const { freePorts } = (await import(module)) as typeof FreePortsModule;
  return (await freePorts(1, host))[0]!;
};

export interface RegionOptions {
  readonly folder: string;
  /** The `dist/src` folder to run. Default: this checkout's. */
  readonly build?: string;
  readonly groups: number;
  /** A folder for a CPU profile of each process. */
  readonly profile: string | undefined;
  /** Whether to run the metadata service, which the endpoint queries for every request. */
  readonly hasMetadata: boolean;
  /** Whether to enforce the tables' provisioned capacity. */
  readonly throttle?: boolean;
}

/** Starts three storage nodes with on-disk logs and an endpoint, each in its own process. */
export async function startTriad(options: RegionOptions): Promise<Triad> {
  const { folder, groups, profile, hasMetadata, build = defaultBuild } = options;
  const module = join(build, 'services/local/devRegion.js');
  const { startDevRegion } = (await import(module)) as typeof DevRegionModule;
  const [port, controlPort] = [await freePort(), await freePort()];
  const profileFlags = profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profile}`];
  const region = await startDevRegion({
    folder,
    groups,
    hasMetadata,
    inMemory: false,
    controlPort,
    endpoint: { port, auth: true, throttle: options.throttle === true },
    logger: pino({ level: 'silent' }),
    program: [process.execPath, ...profileFlags, join(build, 'main.js')],
  });
  const { nodes, metadata = [] } = region.region;
  const roles = [...[...nodes, ...metadata].map(({ id }) => id), 'control', 'endpoint'];
  return {
    name: hasMetadata ? 'triad' : 'bare',
    build,
    config: region.region,
    endpoint: { host, port },
    pids: new Map(roles.map((role) => [role, region.process(role)?.pid ?? 0])),
    close: () => region.close(),
  };
}

const isListening = (port: number): Promise<boolean> =>
  new Promise((done) => {
    const socket = connect(port, host);
    socket.once('connect', () => done(true)).once('error', () => done(false));
    socket.once('connect', () => socket.destroy());
  });

/**
 * Installs dynalite in bench/dynalite. Returns the command that runs it, or why it is unavailable.
 */
export function installDynalite(): { readonly command: readonly string[] } | Unavailable {
  const cwd = join(repository, 'bench/dynalite');
  const installed = spawnSync('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], {
    cwd,
    encoding: 'utf8',
  });
  if (installed.status !== 0) return { missing: installed.error?.message ?? installed.stderr };
  const program = join(cwd, 'node_modules/.bin/dynalite');
  return { command: [program, '--createTableMs', '0', '--deleteTableMs', '0'] };
}

/** Starts a Node program that takes --host and --port, and waits until it listens. */
export async function startServer(
  name: string,
  command: readonly string[],
): Promise<Target | Unavailable> {
  const port = await freePort();
  const args = [...command, '--host', host, '--port', `${port}`];
  const child = spawn(process.execPath, args, { stdio: 'ignore' });
  const exited = new Promise<void>((done) => child.once('exit', () => done()));
  while (!(await isListening(port))) {
    if (child.exitCode !== null) return { missing: `it exited with code ${child.exitCode}` };
    await new Promise((done) => setTimeout(done, 20));
  }
  const close = (): Promise<void> => {
    child.kill();
    return exited;
  };
  return { name, endpoint: { host, port }, pids: new Map([[name, child.pid!]]), close };
}
