/**
 * Runs a region on one machine as separate processes. It starts them, restarts any that die, and
 * stops them all.
 *
 * Invariants: no child process outlives the region, and two regions never run in the same folder.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { regionFile } from './devLayout.ts';
import type { DevLayout } from './devLayout.ts';
import { inRegionFolder } from './regionFolder.ts';
import type { Taken } from './regionFolder.ts';
import { roleVariable } from './roleVariable.ts';
import { diskFailedCode } from '../node/disk/diskFailed.ts';
import { fetchPage } from '../region/fetchPage.ts';
import { makeFolder } from '../../world/makeFolder.ts';
import { operatorKeys } from '../region/regionKeys.ts';
import type { KeyRing } from '../../world/keys.ts';
import { endpointFree } from '../region/portsFree.ts';
import type { Address } from '../../world/wire.ts';
import type { MetadataEntry, RegionConfig } from '../region/regionConfig.ts';

export interface DevRegionOptions extends DevLayout {
  readonly logger: Logger;
  /** The executable for a role's process, followed by the arguments that precede the role's own. */
  readonly program: readonly [string, ...string[]];
  /** Returns the config file that a role receives instead of the region's own. */
  readonly configOf?: (role: string, region: RegionConfig) => string;
  /** Every node records its steps in this folder, in a file named after the node. */
  readonly record?: string;
  /** Whether every node checks its steps against the spec. */
  readonly held?: boolean;
  /** Starts a DynamoDB endpoint in its own process. */
  readonly endpoint?: {
    readonly port: number;
    readonly auth: boolean;
    /** Whether requests are limited to their table's capacity. */
    readonly throttle?: boolean;
    /** The path of the regions file for global tables, and this region's name in it. */
    readonly regions?: string;
    readonly region?: string;
  };
  /** Aborting this signal stops a region that is still starting. */
  readonly signal?: AbortSignal;
  /** Added to the environment of the processes. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Starts a role's process instead of `program`. The process needs `roleVariable`, and an IPC
   * channel so that it exits with its parent.
   */
  readonly launch?: (role: string, args: readonly string[]) => ChildProcess;
}

export interface DevRegion {
  readonly region: RegionConfig;
  /** Returns the process of a role, such as a node's ID or `control`. */
  process(role: string): ChildProcess | undefined;
  /** Stops a role's process, with SIGKILL by default, and does not restart it until `resume`. */
  halt(role: string, signal?: NodeJS.Signals): Promise<void>;
  resume(role: string): void;
  close(): Promise<void>;
}

/** The delay before a restart. It doubles each time the process exits by itself. */
const restartMs = 500;
const restartMsMax = 10_000;
/**
 * The startup timeout is generous, because the processes start slowly on a busy machine. One that
 * exits is reported at once.
 */
const readyMs = 60_000;
/** A node verifies its item store before it responds. An idle machine needs about 2 s per GB. */
const readyMsPerGB = 20_000;
const pollMs = 20;
const endMs = 5_000;

class Role {
  /** Called when the process exits unexpectedly. `code` is null if a signal killed it. */
  onEnd: (code: number | null) => void = () => undefined;
  readonly #name: string;
  readonly #args: () => readonly string[];
  readonly #o: DevRegionOptions;
  #child: ChildProcess | undefined;
  #restart: NodeJS.Timeout | undefined;
  #ended: Promise<void> = Promise.resolve();
  #restartMs = restartMs;
  #closing = false;
  #halted = false;

  /** `args` is called again for each start. */
  constructor(name: string, args: () => readonly string[], o: DevRegionOptions) {
    this.#name = name;
    this.#args = args;
    this.#o = o;
    this.#start();
  }

  get child(): ChildProcess | undefined {
    return this.#child;
  }

  #spawn(): ChildProcess {
    const [program, ...before] = this.#o.program;
    return spawn(program, [...before, ...this.#args()], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      env: {
        TRIAD_LOG: 'warn',
        ...process.env,
        ...this.#o.environment,
        [roleVariable]: this.#name,
      },
    });
  }

  #start(): void {
    const child = this.#o.launch?.(this.#name, this.#args()) ?? this.#spawn();
    this.#child = child;
    this.#ended = new Promise((done) => {
      const ended = (code: number | null, signal: string | null): void => {
        this.#child = undefined;
        done();
        if (this.#closing || this.#halted) return;
        this.onEnd(code);
        if (code === diskFailedCode) {
          const why = 'not restarting the node because its disk has failed; see its log';
          this.#o.logger.error({ role: this.#name }, why);
          return;
        }
        this.#o.logger.warn({ role: this.#name, code, signal }, 'process exited; restarting it');
        this.#restart = setTimeout(() => this.#start(), this.#restartMs);
        if (code !== null) this.#restartMs = Math.min(2 * this.#restartMs, restartMsMax);
      };
      child.once('exit', ended);
      child.once('error', () => ended(null, null));
    });
  }

  async halt(signal: NodeJS.Signals): Promise<void> {
    this.#halted = true;
    clearTimeout(this.#restart);
    this.#child?.kill(signal);
    await this.#ended;
  }

  resume(): void {
    if (this.#closing) return;
    this.#halted = false;
    this.#start();
  }

  /** Leaves the current process running, but never restarts it. */
  startNoMore(): void {
    this.#closing = true;
    clearTimeout(this.#restart);
  }

  async close(): Promise<void> {
    this.startNoMore();
    this.#child?.kill('SIGTERM');
    const late = setTimeout(() => this.#child?.kill('SIGKILL'), endMs);
    await this.#ended;
    clearTimeout(late);
  }
}

export function startDevRegion(o: DevRegionOptions): Promise<DevRegion> {
  return inRegionFolder(o, (taken) => startRoles(o, taken));
}

async function startRoles(o: DevRegionOptions, taken: Taken): Promise<DevRegion> {
  const { region, fresh, release } = taken;
  if (o.endpoint !== undefined)
    await endpointFree({ host: region.control.host, port: o.endpoint.port });
  if (o.record !== undefined) await makeFolder(o.record);
  const config = (role: string): readonly string[] => [
    '--config',
    o.configOf?.(role, region) ?? regionFile(o.folder),
  ];
  const limitMs = await startupLimitMs(o.folder, region);
  const roles = new Map<string, Role>();
  // An in-memory region is always new. A node that dies before all nodes have started has lost
  // nothing.
  let begins = fresh || region.inMemory;
  const held = o.held === true ? ['--held'] : [];
  for (const { id } of region.nodes) {
    const record = o.record === undefined ? [] : ['--record', join(o.record, `${id}.ndjson`)];
    const args = ['node', ...config(id), '--node', id, ...record, ...held];
    roles.set(id, new Role(id, () => (begins ? [...args, '--fresh'] : args), o));
  }
  const controlArgs = ['control', ...config('control')];
  roles.set('control', new Role('control', () => controlArgs, o));
  const door = o.endpoint && { host: region.control.host, port: o.endpoint.port };
  const instances = o.endpoint === undefined ? [] : (region.metadata ?? []);
  for (const [name, args] of endpointRoles(o.endpoint, instances, config))
    roles.set(name, new Role(name, () => args, o));
  const end = (): Promise<unknown> => Promise.all([...roles.values()].map((role) => role.close()));
  const close = async (): Promise<void> => {
    // Disable restarts first, because a SIGTERM to the process group stops the other roles while
    // the endpoint drains.
    for (const role of roles.values()) role.startNoMore();
    // Stop the endpoint first, because its pending requests need all the other roles.
    await roles.get('endpoint')?.close();
    // The control plane needs the nodes to complete the archive up to this stop.
    await roles.get('control')?.close();
    await end();
    await release();
  };
  const halt = async (role: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> =>
    roles.get(role)?.halt(signal);
  const resume = (role: string): void => roles.get(role)?.resume();
  const over = new AbortController();
  try {
    const keys = operatorKeys(region, regionFile(o.folder));
    const until = { keys, signal: over.signal, limitMs };
    const nodes = [...region.nodes, ...instances].map(({ id, http }) => ready(id, http, until));
    const endpoint = door && ready('endpoint', door, { ...until, keys: undefined });
    const all = Promise.all([...nodes, ready('control', region.control, until), endpoint]);
    await Promise.race([all, hindered(roles, o.signal)]);
    begins = false;
  } catch (error) {
    await end();
    throw error;
  } finally {
    over.abort();
  }
  return { region, process: (role) => roles.get(role)?.child, halt, resume, close };
}

/** The names and arguments of the endpoint and of the metadata instances that it queries. */
function endpointRoles(
  endpoint: DevRegionOptions['endpoint'],
  instances: readonly MetadataEntry[],
  config: (role: string) => readonly string[],
): readonly (readonly [string, readonly string[]])[] {
  if (endpoint === undefined) return [];
  const { port, auth, throttle = false, regions, region } = endpoint;
  const flags = [
    auth ? '--auth' : '--no-auth',
    throttle ? '--throttle' : '--no-throttle',
    '--accept-sse',
  ];
  if (regions !== undefined) flags.push('--regions', regions);
  if (region !== undefined) flags.push('--region', region);
  return [
    ...instances.map(({ id }) => {
      return [id, ['metadata', ...config(id), '--instance', id]] as const;
    }),
    ['endpoint', ['endpoint', ...config('endpoint'), '--port', `${port}`, ...flags]],
  ];
}

/**
 * Rejects if startup is aborted or a role exits by itself, since a restart would only fail again.
 */
function hindered(roles: ReadonlyMap<string, Role>, signal?: AbortSignal): Promise<never> {
  return new Promise((_, failed) => {
    const stop = (): void => failed(new Error('startup was interrupted'));
    if (signal?.aborted === true) stop();
    signal?.addEventListener('abort', stop, { once: true });
    for (const [name, role] of roles) {
      role.onEnd = (code) => {
        if (code === null) return;
        failed(new Error(`${name} cannot start: its process exited with code ${code}`));
      };
    }
  });
}

/** The nodes share one machine, so each may have to wait for the stores of all. */
async function startupLimitMs(folder: string, { nodes }: RegionConfig): Promise<number> {
  let bytes = 0;
  for (const { id } of nodes) {
    const store = join(folder, id, 'items');
    // A store may not exist yet, and its node reports any other error.
    for (const name of await readdir(store).catch(() => []))
      bytes += (await stat(join(store, name)).catch(() => undefined))?.size ?? 0;
  }
  return readyMs + Math.round((readyMsPerGB * bytes) / 1e9);
}

interface Wait {
  readonly keys: KeyRing | undefined;
  readonly signal: AbortSignal;
  readonly limitMs: number;
}

/** Waits until a role responds on its health page, or the wait is aborted. */
async function ready(role: string, door: Address, { keys, signal, limitMs }: Wait): Promise<void> {
  const endAt = performance.now() + limitMs;
  while (!signal.aborted) {
    const page = (await fetchPage(door, '/health', { keys }).catch(() => undefined)) as
      { readonly node?: string } | undefined;
    // An unhealthy process still counts as up, because it serves what it can.
    if (page !== undefined && (page.node ?? 'control') === role) return;
    if (performance.now() > endAt) throw new Error(`${role} was not ready within ${limitMs} ms`);
    await new Promise((done) => setTimeout(done, pollMs));
  }
}
