/**
 * Tests the healer, the control plane's loop that replaces failed replicas. It polls a healthy
 * region rarely, but reacts promptly when a node fails. Its first reaction is to request a log
 * replica (one that holds no items) on the node l1.
 */
import pino from 'pino';
import { describe, expect, it } from 'vitest';
import { failedAfterMs, Healer } from '../../../../../src/services/control/healing/healer.ts';
import type { RegionConfig } from '../../../../../src/services/region/regionConfig.ts';
import { program } from '../../../../../src/services/region/formats.ts';
import { lastRelease } from '../../../../../src/services/region/releases.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';
import type { Clock } from '../../../../../src/platform/clock.ts';
import type { Address, Wire } from '../../../../../src/platform/wire.ts';

const host = '127.0.0.1';
const nodeIds = ['n1', 'n2', 'n3', 'l1'];
const members = ['n1-1', 'n2-1', 'n3-1'];
const leaseMs = 2_000;
const stepMs = 50;
/** The healer's wake-up interval, plus the granularity of the test's clock. */
const wakeIntervalMs = 250 + stepMs;

const region: RegionConfig = {
  region: 'local',
  control: { host, port: 20 },
  nodes: nodeIds.map((id, i) => ({
    id,
    zone: `z${i + 1}`,
    role: id === 'l1' ? 'log' : 'storage',
    address: { host, port: 1 + i },
    http: { host, port: 11 + i },
  })),
  groups: [
    {
      number: 1,
      members: members.map((replica) => ({
        replica,
        node: replica.slice(0, 2),
        role: 'storage' as const,
      })),
    },
  ],
  leaseMs,
  driftMs: 100,
  inMemory: false,
};

function statusOf(
  id: string,
  silent: readonly string[],
): Pick<NodeStatus, 'node' | 'version' | 'mode' | 'groups'> {
  const isLeader = id === 'n1';
  const membership = { leader: 'n1-1', epoch: 1, members, storage: members };
  const position = {
    copied: 9,
    base: 0,
    round: 1,
    logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
    log: 9,
    commit: 9,
  };
  const status: GroupStatus = {
    group: 1,
    replica: `${id}-1`,
    role: 'storage',
    phase: isLeader ? 'leader' : 'follower',
    serving: isLeader,
    ...(isLeader && { silent }),
    ...membership,
    ...position,
  };
  return { node: id, version: program.version, mode: 'up', groups: id === 'l1' ? [] : [status] };
}

/**
 * The timeout for a machine without power. If only the process has exited, the connection is
 * refused at once.
 */
const timeoutMs = 2_000;

/**
 * Simulates a region whose third node responds until it is killed. `requests` records which nodes
 * the healer sent changes to, and when. With `versionOfN2`, that node has a version only at `/health`.
 */
function startHealerWithFakeRegion({ hasPower = true, versionOfN2 = '' } = {}) {
  let nowMs = 0;
  let isKilled = false;
  let slowUntilMs = 0;
  let polls = 0;
  const requests: { readonly node: string; readonly atMs: number }[] = [];
  const timers: (() => void)[] = [];
  const clock: Clock = {
    nowMs: () => nowMs,
    every(periodMs, callback) {
      let dueMs = nowMs + periodMs;
      timers.push(() => {
        if (nowMs < dueMs) return;
        dueMs += periodMs;
        callback();
      });
      return { cancel: () => undefined };
    },
    after(delayMs, callback) {
      let dueMs = nowMs + delayMs;
      const cancel = (): void => void (dueMs = Infinity);
      timers.push(() => {
        if (nowMs < dueMs) return;
        cancel();
        callback();
      });
      return { cancel };
    },
    soon: (callback) => queueMicrotask(callback),
  };
  const wire: Wire = {
    listen: () => Promise.reject(new Error('nobody listens')),
    connect({ port }) {
      requests.push({ node: nodeIds[port - 1]!, atMs: nowMs });
      return Promise.reject(new Error('refused'));
    },
  };
  const failRequest = (): Promise<never> => {
    const dueMs = nowMs + (hasPower ? 0 : timeoutMs);
    return new Promise((_, reject) => {
      timers.push(() => nowMs >= dueMs && reject(new Error('refused')));
    });
  };
  const respondLate = (page: unknown): Promise<unknown> => {
    const dueMs = slowUntilMs;
    return new Promise((resolve) => {
      timers.push(() => nowMs >= dueMs && resolve(page));
    });
  };
  const fetchPage = ({ port }: Address, path: string): Promise<unknown> => {
    const id = nodeIds[port - 11]!;
    if (path === '/status' && id === 'n1') polls += 1;
    if (isKilled && id === 'n3') return failRequest();
    const status = statusOf(id, isKilled ? ['n3-1'] : []);
    if (id === 'n2' && versionOfN2 !== '') {
      const health = { run: id, program: { version: versionOfN2 } };
      return Promise.resolve(path === '/health' ? health : { ...status, version: undefined });
    }
    const page = path === '/health' ? { run: id } : status;
    return id === 'n3' && nowMs < slowUntilMs ? respondLate(page) : Promise.resolve(page);
  };
  const logger = pino({ level: 'silent' });
  const healer = new Healer({ region, wire, clock, fetchPage, logger });
  return {
    requests,
    close: () => healer.close(),
    kill: () => void (isKilled = true),
    polls: () => polls,
    nowMs: () => nowMs,
    /** Pauses the healer's process for `ms`. The third node then responds `lateMs` late. */
    pauseFor(ms: number, lateMs: number): void {
      nowMs += ms;
      slowUntilMs = nowMs + lateMs;
    },
    async advance(ms: number): Promise<void> {
      for (const endMs = nowMs + ms; nowMs < endMs;) {
        nowMs += stepMs;
        for (const callback of timers) callback();
        await new Promise((resolve) => setImmediate(resolve));
      }
    },
  };
}

describe('a healer', () => {
  it.each([
    { versionOfN2: lastRelease.version, isHealing: true },
    { versionOfN2: '0.5.0', isHealing: false },
  ])('heals beside a node of $versionOfN2: $isHealing', async ({ versionOfN2, isHealing }) => {
    const { requests, close, kill, advance } = startHealerWithFakeRegion({ versionOfN2 });
    await advance(1_000);
    kill();
    await advance(10_000);
    close();
    expect(requests.length > 0).toBe(isHealing);
  });

  // A healthy region is polled every five seconds, but an unresponsive node triggers a poll at
  // once.
  it.each([
    ...[0, 1_250, 2_500, 4_000].map((sincePollMs) => ({
      sincePollMs,
      hasPower: true,
      component: 'process',
    })),
    ...[0, 1_250, 2_500, 4_000].map((sincePollMs) => ({
      sincePollMs,
      hasPower: false,
      component: 'machine',
    })),
  ])(
    'requests a log replica as soon as a $component has failed, $sincePollMs ms after a healthy poll',
    async ({ sincePollMs, hasPower }) => {
      const { requests, close, kill, nowMs, advance } = startHealerWithFakeRegion({ hasPower });
      await advance(6_000 + sincePollMs);
      kill();
      const killedMs = nowMs();
      await advance(10_000);
      close();
      expect(requests[0]?.node).toBe('l1');
      const lateMs = requests[0]!.atMs - killedMs;
      expect(lateMs).toBeGreaterThan(failedAfterMs(leaseMs) - wakeIntervalMs);
      expect(lateMs).toBeLessThanOrEqual(failedAfterMs(leaseMs) + wakeIntervalMs);
    },
  );

  it('replaces no node that seems unresponsive only because the healer itself was paused', async () => {
    const { requests, close, advance, pauseFor } = startHealerWithFakeRegion();
    await advance(6_000);
    pauseFor(10_000, 1_000);
    await advance(10_000);
    close();
    expect(requests).toEqual([]);
  });

  it('leaves a healthy region alone', async () => {
    const { requests, close, polls, advance } = startHealerWithFakeRegion();
    await advance(60_000);
    close();
    expect(requests).toEqual([]);
    expect(polls()).toBeGreaterThan(5);
    expect(polls()).toBeLessThan(20);
  });
});
