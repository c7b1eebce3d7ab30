/**
 * Checks the recordings of real processes against the spec during membership changes and faults,
 * and checks that the client history is linearizable. A node with a seeded bug must be detected.
 */
import { describe, expect, it } from 'vitest';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { writeUntilTruncated } from './writeUntilTruncated.ts';
import { allStorage, allUp, waitForMembers, memberOn } from './members.ts';
import { buildMutant } from './mutantBuild.ts';
import type { SeededBug } from './mutantBuild.ts';
import { startRecordedRegion } from './recordedRegion.ts';
import type { RecordingResults, RecordedRegion } from './recordedRegion.ts';
import { isLong } from '../../tier.ts';

const limitMs = 1_800_000;
const keys = ['a', 'b', 'c'];

/**
 * Truncates the logs and stops the leader until a log replica, which stores no items, replaces it.
 * When the node returns, with or without its data, a storage replica replaces the log replica. The
 * leader of that new membership is then killed.
 */
async function runMembershipChanges(recorded: RecordedRegion, round: number): Promise<void> {
  const { region, calls } = recorded;
  const { client, dev } = region;
  await calls.burst(client, keys, 1);
  await writeUntilTruncated(recorded);
  const haltedNode = await region.leaderOf(1);
  const loadDuringHalt = calls.burst(client, keys, 1);
  await dev.halt(haltedNode);
  await loadDuringHalt;
  await waitForMembers(
    region,
    (members) => memberOn(members, 'l1')?.role === 'log' && allUp(members),
  );
  await calls.burst(client, keys, 1);
  if (round % 2 === 1) recorded.deleteData(haltedNode);
  dev.resume(haltedNode);
  await waitForMembers(region, (members) => allUp(members) && allStorage(members));
  const load = calls.burst(client, keys, 1);
  region.kill(await region.leaderOf(1), 'SIGKILL');
  await load;
  // On SIGTERM, a leader hands over its leadership.
  region.kill(await region.leaderOf(1), 'SIGTERM');
  await calls.burst(client, keys, 1);
}

/**
 * Suspends one member, so that it persists none of the entries that the others write and truncate.
 */
async function truncateWithSuspendedMember(seededBug: SeededBug): Promise<RecordingResults> {
  const mutantBuild = buildMutant(seededBug);
  const { program } = mutantBuild;
  const recorded = await startRecordedRegion({ program, replacesMembers: true });
  const { region, calls } = recorded;
  try {
    region.kill('control', 'SIGSTOP');
    await calls.put(region.client, 'k');
    const leader = await region.leaderOf(1);
    const suspendedNode = region.dev.region.groups[0]!.members.find(
      ({ node }) => node !== leader,
    )!.node;
    region.kill(suspendedNode, 'SIGSTOP');
    await writeUntilTruncated(recorded, 2);
    region.kill(suspendedNode, 'SIGCONT');
    return await recorded.check();
  } finally {
    await recorded.cleanUp();
    mutantBuild.remove();
  }
}

describe.skipIf(!hasJava)('the recording of a region whose members change', () => {
  it(
    'is a behaviour of the spec, with a linearizable history, although nodes died',
    { tags: 'full', timeout: limitMs },
    async () => {
      for (let run = 0; run < (isLong ? 10 : 1); run += 1) {
        const recorded = await startRecordedRegion({ replacesMembers: true });
        try {
          for (let round = 0; round < (isLong ? 4 : 1); round += 1)
            await runMembershipChanges(recorded, round);
          const { history, trace, actions } = await recorded.check();
          expect([history.verdict, history.reason]).toEqual(['ok', undefined]);
          expect(trace.groups.map(({ reason }) => reason)).toEqual([undefined]);
          expect(trace.verdict).toBe('ok');
          const expectedActions = [
            'Reconfigure',
            'Announce',
            'Install',
            'LearnCommit',
            'StrongReadReturns',
          ];
          expectedActions.push('StartElection', 'Persisted', 'Crash', 'Lose', 'Restart', 'Elapse');
          expectedActions.push('Relinquish', 'ReceiveRelinquish', 'Told', 'Truncate', 'Copy');
          expect(expectedActions.filter((action) => !actions.has(action))).toEqual([]);
        } finally {
          await recorded.cleanUp();
        }
      }
    },
  );

  it(
    'exposes a leader that truncates entries that only a quorum has persisted',
    { tags: 'full', timeout: limitMs },
    async () => {
      const { trace } = await truncateWithSuspendedMember({
        find: 'for (const member of peersOf(state)) {',
        replace: `const toldBy = (member) => this.durableCommitOf(member);
        const most = peersOf(state).sort((a, b) => toldBy(b) - toldBy(a)).slice(0, 1);
        for (const member of most) {`,
      });
      expect(trace.verdict).toBe('violation');
      expect(trace.groups[0]?.rejection?.event?.actions).toEqual(['Truncate']);
    },
  );
});
