/** Idle groups cost little work, and that saving delays none of their events. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SteppedRegion } from './steppedRegion.ts';

const groups = 12;
const leaseMs = 2_000;
const groupNumbers = Array.from({ length: groups }, (_, i) => i + 1);

describe('idle groups', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(groups, leaseMs);
    await region.advance(15_000);
  });
  afterEach(() => region.close());

  it('have serving leaders, and are ticked less than once per lease', async () => {
    region.takeTickCount();
    await region.advance(10 * leaseMs);
    const ticksPerLease = region.takeTickCount() / (10 * 3 * groups);
    expect(groupNumbers.map((group) => region.serving(group).length)).toEqual(
      groupNumbers.map(() => 1),
    );
    expect(ticksPerLease).toBeGreaterThan(0);
    expect(ticksPerLease).toBeLessThan(1);
  });

  it('apply lease renewals lazily when their state is read, with the original arrival times', async () => {
    const replicas = groupNumbers.flatMap((group) => region.replicasOf(group));
    const extensionsMs: number[] = [];
    let unchangedCount = 0;
    // Leaders are ticked occasionally, but not in most of these spans.
    for (let span = 0; span < 4; span += 1) {
      const statesBefore = replicas.map(({ state }) => state);
      // Two rounds of renewals.
      await region.advance(leaseMs * 0.7);
      for (const [i, replica] of replicas.entries()) {
        if (replica.stateWithoutLeases !== statesBefore[i]) continue;
        unchangedCount += 1;
        // `held` is the time until which the leader may rely on each member's lease grant.
        const { phase, group, held } = replica.state;
        if (phase !== 'leader') continue;
        extensionsMs.push(...group.members.map((id) => held[id]! - statesBefore[i]!.held[id]!));
      }
    }
    expect(unchangedCount).toBeGreaterThan(replicas.length);
    expect(extensionsMs.length).toBeGreaterThan(0);
    expect(Math.min(...extensionsMs)).toBeGreaterThanOrEqual(Math.floor(leaseMs / 3));
    expect(Math.max(...extensionsMs)).toBeLessThanOrEqual(leaseMs);
  });

  it('are archived and become truncatable after a single write', async () => {
    const [group] = groupNumbers as [number];
    const [leader] = region.serving(group);
    let writeStatus = '';
    const write = { token: 't', key: 'k', value: 'v' };
    const onReply = ({ status }: { status: string }): void => void (writeStatus = status);
    region.nodes.get(leader!)!.replicas.get(group)!.calls.put(write, onReply);
    await region.advance(20_000);
    const { commit } = region.nodes.get(leader!)!.replicas.get(group)!.state;
    const positions = region.replicasOf(group).map(({ state, records }) => {
      // `needed` is the first slot that the log on disk must retain.
      return [state.commit, records.retention(state).needed];
    });
    expect(writeStatus).toBe('ok');
    expect(region.nodes.get(leader!)!.archivedOf(group)).toBe(commit);
    expect(positions).toEqual([1, 2, 3].map(() => [commit, commit + 1]));
  });

  it(
    'elect new leaders within a lease plus a second after their leader is cut off',
    { tags: 'slow' },
    async () => {
      const isolatedNode = 'n1';
      const affectedGroups = groupNumbers.filter((group) =>
        region.serving(group).includes(isolatedNode),
      );
      region.cut(isolatedNode);
      await region.advance(leaseMs + 1_000);
      const leadersByGroup = affectedGroups.map((group) => region.serving(group));
      expect(affectedGroups.length).toBeGreaterThan(0);
      expect(
        leadersByGroup.map((leaders) => [leaders.length, leaders.includes(isolatedNode)]),
      ).toEqual(affectedGroups.map(() => [1, false]));
      await region.advance(2 * leaseMs);
      region.healNetwork();
      await region.advance(10_000);
      const commits = affectedGroups.map((group) =>
        region.replicasOf(group).map(({ state }) => state.commit),
      );
      expect(commits.every(([a, b, c]) => a === b && b === c)).toBe(true);
      expect(groupNumbers.map((group) => region.serving(group).length)).toEqual(
        groupNumbers.map(() => 1),
      );
    },
  );
});
