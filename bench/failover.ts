/**
 * Measures how long a group accepts no writes when its leader changes, as clients see it: the
 * longest gap between two acknowledged writes. Eight clients write continuously, each to its own
 * keys. The scenarios are:
 * - killed: the leader's process gets SIGKILL.
 * - ended: it gets SIGTERM, hands off leadership and exits.
 * - moved (with --slow): strace delays the leader's fsyncs, so it hands off but keeps running.
 *
 * Usage: npm run bench -- failover [--rounds N] [--lease MS] [--slow] [--only NAME]
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import pino from 'pino';
import { connect } from '../src/services/requests/client.ts';
import type { Client } from '../src/services/requests/client.ts';
import { fetchPage } from '../src/services/region/fetchPage.ts';
import { startDevRegion } from '../src/services/local/devRegion.ts';
import type { DevRegion } from '../src/services/local/devRegion.ts';
import type { RegionStatus } from '../src/services/control/status/regionStatus.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '20' },
    lease: { type: 'string', default: '2000' },
    slow: { type: 'boolean', default: false },
    only: { type: 'string' },
  },
});
const rounds = Number(values.rounds);
const writers = 8;
const pollMs = 20;
const timeoutMs = 60_000;
/** The longest gap in a fault-free window of this length shows the machine's own noise. */
const windowMs = 1_000;
/** For one lease period after it starts, a process must assume that it has granted a lease. */
const leaseWaitMs = Number(values.lease) + 500;
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

/** Writes continuously, and tracks the longest gap between acknowledgements. */
class WriteGapMeter {
  #lastMs = performance.now();
  #longestMs = 0;
  #isStopped = false;
  readonly #running: Promise<unknown>;

  constructor(client: Client) {
    this.#running = Promise.all(Array.from({ length: writers }, (_, i) => this.#run(client, i)));
    // Avoids an unhandled rejection. The caller gets the error when it stops the writers.
    this.#running.catch(() => undefined);
  }

  async #run(client: Client, writer: number): Promise<void> {
    for (let n = 0; !this.#isStopped; n += 1) {
      await client.put(`k${writer}-${n % 64}`, `v${n}`);
      const nowMs = performance.now();
      this.#longestMs = Math.max(this.#longestMs, nowMs - this.#lastMs);
      this.#lastMs = nowMs;
    }
  }

  reset(): void {
    this.#longestMs = 0;
  }

  /** The longest gap since the last reset, including a gap that is still open. */
  get longestMs(): number {
    return Math.max(this.#longestMs, performance.now() - this.#lastMs);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }
}

async function waitForLeader(
  dev: DevRegion,
  condition: (status: RegionStatus) => boolean,
): Promise<string> {
  const endMs = performance.now() + timeoutMs;
  let status: RegionStatus | undefined;
  while (performance.now() < endMs) {
    const page = await fetchPage(dev.region.control, '/status').catch(() => undefined);
    status = page as RegionStatus | undefined;
    if (status !== undefined && condition(status)) return status.groups[0]!.leader;
    await sleep(pollMs);
  }
  throw new Error(`the region did not recover: ${JSON.stringify(status)}`);
}

/** Whether every node and storage replica is up and caught up, and every group has a leader. */
const isHealthy = ({ nodes, groups }: RegionStatus): boolean =>
  nodes.every(({ up }) => up) &&
  groups.every(({ leader, members }) => {
    const areMembersReady = members.every(({ role, phase, lag }) => {
      return role === 'storage' && phase !== 'down' && lag < 1_000;
    });
    return leader !== '' && areMembersReady;
  });

/** Injects a fault into the leader, and returns a function that removes the fault. */
type InjectFault = (dev: DevRegion, leader: string) => () => Promise<void>;
const noCleanup = (): Promise<void> => Promise.resolve();

const faults: Readonly<Record<string, InjectFault>> = {
  killed: (dev, leader) => {
    dev.process(leader)?.kill('SIGKILL');
    return noCleanup;
  },
  ended: (dev, leader) => {
    dev.process(leader)?.kill('SIGTERM');
    return noCleanup;
  },
  ...(values.slow && {
    moved: (dev: DevRegion, leader: string) => {
      const inject = 'inject=fsync,fdatasync:delay_enter=1000000';
      const pid = String(dev.process(leader)?.pid);
      const tracer = spawn('strace', ['-f', '-o', '/dev/null', '-e', inject, '-p', pid], {
        stdio: 'ignore',
      });
      return () =>
        new Promise((done) => {
          tracer.once('exit', () => done());
          tracer.kill('SIGINT');
        });
    },
  }),
};

function formatGaps(name: string, gaps: readonly number[]): string {
  const sorted = [...gaps].sort((a, b) => a - b);
  const formatQuantile = (fraction: number): string =>
    `${sorted[Math.min(sorted.length - 1, Math.ceil(fraction * sorted.length) - 1)]!.toFixed(0)} ms`;
  return `${name.padEnd(8)} p50 ${formatQuantile(0.5)}, p99 ${formatQuantile(0.99)}, longest ${formatQuantile(1)} (${gaps.length} rounds)`;
}

async function measure(dev: DevRegion, client: Client): Promise<void> {
  const writes = new WriteGapMeter(client);
  const baselineGaps: number[] = [];
  for (const [name, injectFault] of Object.entries(faults)) {
    if (values.only !== undefined && values.only !== name) continue;
    const gaps: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      await waitForLeader(dev, isHealthy);
      await sleep(leaseWaitMs);
      writes.reset();
      await sleep(windowMs);
      baselineGaps.push(writes.longestMs);
      const leader = await waitForLeader(dev, isHealthy);
      writes.reset();
      const removeFault = injectFault(dev, leader);
      await waitForLeader(
        dev,
        ({ groups }) => groups[0]!.leader !== '' && groups[0]!.leader !== leader,
      );
      await sleep(windowMs);
      gaps.push(writes.longestMs);
      await removeFault();
    }
    print(formatGaps(name, gaps));
  }
  print(formatGaps('calm', baselineGaps));
  await writes.stop();
}

const folder = mkdtempSync(join(tmpdir(), 'triad-failover-'));
const main = join(resolve(import.meta.dirname, '..'), 'dist/src/main.js');
const dev = await startDevRegion({
  folder,
  groups: 1,
  inMemory: false,
  leaseMs: Number(values.lease),
  controlPort: 7_491,
  logger: pino({ level: 'silent' }),
  program: [process.execPath, main],
  environment: { TRIAD_LOG: process.env['TRIAD_LOG'] ?? 'silent' },
});
const client = connect(dev.region.nodes, 1, { timeoutMs });
try {
  await measure(dev, client);
  print(
    `lease ${values.lease} ms; load average ${loadavg()[0]?.toFixed(1) ?? ''} on ${cpus().length} cores`,
  );
} finally {
  client.close();
  await dev.close();
  rmSync(folder, { recursive: true, force: true });
}
