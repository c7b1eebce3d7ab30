/**
 * Checks that the tests in this directory can fail: their history check must detect a bug that is
 * deliberately seeded in the nodes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkLinearizable, kv } from '../../../conformance/history.ts';
import type { Operation } from '../../../conformance/history.ts';
import { connect } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { createRelayNetwork } from './relayNetwork.ts';
import { buildMutant } from './mutantBuild.ts';
import type { SeededBug } from './mutantBuild.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

const microseconds = (): number => Math.round(performance.now() * 1000);

/** The timeout of a client that talks to a single node. It is long enough for a busy machine. */
const timeoutMs = 3_000;

/** Finds the leader and connects to it alone. A strong read confirms that it still leads. */
async function connectToLeader(
  region: ProcessRegion,
): Promise<{ leader: string; leaderClient: Client }> {
  for (;;) {
    const leader = await region.leaderOf(1);
    const node = region.dev.region.nodes.filter(({ id }) => id === leader);
    const leaderClient = connect(node, 1, { timeoutMs });
    const isServing = await leaderClient.get('k').then(
      () => true,
      () => false,
    );
    if (isServing) return { leader, leaderClient };
    leaderClient.close();
  }
}

/** Partitions the leader, writes through a new leader, and then reads from the old one. */
async function recordPartitionHistory(seededBug?: SeededBug): Promise<Operation[]> {
  const mutantBuild = seededBug === undefined ? undefined : buildMutant(seededBug);
  const folder = mkdtempSync(join(tmpdir(), 'triad-planted-'));
  const network = await createRelayNetwork(folder);
  const region = await startProcessRegion({
    groups: 1,
    configOf: network.configOf,
    ...(mutantBuild !== undefined && { program: mutantBuild.program }),
  });
  const history: Operation[] = [];
  const put = async (value: string): Promise<void> => {
    const invoke = microseconds();
    await region.client.put('k', value);
    const timing = { invoke, return: microseconds(), status: 'ok' } as const;
    history.push({ process: value, op: 'put', key: 'k', value, ...timing });
  };
  try {
    await put('before');
    const { leader, leaderClient } = await connectToLeader(region);
    const { nodes } = region.dev.region;
    for (const { id } of nodes.filter(({ id }) => id !== leader)) {
      network.cut(id, leader);
      network.cut(leader, id);
    }
    await put('after');
    const invoke = microseconds();
    const read = await leaderClient.get('k').then(
      (result) => ({ status: 'ok', result }) as const,
      () => ({ status: 'fail' }) as const,
    );
    history.push({
      ...read,
      process: 'reader',
      op: 'get',
      key: 'k',
      invoke,
      return: microseconds(),
    });
    leaderClient.close();
  } finally {
    await region.close();
    await network.close();
    mutantBuild?.remove();
    rmSync(folder, { recursive: true });
  }
  return history;
}

describe('a leader that is partitioned beyond its lease', () => {
  it('serves a stale read if it ignores its lease, and the history check detects that', async () => {
    const history = await recordPartitionHistory({
      find: 'return isQuorum(grantCount, state.group.members.length);',
      replace: 'return true;',
    });
    const { verdict, reason } = checkLinearizable(history, kv);
    expect(verdict).toBe('violation');
    expect(reason).toContain('"before"');
  });

  it('serves no stale read without the seeded bug', async () => {
    const history = await recordPartitionHistory();
    expect(checkLinearizable(history, kv).verdict).toBe('ok');
  });
});
