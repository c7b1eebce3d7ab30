/**
 * A region on one machine as separate processes: it starts them, starts one that died anew, and
 * ends them all. What must hold: no process of it outlives it, and two never run on one folder.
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
  /** How one role's process is started: the program and what stands before the role's arguments. */
  readonly program: readonly [string, ...string[]];
  /** The config file that a role is given in place of the region's own. */
  readonly configOf?: (role: string, region: RegionConfig) => string;
  /** Every node records its steps into a file of its name in this folder. */
  readonly record?: string;
  /** Every node holds its steps to the spec. */
  readonly held?: boolean;
  /** For DynamoDB's clients, in a process of its own. */
  readonly endpoint?: {
    readonly port: number;
    readonly auth: boolean;
    /** Tables are held to their capacity. */
    readonly throttle?: boolean;
    /** The file of the regions that share tables, and the name of this one there. */
    readonly regions?: string;
    readonly region?: string;
  };
  /** Aborted, a region that is starting ends. */
  readonly signal?: AbortSignal;
  /** Added to the environment of the processes. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Starts a role's process in place of `program`. It needs `roleVariable`, and an IPC channel to end with this one. */
  readonly launch?: (role: string, args: readonly string[]) => ChildProcess;
}

export interface DevRegion {
  readonly region: RegionConfig;
  /** The process of a role: a node's id, or `control`. */
  process(role: string): ChildProcess | undefined;
  /** Ends a role's process, by SIGKILL unless another is named, and starts none anew until `resume`. */
  halt(role: string, signal?: NodeJS.Signals): Promise<void>;
  resume(role: string): void;
  close(): Promise<void>;
}

/** One that ends of itself is started later each time. */
const restartMs = 500;
const restartMsMax = 10_000;
/** On a machine with much else to do five programs take long to start; one that ends is told at once. */
const readyMs = 60_000;
/** A node verifies its item store before it answers. An idle machine needs about 2 s per GB. */
const readyMsPerGB = 20_000;
const pollMs = 20;
const endMs = 5_000;

class Role {
  /** Told when it ended unasked; null: by a signal. */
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

  /** The arguments are asked for at each start. */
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

  /** Its process runs on, and is its last one. */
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
  // In memory every region is a new one. A node that dies before all have begun has lost nothing.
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
    // A SIGTERM to the process group ends them while the endpoint drains.
    for (const role of roles.values()) role.startNoMore();
    // The requests that it has begun need all the others.
    await roles.get('endpoint')?.close();
    // It needs the nodes to make the archive complete through this stop.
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
    const until = { keys, over: over.signal, limitMs };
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

/** The endpoint, and whom it asks, with their arguments. */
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

/** Rejects where the start is broken off, or a role ends of itself: it would end so again. */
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
  readonly over: AbortSignal;
  readonly limitMs: number;
}

/** Waits until a role answers at its side door: a node's id, or `control`; or nobody waits any more. */
async function ready(role: string, door: Address, { keys, over, limitMs }: Wait): Promise<void> {
  const endAt = performance.now() + limitMs;
  while (!over.aborted) {
    const page = (await fetchPage(door, '/health', { keys }).catch(() => undefined)) as
      { readonly node?: string } | undefined;
    // One that is not well is up all the same: it serves what it can.
    if (page !== undefined && (page.node ?? 'control') === role) return;
    if (performance.now() > endAt) throw new Error(`${role} was not ready within ${limitMs} ms`);
    await new Promise((done) => setTimeout(done, pollMs));
  }
}
