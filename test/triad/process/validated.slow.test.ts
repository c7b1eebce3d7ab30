/**
 * Checks the recordings of real processes against the spec. A run with faults must be a behaviour
 * of RecordedGroup.tla, and its client history must be linearizable. A node with a seeded bug must
 * fail both checks.
 *
 * The long tier (BISIM_LONG=1) validates ten runs with kills (9 minutes).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { connect } from '../../../src/services/requests/client.ts';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { createRelayNetwork } from './relayNetwork.ts';
import type { RelayNetwork } from './relayNetwork.ts';
import { writeUntilTruncated } from './writeUntilTruncated.ts';
import { buildMutant } from './mutantBuild.ts';
import type { SeededBug } from './mutantBuild.ts';
import { startRecordedRegion } from './recordedRegion.ts';
import type { RecordingResults, RecordedRegion } from './recordedRegion.ts';
import { isLong } from '../../tier.ts';

const limitMs = 1_800_000;
const keys = ['a', 'b', 'c'];

/** Truncates the logs, kills a leader under load, and suspends the next one beyond its lease. */
async function injectFaults(recorded: RecordedRegion, rounds: number): Promise<void> {
  const { region, calls } = recorded;
  const { client } = region;
  for (let round = 0; round < rounds; round += 1) {
    await calls.burst(client, keys, 1);
    await writeUntilTruncated(recorded);
    const load = calls.burst(client, keys, 1);
    region.kill(await region.leaderOf(1), 'SIGKILL');
    await load;
    const leader = await region.leaderOf(1);
    region.kill(leader, 'SIGSTOP');
    await calls.put(client, 'a');
    region.kill(leader, 'SIGCONT');
    await calls.burst(client, keys, 1);
  }
}

/** The scenario is retried, because the leader may change before it is partitioned. */
const attemptsMax = 5;

/**
 * Partitions the leader and sends it a write, writes through the other nodes, and then reads from
 * the old leader. Returns false if that leader neither acknowledged the write nor answered the
 * read, so that the attempt proved nothing.
 */
async function probePartitionedLeader(
  { region, calls }: RecordedRegion,
  network: RelayNetwork,
): Promise<boolean> {
  await calls.put(region.client, 'k');
  const leader = await region.leaderOf(1);
  const { groups, nodes: allNodes } = region.dev.region;
  const members = groups[0]!.members.map(({ node }) => node);
  const nodes = allNodes.filter(({ id }) => members.includes(id));
  const others = nodes.filter(({ id }) => id !== leader);
  const leaderNodes = nodes.filter(({ id }) => id === leader);
  const leaderClient = connect(leaderNodes, 1, { timeoutMs: 3_000 });
  const majorityClient = connect(others, 1, { timeoutMs: 20_000 });
  await calls.get(leaderClient, 'k');
  for (const { id } of others) {
    network.cut(id, leader);
    network.cut(leader, id);
  }
  const isolatedWrite = await calls.put(leaderClient, 'lonely');
  const majorityWrite = await calls.put(majorityClient, 'k');
  const majorityRead = await calls.get(majorityClient, 'lonely');
  const staleRead = await calls.get(leaderClient, 'k');
  leaderClient.close();
  majorityClient.close();
  const allAnswered = (...results: readonly unknown[]): boolean => !results.includes(undefined);
  return allAnswered(isolatedWrite, majorityRead) || allAnswered(majorityWrite, staleRead);
}

async function checkPartitionWithBug(seededBug: SeededBug): Promise<RecordingResults> {
  const mutantBuild = buildMutant(seededBug);
  const folder = mkdtempSync(join(tmpdir(), 'triad-validated-'));
  const network = await createRelayNetwork(folder);
  const { configOf } = network;
  const { program } = mutantBuild;
  const recorded = await startRecordedRegion({ configOf, program });
  try {
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      if (await probePartitionedLeader(recorded, network)) break;
      network.healAll();
    }
    return await recorded.check();
  } finally {
    await recorded.cleanUp();
    await network.close();
    mutantBuild.remove();
    rmSync(folder, { recursive: true });
  }
}

describe.skipIf(!hasJava)('the recording of a region of processes', () => {
  it(
    'is a behaviour of the spec, with a linearizable history, although leaders were killed and suspended',
    { timeout: limitMs },
    async () => {
      for (let run = 0; run < (isLong ? 10 : 1); run += 1) {
        const recorded = await startRecordedRegion({});
        try {
          await injectFaults(recorded, isLong ? 3 : 1);
          const { history, trace, actions } = await recorded.check();
          expect([history.verdict, history.reason]).toEqual(['ok', undefined]);
          expect(trace.groups.map(({ reason }) => reason)).toEqual([undefined]);
          expect(trace.verdict).toBe('ok');
          const expectedActions = [
            'Crash',
            'Restart',
            'StartElection',
            'Join',
            'Accept',
            'Commit',
            'Reply',
          ];
          expectedActions.push(
            'StrongReadReturns',
            'EventualReadReturns',
            'Compares',
            'Renew',
            'GrantFor',
            'ReceiveGrant',
            'Elapse',
          );
          expect(expectedActions.filter((action) => !actions.has(action))).toEqual([]);
        } finally {
          await recorded.cleanUp();
        }
      }
    },
  );

  it('exposes a leader that counts its own log as a quorum', { timeout: limitMs }, async () => {
    const { history, trace } = await checkPartitionWithBug({
      find: 'isQuorum(holders(state, n), members.length)',
      replace: 'holders(state, n) > 0',
    });
    expect(history.verdict).toBe('violation');
    // Which write is lost, and what is read instead, depends on which node led at the partition.
    const answered = history.operationsInvolved!.filter(({ status }) => status === 'ok');
    expect(new Set(answered.map(({ op }) => op))).toEqual(new Set(['put', 'get']));
    expect(trace.groups[0]?.rejection?.event?.actions).toEqual(['Commit']);
  });

  it(
    'exposes a leader that reads without its lease',
    { tags: 'full', timeout: limitMs },
    async () => {
      const { history, trace } = await checkPartitionWithBug({
        find: 'return isQuorum(grantCount, state.group.members.length);',
        replace: 'return true;',
      });
      expect(history.verdict).toBe('violation');
      const rejection = trace.groups[0]?.rejection;
      expect(rejection?.event?.actions).toEqual(['StrongReadReturns']);
      expect(rejection?.falseGuard?.text).toContain('Serving');
    },
  );
});
