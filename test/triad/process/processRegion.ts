/**
 * A region of real processes for tests. It runs `triad dev` as a library in a temporary folder, and
 * can kill, suspend and look up its processes.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import pino from 'pino';
import { connect } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { startDevRegion } from '../../../src/services/local/devRegion.ts';
import type { DevRegion, DevRegionOptions } from '../../../src/services/local/devRegion.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';

const repository = join(import.meta.dirname, '../../..');
export const main = join(repository, 'dist/src/main.js');

/** The processes run the build, so a stale build would test old code. */
function assertBuildIsFresh(): void {
  const stampFile = join(repository, 'dist/src/.compiled');
  const builtAt = existsSync(main) && existsSync(stampFile) ? statSync(stampFile).mtimeMs : 0;
  const sources = readdirSync(join(repository, 'src'), { recursive: true, encoding: 'utf8' });
  for (const directory of ['protocol', 'platform', 'storage', 'services']) {
    const directoryStamp = join(repository, 'dist/src', directory, '.compiled');
    if (!existsSync(directoryStamp)) throw new Error('run npm run build first');
    const directorySources = sources.filter(
      (path) => path.startsWith(`${directory}/`) && path.endsWith('.ts'),
    );
    const changedSources = directorySources.filter(
      (path) => statSync(join(repository, 'src', path)).mtimeMs > statSync(directoryStamp).mtimeMs,
    );
    if (changedSources.length > 0)
      throw new Error(`run npm run build first: ${changedSources.join(', ')}`);
  }
  if (statSync(join(repository, 'src/main.ts')).mtimeMs > builtAt) {
    throw new Error('run npm run build first: main.ts');
  }
}

export interface ProcessRegion {
  readonly dev: DevRegion;
  readonly folder: string;
  readonly client: Client;
  /** Waits until a group has a serving leader, and returns its node. */
  leaderOf(group: number): Promise<string>;
  kill(node: string, signal: NodeJS.Signals): void;
  /** Kills a node, deletes its data, and restarts it empty. */
  wipe(node: string): Promise<void>;
  close(): Promise<void>;
}

export interface ProcessRegionOptions {
  readonly groups: number;
  /** Default: one second, which is half of triad's default. */
  readonly leaseMs?: number;
  /** Returns the path of the config file for a process, so that a test can give each its own. */
  readonly configOf?: NonNullable<DevRegionOptions['configOf']>;
  readonly hosts?: NonNullable<DevRegionOptions['hosts']>;
  /** The entry point of a build with a seeded bug. See test/triad/process/mutantBuild.ts. */
  readonly program?: string;
  /** A folder in which each node records its steps, in a file named after the node. */
  readonly record?: string;
  /** Starts the nodes with `--held`, so that they check their steps against the specs. */
  readonly held?: boolean;
  readonly launch?: NonNullable<DevRegionOptions['launch']>;
  /** Runs on the region's folder while it is still empty. */
  readonly prepare?: (folder: string) => void | Promise<void>;
  readonly archive?: NonNullable<DevRegionOptions['archive']>;
  /** Added to the environment of the processes. */
  readonly environment?: Readonly<Record<string, string>>;
}

const leaderTimeoutMs = 30_000;
/** Polling without a pause takes the CPU from the processes that the test waits for. */
export const pollMs = 100;

/**
 * Waits until every node knows the region's identity. A node cannot vote before that, so
 * partitioning another node would leave the group without a leader.
 */
async function waitForRegionIdentity({ region }: DevRegion): Promise<void> {
  const regionIdentities = async (): Promise<readonly (string | undefined)[]> =>
    Promise.all(
      region.nodes.map(async ({ http }) => {
        const status = await fetchPage(http, '/status').catch(() => undefined);
        // The status reports the region's identity as `terms.history`.
        return (status as NodeStatus | undefined)?.terms?.history;
      }),
    );
  while (!(await regionIdentities()).every(Boolean)) await setTimeout(pollMs);
}

export async function startProcessRegion(options: ProcessRegionOptions): Promise<ProcessRegion> {
  assertBuildIsFresh();
  const folder = mkdtempSync(join(tmpdir(), 'triad-process-'));
  const { program = main, prepare, environment, leaseMs = 1_000, ...layout } = options;
  await prepare?.(folder);
  // Use a free port, because other test files and test runs start regions concurrently.
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  const dev = await startDevRegion({
    ...layout,
    controlPort,
    folder,
    inMemory: false,
    leaseMs,
    logger: pino({ level: 'silent' }),
    program: [process.execPath, program],
    environment: { TRIAD_LOG: 'silent', ...environment },
  });
  await waitForRegionIdentity(dev);
  const client = connect(dev.region.nodes, options.groups, { timeoutMs: 20_000 });
  let closed: Promise<void> | undefined;
  const shutDown = async (): Promise<void> => {
    client.close();
    await dev.close();
    rmSync(folder, { recursive: true, force: true });
  };
  const findServingLeader = async (group: number): Promise<string | undefined> => {
    const statuses = await Promise.all(
      dev.region.nodes.map(({ http }) => fetchPage(http, '/status').catch(() => undefined)),
    );
    const leaders = (statuses as (NodeStatus | undefined)[]).filter((status) =>
      status?.groups.some((each) => each.group === group && each.serving),
    );
    // A seeded bug can briefly produce two serving leaders.
    return leaders.length === 1 ? leaders[0]?.node : undefined;
  };
  return {
    dev,
    folder,
    client,
    async leaderOf(group) {
      const deadline = performance.now() + leaderTimeoutMs;
      while (performance.now() < deadline) {
        const node = await findServingLeader(group);
        if (node !== undefined) return node;
        await client.get('a');
      }
      throw new Error(`group ${group} has no leader`);
    },
    kill(node, signal) {
      dev.process(node)?.kill(signal);
    },
    async wipe(node) {
      await dev.halt(node);
      rmSync(join(folder, node), { recursive: true });
      dev.resume(node);
    },
    close() {
      return (closed ??= shutDown());
    },
  };
}
