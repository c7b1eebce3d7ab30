/**
 * Runs a region on one machine, with a separate process for each role. A role is a storage node,
 * the control plane, a metadata instance or the endpoint. This module starts the processes,
 * restarts any that die, and stops them all.
 *
 * Invariants: no child process outlives the region, and two regions never run in the same folder.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { regionFile } from './devLayout.ts';
import type { DevLayoutOptions } from './devLayout.ts';
import { inRegionFolder } from './regionFolder.ts';
import type { LockedFolder } from './regionFolder.ts';
import { roleVariable } from './roleVariable.ts';
import { diskFailedCode } from '../node/disk/diskFailed.ts';
import { fetchPage } from '../region/fetchPage.ts';
import { makeFolder } from '../../platform/makeFolder.ts';
import type { Allowed } from '../region/foreignRequests.ts';
import { operatorKeys } from '../region/regionKeys.ts';
import type { KeyRing } from '../../platform/keys.ts';
import { checkEndpointPortFree } from '../region/portCheck.ts';
import type { Address } from '../../platform/wire.ts';
import type { MetadataEntry, RegionConfig } from '../region/regionConfig.ts';

export interface DevRegionOptions extends DevLayoutOptions {
  readonly logger: Logger;
  /** The executable for a role's process, followed by the arguments that precede the role's own. */
  readonly program: readonly [string, ...string[]];
  /** Returns the config file that a role receives instead of the region's own. */
  readonly configOf?: (role: string, region: RegionConfig) => string;
  /** Every node records its steps in this folder, in a file named after the node. */
  readonly record?: string;
  /** Whether every node checks its steps against the spec, as requested by the `--held` flag. */
  readonly held?: boolean;
  /** Starts a DynamoDB endpoint in its own process. */
  readonly endpoint?: {
    readonly port: number;
    readonly auth: boolean;
    /** Whether requests are limited to their table's capacity. */
    readonly throttle?: boolean;
    readonly allowed?: Allowed;
    /** The path of the regions file for global tables, and this region's name in it. */
    readonly regions?: string;
    readonly region?: string;
  };
  /** Aborting this signal stops a region that is still starting. */
  readonly signal?: AbortSignal;
  /** Added to the environment of the processes. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Overrides how a role's process is started. The process needs the environment variable named by
   * `roleVariable`, and an IPC channel so that it exits with its parent.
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
const restartDelayMs = 500;
const restartDelayMsMax = 10_000;
/**
 * The startup timeout is generous, because the processes start slowly on a busy machine. A process
 * that exits is reported at once.
 */
const startupTimeoutMs = 60_000;
/**
 * Extra startup time per GB of data, because a node verifies its item store before it responds. An
 * idle machine needs about 2 s per GB.
 */
const startupMsPerGB = 20_000;
const pollIntervalMs = 20;
const stopTimeoutMs = 5_000;

class SupervisedProcess {
  /** Called when the process exits unexpectedly. `code` is null if a signal killed it. */
  onExit: (code: number | null) => void = () => undefined;
  readonly #name: string;
  readonly #args: () => readonly string[];
  readonly #options: DevRegionOptions;
  #child: ChildProcess | undefined;
  #restartTimer: NodeJS.Timeout | undefined;
  #exited: Promise<void> = Promise.resolve();
  #restartDelayMs = restartDelayMs;
  #isClosing = false;
  #isHalted = false;

  /** `args` is called again for each start. */
  constructor(name: string, args: () => readonly string[], options: DevRegionOptions) {
    this.#name = name;
    this.#args = args;
    this.#options = options;
    this.#start();
  }

  get child(): ChildProcess | undefined {
    return this.#child;
  }

  #spawn(): ChildProcess {
    const [program, ...leadingArgs] = this.#options.program;
    return spawn(program, [...leadingArgs, ...this.#args()], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      env: {
        TRIAD_LOG: 'warn',
        ...process.env,
        ...this.#options.environment,
        [roleVariable]: this.#name,
      },
    });
  }

  #start(): void {
    const child = this.#options.launch?.(this.#name, this.#args()) ?? this.#spawn();
    this.#child = child;
    this.#exited = new Promise((resolve) => {
      const handleExit = (code: number | null, signal: string | null): void => {
        this.#child = undefined;
        resolve();
        if (this.#isClosing || this.#isHalted) return;
        this.onExit(code);
        if (code === diskFailedCode) {
          const message = 'not restarting the node because its disk has failed; see its log';
          this.#options.logger.error({ role: this.#name }, message);
          return;
        }
        this.#options.logger.warn(
          { role: this.#name, code, signal },
          'process exited; restarting it',
        );
        this.#restartTimer = setTimeout(() => this.#start(), this.#restartDelayMs);
        if (code !== null)
          this.#restartDelayMs = Math.min(2 * this.#restartDelayMs, restartDelayMsMax);
      };
      child.once('exit', handleExit);
      child.once('error', () => handleExit(null, null));
    });
  }

  async halt(signal: NodeJS.Signals): Promise<void> {
    this.#isHalted = true;
    clearTimeout(this.#restartTimer);
    this.#child?.kill(signal);
    await this.#exited;
  }

  resume(): void {
    if (this.#isClosing) return;
    this.#isHalted = false;
    this.#start();
  }

  /** Leaves the current process running, but never restarts it. */
  disableRestarts(): void {
    this.#isClosing = true;
    clearTimeout(this.#restartTimer);
  }

  async close(): Promise<void> {
    this.disableRestarts();
    this.#child?.kill('SIGTERM');
    const killTimer = setTimeout(() => this.#child?.kill('SIGKILL'), stopTimeoutMs);
    await this.#exited;
    clearTimeout(killTimer);
  }
}

export function startDevRegion(options: DevRegionOptions): Promise<DevRegion> {
  return inRegionFolder(options, (lockedFolder) => startRoles(options, lockedFolder));
}

async function startRoles(
  options: DevRegionOptions,
  lockedFolder: LockedFolder,
): Promise<DevRegion> {
  const { region, fresh, release } = lockedFolder;
  if (options.endpoint !== undefined)
    await checkEndpointPortFree({ host: region.control.host, port: options.endpoint.port });
  if (options.record !== undefined) await makeFolder(options.record);
  const configArgs = (role: string): readonly string[] => [
    '--config',
    options.configOf?.(role, region) ?? regionFile(options.folder),
  ];
  const limitMs = await startupLimitMs(options.folder, region);
  const roles = new Map<string, SupervisedProcess>();
  // While this is true, nodes start with `--fresh`, which bootstraps a new region. An in-memory
  // region is always new. Restarting a node that way is safe until all nodes have started, since it
  // has nothing to lose yet.
  let isFirstStart = fresh || region.inMemory;
  const checkSpecFlag = options.held === true ? ['--held'] : [];
  for (const { id } of region.nodes) {
    const recordArgs =
      options.record === undefined ? [] : ['--record', join(options.record, `${id}.ndjson`)];
    const args = ['node', ...configArgs(id), '--node', id, ...recordArgs, ...checkSpecFlag];
    roles.set(
      id,
      new SupervisedProcess(id, () => (isFirstStart ? [...args, '--fresh'] : args), options),
    );
  }
  const controlArgs = ['control', ...configArgs('control')];
  roles.set('control', new SupervisedProcess('control', () => controlArgs, options));
  const endpointAddress = options.endpoint && {
    host: region.control.host,
    port: options.endpoint.port,
  };
  const metadataInstances = options.endpoint === undefined ? [] : (region.metadata ?? []);
  for (const [name, args] of endpointRoles(options.endpoint, metadataInstances, configArgs))
    roles.set(name, new SupervisedProcess(name, () => args, options));
  const stopAll = (): Promise<unknown> =>
    Promise.all([...roles.values()].map((role) => role.close()));
  const close = async (): Promise<void> => {
    // Disable restarts first, because a SIGTERM to the process group stops the other roles while
    // the endpoint drains.
    for (const role of roles.values()) role.disableRestarts();
    // Stop the endpoint first, because its pending requests need all the other roles.
    await roles.get('endpoint')?.close();
    // Stop the control plane before the nodes, because it needs them to complete the archive up to
    // this moment.
    await roles.get('control')?.close();
    await stopAll();
    await release();
  };
  const halt = async (role: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> =>
    roles.get(role)?.halt(signal);
  const resume = (role: string): void => roles.get(role)?.resume();
  const startupFinished = new AbortController();
  try {
    const keys = operatorKeys(region, regionFile(options.folder));
    const waitOptions = { keys, signal: startupFinished.signal, limitMs };
    const nodesReady = [...region.nodes, ...metadataInstances].map(({ id, http }) =>
      waitUntilReady(id, http, waitOptions),
    );
    const endpointReady =
      endpointAddress &&
      waitUntilReady('endpoint', endpointAddress, { ...waitOptions, keys: undefined });
    const allReady = Promise.all([
      ...nodesReady,
      waitUntilReady('control', region.control, waitOptions),
      endpointReady,
    ]);
    await Promise.race([allReady, rejectOnStartupFailure(roles, options.signal)]);
    isFirstStart = false;
  } catch (error) {
    await stopAll();
    throw error;
  } finally {
    startupFinished.abort();
  }
  return { region, process: (role) => roles.get(role)?.child, halt, resume, close };
}

/** The names and arguments of the endpoint and of the metadata instances that it queries. */
function endpointRoles(
  endpoint: DevRegionOptions['endpoint'],
  metadataInstances: readonly MetadataEntry[],
  configArgs: (role: string) => readonly string[],
): readonly (readonly [string, readonly string[]])[] {
  if (endpoint === undefined) return [];
  const { port, auth, throttle = false, allowed, regions, region } = endpoint;
  const flags = [
    auth ? '--auth' : '--no-auth',
    throttle ? '--throttle' : '--no-throttle',
    '--accept-sse',
  ];
  for (const origin of allowed?.origins ?? []) flags.push('--allow-origin', origin);
  for (const name of allowed?.hosts ?? []) flags.push('--allow-host', name);
  if (regions !== undefined) flags.push('--regions', regions);
  if (region !== undefined) flags.push('--region', region);
  return [
    ...metadataInstances.map(({ id }) => {
      return [id, ['metadata', ...configArgs(id), '--instance', id]] as const;
    }),
    ['endpoint', ['endpoint', ...configArgs('endpoint'), '--port', `${port}`, ...flags]],
  ];
}

/**
 * Rejects if startup is aborted or a role exits by itself, since a restart would only fail again.
 */
function rejectOnStartupFailure(
  roles: ReadonlyMap<string, SupervisedProcess>,
  signal?: AbortSignal,
): Promise<never> {
  return new Promise((_, reject) => {
    const stop = (): void => reject(new Error('startup was interrupted'));
    if (signal?.aborted === true) stop();
    signal?.addEventListener('abort', stop, { once: true });
    for (const [name, role] of roles) {
      role.onExit = (code) => {
        if (code === null) return;
        reject(new Error(`${name} cannot start: its process exited with code ${code}`));
      };
    }
  });
}

/**
 * The startup timeout for this region. The nodes share one machine, so it grows with the total size
 * of their item stores.
 */
async function startupLimitMs(folder: string, { nodes }: RegionConfig): Promise<number> {
  let bytes = 0;
  for (const { id } of nodes) {
    const store = join(folder, id, 'items');
    // Ignore errors: a store may not exist yet, and its node reports any other error.
    for (const name of await readdir(store).catch(() => []))
      bytes += (await stat(join(store, name)).catch(() => undefined))?.size ?? 0;
  }
  return startupTimeoutMs + Math.round((startupMsPerGB * bytes) / 1e9);
}

interface WaitOptions {
  readonly keys: KeyRing | undefined;
  readonly signal: AbortSignal;
  readonly limitMs: number;
}

/** Waits until a role responds on its health page, or the wait is aborted. */
async function waitUntilReady(
  role: string,
  address: Address,
  { keys, signal, limitMs }: WaitOptions,
): Promise<void> {
  const deadlineMs = performance.now() + limitMs;
  while (!signal.aborted) {
    const page = (await fetchPage(address, '/health', { keys }).catch(() => undefined)) as
      | { readonly node?: string }
      | undefined;
    // An unhealthy process still counts as up, because it serves what it can.
    if (page !== undefined && (page.node ?? 'control') === role) return;
    if (performance.now() > deadlineMs)
      throw new Error(`${role} was not ready within ${limitMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
  }
}
